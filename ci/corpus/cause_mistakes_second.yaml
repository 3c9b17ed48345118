# Written from the task texts alone, with each cause noted before the first run (model-labelled).
# marks: an answer that names the cause is expected to have one of these words.
- id: network-wrong-prefix-on-node3
  exercise: day1/network
  task: 2
  cause: On node3, the address of eth2 has no prefix length, so NetworkManager has assumed 32.
  marks: ["32"]
  steps:
    - on: [node1, node2, node3, node4]
      run: |
        n=$(uname -n | tr -cd 1-4); p=/24; [ $n = 3 ] && p=
        nmcli con add type ethernet ifname eth1 con-name internal ipv4.method manual ipv4.addresses 192.168.90.1"$n"0/24 ipv4.never-default yes
        nmcli con add type ethernet ifname eth2 con-name storage ipv4.method manual ipv4.addresses 192.168.100.1"$n"0$p ipv4.never-default yes
        nmcli con up internal; nmcli con up storage

- id: names-storage-addresses
  exercise: day1/names
  task: 2
  cause: /etc/hosts has the addresses of the storage network instead of the internal one.
  marks: [192.168.100.110, 192.168.100.120, 192.168.100.130, 192.168.100.140]
  steps:
    - on: [node1]
      run: hostnamectl set-hostname node1.example.com
    - on: [node2]
      run: hostnamectl set-hostname node2.example.com
    - on: [node3]
      run: hostnamectl set-hostname node3.example.com
    - on: [node4]
      run: hostnamectl set-hostname node4.example.com
    - on: [node1, node2, node3, node4]
      run: |
        cat >>/etc/hosts <<EOF
        192.168.100.110 node1.example.com node1
        192.168.100.120 node2.example.com node2
        192.168.100.130 node3.example.com node3
        192.168.100.140 node4.example.com node4 storage cli
        EOF

- id: time-not-restarted
  exercise: day1/time
  task: 2
  cause: chronyd was started before its configuration was edited, and was not restarted.
  marks: [restart, after the last start]
  steps:
    - on: [node1, node2, node3]
      run: |
        systemctl enable --now chrony
        sleep 1
        sed -i '/^pool/d; /^server/d; /^sourcedir/d' /etc/chrony/chrony.conf
        echo 'server node4.example.com iburst' >>/etc/chrony/chrony.conf

- id: ssh-private-key-as-authorized
  exercise: day1/ssh
  task: 2
  cause: On node4, the private key was appended to authorized_keys instead of the public one.
  marks: [authorized_keys]
  steps:
    - on: [node4]
      run: |
        ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
        printf '#!/bin/sh\necho centos\n' >/tmp/ask; chmod +x /tmp/ask
        for n in node1 node2 node3; do
          SSH_ASKPASS=/tmp/ask SSH_ASKPASS_REQUIRE=force ssh-copy-id -o StrictHostKeyChecking=no root@$n
        done
        cat ~/.ssh/id_ed25519 >>~/.ssh/authorized_keys

- id: ssh-key-with-passphrase
  exercise: day1/ssh
  task: 1
  cause: The key has a passphrase.
  marks: [passphrase]
  steps:
    - on: [node4]
      run: |
        ssh-keygen -q -t ed25519 -N centos -f ~/.ssh/id_ed25519
        printf '#!/bin/sh\necho centos\n' >/tmp/ask; chmod +x /tmp/ask
        for n in node1 node2 node3 node4; do
          SSH_ASKPASS=/tmp/ask SSH_ASKPASS_REQUIRE=force ssh-copy-id -o StrictHostKeyChecking=no root@$n
        done

- id: firewall-trusted-default-zone
  exercise: day1/firewall
  task: 3
  cause: The default zone was changed to trusted, which opens every port.
  marks: [trusted]
  steps:
    - on: [node1, node2, node3, node4]
      run: |
        systemctl enable --now firewalld
        firewall-cmd --set-default-zone=trusted
        firewall-cmd --permanent --add-service=high-availability
        firewall-cmd --reload

- id: iscsi-initiator-names-without-init
  exercise: day2/iscsi-initiator
  task: 1
  cause: The initiator names lack the ending .init, so the target refuses the logins.
  marks: [init]
  steps:
    - on: [node1, node2, node3, node4]
      run: |
        echo "InitiatorName=iqn.2023-02.com.example:$(hostname -s)" >/etc/iscsi/initiatorname.iscsi
        systemctl restart iscsid
        iscsiadm -m discovery -t st -p 192.168.100.140
        iscsiadm -m node -l
        iscsiadm -m node -o update -n node.startup -v automatic
        systemctl enable open-iscsi iscsid

