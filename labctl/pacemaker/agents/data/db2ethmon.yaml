agent: db2ethmon
providers: [heartbeat]
source: the location rules that IBM's db2cm creates; they ban a node whose value is 0
measures: connectivity
attributes:
  "db2ethmon-{interface}": {started: 1}
