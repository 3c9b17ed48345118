# Prints the last line for this case as "1 A=node3 B=node4", whatever its punctuation, letter case and order.
prediction() {
  sed 's/.*/\L&/; s/\.example\.com//g; s/\s*=\s*/=/g; s/[^a-z0-9=]/ /g' /root/scores | awk -v wanted="$1" '
    $1 == wanted {
      a = b = ""
      for (i = 2; i <= NF; i++) {
        if ($i ~ /^a=/) a = substr($i, 3)
        if ($i ~ /^b=/) b = substr($i, 3)
      }
      line = $1 " A=" a " B=" b
    }
    END { print line }'
}
# Prints where the scheduler starts A and B in the cases 1 to 3. Argument: the score of the colocation.
# The cases are simulated as the tasks define them, however the learner has spelled the constraints.
placement() {
  crm_simulate --xml-pipe --simulate --node-up {node1.hostname} --node-up {node2.hostname} <<END | sed '1,/^Revised/d' | sort
<cib validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1"><configuration>
  <crm_config><cluster_property_set id="options">
    <nvpair id="fencing" name="stonith-enabled" value="false"/>
  </cluster_property_set></crm_config>
  <nodes><node id="1" uname="{node1.hostname}"/><node id="2" uname="{node2.hostname}"/></nodes>
  <resources>
    <primitive id="A" class="ocf" provider="pacemaker" type="Dummy">
      <meta_attributes id="A-meta"><nvpair id="A-priority" name="priority" value="5"/></meta_attributes>
    </primitive>
    <primitive id="B" class="ocf" provider="pacemaker" type="Dummy">
      <meta_attributes id="B-meta"><nvpair id="B-priority" name="priority" value="50"/></meta_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="A-1" rsc="A" node="{node1.hostname}" score="100"/>
    <rsc_location id="A-2" rsc="A" node="{node2.hostname}" score="10"/>
    <rsc_location id="B-2" rsc="B" node="{node2.hostname}" score="1000"/>
    <rsc_colocation id="B-A" rsc="B" with-rsc="A" score="$1"/>
  </constraints>
</configuration><status/></cib>
END
}
