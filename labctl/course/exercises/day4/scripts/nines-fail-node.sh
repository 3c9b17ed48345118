pcs status resources
case $(crm_resource --resource vip --locate --quiet) in
  {node1.hostname}) port={node1.bmc_port} ;;
  {node2.hostname}) port={node2.bmc_port} ;;
  {node3.hostname}) port={node3.bmc_port} ;;
esac
fence_ipmilan --lanplus --ip={bmc.address} --ipport=$port --username={bmc.user} --password={bmc.password} \
  --power-wait=1 --action=off
grep -m 1 'bytes from' <(tail -n 0 -f /var/log/probe.log)
uniq --skip-fields=1 --check-chars=3 /var/log/probe.log | tail
seconds=$(awk -F '[][]' '/bytes from/ { if ($2 - last > 1) gap = $2 - last; last = $2 } END { printf "%.1f", gap }' \
  /var/log/probe.log)