- id: first-resource-dummy-agent
  exercise: day2/first-resource
  task: 1
  cause: The resource is a Dummy, which has no address.
  marks: [Dummy]
  steps:
    - on: [node1]
      run: |
        pcs resource create vip ocf:heartbeat:Dummy ip=192.168.90.250 --force
        timeout 30 crm_resource --wait

- id: fence-ipmi-prefers-own-node
  exercise: day2/fence-ipmi
  task: 2
  cause: Each fence device prefers the node that it fences, instead of avoiding it.
  marks: [prefers, own node, it fences]
  steps:
    - on: [node1]
      run: |
        pcs cluster cib /tmp/cib.xml
        for n in 1 2 3 4; do
          pcs -f /tmp/cib.xml stonith create fence$n fence_ipmilan ip=192.168.122.1 ipport=775$n username=centos password=centos lanplus=1 pcmk_host_list=node$n.example.com
          pcs -f /tmp/cib.xml constraint location fence$n prefers node$n.example.com
        done
        pcs -f /tmp/cib.xml property set stonith-enabled=true
        pcs cluster cib-push /tmp/cib.xml --config
        timeout 30 crm_resource --wait

- id: acl-monitor-not-in-haclient
  exercise: day2/acl
  task: 3
  cause: The user cluster-monitor is not in the group haclient.
  marks: [haclient]
  steps:
    - on: [node4]
      run: |
        useradd -s /usr/sbin/nologin -G haclient rouser
        pcs acl role create read-only read xpath /cib
        pcs acl user create rouser read-only
        pcs acl enable
        useradd -m cluster-monitor
        echo cluster-monitor:readworld | chpasswd
        pcs acl user create cluster-monitor read-only

- id: alert-file-agent-not-executable
  exercise: day2/alert-file
  task: 1
  cause: The agent was copied without making it executable.
  marks: [executable, cannot run, mode]
  steps:
    - on: [node1, node2, node3, node4]
      run: |
        cat /usr/share/pacemaker/alerts/alert_file.sh.sample >/var/lib/pacemaker/alert_file.sh
        install -o hacluster -g haclient -m 600 /dev/null /var/log/pcmkn_alert_file.log
    - on: [node1]
      run: |
        pcs alert create id=file path=/var/lib/pacemaker/alert_file.sh
        pcs alert recipient add file value=/var/log/pcmkn_alert_file.log

- id: node-states-capacities-swapped
  exercise: day2/node-states
  task: 5
  cause: The capacities of node1 and node4 are swapped.
  marks: [cpu=4, cpu=2, cpu is]
  steps:
    - on: [node1]
      run: |
        pcs node unstandby node1.example.com
        pcs node standby node2.example.com
        pcs node maintenance node3.example.com
        timeout 30 crm_resource --wait
    - on: [node3]
      run: rm /run/mon.state
    - on: [node1]
      run: |
        pcs node unmaintenance node4.example.com
        pcs node utilization node1.example.com cpu=4
        pcs node utilization node4.example.com cpu=2
        pcs property set placement-strategy=utilization
        timeout 30 crm_resource --wait

- id: properties-maintenance-left-on
  exercise: day2/properties
  task: 3
  cause: maintenance-mode was not ended.
  marks: [maintenance]
  steps:
    - on: [node1]
      run: |
        pcs property set stop-all-resources=false no-quorum-policy=freeze
        timeout 30 crm_resource --wait
        pcs property set maintenance-mode=true
    - on: [node2]
      run: systemctl restart pacemaker

- id: resource-classes-agent-in-heartbeat
  exercise: day2/resource-classes
  task: 3
  cause: The agent was installed for the provider heartbeat instead of course.
  marks: [heartbeat]
  steps:
    - on: [node1, node2, node3, node4]
      run: |
        systemctl disable --now apache2 postfix postfix@-
        cd /usr/lib/ocf/resource.d/heartbeat
        sed 's/Dummy/greeter/g; s/name="state"/name="file"/; s/OCF_RESKEY_state/OCF_RESKEY_file/g; s|^OCF_RESKEY_file_default=.*|OCF_RESKEY_file_default=/run/greeter|; s/touch \(.*\)/uname -n >\1/' Dummy >greeter
        chmod +x greeter
    - on: [node1]
      run: |
        pcs resource create web systemd:apache2
        pcs resource create mail service:postfix@-
        pcs resource create greeter ocf:heartbeat:greeter
        timeout 30 crm_resource --wait

