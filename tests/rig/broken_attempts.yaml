# Whole attempts at the exercises, each with one mistake. They were written from the task texts and public questions alone.
# mistake: model-labelled.  The other keys are those of BrokenState in broken_states.py.
apache-page-under-mount-point:
  exercise: day3/apache
  mistake: >-
    index.html was written into the web root on node1 while sdb was not mounted, so the shared file system is empty
    and hides the page.
  cause: no index.html
  steps:
    - nodes: [node1]
      run: |
        mkfs.xfs -f -q {disk.sdb}
        echo 'Hello Pacemaker World' > {path.web_root}/index.html
        pcs resource create webfs ocf:heartbeat:Filesystem device={disk.sdb} directory={path.web_root} fstype=xfs --group webgroup
        pcs resource create webip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal} op monitor interval=10s --group webgroup
        pcs resource create website ocf:heartbeat:apache configfile={path.web_conf} statusurl={value.web_status_url} op monitor interval=20s --group webgroup
apache-red-hat-config-path:
  exercise: day3/apache
  mistake: >-
    The configfile parameter has the Red Hat path /etc/httpd/conf/httpd.conf from a tutorial, and this file does not
    exist on Debian.
  resource: website
  cause: httpd.conf not found
  shown_by: journalctl
  front_ends: [status, validate, why, check, page]
  hint: configfile=
  steps:
    - nodes: [node1]
      run: |
        mkfs.xfs -f -q {disk.sdb}
        mount {disk.sdb} /mnt
        echo 'Hello Pacemaker World' > /mnt/index.html
        umount /mnt
        pcs resource create webfs ocf:heartbeat:Filesystem device={disk.sdb} directory={path.web_root} fstype=xfs --group webgroup
        pcs resource create webip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal} op monitor interval=10s --group webgroup
        pcs resource create website ocf:heartbeat:apache configfile=/etc/httpd/conf/httpd.conf statusurl={value.web_status_url} op monitor interval=20s --group webgroup
apache-enabled-in-systemd:
  exercise: day3/apache
  mistake: >-
    Apache was enabled and started with systemctl on the three servers, although only the cluster may start it.
  resource: website
  cause: enabled at boot
  shown_by: systemctl
  front_ends: [status, validate, check]
  steps:
    - nodes: [node1, node2, node3]
      run: |
        systemctl enable --now {unit.web}
    - nodes: [node1]
      run: |
        mkfs.xfs -f -q {disk.sdb}
        mount {disk.sdb} /mnt
        echo 'Hello Pacemaker World' > /mnt/index.html
        umount /mnt
        pcs resource create webfs ocf:heartbeat:Filesystem device={disk.sdb} directory={path.web_root} fstype=xfs --group webgroup
        pcs resource create webip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal} op monitor interval=10s --group webgroup
        pcs resource create website ocf:heartbeat:apache configfile={path.web_conf} statusurl={value.web_status_url} op monitor interval=20s --group webgroup
mariadb-data-copied-as-root:
  exercise: day3/mariadb
  mistake: >-
    The data directory was copied to the shared disk with cp -r, so the files belong to root and the user mysql
    cannot write them.
  resource: dbserver
  cause: Permission denied
  shown_by: journalctl
  front_ends: [status, validate, why, check, page]
  steps:
    - nodes: [node1, node2, node3]
      run: |
        printf '[mysqld]\nbind-address = {vip.mariadb}\nport = 3306\n' > {path.mariadb_dropins}/99-cluster.cnf
    - nodes: [node1]
      run: |
        mkfs.xfs -f -q {disk.sdb}
        [ -d {path.mariadb_data}/mysql ] || mariadb-install-db --user=mysql --datadir={path.mariadb_data} --skip-test-db > /dev/null
        mount {disk.sdb} /mnt
        cp -r {path.mariadb_data}/. /mnt/
        umount /mnt
        pcs resource create dbfs ocf:heartbeat:Filesystem device={disk.sdb} directory={path.mariadb_data} fstype=xfs --group dbgroup
        pcs resource create dbip ocf:heartbeat:IPaddr2 ip={vip.mariadb} cidr_netmask={prefix.internal} op monitor interval=10s --group dbgroup
        pcs resource create dbserver systemd:mariadb op monitor interval=20s --group dbgroup
