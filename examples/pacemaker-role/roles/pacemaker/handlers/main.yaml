- name: Reload corosync
  ansible.builtin.command: corosync-cfgtool -R
  run_once: true
