agent: attribute
providers: [pacemaker]
source: Pacemaker, ocf:pacemaker:attribute
defaults: {name: "opa-{resource}", active_value: 1, inactive_value: 0}
attributes:
  "{name}": {started: "{active_value}", stopped: "{inactive_value}"}
