agent: apache
providers: [heartbeat]
source: resource-agents, heartbeat/apache
fatal_configuration: true
