agent: Filesystem
providers: [heartbeat]
source: resource-agents, heartbeat/Filesystem
provides: ["{directory}/"]
variants:
  - when: {fstype: gfs2, options: "*lock_nolock*"}  # mounted without the lock manager
    exclusive: ["{device}"]
  - when: {fstype: gfs2|ocfs2}
    uses: [/dev/misc/dlm-control]
  - when: {fstype: ext3|ext4|xfs|jfs|reiserfs, force_clones: false, options: "*bind*"}
    can_be_cloned: false
  - when: {fstype: ext3|ext4|xfs|jfs|reiserfs, force_clones: false}  # even a read-only mount replays the journal
    can_be_cloned: false
    exclusive: ["{device}"]
  - when: {options: "ro|ro,*|*,ro|*,ro,*|*bind*"}
  - when: {fstype: none|tmpfs|acfs|cvfs|gpfs|vxfs}  # not on a disk, or made for sharing
  - when: {device: "/dev/*|UUID=*|LABEL=*|PARTUUID=*|PARTLABEL=*|-U*|-L*|--uuid*|--label*"}
    exclusive: ["{device}"]
