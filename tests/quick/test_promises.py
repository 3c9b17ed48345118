"""The main promises of labctl, proven on a real lab of four nodes.

The tests run in this order. Each has `up` or the cluster repair what it breaks.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path

import pytest

from labctl.base.wait import wait_until
from labctl.cli.resident import client
from labctl.labfile.family import auto_families
from labctl.nodes.engine.base import State
from tests.rig.course import LONG, graded, wrong
from tests.rig.driver import ALL, FAMILY, FQDN, TIMEOUT, Driver, dos
from tests.rig.host_snapshot import of_the_lab, processes_in, survivors

pytestmark = pytest.mark.minutes(3)

NAME = "t-quick"
CHANGE = """
echo after >/root/kept; rm /root/twin; touch /root/made-since
rm -r /etc/corosync /usr/share/empty/made /usr/share/doc; mkdir /usr/share/bash-completion /usr/share/doc
echo after | dd of=/dev/sdc bs=512 count=1 conv=sync,fsync status=none
"""


@pytest.fixture(scope="module")
def lab(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    made = Driver(NAME)
    made.log = tmp_path_factory.mktemp(NAME)
    made.up()
    yield made
    made.down()


# -- a lab that is whole ---------------------------------------------------------------------------


def test_the_command_server_runs_in_the_labs_cgroup(lab: Driver) -> None:
    """`up` has started it: no other command has run yet. The last test shows that it ends with the lab."""

    def server() -> int:
        with contextlib.suppress(OSError), client.connect(str(lab.paths.root), client.SOCKET) as connection:
            return client.peer(connection)
        return 0

    pid = wait_until("the command server to listen", server, timeout=TIMEOUT)
    assert f"/{lab.paths.cgroup}/init\n" in Path(f"/proc/{pid}/cgroup").read_text()
    assert lab.json("status")["state"] == "up"
    assert server() == pid


def test_up_makes_the_lab_that_status_shows(lab: Driver) -> None:
    document = lab.json("status")
    assert (document["lab"], document["mode"], document["state"]) == (NAME, "container", "up")
    assert document["family"] in (auto_families() if FAMILY == "auto" else [FAMILY])
    assert [(node["name"], node["state"]) for node in document["nodes"]] == [(name, "on") for name in ALL]
    assert document["nodes"][0]["addresses"]["internal"] == "192.168.90.110"
    assert all(all(node["addresses_set"].values()) for node in document["nodes"])
    cluster = document["cluster"]
    assert (cluster["configured"], cluster["found"]) == (True, "ha_cluster_lab")
    assert (cluster["name"], cluster["quorate"], cluster["fencing"]) == ("ha_cluster_lab", True, "enabled")
    assert sorted(cluster["online"]) == [name + FQDN for name in ALL]
    assert cluster["offline"] == []
    assert cluster["dc"] in cluster["online"]
    assert {resource["id"] for resource in cluster["resources"]} == {f"fence-{name}" for name in ALL}
    assert [disk["name"] for disk in document["storage"]["disks"]] == ["sdb", "sdc", "sdd"]


def test_validate_passes(lab: Driver) -> None:
    document = lab.json("validate")
    assert [check for check in document["checks"] if check["status"] == "failed"] == []
    assert document["failed"] == 0
    assert document["passed"] > 70
    really_tried = ("login.key", "login.password", "login.pcsd", "storage.data", "storage.stranger")
    for name in really_tried:
        assert {check["status"] for check in document["checks"] if check["id"] == name} == {"passed"}, name
    assert document["passed"] + document["skipped"] == len(document["checks"])
    assert all(set(check) == {"id", "node", "status", "message", "hint"} for check in document["checks"])


def test_up_again_changes_nothing(lab: Driver) -> None:
    before = {node: lab.started(node) for node in ALL}
    document = lab.up_json()
    assert (document["lab"], document["changed"], document["actions"]) == (NAME, False, [])
    assert {node: lab.started(node) for node in ALL} == before


# -- a lab that is damaged -----------------------------------------------------------------------------


def test_up_heals_a_removed_node(lab: Driver) -> None:
    """It leaves the cluster first: tests/lab/up has the slower case, in which the others fence it."""
    lab.on("node3", "systemctl", "stop", "pacemaker", "corosync")
    lab("podman", "--", "rm", "-f", "-t", "0", "node3")
    assert lab.state("node3") is State.MISSING
    assert ("create-node", "node3") in dos(lab.up_json())
    lab.await_online(*ALL)
    assert lab.up_json()["changed"] is False


def test_a_killed_corosync_ends_in_fencing(lab: Driver) -> None:
    before = {node: lab.started(node) for node in ALL}
    lab.on("node4", "pkill", "-KILL", "-x", "corosync")
    lab.await_restart("node4", before["node4"])
    lab.await_online(*ALL, seen_by=("node1", "node2", "node3"))
    assert [node for node in ALL if lab.started(node) != before[node]] == ["node4"]


def test_a_snapshot_brings_everything_back(lab: Driver) -> None:
    """Files with their owners, rights and links, what was removed, the cluster's configuration, the disks."""
    lab.on("node2", "sh", "-ec", """
        echo before >/root/kept; chmod 600 /root/kept; chown 1:2 /root/kept; ln /root/kept /root/twin
        mkdir -p /usr/share/empty/made; rm -r /usr/share/bash-completion
        echo before | dd of=/dev/sdc bs=512 count=1 conv=sync,fsync status=none
    """)  # fmt: skip
    query = ("cibadmin", "--query", "--xpath", "//resources")
    resources = lab.on("node3", *query).stdout
    lab.snapshot("create", "base")
    lab.on("node2", "sh", "-ec", CHANGE)
    lab.on("node1", "pcs", "stonith", "delete", "fence-node4")
    lab.on("node1", "pcs", "property", "set", "maintenance-mode=true")
    lab.snapshot("restore", "base")
    lab.await_online(*ALL)
    assert lab.on("node3", *query).stdout == resources
    assert "0 events found" in lab.on("node1", "stonith_admin", "--history", "*").stdout, "a node was fenced"
    assert "maintenance-mode" not in lab.on("node1", "cibadmin", "--query").stdout
    seen = lab.on("node2", "stat", "-c", "%a %u %g %h", "/root/kept").stdout.split()
    assert seen == ["600", "1", "2", "2"]
    assert lab.on("node2", "cat", "/root/twin").stdout == "before\n"
    gone = lab.on("node2", "sh", "-c", "ls -d /root/made-since /usr/share/bash-completion", check=False)
    assert gone.stdout == ""
    lab.on("node2", "test", "-d", "/usr/share/empty/made")
    assert len(lab.on("node2", "ls", "/usr/share/doc").stdout.split()) > 10
    on_disk = lab.on("node1", "dd", "if=/dev/sdc", "bs=512", "count=1", "iflag=direct").stdout
    assert on_disk.startswith("before\n")
    assert (lab.paths.disks / "sdc.img").stat().st_blocks * 512 < 1024**2, "holes became bytes"
    assert lab.up_json()["changed"] is False


# -- the course ----------------------------------------------------------------------------------------


def test_an_exercise_of_day_3_is_graded(lab: Driver) -> None:
    lab("exercise", "day3/apache", timeout=LONG)
    assert graded(lab, "--quick")["failed"]
    lab("solve", timeout=LONG)
    grade = graded(lab)
    assert (wrong(grade), grade["done"]) == ({}, True)


# -- the end -------------------------------------------------------------------------------------------


def test_down_leaves_nothing(lab: Driver) -> None:
    """After everything above. tests/lab/up compares the rest of the host."""
    inside = processes_in(lab)
    namespaces = {name for process in inside for name in process.namespaces}
    assert len(namespaces) > 16, "the nodes' namespaces were not seen"
    found = of_the_lab(NAME)
    assert found["cgroups"]
    assert found["files"]
    lab.down()
    assert survivors(inside) == {}
    assert not any(of_the_lab(NAME).values()), of_the_lab(NAME)
