# Debian 12 rearranged like Enterprise Linux 9, for hosts that cannot pull CentOS (docs/development/el-like.md).
# Both have Pacemaker 2.1, pcs 0.11 and systemd 252.
name: el-like
extends: debian
title: Debian {release} with EL's traits
os_ids: []
capabilities: [dlm]
# As in images/centos/family.yaml.
units:
  ssh: sshd.service
  chrony: chronyd.service
  web: httpd.service
  postgresql: postgresql.service
  tomcat: tomcat.service
  iscsi_login: iscsi.service
  target: target.service
  target_userspace: tgtd.service
paths:
  corosync_log: /var/log/cluster/corosync.log
  chrony_conf: /etc/chrony.conf
  chrony_options: /etc/sysconfig/chronyd
  sysconfig: /etc/sysconfig
  iscsi_records: /var/lib/iscsi
  web_conf: /etc/httpd/conf/httpd.conf
  web_dropins: /etc/httpd/conf.d
  web_log: /var/log/httpd
  mariadb_dropins: /etc/my.cnf.d
  postgresql_data: /var/lib/pgsql/data
  postgresql_bin: /usr/bin
  tomcat_conf: /etc/tomcat
  tomcat_webapps: /var/lib/tomcat/webapps
values:
  web_server: httpd
  web_server_user: apache
