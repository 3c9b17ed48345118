cat >/etc/drbd.d/r0.res <<END
resource r0 {
  device /dev/drbd0;
  meta-disk internal;
  net {
    protocol C;
  }
  disk {
    fencing resource-and-stonith;
  }
  handlers {
    fence-peer "/usr/lib/drbd/crm-fence-peer.sh";
    after-resync-target "/usr/lib/drbd/crm-unfence-peer.sh";
  }
  on {node1.hostname} {
    address {node1.storage}:7789;
    disk {disk.sdb};
  }
  on {node2.hostname} {
    address {node2.storage}:7789;
    disk {disk.sdc};
  }
}
END
