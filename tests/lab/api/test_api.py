"""The Python API and `labctl wait` on real labs."""

import json
import re
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from labctl import Cancellation, Context, Lab
from labctl.base import events
from labctl.base.errors import FAILED
from labctl.base.wait import wait_until
from tests.rig.driver import FAMILY, labctl, refused
from tests.rig.errors import raises_code

pytestmark = [pytest.mark.alone, pytest.mark.minutes(2)]


@pytest.fixture(scope="module")
def pair(image):
    """Two labs that two threads started at the same time, and the events that each thread received."""
    received = {"t-api-a": [], "t-api-b": []}

    def start(name):
        return Lab.up(name, nodes=2, family=FAMILY, context=Context(on_event=received[name].append))

    try:
        with ThreadPoolExecutor(2) as pool:
            yield (*pool.map(start, received), received)
    finally:
        for name in received:
            Lab(name).down(lock_timeout=60)


@pytest.fixture
def lab(pair):
    return pair[0]


def running(node, pattern):
    return node.run("pgrep", "-x", "-f", pattern, check=False).ok


def test_two_labs_are_driven_from_two_threads(pair):
    *labs, received = pair

    def use(lab):
        lab.node("node1").run("pcs", "resource", "create", lab.name, "ocf:pacemaker:Dummy")
        lab.wait_for_resource(lab.name)
        return lab.node("node2").run("pcs", "resource", "config").stdout

    with ThreadPoolExecutor(2) as pool:
        configured = list(pool.map(use, labs))
    assert [re.findall(r"Resource: (\S+)", text) for text in configured] == [["t-api-a"], ["t-api-b"]]
    for lab in labs:
        stages = {event.message for event in received[lab.name] if isinstance(event, events.StageStarted)}
        assert lab.created
        assert stages == {stage.name for stage in lab.up_result.stages}


def test_one_operation_is_cancelled_alone(lab):
    cancel, node = Cancellation(), lab.node("node1")
    cancellable = lab.with_context(cancel=cancel)
    with ThreadPoolExecutor(3) as pool:
        command = pool.submit(cancellable.node("node1").run, "sleep", "471")
        wait = pool.submit(cancellable.wait_for_resource, "later", timeout=300)
        other = pool.submit(lab.wait_for_resource, "later", timeout=300)
        wait_until("the command", lambda: running(node, "sleep 471"), timeout=60)
        cancel.cancel()
        for cancelled in (command, wait):
            with raises_code("cancelled"):
                cancelled.result()
        assert not running(node, "sleep 471")
        assert not other.done()
        node.run("pcs", "resource", "create", "later", "ocf:pacemaker:Dummy")
        assert other.result().node in ("node1", "node2")


def test_run_passes_input_and_reports_failure_and_timeout(lab):
    node = lab.node("node2.example.com")
    assert node.run("wc", "-c", stdin="가" * 100_000).stdout.strip() == "300000"
    failed = node.run("sh", "-c", "echo out; echo err >&2; exit 125", check=False)
    assert (failed.rc, failed.stdout, failed.stderr) == (125, "out\n", "err\n")
    with raises_code("command_failed"):
        node.run("false")
    with raises_code("timed_out"):
        node.run("sleep", "472", timeout=2, check=False)
    assert not running(node, "sleep 472")


def test_files_journal_and_forwarding(lab, tmp_path):
    node, content = lab.node("node1"), bytes(range(256))
    (tmp_path / "a:b").write_bytes(content)
    node.put(tmp_path / "a:b", "/root/copied")
    node.get("/root/copied", tmp_path / "back")
    assert (tmp_path / "back").read_bytes() == node.read_bytes("/root/copied") == content
    assert "corosync" in node.journal(unit="corosync")
    with lab.forward("node2", 22) as forward:
        connection = socket.create_connection(("127.0.0.1", forward.host_port), timeout=60)
        assert connection.recv(4) == b"SSH-"
    connection.close()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", forward.host_port), timeout=60)


def test_labctl_wait_follows_a_group_through_standby(lab):
    def wait(*arguments, check=True):
        return labctl("wait", *arguments, "--lab", lab.name, check=check)

    node = lab.node("node1")
    for name in ("first", "second"):
        node.run("pcs", "resource", "create", name, "ocf:pacemaker:Dummy", "op_sleep=1", "--group", "both")
    before = wait("resource", "both").stdout.strip()
    assert lab.wait_for_resource("second", timeout=0).node == before
    refused(
        wait("resource", "both", "--not-on", before, "-t", "1", check=False), FAILED, error="wait.timed_out"
    )
    node.run("pcs", "node", "standby", lab.node(before).hostname)
    wait("idle")
    after = json.loads(wait("resource", "both", "--timeout", "0", "--json").stdout)
    assert after["nodes"] == sorted({"node1", "node2"} - {before})
    wait("node", before, "--state", "standby")
    node.run("pcs", "node", "unstandby", "--all")
    wait("node", before)
    wait("quorum")
    node.run("pcs", "resource", "disable", "both")
    assert wait("resource", "both", "--state", "stopped").stdout == ""


def test_a_node_that_is_off_is_reported_and_waited_for(pair):
    lab = pair[1]
    node = lab.node("node2")
    node.run("pcs", "cluster", "stop", "--force")
    node.power("off")
    lab.wait_for_node("node2", state="offline")
    with raises_code("node.not_running"):
        node.run("true", check=False)
    running, off = lab.logs().logs[-2:]
    assert (running.source, running.error) == ("journal", None)
    assert off.source == "journal"
    assert off.error
    node.power("on")
    lab.wait_for_node("node2")
    node.run("pcs", "status", "pcsd")
