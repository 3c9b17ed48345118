"""A node is on or off as it was last asked to be, whatever other nodes, podman's log and labd do."""

import contextlib
import time

import pytest

from labctl import Lab
from labctl.api.watching.live_state import live_state
from labctl.base.wait import wait_until
from labctl.bubble import power_record
from labctl.bubble.exits import EVENT_LOG
from labctl.lab.up import bring_up
from labctl.lab.watch.observer import Observer
from labctl.nodes.boot_delay import BootDelay, DelayCause
from labctl.nodes.engine.base import State
from labctl.nodes.engine.node_disk import NodeDisk, image_of
from tests.rig.driver import FQDN, TIMEOUT, Driver, labctl
from tests.rig.errors import raises_code
from tests.rig.fault_contract import fault
from tests.rig.power_control import await_boot, await_reason, daemon_log, fence_off, reset, restart_daemon

pytestmark = [pytest.mark.minutes(3), pytest.mark.needs("test")]

BUSY = BootDelay(DelayCause.BUSY_DISK).reason
ROTATION_BYTES = 1_050_000  # events_logfile_max_size in containers.conf(5) is 1 MB


@pytest.fixture(scope="module")
def driver(image, tmp_path_factory):
    driver = Driver("t-power")
    driver.log = tmp_path_factory.mktemp("power")
    try:
        driver.up("--nodes=3", "--storage=none", "--no-snapshot")
        yield driver
    finally:
        driver.down()


@pytest.fixture
def lab(driver):
    """Its cluster leaves a fenced node off, so that only a test powers one on."""
    driver.up()
    driver.on("node1", "pcs", "property", "set", "stonith-action=off")
    return driver


def power(lab, action, node):
    labctl("power", action, node, "--lab", lab.name)


def delay_of(lab, node):
    return power_record.read(lab.bubble().root, node).delay


def stays_off(lab, node):
    time.sleep(5)
    return lab.state(node) is State.OFF and delay_of(lab, node) is None


def rotate_event_log(lab):
    """Fill podman's event log, as about 900 commands do, and cause one more event."""
    log = lab.bubble().root / EVENT_LOG.relative_to("/")
    with log.open("ab") as file:
        file.write(b"{}\n" * (ROTATION_BYTES // 3))
    lab("podman", "exec", "node1", "true")
    wait_until("the rotation", lambda: log.stat().st_size < ROTATION_BYTES, timeout=TIMEOUT)


@contextlib.contextmanager
def disk_in_use(lab, node):
    with (NodeDisk(image_of(lab.paths.root, node), lab.bubble().root).layer / "etc/hosts").open("rb"):
        yield


def test_a_node_that_was_powered_off_after_its_reset_stays_off(lab):
    reset(lab, "node3")
    lab.await_state("node3", State.OFF)
    power(lab, "off", "node3")
    assert lab.engine.observe()["node3"].ended == 129, "it has booted before it was powered off"
    lab.await_online("node1", "node2")
    rotate_event_log(lab)
    assert stays_off(lab, "node3")
    restart_daemon(lab)
    assert stays_off(lab, "node3")


def test_a_busy_disk_delays_only_its_node_and_only_while_it_is_busy(lab):
    lab.on("node2", "pcs", "property", "set", "stonith-action=reboot")
    with disk_in_use(lab, "node1"), contextlib.closing(Observer(lab.paths)) as observer:
        fault(lab, "inject", "crash", "node1")
        await_reason(lab, "node1", BUSY)
        assert BUSY in daemon_log(lab)
        assert BUSY in live_state(lab.name, observer.observe()).nodes[0].boot_delay
        before = lab.started("node2")
        power(lab, "cycle", "node2")
        lab.await_restart("node2", before)
        fence_off(lab, "node1")
        power(lab, "on", "node1")
        restart_daemon(lab)
        await_reason(lab, "node1", BUSY)
    await_boot(lab, "node1")


def test_a_node_boots_although_podman_has_kept_its_layer_mounted(lab):
    lab.on("node2", "pcs", "property", "set", "stonith-action=reboot")
    lab("podman", "mount", "node1")
    before = lab.started("node1")
    power(lab, "cycle", "node1")
    lab.await_restart("node1", before)
    await_boot(lab, "node1")


def test_a_node_that_hangs_on_its_disk_delays_no_other_power_off(lab):
    fault(lab, "inject", "stall-disk", "node1")
    writer = lab.begin("exec", "node1", "--", "touch", "/root/waits")
    try:
        fence_off(lab, "node2")
        power(lab, "off", "node3")
        assert [lab.state(node) for node in ("node1", "node2", "node3")] == [State.ON, State.OFF, State.OFF]
    finally:
        fault(lab, "heal")
        writer.end()


@pytest.mark.parametrize("losses", [1, 2])
def test_up_does_not_succeed_while_a_node_is_off(lab, monkeypatch, losses):
    """The node loses its power after `up` has found nothing left to start."""
    remaining, heal = [True] * losses, bring_up.heal

    def lose_power_and_heal(*arguments, **options):
        if remaining and remaining.pop():
            power(lab, "off", "node3")
        return heal(*arguments, **options)

    monkeypatch.setattr(bring_up, "heal", lose_power_and_heal)
    with raises_code("cluster.node_down") if losses > 1 else contextlib.nullcontext():
        Lab.up(lab.name)
    assert lab.engine.is_on("node3") == (losses == 1)


def test_a_pending_fencing_of_another_node_keeps_no_node_off(lab):
    lab.on("node1", "pcs", "property", "set", "stonith-action=reboot")
    # The delay stands for an action that stays pending, e.g. because the node that executes it has crashed.
    request = ("stonith_admin", "--reboot", "node2" + FQDN, "--delay", "900", "--timeout", "1000")
    lab.on("node1", "systemd-run", "--quiet", *request)
    wait_until("the pending action", lambda: lab.view("node1").being_fenced, timeout=TIMEOUT)
    before, causes = lab.started("node3"), set()
    fault(lab, "inject", "crash", "node3")

    def has_booted():
        if (delay := delay_of(lab, "node3")) and lab.view("node1").being_fenced == ("node2" + FQDN,):
            time.sleep(5)  # several polls of the gate
            is_only_other = lab.view("node1").being_fenced == ("node2" + FQDN,)
            if is_only_other and delay_of(lab, "node3") == delay:
                causes.add(delay.cause)
        return lab.started("node3") != before

    wait_until("node3 to boot", has_booted, timeout=TIMEOUT)
    assert DelayCause.FENCING not in causes
    assert "node2" + FQDN in lab.view("node1").being_fenced
