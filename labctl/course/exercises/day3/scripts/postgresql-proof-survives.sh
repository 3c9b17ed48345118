# rows are committed, and the active node goes into standby
sql() { psql postgresql://course:course@{vip.mariadb}/course -At -c "$1"; }
at=$(cibadmin --query --xpath "//primitive[@type='IPaddr2'][instance_attributes/nvpair[@value='{vip.mariadb}']]" |
  sed -n '1s/.* id="\([^"]*\)".*/\1/p')
was=$(crm_resource --resource "$at" --locate --quiet)
[ -n "$was" ] || problem "no resource of the cluster holds {vip.mariadb}" "{vip.mariadb} 주소를 가진 클러스터 리소스가 없습니다"
sql "INSERT INTO visits (note) SELECT 'a proof of labctl' FROM generate_series(1, 5)" || exit 1
crm_standby --node "$was" --lifetime reboot --update on
crm_resource --wait --timeout={pace.operation}
now=$(crm_resource --resource "$at" --locate --quiet)
[ "$now" != "$was" ] ||
  problem "$was in standby, and the address is still there" "$was 노드가 standby인데 주소가 아직 그곳에 있습니다"
rows=$(sql "SELECT COUNT(*) FROM visits WHERE note = 'a proof of labctl'")
[ -n "$rows" ] || problem "the database does not answer on $now" "$now에서 데이터베이스가 응답하지 않습니다"
[ "$rows" = 5 ] ||
  problem "5 rows were committed, and $rows are there on $now" "행 5개를 커밋했는데 $now에 있는 행의 수: $rows"
