# The lab's cluster and a host outside of it, whose corosync-qnetd has a vote when the cluster is split.
services:
  qdevice:
    x-lab: {role: qnetd}
