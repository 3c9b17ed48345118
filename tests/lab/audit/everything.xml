<!-- Each kind of element that `pcs config` prints. -->
<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="options-1" name="no-quorum-policy" value="freeze"/>
        <nvpair id="options-2" name="stonith-timeout" value="90s"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="oak"/>
      <node id="2" uname="elm"/>
    </nodes>
    <resources>
      <primitive id="pdu" class="stonith" type="fence_apc">
        <instance_attributes id="pdu-parameters">
          <nvpair id="pdu-1" name="pcmk_host_map" value="oak:1;elm:2"/>
          <nvpair id="pdu-2" name="password" value="it's(a)$ecret"/>
        </instance_attributes>
      </primitive>
      <primitive id="bmc" class="stonith" type="fence_ipmilan"/>
      <primitive id="lone" class="systemd" type="depot" description="A service: without a monitor, and with a long description"/>
      <group id="site">
        <meta_attributes id="site-meta">
          <nvpair id="site-1" name="resource-stickiness" value="50"/>
        </meta_attributes>
        <primitive id="volume" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="volume-parameters">
            <nvpair id="volume-1" name="device" value="/dev/disk/by_id/0123456789012345678901234567890123456789012345678901234567890123456789"/>
            <nvpair id="volume-2" name="options" value="rw,context=&quot;a b&quot;"/>
            <nvpair id="volume-3" name="directory" value="/srv/the files of the site, with many words in their name"/>
            <nvpair id="volume-4" name="fstype" value=""/>
          </instance_attributes>
          <operations>
            <op id="volume-monitor-interval-20s" name="monitor" interval="20s" timeout="40s" on-fail="fence">
              <instance_attributes id="volume-depth">
                <nvpair id="volume-5" name="OCF_CHECK_LEVEL" value="20"/>
              </instance_attributes>
            </op>
            <op id="volume-monitor-interval-60s" name="monitor" interval="60s" enabled="false"/>
          </operations>
        </primitive>
        <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2"/>
      </group>
      <clone id="store">
        <meta_attributes id="store-meta">
          <nvpair id="store-1" name="promotable" value="true"/>
          <nvpair id="store-2" name="notify" value="true"/>
        </meta_attributes>
        <primitive id="mirror" class="ocf" provider="linbit" type="drbd">
          <meta_attributes id="mirror-meta">
            <nvpair id="mirror-1" name="migration-threshold" value="2"/>
          </meta_attributes>
          <operations>
            <op id="mirror-monitor" name="monitor" interval="10s" role="Promoted"/>
          </operations>
        </primitive>
      </clone>
      <clone id="locks">
        <group id="locking">
          <primitive id="dlm" class="ocf" provider="pacemaker" type="controld"/>
        </group>
      </clone>
      <bundle id="box">
        <podman image="localhost/box" replicas="2" options="--log-driver=journald --rm"/>
        <network control-port="3121">
          <port-mapping id="box-port" port="80"/>
        </network>
        <storage>
          <storage-mapping id="box-files" source-dir="/srv/box" target-dir="/srv"/>
        </storage>
        <primitive id="boxed" class="ocf" provider="heartbeat" type="Dummy"/>
      </bundle>
    </resources>
    <constraints>
      <rsc_location id="location-site-oak-50" rsc="site" node="oak" score="50"/>
      <rsc_location id="location-store-elm--INFINITY" rsc="store" node="elm" score="-INFINITY" role="Promoted"/>
      <rsc_location id="by-pattern" rsc-pattern="^lo(ne|ng)$" node="elm" score="-5" resource-discovery="never"/>
      <rsc_location id="connected" rsc="store" resource-discovery="always">
        <rule id="connected-rule" score="-INFINITY" boolean-op="or" role="Promoted">
          <expression id="connected-1" attribute="pingd" operation="not_defined"/>
          <expression id="connected-2" attribute="pingd" operation="lt" type="integer" value="1"/>
          <rule id="connected-3" score="0">
            <expression id="connected-4" attribute="#uname" operation="eq" value="elm"/>
            <expression id="connected-5" attribute="room" operation="ne" value="upper floor"/>
          </rule>
        </rule>
      </rsc_location>
      <rsc_location id="by-date" rsc="lone">
        <rule id="by-date-rule" score-attribute="weight">
          <date_expression id="by-date-1" operation="gt" start="2020-01-01"/>
          <date_expression id="by-date-2" operation="in_range" start="2020-01-01" end="2090-01-01"/>
          <date_expression id="by-date-3" operation="in_range" start="2020-01-01">
            <duration id="by-date-4" years="70"/>
          </date_expression>
          <date_expression id="by-date-5" operation="date_spec">
            <date_spec id="by-date-6" hours="9-16" weekdays="1-5"/>
          </date_expression>
        </rule>
      </rsc_location>
      <rsc_order id="order-store-site-mandatory" first="store" first-action="promote" then="site" then-action="start"/>
      <rsc_order id="loosely" first="lone" then="box" kind="Optional" symmetrical="false"/>
      <rsc_order id="all-first" first="locks" then="lone" score="100" require-all="true"/>
      <rsc_order id="in-sets" kind="Serialize">
        <resource_set id="in-sets-1" sequential="false" require-all="false">
          <resource_ref id="box"/>
          <resource_ref id="locks"/>
        </resource_set>
        <resource_set id="in-sets-2" action="start">
          <resource_ref id="site"/>
        </resource_set>
      </rsc_order>
      <rsc_colocation id="colocation-site-store-INFINITY" rsc="site" rsc-role="Started" with-rsc="store" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_colocation id="apart" rsc="lone" with-rsc="site" score="-500" influence="false"/>
      <rsc_colocation id="together" score="20">
        <resource_set id="together-1">
          <resource_ref id="locks"/>
          <resource_ref id="lone"/>
        </resource_set>
      </rsc_colocation>
      <rsc_ticket id="ticket-store" rsc="store" rsc-role="Promoted" ticket="east" loss-policy="fence"/>
      <rsc_ticket id="ticket-set" ticket="west">
        <resource_set id="ticket-set-1">
          <resource_ref id="lone"/>
        </resource_set>
      </rsc_ticket>
    </constraints>
    <fencing-topology>
      <fencing-level id="level-1" index="1" target="oak" devices="bmc"/>
      <fencing-level id="level-2" index="2" target="oak" devices="pdu,bmc"/>
      <fencing-level id="level-3" index="1" target-pattern="^el" devices="pdu"/>
      <fencing-level id="level-4" index="3" target-attribute="rack" target-value="2" devices="pdu"/>
    </fencing-topology>
    <rsc_defaults>
      <meta_attributes id="defaults">
        <nvpair id="defaults-1" name="resource-stickiness" value="7"/>
      </meta_attributes>
      <meta_attributes id="of-addresses" score="10">
        <rule id="of-addresses-rule" score="INFINITY">
          <rsc_expression id="of-addresses-1" class="ocf" type="IPaddr2"/>
        </rule>
        <nvpair id="of-addresses-2" name="failure-timeout" value="60s"/>
      </meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="of-monitors">
        <rule id="of-monitors-rule" score="INFINITY">
          <op_expression id="of-monitors-1" name="monitor" interval="20s"/>
        </rule>
        <nvpair id="of-monitors-2" name="timeout" value="45s"/>
      </meta_attributes>
    </op_defaults>
    <tags>
      <tag id="front">
        <obj_ref id="lone"/>
        <obj_ref id="site"/>
      </tag>
    </tags>
  </configuration>
  <status/>
</cib>
