agent: controld
providers: [pacemaker]
source: Pacemaker, ocf:pacemaker:controld
provides: [/dev/misc/dlm-control]
