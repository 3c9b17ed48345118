agent: db2inst
providers: [heartbeat]
source: the location rules that IBM's db2cm creates; they ban a node whose value is 0
attributes:
  "db2inst-{hostname}_{instance}_0": {started: 1, stopped: 0}
