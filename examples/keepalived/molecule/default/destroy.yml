- name: Remove the lab
  hosts: localhost
  gather_facts: false
  vars_files: [lab_name.yml]
  tasks:
    - name: Remove the nodes
      ansible.builtin.command: labctl down --lab {{ lab_name }}
      changed_when: true

    - name: Remove them from Molecule's inventory
      ansible.builtin.file:
        path: "{{ molecule_ephemeral_directory }}/inventory/labctl"
        state: absent