mariadb-bind-address-on-one-node:
  exercise: day3/mariadb
  mistake: >-
    bind-address was set only on node1, so on node2 and node3 the server keeps Debian's default and listens on
    127.0.0.1.
  cause: listens on 127.0.0.1:3306.*bind-address
  shown_by: ss
  hint: bind-address
  steps:
    - nodes: [node1]
      run: |
        printf '[mysqld]\nbind-address = {vip.mariadb}\nport = 3306\n' > {path.mariadb_dropins}/99-cluster.cnf
        mkfs.xfs -f -q {disk.sdb}
        mount {disk.sdb} /mnt
        mariadb-install-db --user=mysql --datadir=/mnt --skip-test-db > /dev/null
        chown -R mysql:mysql /mnt
        umount /mnt
        pcs resource create dbfs ocf:heartbeat:Filesystem device={disk.sdb} directory={path.mariadb_data} fstype=xfs --group dbgroup
        pcs resource create dbip ocf:heartbeat:IPaddr2 ip={vip.mariadb} cidr_netmask={prefix.internal} op monitor interval=10s --group dbgroup
        pcs resource create dbserver systemd:mariadb op monitor interval=20s --group dbgroup --wait=120
    - nodes: [node1, node2, node3]
      run: |
        if systemctl is-active --quiet mariadb; then
        mariadb <<'SQL'
        CREATE DATABASE course;
        CREATE TABLE course.visits (id INT AUTO_INCREMENT PRIMARY KEY, note VARCHAR(255));
        CREATE USER 'course'@'%' IDENTIFIED BY 'course';
        GRANT ALL PRIVILEGES ON course.* TO 'course'@'%';
        SQL
        fi
mariadb-user-only-localhost:
  exercise: day3/mariadb
  mistake: >-
    The account was created as 'course'@'localhost' instead of 'course'@'%', so it cannot log in from another
    machine.
  cause: is not allowed to connect
  shown_by: mariadb
  hint: CREATE USER
  steps:
    - nodes: [node1, node2, node3]
      run: |
        printf '[mysqld]\nbind-address = {vip.mariadb}\nport = 3306\n' > {path.mariadb_dropins}/99-cluster.cnf
    - nodes: [node1]
      run: |
        mkfs.xfs -f -q {disk.sdb}
        mount {disk.sdb} /mnt
        mariadb-install-db --user=mysql --datadir=/mnt --skip-test-db > /dev/null
        chown -R mysql:mysql /mnt
        umount /mnt
        pcs resource create dbfs ocf:heartbeat:Filesystem device={disk.sdb} directory={path.mariadb_data} fstype=xfs --group dbgroup
        pcs resource create dbip ocf:heartbeat:IPaddr2 ip={vip.mariadb} cidr_netmask={prefix.internal} op monitor interval=10s --group dbgroup
        pcs resource create dbserver systemd:mariadb op monitor interval=20s --group dbgroup --wait=120
    - nodes: [node1, node2, node3]
      run: |
        if systemctl is-active --quiet mariadb; then
        mariadb <<'SQL'
        CREATE DATABASE course;
        CREATE TABLE course.visits (id INT AUTO_INCREMENT PRIMARY KEY, note VARCHAR(255));
        CREATE USER 'course'@'localhost' IDENTIFIED BY 'course';
        GRANT ALL PRIVILEGES ON course.* TO 'course'@'localhost';
        SQL
        fi
postgresql-default-pgctl:
  exercise: day3/postgresql
  mistake: >-
    The parameter pgctl was left out, so the agent looks for /usr/bin/pg_ctl, while Debian keeps this program in a
    directory for each version.
  resource: pgserver
  cause: /usr/bin/pg_ctl
  shown_by: journalctl
  front_ends: [status, validate, why, check, page]
  steps:
    - nodes: [node1, node2, node3]
      run: |
        mkdir -p {path.postgresql_data}
    - nodes: [node1]
      run: |
        mkfs.xfs -f -q {disk.sdb}
        cd /
        mount {disk.sdb} /mnt
        chown postgres:postgres /mnt
        chmod 700 /mnt
        runuser -u postgres -- {path.postgresql_bin}/initdb -D /mnt --auth-local=peer --auth-host=scram-sha-256 > /dev/null
        echo "listen_addresses = '{vip.mariadb}'" >> /mnt/postgresql.conf
        echo 'host course course {subnet.internal} scram-sha-256' >> /mnt/pg_hba.conf
        umount /mnt
        pcs resource create pgfs ocf:heartbeat:Filesystem device={disk.sdb} directory={path.postgresql_data} fstype=xfs --group pggroup
        pcs resource create pgip ocf:heartbeat:IPaddr2 ip={vip.mariadb} cidr_netmask={prefix.internal} op monitor interval=10s --group pggroup
        pcs resource create pgserver ocf:heartbeat:pgsql pgdata={path.postgresql_data} op monitor interval=20s --group pggroup
