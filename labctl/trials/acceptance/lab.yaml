# The temporary lab of the acceptance test: an override of scenario two-node.
services:
  node1:
    ports: !reset []  # a lab that starts meanwhile gets port 2224
x-lab:
  storage:
    disks: !override [{name: sdb, size: 64MiB}]
