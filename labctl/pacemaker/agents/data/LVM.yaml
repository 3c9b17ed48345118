agent: LVM
providers: [heartbeat]
source: resource-agents, heartbeat/LVM
provides: ["/dev/{volgrpname}/", "/dev/mapper/{volgrpname}-"]
variants:
  - when: {exclusive: true}
    can_be_cloned: false
    exclusive: ["/dev/{volgrpname}"]
