pcs host auth {node4.hostname} {node3.hostname} {node1.hostname} -u hacluster -p {password.hacluster}
pcs cluster setup pcs-lab {node4.hostname} {node3.hostname} {node1.hostname} --start --enable --wait={pace.start}
systemctl enable --now {unit.target}
mkdir -p /var/lib/iscsi_disks
targetcli <<'END'
/iscsi create {target.name}
/backstores/fileio create gfs2-block /var/lib/iscsi_disks/gfs2-block.raw 2G
/backstores/fileio create nfs-block /var/lib/iscsi_disks/nfs-block.raw 2G
/backstores/fileio create file-block /var/lib/iscsi_disks/file-block.raw 2G
/iscsi/{target.name}/tpg1/luns create /backstores/fileio/gfs2-block
/iscsi/{target.name}/tpg1/luns create /backstores/fileio/nfs-block
/iscsi/{target.name}/tpg1/luns create /backstores/fileio/file-block
/iscsi/{target.name}/tpg1/acls create {node4.initiator}
/iscsi/{target.name}/tpg1/acls create {node3.initiator}
/iscsi/{target.name}/tpg1/acls create {node1.initiator}
saveconfig
END
