mkdir -p /var/lib/iscsi_disks
targetcli <<'END'
/iscsi create {target.name}
/backstores/fileio create name=sdb file_or_dev=/var/lib/iscsi_disks/one size=2G
/backstores/fileio create name=sdc file_or_dev=/var/lib/iscsi_disks/two size=2G
/backstores/fileio create name=sdd file_or_dev=/var/lib/iscsi_disks/three size=2G
/iscsi/{target.name}/tpg1/acls create {node1.initiator}
/iscsi/{target.name}/tpg1/acls create {node2.initiator}
/iscsi/{target.name}/tpg1/acls create {node3.initiator}
/iscsi/{target.name}/tpg1/acls create {node4.initiator}
/iscsi/{target.name}/tpg1/luns create /backstores/fileio/sdb
/iscsi/{target.name}/tpg1/luns create /backstores/fileio/sdc
/iscsi/{target.name}/tpg1/luns create /backstores/fileio/sdd
exit
END
systemctl enable target 2>/dev/null || systemctl enable {unit.target}
