# The lab of the part `limits`: one container with a memory limit and a disk.
services:
  node1: {x-lab: {memory: 200MiB, disk: 1GiB}}
x-lab:
  cluster: {enabled: false}
  storage: {driver: none}
