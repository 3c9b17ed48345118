victim={node3.hostname}
there() { timeout {pace.operation} sshpass -p {password.root} ssh -n -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR -o ConnectTimeout={pace.msgwait} root@{node3.internal} "$@"; }
late() { test $(($(date +%s) - began)) -ge "$1"; }
began=$(date +%s)
boot=$(there cat /proc/sys/kernel/random/boot_id) || problem "$victim cannot be reached by ssh" "$victim 노드에 ssh로 연결할 수 없습니다"
progress "fencing $victim through the disk" "디스크로 $victim 노드를 펜싱하는 중"
stonith_admin --reboot "$victim" --timeout $((2 * {pace.msgwait} + {pace.operation})) >/dev/null 2>&1 &
fencing=$!
until sbd -d {disk.sdb} list | grep -q "[[:space:]]${victim}[[:space:]]*reset"; do
  ! late {pace.operation} || problem "no message came into the slot of $victim" "$victim의 슬롯에 메시지가 오지 않았습니다"
  sleep 0.2
done
wait "$fencing" ||
  problem "the message was written, and the fencing of $victim did not end well" "메시지는 기록되었지만 $victim의 펜싱이 성공하지 못했습니다"
progress "waiting for $victim to boot" "$victim 노드가 부팅되기를 기다리는 중"
until now=$(there cat /proc/sys/kernel/random/boot_id) && test "$now" != "$boot"; do
  ! late $((3 * {pace.operation})) ||
    problem "$victim got the message, and was not reset" "$victim 노드가 메시지를 받고도 리셋되지 않았습니다"
  sleep 1
done
progress "waiting for $victim to rejoin the cluster" "$victim 노드가 클러스터에 다시 들어오기를 기다리는 중"
until crm_mon -1 --output-as=xml | grep "<node name=\"$victim\"" | grep 'online="true"' | grep -q 'pending="false"'; do
  ! late $((5 * {pace.operation})) ||
    problem "$victim did not come back into the cluster" "$victim 노드가 클러스터로 돌아오지 않았습니다"
  sleep 1
done
crm_resource --wait --timeout {pace.operation}
