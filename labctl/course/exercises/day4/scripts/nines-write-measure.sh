cat >/root/measure <<'END'
#!/bin/bash
# Cuts the power of the node that holds the address; prints for how many seconds the client missed it.
all_online() { test "$(crm_mon -1 --show-detail --group-by-node | grep -c 'Node .*: online')" = 4; }
answers() { tail -n 1 /var/log/probe.log | grep -q 'bytes from'; }
until all_online; do sleep 1; done
crm_resource --wait
case $(crm_resource --resource vip --locate --quiet) in
  {node1.hostname}) port={node1.bmc_port} ;;
  {node2.hostname}) port={node2.bmc_port} ;;
  {node3.hostname}) port={node3.bmc_port} ;;
esac
fence_ipmilan -P -a {bmc.address} -u $port -l {bmc.user} -p {bmc.password} --power-wait=0 -o off >&2
while answers; do sleep 0.5; done
until answers; do sleep 0.5; done
awk -F '[][]' '/bytes from/ { if (last && $2 - last > 1) away = $2 - last; last = $2 } END { printf "%.1f", away }' /var/log/probe.log
END
echo "before=$(timeout 240 bash /root/measure)" >/root/downtime
cat /root/downtime
