agent: drbd
providers: [linbit]
source: drbd-utils 9.22, ocf:linbit:drbd and crm-fence-peer.sh
needs_promotion: true
defaults:
  adjust_master_score: 0 10 1000 10000
promotion:  # the last value applies to up-to-date data, in either role
  started: "{adjust_master_score|last}"
  promoted: "{adjust_master_score|last}"
clone_options: {notify: true}
enforces_clone_options: true
provides: [/dev/drbd]
exclusive: ["DRBD {drbd_resource}"]
protected_constraints: [drbd-fence-by-handler-*]
variants:
  - when: {ignore_missing_notifications: true}
    clone_options: {}
