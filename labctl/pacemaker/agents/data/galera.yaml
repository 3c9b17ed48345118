agent: galera
providers: [heartbeat]
source: resource-agents, heartbeat/galera.in
needs_promotion: true
timeouts: {start: 120, stop: 120}
promotion:
  started: 100
  promoted: 100
  elects: true
  condition: the database keeps its own quorum
