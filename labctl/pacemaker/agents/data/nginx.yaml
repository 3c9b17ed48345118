agent: nginx
providers: [heartbeat]
source: resource-agents, heartbeat/nginx
fatal_configuration: true