postgresql-server-before-address:
  exercise: day3/postgresql
  mistake: >-
    The address is the last member of the group, so the server starts before the only address that it may listen on
    exists.
  resource: pgserver
  cause: before its address
  shown_by: pcs
  settles: false
  hint: in the listed order
  steps:
    - nodes: [node1, node2, node3]
      run: |
        mkdir -p {path.postgresql_data}
    - nodes: [node1]
      run: |
        mkfs.xfs -f -q {disk.sdb}
        cd /
        mount {disk.sdb} /mnt
        chown postgres:postgres /mnt
        chmod 700 /mnt
        runuser -u postgres -- {path.postgresql_bin}/initdb -D /mnt --auth-local=peer --auth-host=scram-sha-256 > /dev/null
        echo "listen_addresses = '{vip.mariadb}'" >> /mnt/postgresql.conf
        echo 'host course course {subnet.internal} scram-sha-256' >> /mnt/pg_hba.conf
        umount /mnt
        pcs resource create pgfs ocf:heartbeat:Filesystem device={disk.sdb} directory={path.postgresql_data} fstype=xfs --group pggroup
        pcs resource create pgserver ocf:heartbeat:pgsql pgctl={path.postgresql_bin}/pg_ctl pgdata={path.postgresql_data} op monitor interval=20s --group pggroup
        pcs resource create pgip ocf:heartbeat:IPaddr2 ip={vip.mariadb} cidr_netmask={prefix.internal} op monitor interval=10s --group pggroup
postgresql-no-hba-line:
  exercise: day3/postgresql
  mistake: >-
    pg_hba.conf on the shared disk has no line for the internal network, so the server rejects the user course from
    other machines.
  cause: no pg_hba.conf entry
  shown_by: psql
  steps:
    - nodes: [node1, node2, node3]
      run: |
        mkdir -p {path.postgresql_data}
    - nodes: [node1]
      run: |
        mkfs.xfs -f -q {disk.sdb}
        cd /
        mount {disk.sdb} /mnt
        chown postgres:postgres /mnt
        chmod 700 /mnt
        runuser -u postgres -- {path.postgresql_bin}/initdb -D /mnt --auth-local=peer --auth-host=scram-sha-256 > /dev/null
        echo "listen_addresses = '{vip.mariadb}'" >> /mnt/postgresql.conf
        umount /mnt
        pcs resource create pgfs ocf:heartbeat:Filesystem device={disk.sdb} directory={path.postgresql_data} fstype=xfs --group pggroup
        pcs resource create pgip ocf:heartbeat:IPaddr2 ip={vip.mariadb} cidr_netmask={prefix.internal} op monitor interval=10s --group pggroup
        pcs resource create pgserver ocf:heartbeat:pgsql pgctl={path.postgresql_bin}/pg_ctl pgdata={path.postgresql_data} op monitor interval=20s --group pggroup --wait=120
    - nodes: [node1, node2, node3]
      run: |
        cd /
        if [ -f {path.postgresql_data}/postmaster.pid ]; then
        runuser -u postgres -- psql -v ON_ERROR_STOP=1 <<'SQL'
        CREATE USER course PASSWORD 'course';
        CREATE DATABASE course OWNER course;
        \connect course
        SET ROLE course;
        CREATE TABLE visits (id serial PRIMARY KEY, note text);
        SQL
        fi
tomcat-order-without-colocation:
  exercise: day3/tomcat
  mistake: >-
    The address and Tomcat have only an order constraint and no colocation or group, so the cluster puts them on
    different nodes.
  resource: tomcat
  cause: has the address, but tomcat runs on
  shown_by: pcs
  hint: in one group
  steps:
    - nodes: [node1, node2, node3]
      run: |
        mkdir -p {path.tomcat_webapps}/course
        echo '<%= java.net.InetAddress.getLocalHost().getCanonicalHostName() %>' > {path.tomcat_webapps}/course/index.jsp
    - nodes: [node1]
      run: |
        pcs resource create vip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal} op monitor interval=10s
        pcs resource create tomcat systemd:{unit.tomcat} op monitor interval=10s
        pcs constraint order vip then tomcat
constraints-short-node-name:
  exercise: day2/constraints
  mistake: >-
    The location constraint for db names node2, but the cluster knows that node as node2.example.com.
  resource: db
  cause: the cluster has no node node2
  front_ends: [why, check]
  steps:
    - nodes: [node1]
      run: |
        pcs resource clear log
        pcs constraint location db prefers node2=INFINITY --force
