# A node leaves as soon as node1 has counted the loss before it.
case $(uname -n) in {node4.hostname}) there=4 ;; {node3.hostname}) there=3 ;; *) there=2 ;; esac
quorum_value() { corosync-quorumtool -s | sed -n "s/^$1: *//p"; }
milliseconds() { date +%s%3N; }

# Waits until a value has fallen by one. The change lies between the times `before` and `after`.
await_fall() {
  local end=$((SECONDS + {pace.operation})) asked
  while [ $SECONDS -lt $end ]; do
    asked=$(milliseconds)
    case $(quorum_value "$1") in "$there") before=$asked ;; "$((there - 1))") break ;; esac
    sleep 0.2
  done
  after=$(milliseconds)
}

# Prints a line when it is ready for the loss, then the shortest and the longest window that fit what it has seen.
measure_window() {
  before=$(milliseconds)
  echo ready
  await_fall Nodes
  local before_loss=$before after_loss=$after
  await_fall 'Expected votes'
  echo $((before - after_loss)) $((after - before_loss))
}

on_node1() {
  sshpass -p {password.root} ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR \
    -o ConnectTimeout={pace.grace} root@{node1.hostname} \
    "$(declare -f quorum_value milliseconds await_fall measure_window); there=$there; $1"
}
seen() { on_node1 "quorum_value '$1'"; }
becomes() {
  local end=$((SECONDS + {pace.operation}))
  until [ "$(seen "$1")" = "$2" ]; do
    [ $SECONDS -lt $end ] ||
      problem "$1 on node1 is $(seen "$1") and should be $2" "node1의 $1: $(seen "$1"), 올바른 값: $2"
    sleep 0.5
  done
}
becomes 'Expected votes' $there
progress "stopping the cluster on $(uname -n)" "$(uname -n)에서 클러스터 중지 중"
systemctl stop pacemaker
if [ $there = 2 ]; then
  systemctl stop corosync
  becomes Nodes 1
  exit 0
fi

# The window is measured: a reload changes it in cmap, but not in the running corosync (votequorum_readconfig in
# exec/votequorum.c). node1 does that, because a login for each answer takes seconds on a busy host.
{
  read -r _
  systemctl stop corosync
  read -r shortest longest
} < <(on_node1 measure_window)
becomes Nodes $((there - 1))
if [ "$shortest" -gt 7500 ]; then
  problem "$shortest ms after a loss, node1 had not counted the votes again" "노드를 잃고 $shortest ms가 지나도 node1이 표를 다시 세지 않았습니다"
elif [ "$longest" -lt 4500 ]; then
  problem "node1 counted the votes again within $longest ms of a loss" "노드를 잃고 $longest ms 안에 node1이 표를 다시 세었습니다"
fi
becomes 'Expected votes' $((there - 1))
