agent: pgsql
providers: [heartbeat]
source: resource-agents, heartbeat/pgsql
has_one_primary: true
timeouts: {start: 120, stop: 120}
variants:
  - when: {rep_mode: sync}
    needs_promotion: true
    promotion:
      started: 100
      promoted: 1000
      stopped: -INFINITY
      rejoins: false  # PGSQL.lock remains
      elects: true
    clone_options: {notify: true}
    attributes:
      "{resource}-status": {started: "HS:sync", promoted: PRI, stopped: STOP}
      "{resource}-data-status": {started: STREAMING|SYNC, promoted: LATEST, stopped: DISCONNECT}
  - when: {rep_mode: async}
    needs_promotion: true
    promotion:
      started: 100
      promoted: 1000
      stopped: -INFINITY
      rejoins: false  # PGSQL.lock remains
      elects: true
    clone_options: {notify: true}
    attributes:
      "{resource}-status": {started: "HS:async", promoted: PRI, stopped: STOP}
      "{resource}-data-status": {started: STREAMING|ASYNC, promoted: LATEST, stopped: DISCONNECT}
