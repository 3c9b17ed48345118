# CentOS Stream 9: names and places that differ between families. SOURCES.md says where each is from.
name: centos
title: CentOS Stream {release}
release: "9"
base: quay.io/centos/centos:stream{release}
os_ids: [centos, rhel]
auto: 10
proven: false
end_of_life: 2027-05-31
archive: https://vault.centos.org
successor: alma9
repository_test: dnf makecache --repo=baseos,highavailability --setopt=timeout=15 --setopt=*.skip_if_unavailable=0
cpu_model: Nehalem # x86-64-v2, which EL9 requires
capabilities: [dlm] # its kernel has no DRBD
# logical name: systemd unit
units:
  ssh: sshd.service
  chrony: chronyd.service
  dbus: dbus-broker.service
  pcsd: pcsd.service
  corosync: corosync.service
  pacemaker: pacemaker.service
  pacemaker_remote: pacemaker_remote.service
  sbd: sbd.service
  qdevice: corosync-qdevice.service
  qnetd: corosync-qnetd.service
  booth: booth@.service
  booth_arbitrator: booth-arbitrator.service
  firewalld: firewalld.service
  network_manager: NetworkManager.service
  web: httpd.service
  mariadb: mariadb.service
  postgresql: postgresql.service
  tomcat: tomcat.service
  nfs_server: nfs-server.service
  rpcbind: rpcbind.service
  iscsi_initiator: iscsid.service
  iscsi_login: iscsi.service
  target: target.service
  target_userspace: tgtd.service
  dlm: dlm.service
  lvmlockd: lvmlockd.service
  multipath: multipathd.service
  postfix: postfix.service
# logical name: absolute path
paths:
  corosync_log: /var/log/cluster/corosync.log
  chrony_conf: /etc/chrony.conf
  chrony_dropins: /etc/chrony/conf.d
  chrony_options: /etc/sysconfig/chronyd
  sysconfig: /etc/sysconfig
  initiatorname: /etc/iscsi/initiatorname.iscsi
  iscsi_records: /var/lib/iscsi
  web_conf: /etc/httpd/conf/httpd.conf
  web_dropins: /etc/httpd/conf.d
  web_root: /var/www/html
  web_log: /var/log/httpd
  mariadb_dropins: /etc/my.cnf.d
  mariadb_data: /var/lib/mysql
  postgresql_data: /var/lib/pgsql/data
  postgresql_bin: /usr/bin
  tomcat_conf: /etc/tomcat
  tomcat_webapps: /var/lib/tomcat/webapps
  target_userspace_dropins: /etc/tgt/conf.d
# What resource agents must be told, and words that differ at the prompt.
values:
  web_server: httpd
  web_server_user: apache
  mail_server: postfix
  mariadb_user: mysql
  postgresql_user: postgres
  tomcat_user: tomcat
  web_status_url: http://127.0.0.1/server-status
  pcs_web_ui: "yes"
  qemu_iscsi: "yes"
  package_manager: dnf
  package_refresh: makecache
  cluster_install_option: --enablerepo=highavailability
  pacemaker_tools: pacemaker-cli
# What the acceptance test demands of a node, besides the units and paths above.
programs: [
  booth, chronyc, cibadmin, cmp, corosync-cfgtool, corosync-quorumtool, crm_mon, crm_simulate, curl, diff,
  firewall-cmd, ip, ipmitool, iscsiadm, lvm, mkfs.xfs, nft, nmcli, pacemaker-remoted, pcs, python3, ssh, sshpass,
  sudo, targetcli, tc,
]
agents: ["ocf:heartbeat:Filesystem", "ocf:heartbeat:IPaddr2", "ocf:pacemaker:Dummy", "stonith:fence_ipmilan"]
# Units and paths that a healthy node may lack.
optional:
  - paths.corosync_log # written once corosync runs
  - paths.initiatorname # each node gets its own
  - paths.iscsi_records # created with the first record
  - units.target_userspace # the distribution's own tgt, which labctl does not use
  - paths.target_userspace_dropins
  - units.dlm # Resilient Storage does not exist for arm64
  - units.lvmlockd
