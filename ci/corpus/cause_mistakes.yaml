- id: firewall-permanent-no-reload
  exercise: day1/firewall
  task: 2
  cause: The service high-availability was added only permanently and the firewall was not reloaded, so the running firewall does not allow it yet.
  steps:
    - on: [node1, node2, node3, node4]
      run: |
        systemctl enable --now firewalld
        firewall-cmd --permanent --add-service=high-availability
        firewall-cmd --permanent --list-services

- id: firewall-internal-zone
  exercise: day1/firewall
  task: 2
  cause: The service high-availability was allowed in the zone internal, not in the default zone that the interfaces are in.
  steps:
    - on: [node1, node2, node3, node4]
      run: |
        systemctl enable --now firewalld
        firewall-cmd --permanent --zone=internal --add-service=high-availability
        firewall-cmd --reload
        firewall-cmd --zone=internal --list-services

- id: scores-colocation-reversed
  exercise: day2/scores
  task: 6
  cause: The colocation is the wrong way round; it places A with B, but B must be placed with A.
  steps:
    - on: [node1]
      run: |
        cat > /root/scores <<'EOF'
        1 A=node1 B=node2
        2 A=node2 B=node2
        3 A=node1 B=node1
        4 A=node1 B=node1
        EOF
        N1=$(crm_node -l | awk '/node1/ {print $2}')
        N2=$(crm_node -l | awk '/node2/ {print $2}')
        pcs constraint location A prefers $N1=100 $N2=10
        pcs constraint location B prefers $N2=1000
        pcs constraint colocation add A with B INFINITY
        timeout 40 crm_resource --wait
        pcs resource meta A resource-stickiness=500
        pcs resource meta B resource-stickiness=500
        pcs node standby $N2
        timeout 40 crm_resource --wait
        pcs node unstandby $N2
        timeout 40 crm_resource --wait

- id: scores-node2-left-in-standby
  exercise: day2/scores
  task: 6
  cause: node2 is still in standby, because pcs node unstandby without a node name acts on the local node, node1.
  steps:
    - on: [node1]
      run: |
        cat > /root/scores <<'EOF'
        1 A=node1 B=node2
        2 A=node2 B=node2
        3 A=node1 B=node1
        4 A=node1 B=node1
        EOF
        N1=$(crm_node -l | awk '/node1/ {print $2}')
        N2=$(crm_node -l | awk '/node2/ {print $2}')
        pcs constraint location A prefers $N1=100 $N2=10
        pcs constraint location B prefers $N2=1000
        pcs constraint colocation add B with A INFINITY
        timeout 40 crm_resource --wait
        pcs resource meta A resource-stickiness=500
        pcs resource meta B resource-stickiness=500
        pcs node standby $N2
        timeout 40 crm_resource --wait
        pcs node unstandby
        timeout 40 crm_resource --wait

- id: constraints-db-avoids-node4
  exercise: day2/constraints
  task: 2
  cause: The constraint made with avoids bans db from node4 completely, so node4 cannot take over when node2 is not available; node4 needs a positive score lower than that of node2.
  steps:
    - on: [node1]
      run: |
        N2=$(crm_node -l | awk '/node2/ {print $2}')
        N4=$(crm_node -l | awk '/node4/ {print $2}')
        pcs constraint --full
        ID=$(cibadmin -Q --xpath "//rsc_location[@rsc='log'][(starts-with(@node,'node3') and @score='-INFINITY') or starts-with(@id,'cli-prefer')]" | grep -oP '<rsc_location[^>]* id="\K[^"]+' | head -1)
        pcs constraint delete "$ID"
        pcs constraint location db prefers $N2
        pcs constraint location db avoids $N4
        ID=$(cibadmin -Q --xpath "//rsc_colocation[(@rsc='web' and @with-rsc='vip') or (@rsc='vip' and @with-rsc='web')]" | grep -oP '<rsc_colocation[^>]* id="\K[^"]+' | head -1)
        pcs constraint delete "$ID"
        pcs constraint colocation add web with vip INFINITY
        pcs constraint order start vip then start web
        timeout 40 crm_resource --wait
        pcs resource restart vip --wait=20
        timeout 40 crm_resource --wait

