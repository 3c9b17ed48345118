# Ansible uses the first network (eth0). The virtual address is in the second (eth1).
services:
  lb1: {networks: [management, service], x-lab: {groups: [primary]}}
  lb2: {networks: [management, service]}

networks:
  management:
  service:
    ipam:
      config: [{subnet: 192.168.50.0/24}]

x-lab:
  family: debian
  cluster: {enabled: false}
  storage: {driver: none}
