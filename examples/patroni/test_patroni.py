"""Patroni with etcd: the leader loses power while a client writes."""

import json
import time
from pathlib import Path

import pytest

HERE = Path(__file__).parent
CONFIG = "/etc/patroni/config.yml"
ACKNOWLEDGED = "/root/acknowledged"
ETCD = """\
ETCD_NAME={name}
ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://{name}:2380
ETCD_ADVERTISE_CLIENT_URLS=http://{name}:2379
ETCD_INITIAL_CLUSTER=db1=http://db1:2380,db2=http://db2:2380,app=http://app:2380
"""
PATRONI = """\
PATRONI_NAME={name}
PATRONI_RESTAPI_CONNECT_ADDRESS={name}:8008
PATRONI_POSTGRESQL_CONNECT_ADDRESS={name}:5432
"""


def install(lab):
    for node in lab.nodes:
        node.run("tee", "/etc/default/etcd", stdin=ETCD.format(name=node.name))
        node.run("systemctl", "enable", "--now", "--no-block", "etcd")  # it waits for its peers
        node.put(HERE / "patroni.yml", CONFIG)
    for name in ("db1", "db2"):
        lab.node(name).run("tee", "/etc/patroni_env.conf", stdin=PATRONI.format(name=name))
        lab.node(name).run("systemctl", "enable", "--now", "patroni")
    lab.node("app").put(HERE / "writer.py", "/root/writer.py")
    has_standby(lab)


def has_standby(lab):
    lab.wait_for(lambda: member(lab.node("app"), "Sync Standby"), "a standby", timeout=180)


pytestmark = pytest.mark.lab(file="lab.yaml", setup=install, ready=has_standby)


def member(app, role):
    """The name of the node that has this role, or None."""
    members = json.loads(app.run("patronictl", "-c", CONFIG, "list", "--format=json").stdout)
    return next((entry["Member"] for entry in members if entry["Role"] == role), None)


def acknowledged(app):
    return set(app.run("cat", ACKNOWLEDGED).stdout.split())


def stored(node):
    return set(node.run("psql", "-At", "-c", "SELECT number FROM writes", user="postgres").stdout.split())


def test_no_acknowledged_write_is_lost_with_the_leader(lab):
    app = lab.node("app")
    app.run("touch", ACKNOWLEDGED)
    app.run("systemd-run", "--unit=writer", "sh", "-c", f"exec python3 /root/writer.py >{ACKNOWLEDGED}")
    lab.wait_for(lambda: acknowledged(app), "the first writes")
    standby = lab.wait_for(lambda: member(app, "Sync Standby"), "a standby")
    leader = member(app, "Leader")

    # Replication stalls just before the failure. An asynchronous standby would miss the last writes.
    with lab.fault("cut", between=f"{leader}/{standby}"):
        time.sleep(2)
        lab.inject_fault("power-off", leader)
    lab.wait_for(lambda: member(app, "Leader") == standby, "the failover", timeout=180)

    before = acknowledged(app)
    lab.wait_for(lambda: acknowledged(app) > before, "the client to write again", timeout=60)
    lost = acknowledged(app) - stored(lab.node(standby))
    assert not lost, f"{len(lost)} acknowledged writes are lost"

    lab.heal_faults()
    lab.wait_for(lambda: member(app, "Sync Standby") == leader, "the old leader to rejoin", timeout=180)
