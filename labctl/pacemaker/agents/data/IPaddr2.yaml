agent: IPaddr2
providers: [heartbeat]
source: resource-agents, heartbeat/IPaddr2
is_address: true
