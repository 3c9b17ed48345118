agent: healthLNET
providers: [lustre]
source: Lustre, contrib/scripts/pacemaker/healthLNET
measures: connectivity
defaults: {name: pingd, multiplier: 1, host_list: gateway}
attributes:
  "{name}": {started: "{host_list|count} * {multiplier}"}
