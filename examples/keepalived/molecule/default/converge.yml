- name: Apply the role
  hosts: nodes
  roles:
    - role: keepalived
      keepalived_interface: eth1
      keepalived_address: 192.168.50.10/24
      keepalived_priority: "{{ 150 if 'primary' in group_names else 100 }}"
