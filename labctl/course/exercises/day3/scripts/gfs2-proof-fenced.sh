log=/gfs2-share/.labctl
victim() { sshpass -p {password.root} ssh -n -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null root@{node3.internal} "$@"; }
loop="file=$log.\$(hostname); while sleep 1; do echo written >>\$file; sync -f \$file; done"
progress "writing to the file system from node3 and node4" "node3, node4에서 파일 시스템에 쓰는 중"
victim "setsid sh -c '$loop' >/dev/null 2>&1 &"
sh -c "$loop" & writer=$!
trap 'kill $writer; rm -f $log.*' EXIT
until [ -s $log.{node3.hostname} ]; do sleep 1; done
progress "fencing node3" "node3 노드를 펜싱하는 중"
pcs stonith fence {node3.hostname}
progress "waiting until node4 writes again" "node4에서 쓰기가 재개되기를 기다리는 중"
lines=$(wc -l <$log.{node4.hostname})
until [ $(wc -l <$log.{node4.hostname}) -ge $((lines + 3)) ]; do sleep 1; done
progress "waiting until node3 has booted and mounted the file system" "node3 노드가 부팅해 파일 시스템을 마운트하기를 기다리는 중"
# A node joins the file system's lockspace when it mounts. Logins would slow its boot down.
until members=(/sys/kernel/config/dlm/cluster/spaces/gfs2disk/nodes/*); [ ${#members[@]} -ge {cluster.size} ]; do sleep 2; done
crm_resource --wait
