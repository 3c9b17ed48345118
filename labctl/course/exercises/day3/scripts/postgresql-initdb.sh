mkfs.xfs -q {disk.sdb}
mount {disk.sdb} /mnt
chown {value.postgresql_user}: /mnt
cd /mnt
runuser -u {value.postgresql_user} -- {path.postgresql_bin}/initdb -D /mnt --locale=C.UTF-8 \
  --auth-local=peer --auth-host=scram-sha-256
cat >>postgresql.conf <<'END'
listen_addresses = '{vip.mariadb}'
END
echo host course course {subnet.internal} scram-sha-256 >>pg_hba.conf
runuser -u {value.postgresql_user} -- {path.postgresql_bin}/postgres --single -D /mnt postgres <<'END'
CREATE ROLE course LOGIN PASSWORD 'course';
CREATE DATABASE course OWNER course;
END
cd /
umount /mnt
