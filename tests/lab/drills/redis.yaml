services:
  db1:
  db2:
  db3:
  app: {x-lab: {role: client}}

x-lab:
  family: debian
  packages: [redis-server, redis-sentinel]
  cluster: {enabled: false}
  storage: {driver: none}
