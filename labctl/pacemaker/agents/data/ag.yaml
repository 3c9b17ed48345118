agent: ag
providers: [mssql]
source: Microsoft's mssql-server-ha, ag/ag and ag-helper
has_one_primary: true
needs_promotion: true
promotion:
  started: 10  # of a replica with synchronous commit
  promoted: 20
  survives_stop: true
  condition: the replica is in sync and most replicas are reachable
clone_options: {notify: true}