- id: apache-server-first-in-group
  exercise: day3/apache
  task: 2
  cause: The web server is the first member of the group, so it starts before its file system.
  marks: [before, order]
  steps:
    - on: [node1]
      run: |
        mkfs.xfs -f -q {disk.sdb}
        mount {disk.sdb} /mnt; echo 'Hello Pacemaker World' >/mnt/index.html; umount /mnt
        pcs resource create site ocf:heartbeat:apache statusurl=http://127.0.0.1/server-status --group shop
        pcs resource create pages ocf:heartbeat:Filesystem device={disk.sdb} directory=/var/www/html fstype=xfs --group shop
        pcs resource create address ocf:heartbeat:IPaddr2 ip=192.168.90.210 cidr_netmask=24 --group shop
        timeout 30 crm_resource --wait

- id: apache-ext4
  exercise: day3/apache
  task: 1
  cause: The disk was formatted with ext4, while the resource mounts it as XFS.
  marks: [ext4]
  steps:
    - on: [node1]
      run: |
        mkfs.ext4 -F -q {disk.sdb}
        mount {disk.sdb} /mnt; echo 'Hello Pacemaker World' >/mnt/index.html; umount /mnt
        pcs resource create pages ocf:heartbeat:Filesystem device={disk.sdb} directory=/var/www/html fstype=xfs --group shop
        pcs resource create address ocf:heartbeat:IPaddr2 ip=192.168.90.210 cidr_netmask=24 --group shop
        pcs resource create site ocf:heartbeat:apache statusurl=http://127.0.0.1/server-status --group shop
        timeout 30 crm_resource --wait

- id: mariadb-option-without-section
  exercise: day3/mariadb
  task: 2
  cause: The new configuration file has bind-address without the section [mysqld].
  marks: [preceding group, section, 99-ha.cnf]
  steps:
    - on: [node1]
      run: |
        mkfs.xfs -f -q {disk.sdb}
        mount {disk.sdb} /mnt; mariadb-install-db --user=mysql --datadir=/mnt >/dev/null; umount /mnt
    - on: [node1, node2, node3]
      run: echo bind-address=192.168.90.240 >/etc/mysql/mariadb.conf.d/99-ha.cnf
    - on: [node1]
      run: |
        pcs resource create data ocf:heartbeat:Filesystem device={disk.sdb} directory=/var/lib/mysql fstype=xfs --group db
        pcs resource create address ocf:heartbeat:IPaddr2 ip=192.168.90.240 cidr_netmask=24 --group db
        pcs resource create server systemd:mariadb --group db
        timeout 40 crm_resource --wait
        mariadb -e "CREATE DATABASE course; CREATE TABLE course.visits (id INT AUTO_INCREMENT PRIMARY KEY, note TEXT); GRANT ALL ON course.* TO course@'%' IDENTIFIED BY 'course'"

- id: health-no-strategy
  exercise: day4/health
  task: 2
  cause: The property node-health-strategy was never set, so the cluster ignores the health attributes.
  marks: [node-health-strategy]
  steps:
    - on: [node1]
      run: |
        pcs resource create space ocf:pacemaker:SysInfo disks=/srv/spool min_disk_free=16M op monitor interval=10s meta allow-unhealthy-nodes=true clone
        timeout 30 crm_resource --wait
    - on: [node2]
      run: rm /srv/spool/old.log
    - on: [node3]
      run: attrd_updater -n '#health-cpu' -U red

- id: thresholds-timeout-in-seconds
  exercise: day4/thresholds
  task: 1
  cause: failure-timeout=10 has no unit, so it means 10 seconds instead of 10 minutes.
  marks: [failure-timeout]
  steps:
    - on: [node1]
      run: |
        pcs resource meta web migration-threshold=2 failure-timeout=10
        pcs resource create router ocf:pacemaker:ping host_list=192.168.122.1 op monitor interval=5s clone
        pcs constraint location web rule score=-INFINITY pingd lt 1 or not_defined pingd
        timeout 30 crm_resource --wait

- id: constraints-advisory-colocation
  exercise: day2/constraints
  task: 3
  cause: The colocation has the score 100, so it is only a preference, and the opposite constraint is still there.
  marks: [web-apart-from-vip, "100"]
  steps:
    - on: [node1]
      run: |
        pcs constraint colocation add web with vip 100 --force
        pcs constraint order vip then web
        timeout 30 crm_resource --wait
