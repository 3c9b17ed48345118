# vip is sticky, because a move to spread the load would look like the restart of the last task.
dummy() {
  echo "<primitive id='$1' class='ocf' provider='pacemaker' type='Dummy'>"
  echo "<operations><op id='$1-monitor' name='monitor' interval='10s' timeout='{pace.operation}'/></operations>${2:-}</primitive>"
}
{
  echo "<configuration><resources>"
  for name in log db web; do dummy $name; done
  dummy vip "<meta_attributes id='vip-meta'><nvpair id='vip-sticky' name='resource-stickiness' value='1'/></meta_attributes>"
  echo "</resources><constraints>"
  echo "<rsc_location id='log-prefers-node3' rsc='log' node='{node3.hostname}' score='50'/>"
  echo "<rsc_location id='cli-ban-log-on-{node3.hostname}' rsc='log' node='{node3.hostname}' score='-INFINITY'/>"
  echo "<rsc_location id='db-prefers-node4' rsc='db' node='{node4.hostname}' score='50'/>"
  echo "<rsc_colocation id='web-apart-from-vip' rsc='web' with-rsc='vip' score='-INFINITY'/>"
  echo "</constraints></configuration>"
} | cibadmin --modify --allow-create --xml-pipe