- id: constraints-order-reversed
  exercise: day2/constraints
  task: 4
  cause: The order constraint starts web before vip, but vip must start first.
  steps:
    - on: [node1]
      run: |
        N2=$(crm_node -l | awk '/node2/ {print $2}')
        N4=$(crm_node -l | awk '/node4/ {print $2}')
        pcs constraint --full
        ID=$(cibadmin -Q --xpath "//rsc_location[@rsc='log'][(starts-with(@node,'node3') and @score='-INFINITY') or starts-with(@id,'cli-prefer')]" | grep -oP '<rsc_location[^>]* id="\K[^"]+' | head -1)
        pcs constraint delete "$ID"
        pcs constraint location db prefers $N2=INFINITY $N4=50
        ID=$(cibadmin -Q --xpath "//rsc_colocation[(@rsc='web' and @with-rsc='vip') or (@rsc='vip' and @with-rsc='web')]" | grep -oP '<rsc_colocation[^>]* id="\K[^"]+' | head -1)
        pcs constraint delete "$ID"
        pcs constraint colocation add web with vip INFINITY
        pcs constraint order web then vip
        timeout 40 crm_resource --wait
        pcs resource restart vip --wait=20
        timeout 40 crm_resource --wait

- id: fence-levels-both-in-one-level
  exercise: day2/fence-levels
  task: 2
  cause: kdump and the BMC device are in the same level, where both must succeed; the BMC device belongs in a second level of its own.
  steps:
    - on: [node1]
      run: |
        NODES=$(crm_node -l | awk '{print $2}' | xargs)
        pcs stonith create kdump fence_kdump pcmk_host_list="$NODES" timeout=5 pcmk_monitor_action=metadata
        timeout 40 crm_resource --wait
        for n in $NODES; do
          BMC=$(stonith_admin --list $n | awk 'NF == 1 && $1 != "kdump" {print $1; exit}')
          pcs stonith level add 1 $n kdump,$BMC
        done
        pcs stonith level
        timeout 40 crm_resource --wait

- id: fence-levels-no-monitor-action
  exercise: day2/fence-levels
  task: 1
  cause: The device kdump does not start, because pcmk_monitor_action=metadata is missing and the agent's monitor action finds no crash kernel.
  steps:
    - on: [node1]
      run: |
        NODES=$(crm_node -l | awk '{print $2}' | xargs)
        pcs stonith create kdump fence_kdump pcmk_host_list="$NODES" timeout=5
        timeout 40 crm_resource --wait
        for n in $NODES; do
          BMC=$(stonith_admin --list $n | awk 'NF == 1 && $1 != "kdump" {print $1; exit}')
          pcs stonith level add 1 $n kdump
          pcs stonith level add 2 $n $BMC
        done
        pcs stonith level
        timeout 40 crm_resource --wait

- id: iscsi-chap-target-not-saved
  exercise: day2/iscsi-chap
  task: 1
  cause: CHAP is set only in the running target; the configuration was not saved with targetcli saveconfig, so it is lost when node4 restarts.
  steps:
    - on: [node4]
      run: |
        T=$(targetcli ls /iscsi | grep -o 'iqn\.[a-zA-Z0-9.:_-]*' | head -1)
        targetcli /iscsi/$T/tpg1 set attribute authentication=1
        for a in $(targetcli ls /iscsi/$T/tpg1/acls | grep -o 'iqn\.[a-zA-Z0-9.:_-]*'); do
          targetcli /iscsi/$T/tpg1/acls/$a set auth userid=username password=password
        done
    - on: [node1, node2]
      run: |
        iscsiadm -m node --logout
        cat >> /etc/iscsi/iscsid.conf <<'EOF'
        node.session.auth.authmethod = CHAP
        node.session.auth.username = username
        node.session.auth.password = password
        EOF
        systemctl restart iscsid
        iscsiadm -m discovery -t sendtargets -p 192.168.100.140
        timeout 20 iscsiadm -m node --login
        sleep 3
        lsblk

