- name: Run a web server behind a virtual IP address
  hosts: nodes
  vars:
    vip: 192.168.90.210
  tasks:
    - name: Create the document root
      ansible.builtin.file: {path: /srv/web, state: directory, mode: "0755"}

    - name: Write a page that names its node
      ansible.builtin.copy:
        dest: /srv/web/index.html
        content: "{{ inventory_hostname }}\n"
        mode: "0644"

    # Not enabled: Pacemaker decides where the service runs.
    - name: Install the service
      ansible.builtin.copy:
        dest: /etc/systemd/system/web.service
        content: |
          [Service]
          ExecStart=/usr/bin/python3 -m http.server 8080 --directory /srv/web
        mode: "0644"
      notify: Reload systemd

    - name: Reload systemd before Pacemaker looks for the service
      ansible.builtin.meta: flush_handlers

    - name: Look for the resource group
      ansible.builtin.command: pcs resource config site
      register: group
      changed_when: false
      failed_when: false
      run_once: true

    # Built in a file, so that the cluster gets the whole group in one change.
    - name: Create the resource group
      ansible.builtin.shell: |
        set -e
        cib=$(mktemp)
        pcs cluster cib "$cib"
        pcs -f "$cib" resource create vip ocf:heartbeat:IPaddr2 ip={{ vip }}
        pcs -f "$cib" resource create web systemd:web op monitor interval=2s
        pcs -f "$cib" resource group add site vip web
        pcs cluster cib-push "$cib" --config
        rm "$cib"
      when: group.rc != 0
      changed_when: true
      run_once: true

    - name: Wait until the site answers
      ansible.builtin.wait_for: {host: "{{ vip }}", port: 8080, timeout: 120}

  handlers:
    - name: Reload systemd
      ansible.builtin.systemd_service: {daemon_reload: true}
