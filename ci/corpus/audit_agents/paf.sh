# shellcheck shell=sh
# PostgreSQL with streaming replication, under PAF's agent pgsqlms.
BIN=$(echo /usr/lib/postgresql/*/bin)
DATA=/var/lib/postgresql/paf
CONF=/etc/postgresql/paf.conf # outside the data directory, which is copied between nodes
HBA=/etc/postgresql/paf_hba.conf

postgres() { (cd / && setpriv --reuid postgres --regid postgres --init-groups "$@"); }

prepare() {
    printf '%s\n' "listen_addresses = '*'" "unix_socket_directories = '/tmp'" "hba_file = '$HBA'" \
        "wal_keep_size = 32" "wal_retrieve_retry_interval = 1s" \
        "primary_conninfo = 'host=$ADDRESS connect_timeout=2 application_name=$(crm_node -n)'" >$CONF
    printf '%s\n' 'local all all trust' "host replication all $ADDRESS/32 reject" \
        "host replication all $(own_address)/32 reject" 'host all,replication all samenet trust' >$HBA
    if [ "$(hostname -s)" = node1 ]; then
        postgres "$BIN/initdb" --no-sync --wal-segsize 1 --data-checksums $DATA
        echo "include '$CONF'" >>$DATA/postgresql.conf
        echo 'CREATE TABLE probes ()' | postgres "$BIN/postgres" --single -D $DATA postgres
    else
        sshpass -p centos ssh -o StrictHostKeyChecking=accept-new node1 tar -cP $DATA | tar -xP
        become_standby
    fi
}

# PAF takes an instance that has never run as a standby for the primary.
become_standby() {
    postgres touch $DATA/standby.signal
    postgres "$BIN/pg_ctl" -D $DATA -l $DATA/first.log start
    postgres "$BIN/pg_ctl" -D $DATA stop
}

configure() {
    create db ocf:heartbeat:pgsqlms bindir="$BIN" pgdata=$DATA pghost=/tmp \
        op monitor interval=4s timeout=30s role=Promoted monitor interval=5s timeout=30s role=Unpromoted \
        promotable notify=true
    create_address
    edit constraint colocation add address with Promoted db-clone id=colocation
    edit constraint order promote db-clone "then" start address symmetrical=false id=start-order
    edit constraint order demote db-clone "then" stop address symmetrical=false id=stop-order
}

probe() { "$BIN/psql" -h "$ADDRESS" -U postgres -c 'INSERT INTO probes DEFAULT VALUES'; }
is_ready() { [ "$(cibadmin --query | grep -c 'name="master-db" value="[0-9]\{3,\}"')" = 3 ]; }

rejoin() {
    "$BIN/psql" -h "$LEADER" -U postgres -c CHECKPOINT
    postgres "$BIN/pg_rewind" -D $DATA --source-server="host=$LEADER"
    become_standby
}

edit_own_address_only() { echo "listen_addresses = '$(own_address)'" >>$CONF; }
edit_client_rejected() { sed -i "1i host postgres all $(getent hosts app | cut -d " " -f 1)/32 reject" $HBA; }
edit_two_standbys_required() { echo "synchronous_standby_names = 'ANY 2 (*)'" >>$CONF; }
edit_less_memory() { echo 'shared_buffers = 16MB' >>$CONF; }
