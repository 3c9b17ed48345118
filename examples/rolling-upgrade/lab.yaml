# Debian 12 has Pacemaker 2.1. The test gives one node after the other Debian 13, which has Pacemaker 3.0.
services:
  node1:
  node2:
  node3:
  client: {x-lab: {role: client}}

x-lab:
  family: debian
