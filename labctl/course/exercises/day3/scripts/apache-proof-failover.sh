# the node of the service goes into standby while node4 reads the page
seen=/run/course-seen
at=$(cibadmin --query --xpath "//primitive[@type='IPaddr2'][instance_attributes/nvpair[@value='{vip.web}']]" |
  sed -n '1s/.* id="\([^"]*\)".*/\1/p')
was=$(crm_resource --resource "$at" --locate --quiet)
[ -n "$was" ] || problem "no resource of the cluster holds {vip.web}" "{vip.web} 주소를 가진 클러스터 리소스가 없습니다"
date +%s >$seen
while :; do curl -fs --max-time 1 http://{vip.web}/ | grep -q Hello && date +%s; sleep 0.2; done >>$seen &
client=$!
crm_standby --node "$was" --lifetime reboot --update on
crm_resource --wait --timeout={pace.operation}
curl -s --retry 9 --retry-all-errors --retry-delay 1 --max-time {pace.watchdog} http://{vip.web}/ >/dev/null
kill $client
date +%s >>$seen
gap=$(awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { print most + 0 }' $seen)
now=$(crm_resource --resource "$at" --locate --quiet)
[ "$now" != "$was" ] ||
  problem "$was in standby, and the address is still there" "$was 노드가 standby인데 주소가 아직 그곳에 있습니다"
[ "$gap" -le {pace.operation} ] || problem "the page did not answer for $gap s" "페이지가 $gap초 동안 응답하지 않았습니다"