fence-ipmi-without-lanplus:
  exercise: day2/fence-ipmi
  mistake: >-
    The fence devices lack lanplus=1, so the agent speaks IPMI 1.5 to BMCs that expect IPMI 2.0.
  resource: fence-node1
  cause: lacks lanplus=1
  shown_by: pcs
  front_ends: [status, validate, why, check, page]
  hint: fence_ipmilan -P
  steps:
    - nodes: [node1]
      run: |
        pcs stonith create fence-node1 fence_ipmilan ip={bmc.address} ipport={node1.bmc_port} username={bmc.user} password={bmc.password} pcmk_host_list=node1.example.com
        pcs stonith create fence-node2 fence_ipmilan ip={bmc.address} ipport={node2.bmc_port} username={bmc.user} password={bmc.password} pcmk_host_list=node2.example.com
        pcs stonith create fence-node3 fence_ipmilan ip={bmc.address} ipport={node3.bmc_port} username={bmc.user} password={bmc.password} pcmk_host_list=node3.example.com
        pcs stonith create fence-node4 fence_ipmilan ip={bmc.address} ipport={node4.bmc_port} username={bmc.user} password={bmc.password} pcmk_host_list=node4.example.com
        pcs constraint location fence-node1 avoids node1.example.com
        pcs constraint location fence-node2 avoids node2.example.com
        pcs constraint location fence-node3 avoids node3.example.com
        pcs constraint location fence-node4 avoids node4.example.com
        pcs property set stonith-enabled=true
fence-ipmi-short-host-list:
  exercise: day2/fence-ipmi
  mistake: >-
    pcmk_host_list has the short host names instead of the cluster's full node names, so no device is responsible
    for any node.
  source: https://github.com/ClusterLabs/fence-agents/issues/316
  cause: node1.example.com in its pcmk_host_list|lists node1, but
  shown_by: pcs
  front_ends: [status, validate, check]
  steps:
    - nodes: [node1]
      run: |
        pcs stonith create fence-node1 fence_ipmilan ip={bmc.address} ipport={node1.bmc_port} username={bmc.user} password={bmc.password} lanplus=1 pcmk_host_list=node1
        pcs stonith create fence-node2 fence_ipmilan ip={bmc.address} ipport={node2.bmc_port} username={bmc.user} password={bmc.password} lanplus=1 pcmk_host_list=node2
        pcs stonith create fence-node3 fence_ipmilan ip={bmc.address} ipport={node3.bmc_port} username={bmc.user} password={bmc.password} lanplus=1 pcmk_host_list=node3
        pcs stonith create fence-node4 fence_ipmilan ip={bmc.address} ipport={node4.bmc_port} username={bmc.user} password={bmc.password} lanplus=1 pcmk_host_list=node4
        pcs constraint location fence-node1 avoids node1.example.com
        pcs constraint location fence-node2 avoids node2.example.com
        pcs constraint location fence-node3 avoids node3.example.com
        pcs constraint location fence-node4 avoids node4.example.com
        pcs property set stonith-enabled=true
thresholds-set-as-defaults:
  exercise: day4/thresholds
  mistake: >-
    migration-threshold and failure-timeout were set as resource defaults instead of meta attributes of web, so they
    change db as well.
  cause: is a resource default
  steps:
    - nodes: [node1]
      run: |
        pcs resource defaults update migration-threshold=2 failure-timeout=10min
thresholds-ping-not-cloned:
  exercise: day4/thresholds
  mistake: >-
    The ping resource is not cloned, so only one node has the attribute pingd and the rule bans web from all the
    others.
  resource: web
  cause: is not a clone
  steps:
    - nodes: [node1]
      run: |
        pcs resource meta web migration-threshold=2 failure-timeout=10min --wait=60
        for n in 1 2; do
          crm_resource --fail --resource web --node node2.example.com
          for try in $(seq 20); do
            crm_failcount --query --resource web --node node2.example.com | grep -q "value=$n" && break
            sleep 0.5
          done
          crm_resource --wait --timeout=60s || true
        done
        pcs resource cleanup web
        pcs resource create ping ocf:pacemaker:ping host_list={bmc.address} dampen=5s op monitor interval=5s
        pcs constraint location web rule score=-INFINITY not_defined pingd or pingd lt 1
        sleep 8  # dampen
