agent: SAPDatabase
providers: [heartbeat]
source: resource-agents, heartbeat/SAPDatabase
timeouts: {start: 1800, stop: 1800}
