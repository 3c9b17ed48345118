agent: HealthSMART
providers: [pacemaker]
source: Pacemaker, ocf:pacemaker:HealthSMART
measures: health
attributes:
  "#health-smart": {started: green}