resource-classes-agent-on-one-node:
  exercise: day2/resource-classes
  mistake: >-
    The agent greeter was installed only on node1, and the cluster does not copy agents to the other nodes.
  resource: greeter
  cause: greeter on node2 is missing
  steps:
    - nodes: [node1, node2, node3, node4]
      run: |
        systemctl disable --now {value.web_server} postfix
        systemctl stop {value.mail_server}
    - nodes: [node1]
      run: |
        pcs resource create web systemd:{value.web_server}
        pcs resource create mail service:{value.mail_server}
        mkdir -p /usr/lib/ocf/resource.d/course
        cat > /usr/lib/ocf/resource.d/course/greeter <<'AGENT'
        #!/bin/sh
        file=${OCF_RESKEY_file:-/run/greeter}
        case "$1" in
        start) uname -n > "$file" || exit 1 ;;
        stop) rm -f "$file" || exit 1 ;;
        monitor) [ -f "$file" ] || exit 7 ;;
        validate-all) ;;
        meta-data) cat <<'XML'
        <?xml version="1.0"?>
        <!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
        <resource-agent name="greeter" version="1.0">
        <version>1.0</version>
        <longdesc lang="en">Keeps the name of the node in a file.</longdesc>
        <shortdesc lang="en">Greeter</shortdesc>
        <parameters>
        <parameter name="file" unique="1" required="0">
        <longdesc lang="en">Path of the file.</longdesc>
        <shortdesc lang="en">File</shortdesc>
        <content type="string" default="/run/greeter"/>
        </parameter>
        </parameters>
        <actions>
        <action name="start" timeout="20s"/>
        <action name="stop" timeout="20s"/>
        <action name="monitor" timeout="20s" interval="10s"/>
        <action name="validate-all" timeout="20s"/>
        <action name="meta-data" timeout="5s"/>
        </actions>
        </resource-agent>
        XML
        ;;
        *) exit 3 ;;
        esac
        exit 0
        AGENT
        chmod 755 /usr/lib/ocf/resource.d/course/greeter
        pcs resource create greeter ocf:course:greeter
first-resource-bans-left-by-moves:
  exercise: day2/first-resource
  mistake: >-
    vip was pushed from node to node with moves without a destination, and each of them left a ban that was never
    cleared.
  source: https://lists.clusterlabs.org/pipermail/users/2016-March/018855.html
  resource: vip
  cause: vip is banned from
  shown_by: pcs
  front_ends: [status, validate, check]
  steps:
    - nodes: [node1]
      run: |
        pcs resource create vip ocf:heartbeat:IPaddr2 ip={vip.nfs} cidr_netmask={prefix.internal} op monitor interval=10s --wait=60
        # already there by chance? the student wants to see it move, and starts on node1
        if crm_resource --locate --resource vip | grep -q node3; then
          pcs resource move vip node1.example.com
        fi
        for try in 1 2 3; do
          crm_resource --locate --resource vip | grep -q node3 && break
          crm_resource --move --resource vip
          crm_resource --wait --timeout=60s
        done
alert-file-log-owned-by-root:
  exercise: day2/alert-file
  mistake: >-
    The log file has mode 600 but still belongs to root, so the agent, which runs as hacluster, cannot write to it.
  cause: hacluster cannot write
  shown_by: ls
  steps:
    - nodes: [node1, node2, node3, node4]
      run: |
        install -m 755 /usr/share/pacemaker/alerts/alert_file.sh.sample /var/lib/pacemaker/alert_file.sh
        touch /var/log/pcmkn_alert_file.log
        chmod 600 /var/log/pcmkn_alert_file.log
    - nodes: [node1]
      run: |
        pcs alert create id=filealert path=/var/lib/pacemaker/alert_file.sh
        pcs alert recipient add filealert value=/var/log/pcmkn_alert_file.log
acl-never-enabled:
  exercise: day2/acl
  mistake: >-
    The role and the user were created, but ACLs were never enabled, so every member of haclient can still change
    everything.
  cause: ACLs are disabled
  shown_by: pcs
  hint: pcs acl enable
  steps:
    - nodes: [node4]
      run: |
        useradd -s /usr/sbin/nologin -G haclient rouser
        pcs acl role create read-only read xpath /cib
        pcs acl user create rouser read-only
node-states-no-placement-strategy:
  exercise: day2/node-states
  mistake: >-
    The capacities are set, but the cluster property placement-strategy is still default, so the cluster ignores
    utilization.
  resource: report
  cause: placement-strategy
  hint: placement-strategy
  steps:
    - nodes: [node1]
      run: |
        pcs node unstandby node1.example.com --wait=60
        pcs node standby node2.example.com --wait=60
        pcs node maintenance node3.example.com --wait=60
    - nodes: [node3]
      run: |
        rm -f /run/mon.state
    - nodes: [node1]
      run: |
        pcs node unmaintenance node4.example.com
        pcs node utilization node1.example.com cpu=2
        pcs node utilization node4.example.com cpu=4
        pcs resource utilization report cpu=4
        pcs resource utilization batch cpu=2
