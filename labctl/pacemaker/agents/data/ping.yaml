agent: ping
providers: [pacemaker]
source: Pacemaker, ocf:pacemaker:ping
measures: connectivity
defaults: {name: pingd, multiplier: 1, host_list: gateway}
attributes:
  "{name}": {started: "{host_list|count} * {multiplier}"}
