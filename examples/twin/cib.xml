<!-- An invented production cluster, for docs/tutorials/twin.md. Its addresses are reserved for documentation (RFC 5737). -->
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="212" num_updates="4" have-quorum="1" dc-uuid="11">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="shop.prod"/>
        <nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="90s"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="11" uname="SHOP-A">
        <instance_attributes id="nodes-11">
          <nvpair id="nodes-11-disks" name="disks" value="fast"/>
        </instance_attributes>
      </node>
      <node id="12" uname="SHOP-B">
        <instance_attributes id="nodes-12">
          <nvpair id="nodes-12-disks" name="disks" value="fast"/>
        </instance_attributes>
      </node>
      <node id="30" uname="shop_c">
        <instance_attributes id="nodes-30">
          <nvpair id="nodes-30-disks" name="disks" value="slow"/>
        </instance_attributes>
      </node>
    </nodes>
    <resources>
      <primitive id="pdu" class="stonith" type="fence_apc">
        <instance_attributes id="pdu-options">
          <nvpair id="pdu-options-ip" name="ip" value="198.51.100.5"/>
          <nvpair id="pdu-options-username" name="username" value="cluster"/>
          <nvpair id="pdu-options-password" name="password" value="not-for-laptops"/>
          <nvpair id="pdu-options-pcmk_host_map" name="pcmk_host_map" value="SHOP-A:1;SHOP-B:2;shop_c:3"/>
        </instance_attributes>
        <operations>
          <op id="pdu-op1" name="monitor" interval="60s"/>
        </operations>
      </primitive>
      <clone id="gateway-clone">
        <primitive id="gateway" class="ocf" provider="pacemaker" type="ping">
          <instance_attributes id="gateway-options">
            <nvpair id="gateway-options-host_list" name="host_list" value="192.0.2.1"/>
            <nvpair id="gateway-options-multiplier" name="multiplier" value="100"/>
          </instance_attributes>
          <operations>
            <op id="gateway-op1" name="monitor" interval="5s" timeout="40s"/>
          </operations>
        </primitive>
      </clone>
      <clone id="db-clone">
        <meta_attributes id="db-clone-meta">
          <nvpair id="db-clone-meta-promotable" name="promotable" value="true"/>
          <nvpair id="db-clone-meta-notify" name="notify" value="true"/>
          <nvpair id="db-clone-meta-clone-max" name="clone-max" value="2"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="heartbeat" type="mysql">
          <instance_attributes id="db-options">
            <nvpair id="db-options-datadir" name="datadir" value="/srv/db"/>
            <nvpair id="db-options-replication_user" name="replication_user" value="replica"/>
            <nvpair id="db-options-replication_passwd" name="replication_passwd" value="not-for-laptops"/>
          </instance_attributes>
          <operations>
            <op id="db-op1" name="monitor" interval="5s" timeout="40s" role="Promoted"/>
            <op id="db-op2" name="monitor" interval="6s" timeout="40s" role="Unpromoted"/>
          </operations>
        </primitive>
      </clone>
      <group id="web">
        <primitive id="files" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="files-options">
            <nvpair id="files-options-device" name="device" value="198.51.100.20:/shop"/>
            <nvpair id="files-options-directory" name="directory" value="/srv/shop"/>
            <nvpair id="files-options-fstype" name="fstype" value="nfs"/>
          </instance_attributes>
          <operations>
            <op id="files-op1" name="monitor" interval="5s" timeout="40s"/>
          </operations>
        </primitive>
        <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="address-options">
            <nvpair id="address-options-ip" name="ip" value="192.0.2.100"/>
            <nvpair id="address-options-cidr_netmask" name="cidr_netmask" value="24"/>
          </instance_attributes>
          <operations>
            <op id="address-op1" name="monitor" interval="5s" timeout="40s"/>
          </operations>
        </primitive>
        <primitive id="storefront" class="systemd" type="storefront">
          <operations>
            <op id="storefront-op1" name="monitor" interval="5s" timeout="40s"/>
          </operations>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="db-needs-fast-disks" rsc="db-clone">
        <rule id="db-disks" score="-INFINITY">
          <expression id="db-disks-slow" attribute="disks" operation="ne" value="fast"/>
        </rule>
      </rsc_location>
      <rsc_location id="web-needs-gateway" rsc="web">
        <rule id="web-gateway" score="-INFINITY" boolean-op="or">
          <expression id="web-gateway-unknown" attribute="pingd" operation="not_defined"/>
          <expression id="web-gateway-lost" attribute="pingd" operation="lt" value="1"/>
        </rule>
      </rsc_location>
      <rsc_colocation id="web-with-db" rsc="web" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_order id="db-before-web" first="db-clone" first-action="promote" then="web" then-action="start"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="defaults">
        <nvpair id="defaults-resource-stickiness" name="resource-stickiness" value="100"/>
        <nvpair id="defaults-migration-threshold" name="migration-threshold" value="3"/>
      </meta_attributes>
    </rsc_defaults>
    <alerts>
      <alert id="mail" path="/var/lib/pacemaker/alert_smtp.sh">
        <recipient id="mail-recipient" value="on-call@example.com"/>
      </alert>
    </alerts>
  </configuration>
  <status>
    <node_state id="11" uname="SHOP-A" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="11">
        <instance_attributes id="status-11">
          <nvpair id="status-11-pingd" name="pingd" value="100"/>
          <nvpair id="status-11-master-db" name="master-db" value="3600"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="11">
        <lrm_resources>
          <lrm_resource id="pdu" class="stonith" type="fence_apc">
            <lrm_rsc_op id="pdu_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/>
          </lrm_resource>
          <lrm_resource id="gateway" class="ocf" provider="pacemaker" type="ping">
            <lrm_rsc_op id="gateway_last_0" operation="start" call-id="2" rc-code="0" op-status="0" interval="0"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="heartbeat" type="mysql">
            <lrm_rsc_op id="db_last_0" operation="start" call-id="3" rc-code="0" op-status="0" interval="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="12" uname="SHOP-B" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="12">
        <instance_attributes id="status-12">
          <nvpair id="status-12-pingd" name="pingd" value="100"/>
          <nvpair id="status-12-master-db" name="master-db" value="3601"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="12">
        <lrm_resources>
          <lrm_resource id="gateway" class="ocf" provider="pacemaker" type="ping">
            <lrm_rsc_op id="gateway_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="heartbeat" type="mysql">
            <lrm_rsc_op id="db_last_0" operation="promote" call-id="2" rc-code="0" op-status="0" interval="0"/>
          </lrm_resource>
          <lrm_resource id="files" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="files_last_0" operation="start" call-id="3" rc-code="0" op-status="0" interval="0"/>
          </lrm_resource>
          <lrm_resource id="address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="address_last_0" operation="start" call-id="4" rc-code="0" op-status="0" interval="0"/>
          </lrm_resource>
          <lrm_resource id="storefront" class="systemd" type="storefront">
            <lrm_rsc_op id="storefront_last_0" operation="start" call-id="5" rc-code="0" op-status="0" interval="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="30" uname="shop_c" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="30">
        <instance_attributes id="status-30">
          <nvpair id="status-30-pingd" name="pingd" value="100"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="30">
        <lrm_resources>
          <lrm_resource id="gateway" class="ocf" provider="pacemaker" type="ping">
            <lrm_rsc_op id="gateway_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
