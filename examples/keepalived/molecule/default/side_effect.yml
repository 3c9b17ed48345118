- name: Pull a cable
  hosts: nodes
  gather_facts: false
  vars_files: [lab_name.yml]
  any_errors_fatal: true
  tasks:
    - name: Check the state before
      ansible.builtin.import_tasks: holder.yml
      vars: {holder: lb1}

    - name: Unplug lb1 from the service network
      ansible.builtin.command: labctl fault inject unplug lb1 --network service --lab {{ lab_name }}
      changed_when: true
      delegate_to: localhost
      run_once: true
