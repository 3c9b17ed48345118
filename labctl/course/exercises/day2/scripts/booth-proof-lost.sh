if [ "$(uname -n)" != {arbitrator.hostname} ]; then
  # The site that has the ticket loses the others. Its own nodes and the fence devices stay connected.
  crm_ticket --ticket web --get-attr granted | grep -qx true || exit 0
  case $(uname -n) in
    {node1.hostname} | {node2.hostname}) others='{node3.internal}, {node4.internal}, {vip.mariadb}' ;;
    *) others='{node1.internal}, {node2.internal}, {vip.nfs}' ;;
  esac
  nft -f - <<END
table ip labctl_proof {
  set others { type ipv4_addr; elements = { $others, {arbitrator.internal} } }
  chain in { type filter hook input priority -300; ip saddr @others drop; }
  chain out { type filter hook output priority -300; ip daddr @others drop; }
}
END
  exit
fi
# The arbitrator watches all of them over the storage network.
has() {
  for node in "$@"; do
    sshpass -p {password.root} ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR \
      -o ConnectTimeout={pace.grace} -o ServerAliveInterval={pace.watchdog} root@$node ip -4 -oneline address show | grep -q ' {vip.web}/' && return
  done
  return 1
}
old='{node1.storage} {node2.storage}' new='{node3.storage} {node4.storage}'
if has $new; then
  old='{node3.storage} {node4.storage}' new='{node1.storage} {node2.storage}'
fi
progress "cutting off the site that has the ticket, and waiting for the other site to take over" "티켓이 있는 사이트를 고립시키고 다른 사이트가 이어받기를 기다리는 중"
end=$(($(date +%s) + {pace.start}))
until has $new; do
  [ $(date +%s) -lt $end ] ||
    problem "the other site did not take {vip.web} over" "다른 사이트가 {vip.web} 주소를 넘겨받지 않았습니다"
  sleep 1
done
! has $old || problem "both sites had {vip.web} at once" "{vip.web} 주소가 두 사이트에 동시에 있었습니다"
