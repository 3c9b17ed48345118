# rows are committed, and the active node is fenced
sql() { mariadb --connect-timeout={pace.watchdog} -h {vip.mariadb} -ucourse -pcourse -N -e "$1" course; }
at=$(cibadmin --query --xpath "//primitive[@type='IPaddr2'][instance_attributes/nvpair[@value='{vip.mariadb}']]" |
  sed -n '1s/.* id="\([^"]*\)".*/\1/p')
was=$(crm_resource --resource "$at" --locate --quiet)
[ -n "$was" ] || problem "no resource of the cluster holds {vip.mariadb}" "{vip.mariadb} 주소를 가진 클러스터 리소스가 없습니다"
for row in 1 2 3 4 5; do sql "INSERT INTO visits (note) VALUES ('a proof of labctl')" || exit 1; done
stonith_admin --reboot "$was" --timeout {pace.operation} || problem "$was was not fenced" "$was 노드가 펜싱되지 않았습니다"
for try in $(seq $((4 * {pace.grace}))); do
  rows=$(sql "SELECT COUNT(*) FROM visits WHERE note = 'a proof of labctl'" 2>/dev/null) && break
  sleep 0.3
done
[ -n "$rows" ] || problem "the database does not answer after $was was fenced" "$was 노드를 펜싱한 뒤 데이터베이스가 응답하지 않습니다"
[ "$rows" = 5 ] ||
  problem "5 rows were committed, and $rows are there after $was was fenced" "행 5개를 커밋했는데 $was 노드를 펜싱한 뒤 남은 행의 수: $rows"
# The checks ask every node, the fenced one, too; a machine takes its time to boot.
until crm_mon -1 --include=none,nodes | grep -q 'Online:.*{node1.hostname} {node2.hostname} {node3.hostname}' ||
  [ $SECONDS -gt {pace.operation} ]
do sleep 0.3; done
