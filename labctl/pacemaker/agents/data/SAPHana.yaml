agent: SAPHana
providers: [heartbeat, suse]
source: SAPHanaSR, the scoring tables in ra/
has_one_primary: true
needs_promotion: true
defaults: {PREFER_SITE_TAKEOVER: true}
promotion: {started: 100, promoted: 150, failed: 90}
attributes:
  "hana_{SID|lower}_clone_state": {started: DEMOTED, promoted: PROMOTED, stopped: UNDEFINED}
  "hana_{SID|lower}_sync_state": {started: SOK, promoted: PRIM, stopped: SFAIL}
  "hana_{SID|lower}_roles":
    started: 4:S:master1:master:worker:master
    promoted: 4:P:master1:master:worker:master
variants:
  - when: {PREFER_SITE_TAKEOVER: false}
    promotion: {started: 100, promoted: 150, survives_stop: true}
