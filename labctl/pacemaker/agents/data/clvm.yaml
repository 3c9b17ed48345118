agent: clvm
providers: [heartbeat]
source: resource-agents, heartbeat/clvm
uses: [/dev/misc/dlm-control]
