# Debian 13: Pacemaker 3.0, pcs 0.12, Python 3.13.
name: debian13
extends: debian
release: "13"
base_from_packages:
  suite: trixie
proven: true
end_of_life: 2030-06-30 # of its long-term support
archive: http://archive.debian.org/debian http://archive.debian.org/debian-security
capabilities: [crmsh, dlm, drbd, pacemaker3]
paths:
  iscsi_records: /var/lib/iscsi
  postgresql_data: /var/lib/postgresql/17/main
  postgresql_bin: /usr/lib/postgresql/17/bin
values:
  # pacemaker recommends fence-agents, which depends on the SDKs of four clouds. The minus excludes it (apt-get(8)).
  cluster_install_option: fence-agents-
  mail_server: postfix
