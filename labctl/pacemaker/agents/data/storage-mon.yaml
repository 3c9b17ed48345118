agent: storage-mon
providers: [heartbeat]
source: resource-agents, heartbeat/storage-mon.in
measures: health
attributes:
  "#health-{resource}": {started: green, stopped: green}
