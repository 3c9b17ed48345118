services:
  n1:
  n2:
  n3:
  app: {x-lab: {role: client}}

x-lab:
  family: debian
  packages: [etcd-server, etcd-client]
  cluster: {enabled: false}
  storage: {driver: none}
