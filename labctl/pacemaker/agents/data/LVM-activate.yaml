agent: LVM-activate
providers: [heartbeat]
source: resource-agents, heartbeat/LVM-activate
provides: ["/dev/{vgname}/{lvname}", "/dev/mapper/{vgname}-{lvname}"]
variants:
  - when: {vg_access_mode: lvmlockd}
    uses: [/run/lvm/lvmlockd.socket]
  - when: {vg_access_mode: system_id|tagging}  # the whole volume group belongs to one node
    exclusive: ["/dev/{vgname}"]
