agent: healthLUSTRE
providers: [lustre]
source: Lustre, contrib/scripts/pacemaker/healthLUSTRE
measures: health
defaults: {name: lustred}
attributes:
  "{name}": {started: 1}
