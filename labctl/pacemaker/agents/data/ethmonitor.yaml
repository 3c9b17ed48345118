agent: ethmonitor
providers: [heartbeat]
source: resource-agents, heartbeat/ethmonitor
measures: connectivity
defaults: {name: "ethmonitor-{interface}", multiplier: 1}
attributes:
  "{name}": {started: "{multiplier}"}
