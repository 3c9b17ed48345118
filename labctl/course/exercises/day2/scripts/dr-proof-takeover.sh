if [ "$(uname -n)" = {node1.hostname} ]; then
  # In turn: a node that is stopped just as it becomes DC can exit with its resources still running.
  pcs cluster stop --force {node2.hostname} && crm_resource --wait --timeout={pace.operation}
  pcs cluster stop --force
  exit
fi
end=$(($(date +%s) + {pace.start}))
while ping -c 1 -W 1 {vip.web} >/dev/null; do
  [ $(date +%s) -lt $end ] ||
    problem "{vip.web} still answers from the primary site" "{vip.web} 주소가 주 사이트에서 아직 응답합니다"
  sleep 1
done
# The resource, with the group or clone that it may be in.
prepared=$(cibadmin --query --xpath '//resources/*[descendant-or-self::primitive[.//nvpair[@value="{vip.web}"]]]' |
  sed -nE 's/^ *<(clone|group|primitive) [^>]*\bid="([^"]*)".*/\2/p')
pcs resource enable $prepared && crm_resource --wait --timeout={pace.operation}
