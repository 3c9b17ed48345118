"""Pacemaker Remote nodes in real labs: `up`, fencing, repair and snapshots."""

from __future__ import annotations

import json

import pytest

from labctl.base.wait import wait_until
from labctl.nodes.cluster.remote import KEY, UNIT
from tests.rig.driver import TIMEOUT, Driver, dos, labctl

pytestmark = pytest.mark.minutes(4)

REMOTE, NAME = "remote1", "remote1.example.com"


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    """Two members and a remote node, which runs the resource `app` whenever it can."""
    lab = Driver("t-remote-node")
    lab.log = tmp_path_factory.mktemp(lab.name)
    try:
        lab.up("--scenario", "remote", "--nodes", "2", "--storage", "none")
        assert is_online(lab)
        pcs(lab, "resource", "create", "app", "ocf:pacemaker:Dummy")
        pcs(lab, "constraint", "location", "app", "prefers", NAME)
        await_app(lab)
        yield lab
    finally:
        lab.down()


def pcs(lab, *words):
    return lab.on("node1", "pcs", *words)


def remove(lab, name):
    """pcs stops the daemon first, which gets a connected node fenced with Pacemaker 2.1.5."""
    pcs(lab, "resource", "disable", name, "--wait=120")
    pcs(lab, "cluster", "node", "remove-remote", name)


def is_online(lab):
    view = lab.view("node1")
    return view and NAME in view.healthy and lab.on(REMOTE, "cibadmin", "--query", check=False).ok


def await_app(lab):
    def runs():
        return is_online(lab) and lab.on(REMOTE, "test", "-e", "/run/Dummy-app.state", check=False).ok

    wait_until("app to run on the remote node", runs, timeout=TIMEOUT, every=1.0)


def resources(lab):
    return sorted(resource.id for resource in lab.view("node1").resources)


def test_a_second_up_changes_nothing(lab):
    assert resources(lab) == ["app", "fence-node1", "fence-node2", "fence-remote1", NAME]
    assert dos(lab.up_json()) == []
    assert lab.json("validate")["failed"] == 0


def test_a_node_whose_daemon_dies_is_fenced_and_rejoins(lab):
    before = lab.started(REMOTE)
    lab.on(REMOTE, "systemctl", "kill", "--signal=KILL", UNIT, check=False)
    lab.await_restart(REMOTE, before)
    await_app(lab)
    assert any(
        fencing.target == NAME and fencing.status == "success" for fencing in lab.view("node1").fencings
    )


def test_up_brings_back_a_node_that_is_off(lab):
    labctl("power", "off", REMOTE, "--lab", lab.name)
    lab.up()
    assert is_online(lab)


def test_up_restores_the_key_and_the_daemon_but_enables_no_connection(lab):
    pcs(lab, "resource", "disable", NAME, "--wait=120")
    assert dos(json.loads(lab.up("--json", check=False).stdout)) == []
    lab.on(REMOTE, "sh", "-c", f"systemctl disable --now {UNIT} && echo wrong >{KEY}")
    for words in (["--dry-run"], []):
        assert dos(json.loads(lab.up("--json", *words, check=False).stdout)) == [("start-remote", REMOTE)]
    assert not is_online(lab)
    pcs(lab, "resource", "enable", NAME)
    await_app(lab)


def test_a_connection_with_another_name_is_not_added_twice(lab):
    lab.up()  # pcsd starts last after a fencing
    remove(lab, NAME)
    pcs(lab, "host", "auth", "edge", f"addr={NAME}", "-u", "hacluster", "-p", "centos")
    pcs(lab, "cluster", "node", "add-remote", "edge", NAME, "--wait=120")
    assert ("add-remote", REMOTE) not in dos(json.loads(lab.up("--json", check=False).stdout))
    assert NAME not in resources(lab)
    remove(lab, "edge")


def test_a_restore_keeps_a_removed_node_out_and_up_adds_it(lab):
    if NAME in resources(lab):
        remove(lab, NAME)
    lab.snapshot("create", "without")
    lab.snapshot("restore", "without")
    assert NAME not in resources(lab)
    assert ("add-remote", REMOTE) in dos(lab.up_json())
    assert is_online(lab)
    assert resources(lab).count("fence-remote1") == 1


def test_a_restored_lab_has_its_remote_node_without_a_fencing(lab):
    lab.snapshot("restore", "fresh")
    assert is_online(lab)
    assert lab.view("node1").fencings == ()
    assert lab.json("validate")["failed"] == 0
