agent: redis
providers: [heartbeat]
source: resource-agents, heartbeat/redis.in
has_one_primary: true
promotion:
  # The agent sets the score once after a start: 1, or 1000 on the last primary, plus the number of clients.
  started: 2
  promoted: 2
  restarted: 1001
clone_options: {notify: true}
variants:
  - when: {wait_last_known_master: true}
    promotion: {started: 1, promoted: 1, restarted: 1000}
