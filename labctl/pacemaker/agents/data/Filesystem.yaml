agent: Filesystem
providers: [heartbeat]
source: resource-agents, heartbeat/Filesystem
provides: ["{directory}/"]
variants:
  - when: {fstype: gfs2|ocfs2}
    uses: [/dev/misc/dlm-control]
  - when: {fstype: ext3|ext4|xfs|jfs|reiserfs, force_clones: false}
    can_be_cloned: false
