systemctl enable --now target 2>/dev/null || systemctl enable --now {unit.target}
mkdir -p /var/lib/iscsi_disks
targetcli <<'END'
/backstores/fileio create sdb /var/lib/iscsi_disks/sdb.img 2G
/backstores/fileio create sdc /var/lib/iscsi_disks/sdc.img 2G
/backstores/fileio create sdd /var/lib/iscsi_disks/sdd.img 2G
/iscsi/ create {target.name}
/iscsi/{target.name}/tpg1/luns/ create /backstores/fileio/sdb
/iscsi/{target.name}/tpg1/luns/ create /backstores/fileio/sdc
/iscsi/{target.name}/tpg1/luns/ create /backstores/fileio/sdd
/iscsi/{target.name}/tpg1/acls/ create {node1.initiator}
/iscsi/{target.name}/tpg1/acls/ create {node2.initiator}
saveconfig
END
