cut() {
  until test "$(crm_mon -1 --output-as=xml | grep '<node name' | grep 'online="true"' | grep -c 'pending="false"')" = 4; do sleep 1; done
  crm_resource --wait
  case $(crm_resource --resource vip --locate --quiet) in
    {node1.hostname}) port={node1.bmc_port} ;;
    {node2.hostname}) port={node2.bmc_port} ;;
    {node3.hostname}) port={node3.bmc_port} ;;
  esac
  ipmitool -I lanplus -H {bmc.address} -p $port -U {bmc.user} -P {bmc.password} chassis power off
  sleep 3
  until tail -n 1 /var/log/probe.log | grep -q 'bytes from'; do sleep 0.5; done
  awk -F '[][]' '/bytes from/ { if (last && $2 - last > 1) away = $2 - last; last = $2 } END { printf "%s = %.0f s\n", name, away }' \
    name=$1 /var/log/probe.log >>/root/downtime
}
cut before
until test "$(pcs status pcsd | grep -c ': Online')" = 4; do sleep 1; done
sed -i 's/^totem {/totem {\n    token: 1000\n    consensus: 2800/' /etc/corosync/corosync.conf
pcs cluster sync
pcs cluster reload corosync
cut after
awk '/after/ { y = 52 * $3; print "class = " (y <= 31.5 ? "99.9999" : y <= 315 ? "99.999" : y <= 3153 ? "99.99" : "99.9") " %" }' \
  /root/downtime >/root/class
cat /root/class >>/root/downtime