- id: iscsi-chap-mutual-settings
  exercise: day2/iscsi-chap
  task: 2
  cause: On node2 the user and password were put into username_in and password_in, which are for authenticating the target, so node2 sends no credentials of its own and cannot log in.
  steps:
    - on: [node4]
      run: |
        T=$(targetcli ls /iscsi | grep -o 'iqn\.[a-zA-Z0-9.:_-]*' | head -1)
        targetcli /iscsi/$T/tpg1 set attribute authentication=1
        for a in $(targetcli ls /iscsi/$T/tpg1/acls | grep -o 'iqn\.[a-zA-Z0-9.:_-]*'); do
          targetcli /iscsi/$T/tpg1/acls/$a set auth userid=username password=password
        done
        targetcli saveconfig
    - on: [node1]
      run: |
        iscsiadm -m node --logout
        cat >> /etc/iscsi/iscsid.conf <<'EOF'
        node.session.auth.authmethod = CHAP
        node.session.auth.username = username
        node.session.auth.password = password
        EOF
        systemctl restart iscsid
        iscsiadm -m discovery -t sendtargets -p 192.168.100.140
        timeout 20 iscsiadm -m node --login
    - on: [node2]
      run: |
        iscsiadm -m node --logout
        cat >> /etc/iscsi/iscsid.conf <<'EOF'
        node.session.auth.authmethod = CHAP
        node.session.auth.username_in = username
        node.session.auth.password_in = password
        EOF
        systemctl restart iscsid
        iscsiadm -m discovery -t sendtargets -p 192.168.100.140
        timeout 20 iscsiadm -m node --login
        sleep 3
        lsblk

- id: client-auth-run-as-root
  exercise: day2/client-auth
  task: 1
  cause: pcs client local-auth was run as root instead of as rouser, so rouser has no token in its home directory and is still asked for a password.
  steps:
    - on: [node4]
      run: |
        pcs client local-auth -u rouser -p centos
        pcs status

- id: client-auth-login-shell-left
  exercise: day2/client-auth
  task: 3
  cause: rouser was given the login shell /bin/bash to make su work, but it must have no login shell.
  steps:
    - on: [node4]
      run: |
        usermod -s /bin/bash rouser
        su - rouser -c '/usr/sbin/pcs client local-auth -u rouser -p centos'
        timeout 20 su - rouser -c '/usr/sbin/pcs status' < /dev/null

- id: alert-file-log-owned-by-root
  exercise: day2/alert-file
  task: 2
  cause: The log file belongs to root and has mode 600, so hacluster cannot write to it.
  steps:
    - on: [node1, node2, node3, node4]
      run: |
        install -m 0755 /usr/share/pacemaker/alerts/alert_file.sh.sample /var/lib/pacemaker/alert_file.sh
        touch /var/log/pcmkn_alert_file.log
        chmod 600 /var/log/pcmkn_alert_file.log
    - on: [node1]
      run: |
        pcs alert create id=alert_file path=/var/lib/pacemaker/alert_file.sh
        pcs alert recipient add alert_file id=my_logfile value=/var/log/pcmkn_alert_file.log
        timeout 40 crm_resource --wait

- id: alert-file-recipient-from-tutorial
  exercise: day2/alert-file
  task: 3
  cause: The recipient of the alert is /var/log/pcmk_alert_file.log, as in the Red Hat documentation, instead of /var/log/pcmkn_alert_file.log.
  steps:
    - on: [node1, node2, node3, node4]
      run: |
        install --mode=0755 /usr/share/pacemaker/alerts/alert_file.sh.sample /var/lib/pacemaker/alert_file.sh
        touch /var/log/pcmkn_alert_file.log
        chown hacluster:haclient /var/log/pcmkn_alert_file.log
        chmod 600 /var/log/pcmkn_alert_file.log
    - on: [node1]
      run: |
        pcs alert create id=alert_file description="Log events to a file." path=/var/lib/pacemaker/alert_file.sh
        pcs alert recipient add alert_file id=my-alert_logfile value=/var/log/pcmk_alert_file.log
        timeout 40 crm_resource --wait

- id: last-man-window-in-seconds
  exercise: day4/last-man
  task: 1
  cause: last_man_standing_window is given in milliseconds, so 5 seconds is 5000, not 5.
  steps:
    - on: [node1]
      run: |
        pcs cluster stop --all
        pcs quorum update last_man_standing=1 last_man_standing_window=5 auto_tie_breaker=1 wait_for_all=1
        pcs cluster start --all --wait=20
        timeout 40 crm_resource --wait

