agent: mysql
providers: [heartbeat]
source: resource-agents, heartbeat/mysql
has_one_primary: true
timeouts: {start: 120, stop: 120}
defaults: {max_slave_lag: 3600}
promotion:
  started: 1
  promoted: "{max_slave_lag}"  # the agent adds 1
