# The same on every node. The node's name and addresses come from /etc/patroni_env.conf.
scope: shop
# With `etcd3`, Debian 12's Patroni 3.0.2 can overwrite the new leader's key when a split ends, and lose that
# leader's writes (https://github.com/patroni/patroni/pull/2689). Use `etcd3` with a current Patroni.
etcd:
  hosts: db1:2379,db2:2379,witness:2379
restapi:
  listen: 0.0.0.0:8008

bootstrap:
  dcs:
    synchronous_mode: true
    ttl: 20
    loop_wait: 2
    retry_timeout: 8
    postgresql:
      use_pg_rewind: true
      pg_hba:
        - local all all peer
        - host all all samenet scram-sha-256
        - host replication replicator samenet scram-sha-256

postgresql:
  listen: 0.0.0.0:5432
  bin_dir: /usr/lib/postgresql/15/bin
  data_dir: /var/lib/postgresql/15/shop
  authentication:
    superuser: {username: postgres, password: example}
    replication: {username: replicator, password: example}
