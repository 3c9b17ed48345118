# Two sites of two nodes, and a machine that decides with them who has a ticket (Booth). They share no disks.
services:
  node3:
    x-lab: {cluster: siteB}
  node4:
    x-lab: {cluster: siteB}
  arbitrator:
    x-lab: {role: arbitrator}
x-lab:
  cluster:
    name: siteA
  storage:
    driver: none
