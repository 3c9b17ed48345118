# Debian with the traits of Enterprise Linux that matter to labctl, for hosts that cannot pull CentOS.
# From debian13: no tgt or QEMU packages, iSCSI records in /var/lib/iscsi, a PAM that always calls unix_chkpwd.
name: el-like
extends: debian13
title: Debian {release} with EL's traits
os_ids: []
capabilities: [dlm]
units:
  ssh: sshd.service
  chrony: chronyd.service
  web: httpd.service
  tomcat: tomcat.service
  iscsi_login: iscsi.service
  target: target.service
paths:
  corosync_log: /var/log/cluster/corosync.log
  chrony_conf: /etc/chrony.conf
  chrony_dropins: /etc/chrony.d
  sysconfig: /etc/sysconfig
