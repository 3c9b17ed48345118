cibadmin --modify --allow-create --xml-pipe <<'END'
<configuration><resources><group id="web">
  <meta_attributes id="web-meta"><nvpair id="web-stickiness" name="resource-stickiness" value="100"/></meta_attributes>
  <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
    <instance_attributes id="vip-options">
      <nvpair id="vip-ip" name="ip" value="{vip.web}"/>
      <nvpair id="vip-mask" name="cidr_netmask" value="{prefix.internal}"/>
    </instance_attributes>
    <operations><op id="vip-monitor" name="monitor" interval="10s" timeout="{pace.operation}"/></operations>
  </primitive>
  <primitive id="shop" class="systemd" type="shop">
    <operations><op id="shop-monitor" name="monitor" interval="10s" timeout="{pace.operation}"/></operations>
  </primitive>
</group></resources><constraints>
  <rsc_location id="web-prefers-node1" rsc="web" node="{node1.hostname}" score="50"/>
  <rsc_location id="web-not-on-the-client" rsc="web" node="{node4.hostname}" score="-INFINITY" resource-discovery="never"/>
</constraints></configuration>
END
