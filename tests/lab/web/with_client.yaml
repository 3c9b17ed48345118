# No fault hits the client, so it reaches both sides of a split, as the service view does.
services:
  node1:
  node2:
  node3:
  client: {x-lab: {role: client}}
x-lab:
  storage: {driver: none}
