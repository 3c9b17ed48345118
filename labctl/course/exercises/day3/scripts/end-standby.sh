for node in {node1.hostname} {node2.hostname} {node3.hostname} {node4.hostname}; do
  crm_standby --node $node --lifetime reboot --delete
done
crm_resource --wait --timeout={pace.operation}
