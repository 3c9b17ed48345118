mkfs.xfs -q {disk.sdb}
mount {disk.sdb} /mnt
echo 'Hello Pacemaker World' >/mnt/index.html
umount /mnt
crm_standby --node {node4.hostname} --update on
cibadmin --create --scope resources --xml-pipe <<END
<group id="ha_httpd">
  <primitive id="httpd_fs" class="ocf" provider="heartbeat" type="Filesystem">
    <instance_attributes id="httpd_fs-parameters">
      <nvpair id="httpd_fs-device" name="device" value="{disk.sdb}"/>
      <nvpair id="httpd_fs-directory" name="directory" value="{path.web_root}"/>
      <nvpair id="httpd_fs-fstype" name="fstype" value="xfs"/>
    </instance_attributes>
    <operations>
      <op id="httpd_fs-monitor" name="monitor" interval="20s" timeout="{pace.operation}s"/>
    </operations>
  </primitive>
  <primitive id="httpd_vip" class="ocf" provider="heartbeat" type="IPaddr2">
    <instance_attributes id="httpd_vip-parameters">
      <nvpair id="httpd_vip-ip" name="ip" value="{vip.web}"/>
      <nvpair id="httpd_vip-netmask" name="cidr_netmask" value="{prefix.internal}"/>
    </instance_attributes>
    <operations>
      <op id="httpd_vip-monitor" name="monitor" interval="10s" timeout="{pace.operation}s"/>
    </operations>
  </primitive>
  <primitive id="website" class="ocf" provider="heartbeat" type="apache">
    <instance_attributes id="website-parameters">
      <nvpair id="website-configfile" name="configfile" value="{path.web_conf}"/>
      <nvpair id="website-statusurl" name="statusurl" value="{value.web_status_url}"/>
    </instance_attributes>
    <operations>
      <op id="website-monitor" name="monitor" interval="10s" timeout="{pace.operation}s"/>
      <op id="website-start" name="start" interval="0s" timeout="{pace.operation}s"/>
      <op id="website-stop" name="stop" interval="0s" timeout="{pace.operation}s"/>
    </operations>
  </primitive>
</group>
END
