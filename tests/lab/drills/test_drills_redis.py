"""Redis with Sentinel, whose leader is named by its address. test_gallery.py drills the cure."""

import pytest

pytestmark = [pytest.mark.minutes(3), pytest.mark.usefixtures("image")]

INSTALL = """
cd /etc/redis
primary=$(getent hosts db1 | cut -d' ' -f1)
printf 'bind 0.0.0.0\nprotected-mode no\nappendonly yes\nappendfsync always\n' >>redis.conf
echo 'repl-diskless-sync-delay 0' >>redis.conf
[ "$0" = db1 ] || echo "replicaof $primary 6379" >>redis.conf
printf '%s\n' "sentinel monitor shop $primary 6379 2" 'sentinel down-after-milliseconds shop 3000' \
    'sentinel failover-timeout shop 10000' 'dir /var/lib/redis' 'protected-mode no' >sentinel.conf
systemctl enable redis-server redis-sentinel
systemctl restart redis-server redis-sentinel
sync
"""
# The address that most of the sentinels name.
LEADER = """for node in db1 db2 db3; do
    timeout 0.5 redis-cli -h $node -p 26379 sentinel get-master-addr-by-name shop | head -n 1
done | sort | uniq -d"""
CLI = f'redis-cli -e -h "$({LEADER})"'
UNSAFE_WRITE = f"{CLI} SADD writes $NUMBER"
SAFE_WRITE = f"printf 'SADD writes %s\\nWAIT 1 1000\\n' $NUMBER | {CLI} | xargs | grep -x '1 [12]'"
OPTIONS = {"client": "app", "leader": LEADER, "read": f"{CLI} SMEMBERS writes"}
REJOIN = "until redis-cli info replication | grep -q master_link_status:up; do sleep 1; done"


def install(lab):
    for name in ("db1", "db2", "db3"):
        lab.node(name).run("sh", "-ec", INSTALL, name)
    for name in ("db1", "db2", "db3"):
        lab.node(name).wait_for_command("redis-cli", "-p", "26379", "info", output="slaves=2,sentinels=3")


pytestmark.append(pytest.mark.lab(file="redis.yaml", setup=install))


def test_an_isolated_leader_acknowledges_writes_that_are_lost(lab, tmp_path):
    result = lab.drill("split-brain", write=UNSAFE_WRITE, rejoin=REJOIN, evidence=tmp_path, **OPTIONS)
    assert [check.id for check in result.checks if check.status == "failed"] == ["drill.writes"]
    assert result.faults[0].served_by != [result.faults[0].where]
    assert result.lost == len(result.faults[0].lost) == sum(result.requests.lost) > 0


def test_random_faults_need_no_pacemaker(lab, tmp_path):
    result = lab.drill("random", minutes=0.5, seed=3, write=SAFE_WRITE, evidence=tmp_path, **OPTIONS)
    assert result.ok, result.checks
    assert result.faults
