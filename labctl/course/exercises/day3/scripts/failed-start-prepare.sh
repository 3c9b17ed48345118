# Argument: apache, mariadb or postgresql. Puts the shop's data on sdb, and creates its group with the server disabled.
mkfs.xfs -q {disk.sdb}
mount {disk.sdb} /mnt
cd /
products="CREATE TABLE products (name VARCHAR(20)); INSERT INTO products VALUES ('tea'), ('rice'), ('kimchi');"
# The agents apache and pgsql wait for a server that has exited until this timeout.
start_timeout=$((2 * {pace.grace}))
case $1 in
  apache)
    printf '%s\n' tea rice kimchi >/mnt/products.txt
    directory={path.web_root} agent='class="ocf" provider="heartbeat" type="apache"'
    # Newer agents prefer curl, and their default testregex then accepts an error page (heartbeat/http-mon.sh).
    parameters=(configfile={path.web_conf} statusurl={value.web_status_url} testregex=Apache.Status)
    ;;
  mariadb)
    chown {value.mariadb_user}: /mnt
    printf '%s\n' 'FLUSH PRIVILEGES;' 'CREATE DATABASE shop;' 'USE shop;' "${products/; /;$'\n'}" \
      "CREATE USER shop@'%' IDENTIFIED BY 'shop';" "GRANT ALL ON shop.* TO shop@'%';" >/tmp/shop.sql
    mariadb-install-db --user={value.mariadb_user} --datadir=/mnt --skip-test-db >/dev/null
    mariadbd --user={value.mariadb_user} --datadir=/mnt --bootstrap </tmp/shop.sql
    rm /tmp/shop.sql
    directory={path.mariadb_data} agent='class="systemd" type="mariadb"' start_timeout={pace.operation}
    parameters=()
    ;;
  postgresql)
    as_owner() { runuser -u {value.postgresql_user} -- {path.postgresql_bin}/"$1" "${@:2}" >/dev/null; }
    chown {value.postgresql_user}: /mnt
    as_owner initdb -D /mnt --locale=C.UTF-8 --auth-local=peer --auth-host=scram-sha-256 --no-sync
    printf '%s\n' "CREATE ROLE shop LOGIN PASSWORD 'shop';" 'CREATE DATABASE shop OWNER shop;' |
      as_owner postgres --single -D /mnt postgres
    echo "SET ROLE shop; $products" | as_owner postgres --single -D /mnt shop
    # All messages go to the agent's logfile, whatever the distribution's default is.
    printf "listen_addresses = '%s'\nlogging_collector = off\n" {vip.web} >>/mnt/postgresql.conf
    echo host shop shop {subnet.internal} scram-sha-256 >>/mnt/pg_hba.conf
    directory={path.postgresql_data} agent='class="ocf" provider="heartbeat" type="pgsql"'
    parameters=(pgdata="$directory" pgctl={path.postgresql_bin}/pg_ctl psql={path.postgresql_bin}/psql logfile=/var/log/shop-db.log)
    ;;
esac
umount /mnt

# primitive ID AGENT START_TIMEOUT NAME=VALUE…
primitive() {
  local pair
  echo "<primitive id='$1' $2><instance_attributes id='$1-parameters'>"
  for pair in "${@:4}"; do echo "<nvpair id='$1-${pair%%=*}' name='${pair%%=*}' value='${pair#*=}'/>"; done
  echo "</instance_attributes><operations><op id='$1-start' name='start' interval='0s' timeout='$3s'/>"
  echo "<op id='$1-monitor' name='monitor' interval='10s' timeout='{pace.operation}s'/>"
  echo "<op id='$1-stop' name='stop' interval='0s' timeout='{pace.operation}s'/></operations>"
  [ "$1" != shop_server ] ||
    echo "<meta_attributes id='$1-meta'><nvpair id='$1-role' name='target-role' value='Stopped'/></meta_attributes>"
  echo "</primitive>"
}
{
  echo "<configuration><resources><group id='shop'>"
  primitive shop_fs 'class="ocf" provider="heartbeat" type="Filesystem"' {pace.operation} \
    device={disk.sdb} directory="$directory" fstype=xfs
  primitive shop_ip 'class="ocf" provider="heartbeat" type="IPaddr2"' {pace.operation} ip={vip.web} cidr_netmask={prefix.internal}
  primitive shop_server "$agent" "$start_timeout" "${parameters[@]}"
  echo "</group></resources><constraints>"
  echo "<rsc_location id='shop-prefers-node1' rsc='shop' node='{node1.hostname}' score='100'/>"
  echo "</constraints></configuration>"
} | cibadmin --modify --allow-create --xml-pipe
