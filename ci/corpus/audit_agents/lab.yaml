# One lab serves all designs.
services:
  node1:
  node2:
  node3:
  app: {x-lab: {role: client}}
networks:
  default: {ipam: {config: [{subnet: 10.77.2.0/24}]}}  # common.sh has an address in it

x-lab:
  family: debian
  packages: [resource-agents-paf, redis-server]
