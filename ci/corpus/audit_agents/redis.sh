# shellcheck shell=sh
# Redis with a replica on each other node.
CONF=/etc/redis/redis.conf

prepare() {
    install -d -o redis /var/log/redis
    printf '%s\n' 'bind 0.0.0.0' 'protected-mode no' 'repl-diskless-sync-delay 0' >>$CONF
}

configure() {
    create cache ocf:heartbeat:redis config=$CONF \
        op monitor interval=4s role=Promoted monitor interval=5s role=Unpromoted promotable notify=true
    create_address
    edit constraint colocation add address with Promoted cache-clone id=colocation
    edit constraint order promote cache-clone "then" start address id=start-order
    edit constraint location cache-clone rule constraint-id=preference role=Promoted score=50 \
        '#uname' eq node1.example.com
}

probe() { redis-cli -e -h "$ADDRESS" incr probes; }
is_ready() { [ "$(redis-cli -h "$ADDRESS" info replication | grep -c state=online)" = 2 ]; }

edit_own_address_only() { echo "bind 127.0.0.1 $(own_address)" >>$CONF; }
edit_two_replicas_required() { echo 'min-replicas-to-write 2' >>$CONF; }
edit_no_memory() { echo 'maxmemory 1' >>$CONF; }
edit_idle_timeout() { echo 'timeout 300' >>$CONF; }
