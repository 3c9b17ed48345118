# A node leaves as soon as node1 has counted the loss before it.
case $(uname -n) in {node4.hostname}) there=4 ;; {node3.hostname}) there=3 ;; *) there=2 ;; esac
seen() {
  sshpass -p {password.root} ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR \
    -o ConnectTimeout={pace.grace} root@{node1.hostname} corosync-quorumtool -s | sed -n "s/^$1: *//p"
}
becomes() {
  local end=$(($(date +%s) + {pace.operation}))
  until [ "$(seen "$1")" = "$2" ]; do
    [ $(date +%s) -lt $end ] ||
      problem "$1 on node1 is $(seen "$1") and should be $2" "node1의 $1: $(seen "$1"), 올바른 값: $2"
    sleep 0.5
  done
}
milliseconds() { date +%s%3N; }
becomes 'Expected votes' $there
progress "stopping the cluster on $(uname -n)" "$(uname -n)에서 클러스터 중지 중"
systemctl stop pacemaker
before_loss=$(milliseconds)
systemctl stop corosync
becomes Nodes $((there - 1))
[ $there -gt 2 ] || exit 0

# The window is measured: a reload changes it in cmap, but not in the running corosync (votequorum_readconfig in
# exec/votequorum.c). The loss lies between the two times, so slow answers cannot make a window of 5 s fail.
after_loss=$(milliseconds)
wrong_window() {
  problem "the running corosync on node1 has another window; it reads this option only at its start, so stop the cluster on all nodes and start it again" \
    "node1에서 실행 중인 corosync의 window가 다릅니다. 이 옵션은 시작할 때만 읽으므로 모든 노드에서 클러스터를 멈췄다가 다시 시작하세요"
}
while asked=$(milliseconds) && [ "$(seen 'Expected votes')" = $there ]; do
  [ $((asked - after_loss)) -lt 7500 ] || wrong_window
  sleep 0.5
done
becomes 'Expected votes' $((there - 1))
[ $(($(milliseconds) - before_loss)) -gt 4500 ] || wrong_window
