- name: Build a Pacemaker cluster
  hosts: nodes
  gather_facts: false
  roles:
    - role: pacemaker
      pacemaker_vip: 10.77.1.210
      # On real servers, these come from your own inventory.
      pacemaker_node_name: "{{ labctl_hostname }}"
      pacemaker_address: "{{ labctl_cluster_addresses[0] }}"
      pacemaker_bmc: "{{ labctl_bmc }}"
