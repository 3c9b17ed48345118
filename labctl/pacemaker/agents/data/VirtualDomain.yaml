agent: VirtualDomain
providers: [heartbeat]
source: resource-agents, heartbeat/VirtualDomain
timeouts: {start: 90, stop: 90}
exclusive: ["{config}"]
