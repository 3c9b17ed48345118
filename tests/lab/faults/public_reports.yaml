services:
  db1:
  db2:
  app:

x-lab:
  family: debian
  packages: [patroni, postgresql, etcd-server, etcd-client, python3-etcd, python3-psycopg2, redis-server]
  cluster: {enabled: false}
  storage: {driver: none}
