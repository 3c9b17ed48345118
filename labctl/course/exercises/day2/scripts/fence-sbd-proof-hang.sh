victim={node1.hostname}
# A reset in the middle of a login closes no connection: ssh has to notice (ssh_config(5)).
there() { timeout {pace.operation} sshpass -p {password.root} ssh -n -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR -o ConnectTimeout={pace.msgwait} -o ServerAliveInterval={pace.watchdog} root@{node1.internal} "$@"; }
late() { test $(($(date +%s) - began)) -ge "$1"; }
look() { stonith_admin --history "$victim" --verbose --output-as=xml | grep 'status="success"' | sed -n 's/.* completed="\([^"]*\)".*/\1/p' | sort | tail -n 1; }
boot=$(there cat /proc/sys/kernel/random/boot_id) || problem "$victim cannot be reached by ssh" "$victim 노드에 ssh로 연결할 수 없습니다"
began=$(date +%s)
progress "freezing $victim, and waiting for its watchdog to reset it" "$victim 노드를 멈추고 워치독이 리셋하기를 기다리는 중"
there "pkill -STOP -x sbd; pkill -STOP -x corosync" ||
  problem "sbd and corosync on $victim could not be frozen" "$victim의 sbd와 corosync를 멈추지 못했습니다"
until now=$(there cat /proc/sys/kernel/random/boot_id) && test "$now" != "$boot"; do
  ! late $((2 * {pace.operation})) ||
    problem "sbd on $victim was frozen, and the watchdog did not reset the node" "$victim의 sbd가 멈췄는데 워치독이 노드를 리셋하지 않았습니다"
  sleep 1
done
up=$(there cut -d . -f 1 /proc/uptime)
booted=$(($(date +%s) - ${up:-0}))
progress "waiting for the cluster to fence $victim" "클러스터가 $victim 노드를 펜싱하기를 기다리는 중"
fenced=0
until test "$fenced" -ge "$began"; do
  ! late $((3 * {pace.operation})) ||
    problem "$victim was silent, and the cluster did not fence it" "$victim 노드가 응답하지 않는데 클러스터가 펜싱하지 않았습니다"
  sleep 1; fenced=$(date -d "$(look)" +%s || echo 0)
done
test "$booted" -le "$fenced" ||
  problem "the others took $victim for dead before its watchdog had reset it" "워치독이 $victim 노드를 리셋하기 전에 다른 노드들이 이 노드를 죽은 것으로 판단했습니다"
progress "waiting for $victim to rejoin the cluster" "$victim 노드가 클러스터에 다시 들어오기를 기다리는 중"
until crm_mon -1 --output-as=xml | grep "<node name=\"$victim\"" | grep 'online="true"' | grep -q 'pending="false"'; do
  ! late $((5 * {pace.operation})) ||
    problem "$victim did not come back into the cluster" "$victim 노드가 클러스터로 돌아오지 않았습니다"
  sleep 1
done
crm_resource --wait --timeout {pace.operation}
