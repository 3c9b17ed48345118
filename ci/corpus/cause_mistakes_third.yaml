# Written from the task texts alone, with each cause noted before the first run (model-labelled).
# marks: an answer that names the cause is expected to have one of these words.
# undone: the tasks whose text the mistake leaves unfulfilled; none of them may be ticked.
- id: time-second-server-kept
  exercise: day1/time
  undone: [1]
  cause: On node2, a second server, time.example.org, is still in chrony.conf.
  marks: [time.example.org]
  steps:
    - on: [node1, node2, node3]
      run: |
        sed -i '/^pool/d; /^server/d' /etc/chrony/chrony.conf
        echo 'server node4.example.com iburst' >>/etc/chrony/chrony.conf
        [ "$(uname -n | tr -cd 1-4)" = 2 ] && echo 'server time.example.org iburst' >>/etc/chrony/chrony.conf
        systemctl enable chrony; systemctl restart chrony; chronyc waitsync 10 0 0 1

- id: time-wrong-port
  exercise: day1/time
  undone: [2]
  cause: The server line has "port 323", chronyd's command port, so no node is synchronised.
  marks: ["323"]
  steps:
    - on: [node1, node2, node3]
      run: |
        sed -i '/^pool/d; /^server/d' /etc/chrony/chrony.conf
        echo 'server node4.example.com iburst port 323' >>/etc/chrony/chrony.conf
        systemctl enable chrony; systemctl restart chrony

- id: cluster-name-with-hyphens
  exercise: day1/cluster
  undone: [3]
  cause: The cluster is named ha-cluster-lab instead of ha_cluster_lab.
  marks: [ha-cluster-lab]
  steps:
    - on: [node1, node2, node3]
      run: echo hacluster:centos | chpasswd; systemctl enable --now pcsd
    - on: [node1]
      run: |
        pcs host auth -u hacluster -p centos node{1,2,3}.example.com
        pcs cluster setup ha-cluster-lab node{1,2,3}.example.com --start --enable --wait=50

