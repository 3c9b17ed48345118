agent: controld
providers: [pacemaker]
source: Pacemaker, ocf:pacemaker:controld
provides: [/dev/misc/dlm-control]
needs_fencing: true
variants:
  - when: {allow_stonith_disabled: true}
    needs_fencing: false
  - when: {allow_fencing_disabled: true}  # the parameter's newer name
    needs_fencing: false
