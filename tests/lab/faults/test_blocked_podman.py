"""Power, fencing, healing, `status` and `down --keep` work while podman hangs."""

import contextlib
import os
import signal

import pytest

from labctl.base.errors import TimedOut
from labctl.base.run import spawn
from labctl.base.wait import wait_until
from labctl.bubble.faults.record import active
from labctl.host.processes import first_owned_child, server_pid
from labctl.nodes.engine.podman_api import Api
from tests.rig.driver import LABCTL, TIMEOUT, Driver, labctl
from tests.rig.fault_contract import fault
from tests.rig.power_control import ask_bmc, await_boot, fence_off

pytestmark = [pytest.mark.minutes(3), pytest.mark.needs("test")]

VOLATILE = "/tmp/volatile"  # noqa: S108 (in a node)


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    driver = Driver("t-blocked-podman")
    driver.log = tmp_path_factory.mktemp("blocked-podman")
    try:
        driver.up("--nodes=2", "--no-snapshot")
        driver.on("node1", "pcs", "property", "set", "stonith-enabled=false")  # only a test switches a node
        yield driver
    finally:
        driver.down()


def podman_hangs(lab):
    try:
        with contextlib.closing(Api(lab.name, lab.paths.socket)) as api:
            api.call("GET", "/containers/json", params={"all": "true"}, timeout=2)
    except TimedOut:
        return True
    return False


def kill_innermost(pid):
    """Kill the podman that a labctl has started, if it is still running."""
    while child := first_owned_child(pid):
        pid = child
    os.kill(pid, signal.SIGKILL)


@contextlib.contextmanager
def lock_held(lab):
    """`podman export` holds node2's lock until its output has been read."""
    pipe = lab.paths.root / "export"
    os.mkfifo(pipe)
    with contextlib.ExitStack() as stack:
        stack.callback(pipe.unlink)
        stack.callback(os.close, os.open(pipe, os.O_RDONLY | os.O_NONBLOCK))
        export = spawn([*LABCTL, "podman", "--lab", lab.name, "--", "export", "node2"], log_file=pipe)
        stack.callback(export.wait, TIMEOUT)
        stack.callback(kill_innermost, export.pid)
        wait_until("podman to hang", lambda: podman_hangs(lab), timeout=TIMEOUT)
        yield


@contextlib.contextmanager
def service_stopped(lab):
    service = server_pid(lab.paths.socket)
    os.kill(service, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(service, signal.SIGCONT)


def power(lab, action, node):
    labctl("power", action, node, "--lab", lab.name)


def states(lab):
    status = lab.json("status", check=False)
    assert [problem for problem in status["problems"] if "not_judged" in problem] == []
    return [node["state"] for node in status["nodes"]]


def writer_on_stalled_disk(lab, node):
    """Start a command that holds the lock of /root until the stall ends."""
    writer = lab.begin("exec", node, "--", "touch", f"/root/waits-{os.urandom(4).hex()}")
    wait_until(
        "the writer to wait",
        lambda: "D" in lab.on(node, "ps", "-C", "touch", "-o", "stat=", check=False).stdout,
        timeout=TIMEOUT,
    )
    return writer


@pytest.mark.parametrize("blocked", [lock_held, service_stopped])
def test_faults_are_healed_and_nodes_are_switched(lab, blocked):
    fault(lab, "inject", "stall-disk", "node2")
    writer = writer_on_stalled_disk(lab, "node2")
    fault(lab, "inject", "freeze", "node2")
    with blocked(lab):
        assert states(lab) == ["on", "frozen"]
        fault(lab, "heal")
        assert writer.end() == 0
        assert states(lab) == ["on", "on"]
        assert "is on" in ask_bmc(lab, "node2", "status").stdout
        fence_off(lab, "node2")
        assert states(lab) == ["on", "off"]
        for action in ("on", "off", "cycle"):
            power(lab, action, "node2")
        fault(lab, "inject", "power-off", "node1", "--for", "1s")
        wait_until("the expiry", lambda: not active(lab.paths), timeout=TIMEOUT)
        assert podman_hangs(lab)
    for node in ("node1", "node2"):
        await_boot(lab, node)


def test_a_locked_container_keeps_no_other_node_from_booting(lab):
    with lock_held(lab):
        power(lab, "cycle", "node1")
        await_boot(lab, "node1")
        assert podman_hangs(lab)


@pytest.mark.parametrize("ending", ["expiry", "power"])
def test_a_copy_by_podman_to_a_stalled_disk_ends_with_the_stall(lab, ending):
    (source := lab.paths.root / "copied").write_text("text")
    fault(lab, "inject", "stall-disk", "node2", *(["--for", "20s"] if ending == "expiry" else []))
    writer = writer_on_stalled_disk(lab, "node2")
    copy = lab.begin("podman", "--", "cp", str(source), f"node2:/root/{ending}")
    if ending == "power":
        wait_until("podman to hang", lambda: podman_hangs(lab), timeout=TIMEOUT)
        power(lab, "cycle", "node2")
    assert (writer.end() == 0) == (ending == "expiry")
    copy.end()
    await_boot(lab, "node2")
    wait_until("the fault's end", lambda: not active(lab.paths), timeout=TIMEOUT)


def test_the_lab_is_powered_off_with_its_state(lab):
    lab.on("node2", "touch", VOLATILE)
    fault(lab, "inject", "stall-disk", "node2")
    with lock_held(lab):
        lab.power_off()
    assert not lab.runs()
    lab.up()
    lab.on("node2", "test", "-e", VOLATILE)
