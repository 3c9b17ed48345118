agent: SAPHanaController
providers: [heartbeat, suse]
source: SAPHanaSR, the scoring tables in ra/
has_one_primary: true
needs_promotion: true
most_nodes: 2  # scale-up; with scale-out, a site has several nodes with different roles
timeouts: {start: 3600, stop: 600}
defaults: {PREFER_SITE_TAKEOVER: true}
promotion: {started: 100, promoted: 150, failed: 90}
attributes:
  "hana_{SID|lower}_clone_state": {started: DEMOTED, promoted: PROMOTED, stopped: UNDEFINED}
variants:
  - when: {PREFER_SITE_TAKEOVER: false}
    promotion: {started: 100, promoted: 150, survives_stop: true}