- id: last-man-no-tie-breaker
  exercise: day4/last-man
  task: 1
  cause: auto_tie_breaker is not enabled, so node1 loses its quorum when the cluster goes from two nodes to one.
  steps:
    - on: [node1]
      run: |
        pcs cluster stop --all
        pcs quorum update last_man_standing=1 last_man_standing_window=5000 wait_for_all=1
        pcs cluster start --all --wait=20
        timeout 40 crm_resource --wait

- id: tomcat-page-only-on-node1
  exercise: day3/tomcat
  task: 2
  cause: The page exists only on node1, so node2 and node3 cannot serve it when the resources run there.
  steps:
    - on: [node1]
      run: |
        mkdir -p /var/lib/tomcat10/webapps/course
        cat > /var/lib/tomcat10/webapps/course/index.jsp <<'EOF'
        <html><body><%= java.net.InetAddress.getLocalHost().getCanonicalHostName() %></body></html>
        EOF
        chown -R tomcat:tomcat /var/lib/tomcat10/webapps/course
    - on: [node1, node2, node3]
      run: |
        systemctl disable --now tomcat10
    - on: [node1]
      run: |
        pcs resource create vip ocf:heartbeat:IPaddr2 ip=192.168.90.210 cidr_netmask=24 op monitor interval=10s --group app
        pcs resource create tomcat systemd:tomcat10 op monitor interval=10s timeout=100s --group app
        timeout 40 crm_resource --wait

- id: tomcat-order-without-colocation
  exercise: day3/tomcat
  task: 2
  cause: The address and tomcat have only an order constraint and no colocation or group, so the cluster runs them on different nodes.
  steps:
    - on: [node1, node2, node3]
      run: |
        mkdir -p /var/lib/tomcat10/webapps/course
        cat > /var/lib/tomcat10/webapps/course/index.jsp <<'EOF'
        <html><body><%= java.net.InetAddress.getLocalHost().getCanonicalHostName() %></body></html>
        EOF
        chown -R tomcat:tomcat /var/lib/tomcat10/webapps/course
        systemctl disable --now tomcat10
    - on: [node1]
      run: |
        pcs resource create vip ocf:heartbeat:IPaddr2 ip=192.168.90.210 cidr_netmask=24 op monitor interval=10s
        pcs resource create tomcat systemd:tomcat10 op monitor interval=10s timeout=100s
        pcs constraint order start vip then start tomcat
        timeout 40 crm_resource --wait

- id: time-wrong-config-file
  exercise: day1/time
  task: 1
  cause: The configuration was written to /etc/chrony.conf, but on Debian chronyd reads /etc/chrony/chrony.conf, which is unchanged.
  steps:
    - on: [node1, node2, node3]
      run: |
        cat > /etc/chrony.conf <<'EOF'
        server node4.example.com iburst
        driftfile /var/lib/chrony/chrony.drift
        makestep 1 3
        EOF
        systemctl enable chrony
        systemctl restart chrony
        timeout 15 chronyc waitsync 15 0 0 1
        chronyc -n sources

- id: time-server-name-typo-node3
  exercise: day1/time
  task: 1
  cause: On node3 the server's name is misspelled as nod4.example.com, so chronyd has no source there and does not synchronise.
  steps:
    - on: [node1, node2]
      run: |
        grep -rlE '^\s*(server|pool)\s' /etc/chrony | xargs -r sed -i -E '/^\s*(server|pool)\s/d'
        echo 'server node4.example.com iburst' >> /etc/chrony/chrony.conf
        systemctl enable chrony
        systemctl restart chrony
        timeout 20 chronyc waitsync 20 0 0 1
    - on: [node3]
      run: |
        grep -rlE '^\s*(server|pool)\s' /etc/chrony | xargs -r sed -i -E '/^\s*(server|pool)\s/d'
        echo 'server nod4.example.com iburst' >> /etc/chrony/chrony.conf
        systemctl enable chrony
        systemctl restart chrony
        timeout 15 chronyc waitsync 15 0 0 1
