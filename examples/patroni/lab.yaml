# etcd runs on three nodes, PostgreSQL on the first two, and the drill's client on the fourth.
services:
  db1:
  db2:
  witness:
  app: {x-lab: {role: client}}

x-lab:
  family: debian
  packages: [patroni, postgresql, etcd-server, python3-etcd, python3-psycopg2]
  cluster: {enabled: false}
  storage: {driver: none}
