written() {
  for i in $(seq $((10 * {pace.grace}))); do grep -q "$1" /var/lib/pacemaker/cib/cib.xml && return; sleep 0.1; done; false
}
dummy() {
  echo "<primitive id='$1' class='ocf' provider='pacemaker' type='Dummy'><instance_attributes id='$1-ia'>"
  echo "<nvpair id='$1-fake' name='fake' value='$1-data'/></instance_attributes><operations>"
  echo "<op id='$1-monitor' name='monitor' interval='10s' timeout='{pace.operation}'/></operations></primitive>"
}
crm_attribute --name dc-deadtime --update 3s
{
  echo "<configuration><resources>"; dummy web; dummy db; echo "</resources><constraints>"
  echo "<rsc_location id='db-prefers-node2' rsc='db' node='{node2.hostname}' score='200'/>"
  echo "</constraints></configuration>"
} | cibadmin --modify --allow-create --xml-pipe
written db-prefers-node2
crm_attribute --type rsc_defaults --name resource-stickiness --update 100
# With its value: on EL, a new CIB already has a stickiness of 1.
written 'resource-stickiness" value="100"'
