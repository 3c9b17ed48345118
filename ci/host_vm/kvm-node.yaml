# The lab of the part `kvm_life`: one machine without a cluster, which nested emulation can boot in minutes.
services:
  node1:
x-lab:
  cluster: {enabled: false}
  vm: {memory: 1GiB, cpus: 1}
  storage: {driver: none}
