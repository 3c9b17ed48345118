agent: Stateful
providers: [pacemaker, heartbeat]
source: Pacemaker, ocf:pacemaker:Stateful
promotion: {started: 5, promoted: 10, condition: ""}
