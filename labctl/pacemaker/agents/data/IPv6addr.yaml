agent: IPv6addr
providers: [heartbeat]
source: resource-agents, heartbeat/IPv6addr
is_address: true
exclusive: ["{ipv6addr}"]
