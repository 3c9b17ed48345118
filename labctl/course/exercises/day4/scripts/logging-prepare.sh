# One of four resources fails, and the failure is cleared. Only a digest of the answer is kept.
resources=(cache db mail web)
{
  echo "<configuration><resources>"
  for name in "${resources[@]}"; do
    echo "<primitive id='$name' class='ocf' provider='pacemaker' type='Dummy'><operations>"
    echo "<op id='$name-monitor' name='monitor' interval='3s' timeout='{pace.operation}'/></operations></primitive>"
  done
  echo "</resources></configuration>"
} | cibadmin --modify --allow-create --xml-pipe
victim=${resources[RANDOM % 4]}
until node=$(crm_resource --resource "$victim" --locate --quiet) && [ "$node" ]; do sleep 0.5; done
crm_resource --wait --timeout={pace.operation}
node=$(crm_resource --resource "$victim" --locate --quiet)
sshpass -p {password.root} ssh -n -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR \
  "root@$node" rm "/run/Dummy-$victim.state"
until cibadmin --query --xpath "//nvpair[starts-with(@name, 'fail-count-$victim#')]" &>/dev/null; do sleep 0.5; done
crm_resource --wait --timeout={pace.operation}
crm_resource --cleanup
echo "$victim ${node%%.*}" | sha256sum >/var/lib/course-failure
