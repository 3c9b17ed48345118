agent: pgsqlms
providers: [heartbeat]
source: PostgreSQL Automatic Failover (PAF) 2.3, pgsqlms
has_one_primary: true
needs_promotion: true
switchover_needs_address: true  # _check_switchover: the standby must have received the shutdown checkpoint
promotion:
  started: 1000  # each further standby has 10 less
  promoted: 1001
  survives_stop: true  # so a crashed primary is recovered on its node
clone_options: {notify: true}
enforces_clone_options: true
