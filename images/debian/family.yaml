# Debian 12: names and places that differ between families. All seen in the built image.
name: debian
title: Debian {release}
release: "12"
base: docker.io/library/debian:{release}
base_from_packages:
  suite: bookworm
os_ids: [debian]
auto: 20
proven: true
end_of_life: 2028-06-30 # of its long-term support
archive: http://archive.debian.org/debian http://archive.debian.org/debian-security
successor: debian13
cpu_model: Nehalem # x86-64-v2 and no more: wide vectors are slow to emulate
capabilities: [crmsh, dlm, drbd]
# logical name: systemd unit
units:
  ssh: ssh.service
  chrony: chrony.service
  dbus: dbus.service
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
  web: apache2.service
  mariadb: mariadb.service
  postgresql: postgresql@.service
  tomcat: tomcat10.service
  nfs_server: nfs-server.service
  rpcbind: rpcbind.service
  iscsi_initiator: iscsid.service
  iscsi_login: open-iscsi.service
  target: rtslib-fb-targetctl.service
  target_userspace: tgt.service
  dlm: dlm.service
  lvmlockd: lvmlockd.service
  multipath: multipathd.service
  postfix: postfix.service
# logical name: absolute path
paths:
  corosync_log: /var/log/corosync/corosync.log
  chrony_conf: /etc/chrony/chrony.conf
  chrony_dropins: /etc/chrony/conf.d
  chrony_options: /etc/default/chrony
  sysconfig: /etc/default
  initiatorname: /etc/iscsi/initiatorname.iscsi
  iscsi_records: /etc/iscsi
  web_conf: /etc/apache2/apache2.conf
  web_dropins: /etc/apache2/conf-enabled
  web_root: /var/www/html
  web_log: /var/log/apache2
  mariadb_dropins: /etc/mysql/mariadb.conf.d
  mariadb_data: /var/lib/mysql
  postgresql_data: /var/lib/postgresql/15/main
  postgresql_bin: /usr/lib/postgresql/15/bin
  tomcat_conf: /etc/tomcat10
  tomcat_webapps: /var/lib/tomcat10/webapps
  target_userspace_dropins: /etc/tgt/conf.d
# What resource agents must be told, and words that differ at the prompt.
values:
  web_server: apache2
  web_server_user: www-data
  mail_server: postfix@- # the instance; postfix.service starts it and is active without it
  mariadb_user: mysql
  postgresql_user: postgres
  tomcat_user: tomcat
  web_status_url: http://127.0.0.1/server-status
  pcs_web_ui: "no"
  qemu_iscsi: "yes"
  package_manager: apt-get
  package_refresh: update
  cluster_install_option: --install-recommends
  pacemaker_tools: pacemaker-cli-utils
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
