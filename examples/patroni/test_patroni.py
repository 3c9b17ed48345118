"""Patroni with etcd: the leader loses power, or is cut off, while a client writes."""

from pathlib import Path

import pytest

HERE = Path(__file__).parent
CONFIG = "/etc/patroni/config.yml"
PSQL = "psql -At 'postgresql://postgres:example@db1,db2/?target_session_attrs=read-write&connect_timeout=2'"
WRITE = f'{PSQL} -c "INSERT INTO writes VALUES ($NUMBER)"'  # noqa: S608
READ = f"{PSQL} -c 'SELECT number FROM writes'"  # noqa: S608
LEADER = "for node in db1 db2; do curl -sf -m 1 -o /dev/null $node:8008/leader && echo $node; done"
REJOIN = "timeout 180 sh -c 'until curl -sf localhost:8008/sync; do sleep 1; done'"
ETCD = """\
ETCD_NAME={name}
ETCD_ENABLE_V2=true
ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://{name}:2380
ETCD_ADVERTISE_CLIENT_URLS=http://{name}:2379
ETCD_INITIAL_CLUSTER=db1=http://db1:2380,db2=http://db2:2380,witness=http://witness:2380
"""
PATRONI = """\
PATRONI_NAME={name}
PATRONI_RESTAPI_CONNECT_ADDRESS={name}:8008
PATRONI_POSTGRESQL_CONNECT_ADDRESS={name}:5432
"""


def install(lab):
    for node in map(lab.node, ("db1", "db2", "witness")):
        node.run("tee", "/etc/default/etcd", stdin=ETCD.format(name=node.name))
        node.run("systemctl", "enable", "--now", "--no-block", "etcd")  # it waits for its peers
    for name in ("db1", "db2"):
        lab.node(name).put(HERE / "patroni.yml", CONFIG)
        lab.node(name).run("tee", "/etc/patroni_env.conf", stdin=PATRONI.format(name=name))
        lab.node(name).run("systemctl", "enable", "--now", "patroni")
    has_standby(lab)
    lab.node("app").run("sh", "-c", f"{PSQL} -c 'CREATE TABLE writes (number bigint PRIMARY KEY)'")


def has_standby(lab):
    """After a restore, etcd still names the standby of before. So PostgreSQL is asked first."""
    streams = f"{PSQL} -c 'SELECT sync_state FROM pg_stat_replication' | grep -x sync"  # noqa: S608
    may_take_over = "curl -sf db1:8008/cluster | grep sync_standby"
    lab.node("app").wait_for_command("sh", "-c", f"{streams} && {may_take_over}", timeout=180)


pytestmark = pytest.mark.lab(file="lab.yaml", setup=install, ready=has_standby)


@pytest.mark.parametrize("drill", ["failover", "split-brain"])
def test_no_acknowledged_write_is_lost(lab, drill):
    result = lab.drill(
        drill, client="app", leader=LEADER, write=WRITE, read=READ, rejoin=REJOIN, max_outage=60
    )
    assert result.ok, [check.message for check in result.checks if check.status == "failed"]
