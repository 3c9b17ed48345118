# $1, before or after: the line of /root/downtime must be the length of a failover with that token timeout.
stated=$(sed -n "s/^[[:space:]]*$1[[:space:]]*=[[:space:]]*\([0-9.]*\).*/\1/p" /root/downtime | tail -n 1)
[ "$stated" ] || problem "/root/downtime has no line $1=…" "/root/downtime에 $1=… 줄이 없습니다"
# Corosync reports a loss after the token and consensus timeouts: 9.5 s by default, and 5.1 s with the new token timeout.
# Counted from the last ping reply, both are about a second shorter.
losses=$(journalctl --no-pager -q -o short-unix -t corosync | awk '/Failed to receive the leave message/ { printf "%s ", $1 }')
kinds=$(awk -F '[][]' -v stated="$stated" -v losses="$losses" '
  BEGIN { count = split(losses, loss, " ") }
  /bytes from/ {
    gap = $2 - last
    if (last && gap > 1 && stated - gap < 1 && gap - stated < 1)
      for (i = 1; i <= count; i++)
        if (loss[i] > last && loss[i] < $2) { print (loss[i] - last > 6 ? "before" : "after"); break }
    last = $2
  }' /var/log/probe.log)
[ "$kinds" ] ||
  problem "$1=$stated, but the log has no interruption of that length by a lost node" \
    "$1=$stated인데, 로그에 노드를 잃어서 생긴 그 길이의 중단이 없습니다"
grep -qx "$1" <<<"$kinds" && exit
[ "$1" = after ] ||
  problem "before=$stated was measured with a reduced token timeout" \
    "before=$stated 값은 token 시간을 줄인 뒤에 측정했습니다"
problem "after=$stated was measured with the default token timeout" "after=$stated 값은 기본 token 시간으로 측정했습니다"
