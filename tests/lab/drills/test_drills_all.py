"""`drill all` and `drill fault` on etcd: a sound cluster, planted flaws, and interruptions."""

import signal

import pytest

from labctl.base.errors import INTERRUPTED
from labctl.base.wait import wait_until
from tests.lab.drills.test_drills_etcd import (
    ETCD_LAB,
    ETCDCTL,
    LEADER,
    SERVERS,
    WORKLOAD,
    failures,
    is_healthy,
)
from tests.rig.driver import LABCTL, Begun, labctl

pytestmark = [
    pytest.mark.minutes(23),
    pytest.mark.usefixtures("image"),
    ETCD_LAB,
]

LONG = 900.0
NO_RESTART = """
mkdir -p /etc/systemd/system/etcd.service.d
printf '[Service]\\nRestart=no\\n' >/etc/systemd/system/etcd.service.d/restart.conf
systemctl daemon-reload
"""
OPTIONS = {"client": "app", "leader": LEADER, "daemon": "etcd", **WORKLOAD}


@pytest.fixture
def drill(lab, tmp_path):
    return lambda name, **more: lab.drill(name, evidence=tmp_path, **OPTIONS | more)


@pytest.fixture
def users_work(lab):
    """Returns a function that checks a key and the snapshots, and returns the snapshots that are new."""
    lab.node("app").run("sh", "-c", f"{ETCDCTL} put mine precious")
    snapshots = set(lab.list_snapshots().names)

    def new_snapshots():
        is_healthy(lab)
        assert "precious" in lab.node("app").run("sh", "-c", f"{ETCDCTL} get mine").stdout
        assert snapshots <= set(lab.list_snapshots().names)
        assert not lab.paths.drill.exists()
        assert lab.list_faults().active == []
        return sorted(set(lab.list_snapshots().names) - snapshots)

    return new_snapshots


def without_fsync(lab):
    for name in SERVERS:
        lab.node(name).run(
            "sh", "-c", "echo ETCD_UNSAFE_NO_FSYNC=true >>/etc/default/etcd; systemctl restart etcd"
        )
    is_healthy(lab)


def begin(lab, tmp_path, *, until, **more):
    options = [word for key, value in (OPTIONS | more).items() for word in (f"--{key}", value)]
    argv = [*LABCTL, "drill", "all", "--lab", lab.name, "--json", "--evidence", str(tmp_path), *options]
    process = Begun(argv, tmp_path / "drill.log", None)
    process.await_words(until, timeout=LONG)
    return process


def test_a_sound_cluster_passes_every_failure(drill, users_work):
    result = drill("all")
    assert failures(result) == {}
    assert [fault.number for fault in result.faults] == [1, 2, 3, 4, 5, 6, 7]
    assert users_work() == []


def test_one_failure_does_not_hide_the_next(lab, drill, users_work):
    without_fsync(lab)
    result = drill("all")
    assert [fault.number for fault in result.faults] == [1, 2, 3, 4, 5, 6, 7]
    assert result.faults[-1].lost
    assert "drill.writes" in failures(result)
    assert users_work() == []


def test_a_service_that_depends_on_one_server_fails_its_faults(lab, drill):
    """The client uses only n1, where nothing restarts etcd."""
    lab.node("n1").run("sh", "-ec", NO_RESTART)
    only_n1 = {"write": "etcdctl --endpoints n1:2379 put w/$NUMBER $NUMBER"}
    result = drill("fault", kind="kill-daemon", on="n1", duration="12s", **only_n1)
    assert list(failures(result)) == ["drill.takeover"]
    assert 12 <= result.faults[0].healed < 30
    assert failures(drill("fault", kind="freeze", on="n1", duration="2s", **only_n1)) == {}


def test_the_limit_applies_to_the_return_of_all_servers(drill):
    result = drill("fault", kind="crash", on="all", max_outage=0.2)
    assert list(failures(result)) == ["drill.outage"]


@pytest.mark.parametrize("fault", [1, 2])
def test_interrupted_drills_lose_nothing_and_leave_one_snapshot(lab, users_work, tmp_path, fault):
    process = begin(lab, tmp_path, until=f"injecting fault {fault} ")
    wait_until("the fault", lambda: lab.list_faults().active, timeout=LONG)
    process.kill()
    process = begin(lab, tmp_path, until=f"injecting fault {fault} ")
    assert "labctl snapshot restore before-drill-1" in " ".join(process.said.split())
    wait_until("the fault", lambda: lab.list_faults().active, timeout=LONG)
    process.signal(signal.SIGINT)
    assert process.end(LONG) == INTERRUPTED
    assert users_work() == ["before-drill-2"]
    lab.delete_snapshot("before-drill-2")


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_an_interrupted_restore_loses_nothing(lab, users_work, tmp_path, number):
    process = begin(lab, tmp_path, until="replacing its files", **{"max-outage": "0.1"})
    process.signal(number)
    assert process.end(LONG) == (INTERRUPTED if number == signal.SIGINT else -number)
    labctl("up", "--lab", lab.name, timeout=LONG)
    assert users_work() == ["before-drill-1"]
    lab.delete_snapshot("before-drill-1")
