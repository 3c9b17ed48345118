agent: SAPStartSrv
providers: [suse, heartbeat]
source: ocf_suse_SAPStartSrv(7)
needs_monitor: false  # SAPInstance restarts sapstartsrv without stopping the instance
