"""The first `up` of a lab: previewed, in steps, interrupted, and twice at once."""

from __future__ import annotations

import json
import signal
import socket
from pathlib import Path

import pytest

from labctl.base import packaged
from labctl.base.errors import BUSY, HOST_LACKS, OK
from labctl.base.wait import wait_until
from tests.rig.driver import TIMEOUT, Driver, dos, refused
from tests.rig.labs import MakeLab

pytestmark = pytest.mark.minutes(3.5)

TWO = ("--nodes", "2", "--until", "nodes")
RECORD = "record"
NAMESPACES = "starting the lab's namespaces"
CREATING = "creating"


def test_a_dry_run_says_what_is_then_done_and_touches_nothing(make_lab: MakeLab) -> None:
    lab = make_lab("t-dry")
    said = lab.up_json("--nodes", "2", "--dry-run")
    assert not lab.paths.root.exists()
    assert not lab.runs()
    document = lab.up_json("--nodes", "2")
    assert dos(document) == dos(said)
    assert dos(said)[0] == ("start-bubble", "")
    assert {action["reason"] for action in said["actions"]} == {
        action["reason"] for action in document["actions"]
    }
    down = lab.json("down")
    assert down["removed"] == ["t-dry"]
    assert not lab.paths.root.exists()
    assert lab.json("down")["removed"] == []


def test_nodes_first_then_the_cluster(make_lab: MakeLab) -> None:
    lab = make_lab("t-steps")
    lab.up("--nodes", "2", "--until", "nodes")
    assert lab.json("status")["state"] == "nodes"
    assert not any(lab.member(node).conf or lab.member(node).runs("corosync") for node in ("node1", "node2"))
    assert lab.json("validate", check=False)["failed"] == 0
    assert lab.up_json("--until", "nodes")["changed"] is False
    assert ("join-cluster", "node1") in dos(lab.up_json())
    lab.await_online("node1", "node2")
    assert set(lab.engine.observe()) == {"node1", "node2"}


def test_a_fresh_lab_is_a_restore_away(image: str, tmp_path: Path) -> None:
    lab = Driver("t-snap-two")
    lab.log = tmp_path
    try:
        lab.up("--nodes", "2", "--until", "nodes")
        lab.on("node1", "touch", "/root/made-since")
        # On to a cluster: that is no state reached from nothing, and gets no label.
        assert lab.up_json("--until", "cluster")["changed"] is True
        assert lab.snapshots() == ["fresh-nodes"]
        told = json.loads(lab.snapshot("restore", "fresh-nodes", "--json").stdout)
        assert told["quorate"] is False
        assert lab.on("node1", "ls", "/root").stdout == ""
        assert not lab.member("node1").conf
    finally:
        lab.down()


def test_the_only_port_is_taken(make_lab: MakeLab, tmp_path: Path) -> None:
    lab, compose = make_lab("t-port"), tmp_path / "compose.yaml"
    with socket.create_server(("127.0.0.1", 0)) as held:
        port = held.getsockname()[1]
        default = packaged.data_file("compose.yaml").read_text()
        compose.write_text(default.replace("127.0.0.1:2224-2323:2224", f"127.0.0.1:{port}:2224"))
        result = lab("up", "--file", str(compose), *TWO, check=False)
        refused(result, HOST_LACKS, str(port), error="host.port_unavailable", fix="ss -ltnp")
        assert not lab.runs()
    lab("up", "--file", str(compose), *TWO)
    assert lab.json("status")["state"] == "nodes"


def moment(lab: Driver, at: str) -> None:
    """Begin `up` and kill it -9 at a moment."""
    begun = lab.begin("up", "--nodes", "2")
    if at == RECORD:
        begun.await_file(lab.paths.record)
    else:
        begun.await_words(at)
    begun.kill()


def test_up_completes_what_a_killed_up_began(make_lab: MakeLab) -> None:
    """Killed again and again, ever later; then it is let."""
    lab = make_lab("t-half")
    for at in (RECORD, NAMESPACES, CREATING):
        moment(lab, at)
    lab.up()
    lab.await_online("node1", "node2")
    assert lab.json("status")["state"] == "up"
    assert lab.up_json()["changed"] is False


def test_down_clears_a_lab_that_has_only_its_record(make_lab: MakeLab) -> None:
    """test_leftovers.py kills `up` at the later moments."""
    lab = make_lab("t-half")
    moment(lab, RECORD)
    lab.down()
    assert not lab.runs()
    assert not lab.paths.root.exists()


def test_interrupted_by_ctrl_c(make_lab: MakeLab) -> None:
    lab = make_lab("t-ctrlc")
    for at in (NAMESPACES, CREATING):
        begun = lab.begin("up", "--nodes", "2")
        begun.await_words(at)
        begun.signal(signal.SIGINT)
        assert begun.end() == 130, begun.said
        assert "Traceback" not in begun.said
        assert "labctl up" in begun.said
    lab.up()
    lab.await_online("node1", "node2")


def test_a_killed_start_still_sets_the_labs_passwords(make_lab: MakeLab, tmp_path: Path) -> None:
    lab = make_lab("t-int")
    file = tmp_path / "passwords.yaml"
    file.write_text("x-lab: {credentials: {root_password: 'r00t %n \"x', hacluster_password: other}}")
    begun = lab.begin("up", *TWO, "--override", str(file))
    begun.await_words("node2: creating")
    wait_until("a node to exist", lab.engine.observe, timeout=TIMEOUT, every=0.01)
    begun.kill()
    lab.up(*TWO, "--override", str(file))
    checks = lab.json("validate", check=False)["checks"]
    assert {check["status"] for check in checks if check["id"] in {"login.password", "login.pcsd"}} == {
        "passed"
    }
    assert lab.on("node1", "grep", "-rl", "r00t", "/etc", check=False).stdout == ""


def test_two_at_once(make_lab: MakeLab) -> None:
    lab = make_lab("t-two")
    begun = lab.begin("up", *TWO)
    begun.await_words("starting the lab's namespaces")
    begun.signal(signal.SIGSTOP)
    try:
        refused(lab("up", *TWO, check=False), BUSY, "labctl up --lab t-two", str(begun.pid), fix="--wait")
        refused(lab("down", check=False), BUSY, str(begun.pid))
        second = lab.log / "second"
        second.mkdir()
        waiter = Driver("t-two")
        waiter.log = second
        waiting = waiter.begin("up", *TWO, "--wait", str(int(TIMEOUT)))
        waiting.await_words("waiting for `labctl up --lab t-two`")
    finally:
        begun.signal(signal.SIGCONT)
    assert begun.end() == OK, begun.said
    assert waiting.end() == OK, waiting.said
