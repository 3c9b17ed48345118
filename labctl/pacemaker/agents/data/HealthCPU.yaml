agent: HealthCPU
providers: [pacemaker]
source: Pacemaker, ocf:pacemaker:HealthCPU
measures: health
attributes:
  "#health-cpu": {started: green, stopped: green}
