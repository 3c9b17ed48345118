# Two clusters of two nodes: the second is the recovery site of the first. They share no disks.
services:
  node3:
    x-lab: {cluster: DRsite}
  node4:
    x-lab: {cluster: DRsite}
x-lab:
  storage:
    driver: none
