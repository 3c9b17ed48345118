agent: lvmlockd
providers: [heartbeat]
source: resource-agents, heartbeat/lvmlockd
uses: [/dev/misc/dlm-control]
provides: [/run/lvm/lvmlockd.socket]
