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
becomes 'Expected votes' $there
systemctl stop pacemaker corosync
becomes Nodes $((there - 1))
