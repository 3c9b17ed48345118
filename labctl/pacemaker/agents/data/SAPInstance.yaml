agent: SAPInstance
providers: [heartbeat]
source: resource-agents, heartbeat/SAPInstance
timeouts: {start: 180, stop: 240}
variants:
  - when: {ERS_InstanceName: "?*"}  # one promotable clone for the enqueue server and its replica
    promotion: {started: 100, promoted: 100, failed: 10, stopped: 0}
    clone_options: {notify: true}
  - when: {IS_ERS: true}
    replicates: "{InstanceName|prefix}"
    attributes:
      "runs_ers_{InstanceName|prefix}": {started: 1, stopped: 0}
  - when: {InstanceName: "*_ERS[0-9][0-9]_*"}
    replicates: "{InstanceName|prefix}"
  - when: {InstanceName: "*SCS[0-9][0-9]_*"}
    holds: "{InstanceName|prefix}"  # the lock table of the system
