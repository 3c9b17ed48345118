- name: Install the packages
  ansible.builtin.apt:
    name: "{{ pacemaker_packages }}"
    install_recommends: false
    update_cache: true

- name: Publish this node's name and address for the others
  ansible.builtin.set_fact:
    pacemaker_member: {name: "{{ pacemaker_node_name }}", address: "{{ pacemaker_address }}"}

- name: Create corosync's key
  ansible.builtin.command: {cmd: corosync-keygen, creates: /etc/corosync/authkey}
  run_once: true

- name: Read the key
  ansible.builtin.slurp: {src: /etc/corosync/authkey}
  register: pacemaker_key
  run_once: true
  no_log: true

- name: Give the key to all nodes
  ansible.builtin.shell: {cmd: umask 277 && base64 --decode >/etc/corosync/authkey, stdin: "{{ pacemaker_key.content }}", creates: /etc/corosync/authkey}
  no_log: true

- name: Look for the cluster of one node that Debian's packages start
  ansible.builtin.command: "grep -q 'cluster_name: debian' /etc/corosync/corosync.conf"
  register: pacemaker_default_cluster
  changed_when: false
  failed_when: false

- name: Remove that cluster
  ansible.builtin.shell: systemctl stop pacemaker corosync && rm -f /var/lib/pacemaker/cib/*
  when: pacemaker_default_cluster.rc == 0

- name: Configure corosync
  ansible.builtin.template: {src: corosync.conf.j2, dest: /etc/corosync/corosync.conf, mode: "0644"}
  notify: Reload corosync

- name: Flush the key, so that a node that is fenced soon does not find it empty
  ansible.builtin.command: sync
  changed_when: false

- name: Start the cluster, now and at boot
  ansible.builtin.systemd_service: {name: "{{ item }}", state: started, enabled: true}
  loop: [corosync, pacemaker]

- name: Wait for a DC
  ansible.builtin.command: crm_mon --one-shot
  register: pacemaker_dc
  until: "'partition with quorum' in pacemaker_dc.stdout"
  retries: 30
  delay: 3
  changed_when: false
  run_once: true

- name: Look for this node's fence device
  ansible.builtin.command: crm_resource --resource fence-{{ inventory_hostname }} --query-xml
  register: pacemaker_device
  changed_when: false
  failed_when: false

- name: Create the fence device
  ansible.builtin.command:
    cmd: cibadmin --create --scope resources --xml-pipe
    stdin: "{{ lookup('ansible.builtin.template', 'fence-device.xml.j2') }}"
  when: pacemaker_device.rc != 0
  throttle: 1

- name: Look for the virtual IP address
  ansible.builtin.command: crm_resource --resource vip --query-xml
  register: pacemaker_vip_resource
  changed_when: false
  failed_when: false
  run_once: true

- name: Create the virtual IP address, which prefers the first node
  ansible.builtin.command:
    cmd: cibadmin --modify --allow-create --xml-pipe
    stdin: "{{ lookup('ansible.builtin.template', 'vip.xml.j2') }}"
  when: pacemaker_vip_resource.rc != 0
  run_once: true

- name: Wait until the cluster is idle
  ansible.builtin.command: crm_resource --wait
  changed_when: false
  run_once: true
