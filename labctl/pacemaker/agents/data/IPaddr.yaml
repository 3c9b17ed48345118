agent: IPaddr
providers: [heartbeat]
source: resource-agents, heartbeat/IPaddr
is_address: true
exclusive: ["{ip}"]
variants:
  - when: {nic: lo|lo:*}
    exclusive: []
