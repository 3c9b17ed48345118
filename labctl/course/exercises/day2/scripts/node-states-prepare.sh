crm_standby --node {node1.hostname} --update on
dummy() {
  echo "<primitive id='$1' class='ocf' provider='pacemaker' type='Dummy'>"
  echo "<instance_attributes id='$1-ia'><nvpair id='$1-state' name='state' value='/run/$1.state'/></instance_attributes>"
  echo "<operations><op id='$1-monitor' name='monitor' interval='10s' timeout='{pace.operation}'/></operations>"
  echo "${2:-}</primitive>"
}
cpu() { echo "<utilization id='$1-utilization'><nvpair id='$1-cpu' name='cpu' value='$2'/></utilization>"; }
prefers() { echo "<rsc_location id='$1-prefers-${2%%.*}' rsc='$1' node='$2' score='${3:-100}'/>"; }
sticky="<meta_attributes id='cache-meta'><nvpair id='cache-sticky' name='resource-stickiness' value='500'/></meta_attributes>"
{
  echo "<configuration><resources>"
  dummy web; dummy cache "$sticky"; dummy db; dummy mon; dummy log
  dummy report "$(cpu report 4)"; dummy batch "$(cpu batch 2)"
  echo "</resources><constraints>"
  prefers web {node1.hostname}; prefers cache {node1.hostname}; prefers cache {node3.hostname} 50; prefers db {node2.hostname}
  prefers mon {node3.hostname}; prefers log {node4.hostname}
  for node in {node1.hostname} {node2.hostname} {node4.hostname}; do prefers mon $node -INFINITY; done
  prefers report {node1.hostname}; prefers batch {node1.hostname}
  echo "</constraints></configuration>"
} | cibadmin --modify --allow-create --xml-pipe
