if [ "$(uname -n)" = {node1.hostname} ]; then
  # In turn: a node that is stopped just as it becomes DC can exit with its resources still running.
  pcs cluster stop --force {node2.hostname} && crm_resource --wait --timeout={pace.operation}
  pcs cluster stop --force
  exit
fi
progress "stopping the primary site" "주 사이트를 멈추는 중"
end=$(($(date +%s) + {pace.start}))
while ping -c 1 -W 1 {vip.web} >/dev/null; do
  [ $(date +%s) -lt $end ] ||
    problem "{vip.web} still answers from the primary site" "{vip.web} 주소가 주 사이트에서 아직 응답합니다"
  sleep 1
done
progress "starting the resource on the recovery site" "복구 사이트에서 리소스를 시작하는 중"
# The resource may be disabled through its group, its template or the defaults. The file is for `undo`.
cibadmin --query --xpath "//nvpair[@name='target-role'][translate(@value, 'STOPED', 'stoped')='stopped']" |
  sed -n 's/.* id="\([^"]*\)".*/\1/p' >>/run/labctl-proof
for id in $(</run/labctl-proof); do cibadmin --modify --xml-text "<nvpair id='$id' value='Started'/>" || exit; done
crm_resource --wait --timeout={pace.operation}
