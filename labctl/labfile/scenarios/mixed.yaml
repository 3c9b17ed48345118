# Two VMs and two containers: what a laptop often has room for.
services:
  node1:
    x-lab: {mode: vm}
  node2:
    x-lab: {mode: vm}
