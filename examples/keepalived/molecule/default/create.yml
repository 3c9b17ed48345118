- name: Create the lab
  hosts: localhost
  gather_facts: false
  vars_files: [lab_name.yml]
  tasks:
    - name: Start the nodes of {{ lab_name }}
      ansible.builtin.command:
        argv: [labctl, up, --lab, "{{ lab_name }}", --file, "{{ playbook_dir }}/lab.yaml", --no-snapshot, --json]
      register: up
      changed_when: up.rc == 0 and (up.stdout | from_json).changed

    - name: Add them to Molecule's inventory
      ansible.builtin.copy:
        dest: "{{ molecule_ephemeral_directory }}/inventory/labctl"
        content: |
          #!/bin/sh
          exec labctl inventory --lab {{ lab_name }} "$@"
        mode: "0755"
