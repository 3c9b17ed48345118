# $1: the longest outage that is allowed, in seconds. An outage lasts from a failed request to the next answer.
systemctl is-active --quiet client ||
  problem "client.service is not running on node4" "node4에서 client.service가 실행되고 있지 않습니다"
# A start without a stop follows a power-off of the whole lab. The wait for the cluster's start is then no outage.
read -r seconds clock < <(tr -d '\0' </var/log/client.log | awk '
  function measure() { if (since && $1 - since > longest) { longest = $1 - since; began = clock } }
  $3 == "started" && previous != "stopped" { served = since = 0 }
  $3 == "ok" { measure(); served = 1; since = 0 }
  $3 == "failed" || $3 == "stopped" { measure(); if (served && !since) { since = $1; clock = $2 } }
  { previous = $3 }
  END { printf "%.0f %s\n", longest, began }')
[ "$seconds" -le "$1" ] ||
  problem "from $clock, the client got no answer for $seconds s" "클라이언트가 ${clock}부터 ${seconds}초 동안 응답을 받지 못했습니다"
