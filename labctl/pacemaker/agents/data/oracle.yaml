agent: oracle
providers: [heartbeat]
source: resource-agents, heartbeat/oracle
timeouts: {start: 120, stop: 120}
