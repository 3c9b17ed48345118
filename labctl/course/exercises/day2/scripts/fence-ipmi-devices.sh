# Arguments: NODE/PORT of its BMC. A node cannot use its own device, so the other nodes examine that.
# Every device that they would use must be right: Pacemaker may pick any of them.
devices() { stonith_admin --list "$1" --output-as=xml | sed -n 's/.*<item name="device">\(.*\)<.item>.*/\1/p'; }
option() { crm_resource --resource "$device" --get-parameter "$1" 2>/dev/null; }
no_device() {
  local lists
  lists=$(cibadmin --query --xpath "//nvpair[@name='pcmk_host_list' or @name='pcmk_host_map']" 2>/dev/null |
    sed -n 's/.* value="\([^"]*\)".*/\1/p' | xargs)
  ! tr ',;:=' ' ' <<<" $lists " | grep -qiF " $node " ||
    problem "this node cannot use the device that lists $node" "이 노드는 $node 노드를 맡은 장치를 쓸 수 없습니다"
  problem "$name: no fence device has $node in its pcmk_host_list${lists:+ (the lists have: $lists)}" \
    "$name: pcmk_host_list에 $node 이름이 있는 펜스 장치가 없습니다${lists:+(목록에 있는 이름: $lists)}"
}
examine() {
  node=${pair%/*} name=${pair%%.*} port=${pair#*/}
  test "$node" != "$(uname -n)" || return 0
  found=$(devices "$node")
  test -n "$found" || no_device
  for device in $found; do
    definition=$(crm_resource --resource "$device" --query-xml 2>/dev/null)  # with its template
    given=$(sed -n 's/.*<primitive.* type="\([^"]*\)".*/\1/p' <<<"$definition" | head -n 1)
    grep -q '<primitive.* type="fence_ipmilan"' <<<"$definition" ||
      problem "$name: its device $device uses the agent $given, not fence_ipmilan" \
        "$name: 이 노드의 $device 장치가 fence_ipmilan이 아니라 $given 에이전트를 씁니다"
    given=$(option ipport)
    test "$given" = "$port" ||
      problem "$name: the device $device would fence it with ipport=${given:-623}, but its BMC has the port $port" \
        "$name: 이 노드를 펜싱할 $device 장치는 ipport=${given:-623}인데, 이 노드의 BMC 포트는 ${port}입니다"
    given=$(option pcmk_reboot_action)
    test "${given:-reboot}" = reboot ||
      problem "$name: its device $device has pcmk_reboot_action=$given, so the node would not restart" \
        "$name: 이 노드의 $device 장치는 pcmk_reboot_action=$given 설정 때문에 노드를 다시 켜지 않습니다"
  done
}
# `problem` ends only the subshell, so every node with a mistake is reported.
status=0
for pair; do
  (examine) || status=1
done
exit $status
