pacemaker_cluster_name: shop
pacemaker_packages: [corosync, pacemaker, pacemaker-cli-utils, resource-agents, fence-agents-ipmilan, ipmitool]
