# the node of the server goes into standby while node4 writes
file=/mnt/test_nfs/.labctl
at=$(cibadmin --query --xpath "//primitive[@type='IPaddr2'][instance_attributes/nvpair[@value='{vip.nfs}']]" |
  sed -n '1s/.* id="\([^"]*\)".*/\1/p')
from=$(crm_resource --resource "$at" --locate --quiet)
[ -n "$from" ] || problem "no resource of the cluster holds {vip.nfs}" "{vip.nfs} 주소를 가진 클러스터 리소스가 없습니다"
seq 100000 | while read number; do echo $number >>$file; sync $file; sleep 0.2; done & writer=$!
trap 'kill $writer; rm -f $file' EXIT
crm_standby --node "$from" --lifetime reboot --update on
crm_resource --wait --timeout={pace.operation}
to=$(crm_resource --resource "$at" --locate --quiet)
[ -n "$to" ] && [ "$to" != "$from" ] ||
  problem "$from was in standby, and {vip.nfs} is on ${to:-no node}" "$from 노드가 standby였는데 {vip.nfs} 주소의 위치: ${to:-없음}"
last=$(wc -l <$file)
until [ $(wc -l <$file) -gt $((last + 5)) ]; do sleep 1; done
kill $writer; wait $writer || true
seq $(wc -l <$file) | cmp - $file
