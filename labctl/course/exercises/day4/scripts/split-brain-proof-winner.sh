within() { local end=$((SECONDS + {pace.start})); until "$@"; do [ $SECONDS -lt $end ] || return 1; sleep 0.5; done; }
on() { local node=$1; shift; sshpass -p {password.root} ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR -o ConnectTimeout={pace.grace} -o ServerAliveInterval=5 "root@$node" "$@"; }
whole() { test "$(on $1 crm_mon -1 --output-as=xml | grep '<node name' | grep 'online="true"' | grep -c 'pending="false"')" = 2; }
decided() { on $1 test ! -e /run/labctl-proof || on $2 test ! -e /run/labctl-proof; }  # /run is empty after a boot
sure() { local seen; seen=$(on $1 crm_mon -1) && ! grep -q UNCLEAN <<<"$seen"; }
pid() { on $1 systemctl show --property MainPID --value db.service; }
survives() {  # $1 without $2, whose address is $3, while db is $4
  within whole $1 || problem "$1 and $2 are not both online" "$1 노드와 $2 노드가 모두 online은 아닙니다"
  on $1 "crm_resource --resource db --meta --set-parameter target-role --parameter-value $4 && crm_resource --wait --timeout={pace.operation}" >/dev/null ||
    problem "db did not become $4" "db가 $4 상태가 되지 않았습니다"
  # shellcheck disable=SC2155  # the exit code is not used
  local before=$(pid $1)
  on $1 touch /run/labctl-proof || problem "$1 does not answer" "$1 노드가 응답하지 않습니다"
  on $2 touch /run/labctl-proof || problem "$2 does not answer" "$2 노드가 응답하지 않습니다"
  progress "cutting the link while db is $4, and waiting for the fencing" "db가 $4 상태일 때 연결을 끊고 펜싱을 기다리는 중"
  on $1 "nft '
    table ip labctl_proof {
      chain in { type filter hook input priority -10; ip saddr $3 drop; }
      chain out { type filter hook output priority -10; ip daddr $3 drop; }
    }'"
  within decided $2 $1 ||
    problem "$1 and $2 were cut off from each other, and neither was fenced" "$1 노드와 $2 노드의 연결이 끊겼는데 어느 쪽도 펜싱되지 않았습니다"
  on $1 test -e /run/labctl-proof || problem "with db $4, $1 was fenced" "db가 $4 상태일 때 $1 노드가 펜싱되었습니다"
  [ "$(pid $1)" = "$before" ] || problem "db was interrupted on $1" "$1에서 db가 중단되었습니다"
  within sure $1 || problem "$1 does not know whether $2 is off" "$1 노드는 $2 노드가 꺼졌는지 모릅니다"
  progress "waiting for $2 to rejoin" "$2 노드가 돌아오기를 기다리는 중"
  on $1 nft delete table ip labctl_proof && within whole $1 ||
    problem "$2 did not come back" "$2 노드가 돌아오지 않았습니다"
}
survives {node1.hostname} {node2.hostname} {node2.internal} Stopped
survives {node2.hostname} {node1.hostname} {node1.internal} Started
