case $(uname -n) in
  {node1.hostname}) other={node2.hostname} expected=yes ;;
  *) other={node4.hostname} expected=no ;;
esac
there() { sshpass -p {password.root} ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR -o ConnectTimeout={pace.grace} "root@$other" "$@"; }
quorate() { corosync-quorumtool -s | grep -q '^Quorate: *Yes'; }
both() { quorate && there corosync-quorumtool -s | grep -q '^Quorate: *Yes'; }
members() { corosync-quorumtool -s | sed -n 's/^Nodes: *//p'; }
within() { local end=$(($(date +%s) + {pace.operation})); until "$@"; do [ $(date +%s) -lt $end ] || return 1; sleep 0.3; done; }
alone() { test "$(members)" = 1; }
stop='systemctl stop pacemaker corosync'
progress "stopping the cluster of $(uname -n)" "$(uname -n) 노드의 클러스터 중지 중"
$stop & there "$stop"; wait
# A cold start of one: it sees itself at once, and must not count that as a majority.
progress "starting $(uname -n) alone" "$(uname -n) 노드만 시작하는 중"
systemctl start corosync
within alone || problem "corosync did not start on $(uname -n)" "$(uname -n)에서 corosync가 시작되지 않았습니다"
sleep 3
! quorate ||
  problem "$(uname -n) started alone and did not wait for $other" "혼자 시작한 $(uname -n) 노드가 $other 노드를 기다리지 않았습니다"
there systemctl start corosync
within both ||
  problem "$(uname -n) and $other have no quorum together" "$(uname -n) 노드와 $other 노드가 함께 있는데 쿼럼이 없습니다"
progress "cutting $(uname -n) off from $other" "$(uname -n) 노드와 $other 노드의 연결 끊는 중"
# Cuts every link, whatever its address and port. ssh keeps working, because it uses TCP.
nft -f - <<END
table inet labctl_proof {
  chain in { type filter hook input priority -300; iifname != "lo" meta l4proto { udp, sctp } drop; }
  chain out { type filter hook output priority -300; oifname != "lo" meta l4proto { udp, sctp } drop; }
}
END
within alone ||
  problem "$(uname -n) still sees $other after their connection was cut" "연결이 끊겼는데 $(uname -n)에 $other 노드가 아직 보입니다"
sleep 1
quorate || problem "$(uname -n) has no quorum without $other" "$other 노드가 없으면 $(uname -n)에 쿼럼이 없습니다"
if there corosync-quorumtool -s | grep -q '^Quorate: *Yes'; then goes_on=yes en=keeps ko=유지합니다; else goes_on=no en=loses ko=잃습니다; fi
[ "$goes_on" = "$expected" ] ||
  problem "without $(uname -n), $other $en quorum" "$(uname -n) 노드가 없으면 $other 노드가 쿼럼을 $ko"
