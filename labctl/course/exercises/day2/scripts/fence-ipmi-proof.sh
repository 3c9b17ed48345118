victim={node3.hostname}
there() { sshpass -p {password.root} ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR -o ConnectTimeout={pace.grace} -o ServerAliveInterval={pace.watchdog} "root@$victim" "$@"; }
before=$(date +%s)
cibadmin --create --scope constraints --xml-text "<rsc_location id='labctl-proof-there' rsc-pattern='^labctl-proof$' node='$victim' score='1000'/>" &&
cibadmin --create --scope resources --xml-text '<primitive id="labctl-proof" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="labctl-proof-meta"><nvpair id="labctl-proof-stay" name="resource-stickiness" value="INFINITY"/></meta_attributes></primitive>' &&
crm_resource --wait --timeout {pace.operation} || problem "the Dummy resource could not be made" "Dummy 리소스를 만들지 못했습니다"
crm_resource --resource labctl-proof --locate --quiet | grep -q "$victim" ||
  problem "the Dummy resource did not start on $victim" "Dummy 리소스가 $victim에서 시작되지 않았습니다"
progress "freezing $victim, and waiting for the cluster to fence it" "$victim 노드를 멈추고 클러스터가 펜싱하기를 기다리는 중"
there "touch /run/labctl-proof; pkill -STOP -x corosync" ||
  problem "corosync on $victim could not be frozen" "$victim의 corosync를 멈추지 못했습니다"
look() { stonith_admin --history "$victim" --verbose --output-as=xml | grep 'status="success"' | sed -n 's/.* completed="\([^"]*\)".*/\1/p' | sort | tail -n 1; }
fenced=0
while test "$fenced" -lt "$before"; do
  test $(($(date +%s) - before)) -lt $((2 * {pace.operation})) ||
    problem "$victim was frozen, and the cluster did not fence it" "$victim 노드가 멈췄는데 클러스터가 펜싱하지 않았습니다"
  fenced=$(date -d "$(look)" +%s || echo 0); sleep 0.5
done
progress "waiting for $victim to boot" "$victim 노드가 부팅되기를 기다리는 중"
until there test ! -e /run/labctl-proof; do
  test $(($(date +%s) - before)) -lt $((3 * {pace.operation})) ||
    problem "$victim was fenced, and its power was not cut" "$victim 노드가 펜싱되었는데 전원이 끊기지 않았습니다"
  sleep 0.5
done
progress "waiting for $victim to rejoin the cluster" "$victim 노드가 클러스터에 다시 들어오기를 기다리는 중"
until crm_mon -1 --output-as=xml | grep "<node name=\"$victim\"" | grep 'online="true"' | grep -q 'pending="false"'; do
  test $(($(date +%s) - before)) -lt $((4 * {pace.operation})) ||
    problem "$victim did not come back into the cluster" "$victim 노드가 클러스터로 돌아오지 않았습니다"
  sleep 0.5
done
crm_resource --wait --timeout {pace.operation}
began=$(cibadmin --query --xpath "//lrm_rsc_op[@id='labctl-proof_last_0' and @operation='start']" | sed -n 's/.* last-rc-change="\([0-9]*\)".*/\1/p' | sort -n | tail -n 1)
test "${began:-0}" -ge "$fenced" ||
  problem "the Dummy resource started elsewhere before $victim was off" "$victim 노드가 꺼지기 전에 다른 곳에서 Dummy 리소스가 시작되었습니다"
