agent: IPaddr2
providers: [heartbeat]
source: resource-agents, heartbeat/IPaddr2
is_address: true
exclusive: ["{ip}"]
variants:
  - when: {nic: lo|lo:*}  # for anycast, or behind a load balancer
    exclusive: []
  - when: {network_namespace: "?*"}
    exclusive: ["{ip} ({network_namespace})"]