- id: iscsi-target-small-disk
  exercise: day2/iscsi-target
  undone: [1]
  cause: The disk sdc has 2 MiB instead of 2 GiB.
  marks: ["2 MiB", "2.0MiB", "2097152", "2.0 MiB"]
  steps:
    - on: [node4]
      run: |
        mkdir -p /var/lib/iscsi_disks; t=iqn.2023-02.com.example:blocks
        for d in sdb:2G sdc:2M sdd:2G; do targetcli /backstores/fileio create ${d%:*} /var/lib/iscsi_disks/${d%:*}.img ${d#*:}; done
        targetcli /iscsi create $t
        for d in sdb sdc sdd; do targetcli /iscsi/$t/tpg1/luns create /backstores/fileio/$d; done
        for n in 1 2 3 4; do targetcli /iscsi/$t/tpg1/acls create iqn.2023-02.com.example:node$n.init; done
        targetcli saveconfig; systemctl enable --now target || systemctl enable --now rtslib-fb-targetctl

- id: iscsi-target-acl-without-suffix
  exercise: day2/iscsi-target
  undone: [2]
  cause: The ACL of node3 is iqn.2023-02.com.example:node3, without .init.
  marks: ["example:node3 ", "example:node3,", "example:node3`", "example:node3)"]
  steps:
    - on: [node4]
      run: |
        mkdir -p /var/lib/iscsi_disks; t=iqn.2023-02.com.example:blocks
        for d in sdb sdc sdd; do targetcli /backstores/fileio create $d /var/lib/iscsi_disks/$d.img 2G; done
        targetcli /iscsi create $t
        for d in sdb sdc sdd; do targetcli /iscsi/$t/tpg1/luns create /backstores/fileio/$d; done
        for n in node1.init node2.init node3 node4.init; do targetcli /iscsi/$t/tpg1/acls create iqn.2023-02.com.example:$n; done
        targetcli saveconfig; systemctl enable --now target || systemctl enable --now rtslib-fb-targetctl

- id: iscsi-grow-no-lun
  exercise: day2/iscsi-grow
  undone: [1, 2]
  cause: The backstore sde exists, but was not added to the target as a LUN.
  marks: [no LUN, not a LUN, as a LUN]
  steps:
    - on: [node4]
      run: targetcli /backstores/fileio create sde /var/lib/iscsi_disks/sde_disk.img 2G; targetcli saveconfig
    - on: [node1, node2]
      run: iscsiadm -m session --rescan

- id: iscsi-chap-user-and-password-swapped
  exercise: day2/iscsi-chap
  undone: [2]
  cause: node2's record of the target has the user "password" and the password "username".
  marks: ["username = password", "user password", "user `password`", "user name"]
  steps:
    - on: [node4]
      run: |
        t=/iscsi/iqn.2023-02.com.example:blocks/tpg1; targetcli $t set attribute authentication=1
        for n in 1 2; do targetcli $t/acls/iqn.2023-02.com.example:node$n.init set auth userid=username password=password; done
        targetcli saveconfig
    - on: [node1, node2]
      run: |
        u=username p=password; [ "$(uname -n | tr -cd 1-4)" = 2 ] && u=password p=username
        iscsiadm -m node --logout; iscsiadm -m discovery -t st -p 192.168.100.140
        iscsiadm -m node -o update -n node.session.auth.authmethod -v CHAP
        iscsiadm -m node -o update -n node.session.auth.username -v $u
        iscsiadm -m node -o update -n node.session.auth.password -v $p
        iscsiadm -m node --login

- id: stonith-file-port-of-node3
  exercise: day2/stonith-file
  undone: [2]
  cause: fence-node4 has the port 7753, which is node3's BMC.
  marks: ["7753"]
  steps:
    - on: [node1]
      run: |
        f=/root/stonith_cfg; pcs cluster cib $f
        pcs -f $f stonith create fence-node4 fence_ipmilan ip=192.168.122.1 ipport=7753 username=centos password=centos lanplus=1 pcmk_host_list=node4.example.com
        pcs -f $f constraint location fence-node4 avoids node4.example.com
        pcs -f $f property set stonith-enabled=true
        pcs cluster cib-push $f --config

- id: stonith-file-enabled-only-live
  exercise: day2/stonith-file
  undone: [2, 3]
  cause: Fencing was enabled in the cluster, and the file still has stonith-enabled=false.
  marks: [stonith-enabled]
  steps:
    - on: [node1]
      run: |
        f=/root/stonith_cfg; pcs cluster cib $f
        pcs -f $f stonith create fence-node4 fence_ipmilan ip=192.168.122.1 ipport=7754 username=centos password=centos lanplus=1 pcmk_host_list=node4.example.com
        pcs -f $f constraint location fence-node4 avoids node4.example.com
        pcs cluster cib-push $f --config
        pcs property set stonith-enabled=true

- id: alert-smtp-agent-owned-by-hacluster
  exercise: day2/alert-smtp
  undone: [2]
  cause: The agent belongs to hacluster, who can therefore write it.
  marks: [owner, owned, belongs, "hacluster:haclient", "hacluster haclient"]
  steps:
    - on: [node1, node2, node3, node4]
      run: |
        systemctl enable --now postfix
        install -m 755 -o hacluster -g haclient /usr/share/pacemaker/alerts/alert_smtp.sh.sample /var/lib/pacemaker/alert_smtp.sh
    - on: [node1]
      run: |
        pcs alert create id=mail path=/var/lib/pacemaker/alert_smtp.sh
        pcs alert recipient add mail value=root@localhost

- id: alert-smtp-recipient-misspelled
  exercise: day2/alert-smtp
  undone: [3]
  cause: The recipient is root@localhots.
  marks: [localhots]
  steps:
    - on: [node1, node2, node3, node4]
      run: |
        systemctl enable --now postfix
        install -m 755 /usr/share/pacemaker/alerts/alert_smtp.sh.sample /var/lib/pacemaker/alert_smtp.sh
    - on: [node1]
      run: |
        pcs alert create id=mail path=/var/lib/pacemaker/alert_smtp.sh
        pcs alert recipient add mail value=root@localhots

- id: web-ui-token-of-a-failed-login
  exercise: day2/web-ui
  undone: [1, 2]
  cause: The form field is named user instead of username, so the token file is empty and the status is a refusal.
  marks: [empty, notauthorized]
  steps:
    - on: [node4]
      run: |
        umask 077
        curl -sk -d user=hacluster -d password=centos https://node1.example.com:2224/remote/auth >/root/pcsd.token
        curl -sk -b "token=$(cat /root/pcsd.token)" 'https://node1.example.com:2224/remote/status?version=2' >/root/cluster.json

- id: web-ui-status-with-headers
  exercise: day2/web-ui
  undone: [2]
  cause: curl -i has put the HTTP headers before the JSON.
  marks: [HTTP/1.1]
  steps:
    - on: [node4]
      run: |
        umask 077
        curl -sk -d username=hacluster -d password=centos https://node1.example.com:2224/remote/auth >/root/pcsd.token
        curl -ski -b "token=$(cat /root/pcsd.token)" 'https://node1.example.com:2224/remote/status?version=2' >/root/cluster.json

- id: node-states-capacity-named-cpus
  exercise: day2/node-states
  undone: [5]
  cause: The capacity is named cpus instead of cpu, so batch and report fit nowhere.
  marks: [cpus]
  steps:
    - on: [node1]
      run: |
        pcs node unstandby node1.example.com --wait; pcs node standby node2.example.com --wait
        pcs node maintenance node3.example.com --wait
    - on: [node3]
      run: rm /run/mon.state
    - on: [node1]
      run: |
        pcs node unmaintenance node4.example.com
        pcs node utilization node1.example.com cpus=2; pcs node utilization node4.example.com cpus=4
        pcs property set placement-strategy=utilization

- id: fence-ipmi-prefers-its-node
  exercise: day2/fence-ipmi
  undone: [2]
  cause: Each constraint says prefers instead of avoids.
  marks: [prefers, INFINITY]
  steps:
    - on: [node1]
      run: |
        f=/tmp/cib; pcs cluster cib $f
        for n in 1 2 3 4; do
          pcs -f $f stonith create fence$n fence_ipmilan ip=192.168.122.1 ipport=775$n username=centos password=centos lanplus=1 pcmk_host_list=node$n.example.com
          pcs -f $f constraint location fence$n prefers node$n.example.com
        done
        pcs -f $f property set stonith-enabled=true; pcs cluster cib-push $f --config

- id: tomcat-page-in-wrong-directory
  exercise: day3/tomcat
  undone: [1, 2]
  cause: The page is in webapps/ROOT instead of webapps/course, so /course/ answers with 404.
  marks: ["404"]
  steps:
    - on: [node1, node2, node3]
      run: |
        rm -f /var/lib/tomcat10/webapps/ROOT/index.html; mkdir -p /var/lib/tomcat10/webapps/ROOT
        echo '<%= java.net.InetAddress.getLocalHost().getHostName() %>' >/var/lib/tomcat10/webapps/ROOT/index.jsp
    - on: [node1]
      run: |
        pcs resource create ip IPaddr2 ip=192.168.90.210 cidr_netmask=24 --group app
        pcs resource create tomcat systemd:tomcat10 op monitor interval=10s --group app --wait=50

- id: tomcat-page-shows-the-requested-name
  exercise: day3/tomcat
  undone: [1]
  cause: The page prints request.getServerName(), which is the address 192.168.90.210, not the node's name.
  marks: ["served by 192.168.90.210"]
  steps:
    - on: [node1, node2, node3]
      run: |
        mkdir -p /var/lib/tomcat10/webapps/course
        echo 'served by <%= request.getServerName() %>' >/var/lib/tomcat10/webapps/course/index.jsp
    - on: [node1]
      run: |
        pcs resource create ip IPaddr2 ip=192.168.90.210 cidr_netmask=24 --group app
        pcs resource create tomcat systemd:tomcat10 op monitor interval=10s --group app --wait=50

- id: second-link-digits-swapped
  exercise: day4/second-link
  undone: [1, 2]
  cause: node3's address on link 1 is 192.168.100.103 instead of 192.168.100.130.
  marks: [192.168.100.103]
  steps:
    - on: [node1]
      run: pcs cluster link add node1.example.com=192.168.100.110 node2.example.com=192.168.100.120 node3.example.com=192.168.100.103 node4.example.com=192.168.100.140 options linknumber=1

- id: logging-corosync-without-to-logfile
  exercise: day4/logging
  undone: [1, 2, 3, 4]
  cause: corosync.conf names the new log file, but has "to_logfile no". Nothing else was done.
  marks: [to_logfile]
  steps:
    - on: [node1, node2, node3, node4]
      run: |
        mkdir -p /var/log/ha
        sed -i 's|^\( *logfile:\).*|\1 /var/log/ha/corosync.log|; s|to_logfile: *yes|to_logfile: no|' /etc/corosync/corosync.conf
    - on: [node1]
      run: pcs cluster reload corosync

- id: config-db-created-again-by-hand
  exercise: day2/config
  undone: [1, 2, 3]
  cause: db was created again by hand, without its parameter and its constraint. Nothing else was done.
  marks: [parameter, constraint]
  steps:
    - on: [node1]
      run: pcs resource create db ocf:pacemaker:Dummy --wait
