agent: HealthIOWait
providers: [pacemaker]
source: Pacemaker, ocf:pacemaker:HealthIOWait
measures: health
attributes:
  "#health-iowait": {started: green, stopped: green}
