# Every device that this node would use for another node must be right: Pacemaker may pick any of them.
devices() { stonith_admin --list "$1" --output-as=xml | sed -n 's/.*<item name="device">\(.*\)<.item>.*/\1/p'; }
for pair in {node1.hostname}/{node1.bmc_port} {node2.hostname}/{node2.bmc_port} \
  {node3.hostname}/{node3.bmc_port} {node4.hostname}/{node4.bmc_port}; do
  node=${pair%/*}
  test "$node" != "$(uname -n)" || continue
  found=$(devices "$node")
  test -n "$found" || exit 1
  for device in $found; do
    cibadmin --query --xpath "//primitive[@id='$device'][@type='fence_ipmilan']\
      [instance_attributes/nvpair[@name='ipport'][@value='${pair#*/}']]\
      [not(instance_attributes/nvpair[@name='pcmk_reboot_action'][@value!='reboot'])]" >/dev/null || exit 1
  done
done
