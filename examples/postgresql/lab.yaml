# PostgreSQL runs on three cluster nodes, and the drill's client on a fourth.
services:
  db1:
  db2:
  db3:
  app: {x-lab: {role: client}}
networks:
  default: {ipam: {config: [{subnet: 10.77.1.0/24}]}}  # shop.sh has an address in it

x-lab:
  family: debian
  packages: [resource-agents-paf]
  storage: {driver: none}
