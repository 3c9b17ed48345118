# The examples for virtual machines use node1 and node2, whatever the size of the lab.
for node in $(crm_node --list | awk '$2 !~ /^node[12]\./ { print $2 }'); do
  crm_standby --node "$node" --update on
done
