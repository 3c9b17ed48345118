agent: db2
providers: [heartbeat]
source: resource-agents, heartbeat/db2
has_one_primary: true
timeouts: {start: 120, stop: 120}
promotion: {started: 8000, promoted: 10000}
clone_options: {notify: true}
