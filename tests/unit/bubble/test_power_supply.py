"""The lamp of a node's BMC: it goes out when the node can do no harm any more, not before."""

from __future__ import annotations

import errno
import threading
import time
from collections.abc import Sequence

import pytest

from labctl.base.errors import ActionFailed
from labctl.base.paths import LabPaths
from labctl.base.run import RunResult
from labctl.base.wait import wait_until
from labctl.bubble import node_switch, power_record
from labctl.bubble.hardware import PowerHardware
from labctl.bubble.power import BmcPower, PowerSupply
from labctl.bubble.power_record import PowerRecord
from labctl.bubble.power_state import EXIT_REBOOT, Actual, NodePower
from labctl.bubble.settings import BubbleSettings
from labctl.bubble.write_saver import WriteSaver
from labctl.labfile.load import load_lab
from labctl.nodes.boot_delay import DelayCause
from labctl.nodes.cluster import boot_gate
from labctl.pacemaker.idle import DC_STATE
from tests.fakes import recorded
from tests.fakes.engine import FakeEngine
from tests.fakes.peer import Peer

pytestmark = pytest.mark.minutes(0.3)

ADDRESSES = {"node1": ["192.168.90.110", "192.168.100.110"], "node2": ["192.168.100.120"]}


class Target:
    """Stands for the lab's targets: confirms a cut, or does not."""

    def __init__(self) -> None:
        self.confirms = True
        self.asked: list[list[str]] = []

    def cut(self, addresses: Sequence[str]) -> None:
        self.asked.append(list(addresses))
        if not self.confirms:
            raise ActionFailed("the target does not confirm it")


@pytest.fixture
def target() -> Target:
    return Target()


@pytest.fixture
def engine() -> FakeEngine:
    fake = FakeEngine(on=["node1", "node2"], strict=False)
    fake.script(recorded.PROBE, recorded.answer())
    return fake


@pytest.fixture
def start_daemon(engine, target, tmp_path, monkeypatch):
    """Returns a function that creates a supply as a starting labd does."""
    monkeypatch.setattr(node_switch, "RETRY_SECONDS", 0.05)
    monkeypatch.setattr(node_switch, "LONGEST_RETRY_SECONDS", 0.2)
    (tmp_path / "run").mkdir()
    supplies = []

    def start(hardware_class=PowerHardware, **options):
        settings = BubbleSettings(
            lab="power", root=str(tmp_path), socket="", podman=[], environment={}, outside=[], forwards=[],
            bmcs=[], addresses=ADDRESSES, storage="userspace", subnets=[], **options,
        )  # fmt: skip
        saver = WriteSaver(LabPaths("power", tmp_path), engine, lambda _: None, (), 1)
        supply = PowerSupply(hardware_class(settings, engine, None, target.cut), saver, bubble_root=tmp_path)
        supply.resume(ADDRESSES)
        supplies.append(supply)
        return supply

    yield start
    engine.failures.clear()
    target.confirms = True
    for supply in supplies:  # ends their threads
        supply.power_off(*ADDRESSES)


@pytest.fixture
def supply(start_daemon, engine) -> PowerSupply:
    supply = start_daemon()
    for name in ADDRESSES:
        supply.notice_start(name)
    return supply


@pytest.fixture
def await_delay(tmp_path):
    def wait(cause):
        def delay():
            record = power_record.read(tmp_path, "node1")
            return record.delay if record and record.delay and record.delay.cause is cause else None

        return wait_until(f"the reason {cause}", delay, timeout=30)

    return wait


def await_boot(engine):
    wait_until("node1 to be on", lambda: engine.is_on("node1"), timeout=30)


def stays_off(engine):
    time.sleep(0.5)
    return not engine.is_on("node1")


def test_off_means_without_power_and_cut_off_from_the_disks(
    supply: PowerSupply, engine: FakeEngine, target: Target
) -> None:
    supply.power_off("node1")
    assert not engine.is_on("node1")
    assert target.asked == [ADDRESSES["node1"]]
    assert not supply.is_on("node1")
    assert supply.is_on("node2")


def test_power_is_reported_on_until_the_disk_disconnect_is_confirmed(
    supply: PowerSupply, engine: FakeEngine, target: Target
) -> None:
    target.confirms = False
    with pytest.raises(ActionFailed):
        supply.power_off("node1")
    assert not engine.is_on("node1")
    assert supply.is_on("node1"), "fencing would have reported success"
    target.confirms = True
    supply.power_off("node1")
    assert not supply.is_on("node1")


def test_a_node_that_crashes_is_off_only_after_the_disk_disconnect(
    supply: PowerSupply, engine: FakeEngine, target: Target
) -> None:
    engine.exit("node1", 137)
    wait_until("the lamp to go out", lambda: not supply.is_on("node1"), timeout=30)
    assert target.asked == [ADDRESSES["node1"]]
    target.confirms = False
    engine.exit("node2", 137)
    assert supply.is_on("node2")
    wait_until("the attempt", lambda: ADDRESSES["node2"] in target.asked, timeout=30)
    time.sleep(0.2)
    assert supply.is_on("node2")


def test_a_node_that_was_switched_on_again_goes_off_as_any_other(
    supply: PowerSupply, engine: FakeEngine, target: Target
) -> None:
    target.confirms = False
    with pytest.raises(ActionFailed):
        supply.power_off("node1")
    supply.power_on("node1")
    wait_until("node1 to be on", lambda: engine.is_on("node1"), timeout=30)
    engine.power_off("node1")  # it switched itself off
    wait_until("the lamp to go out", lambda: not supply.is_on("node1"), timeout=30)


def test_a_node_comes_back_when_the_others_have_started_what_it_ran(
    supply: PowerSupply, engine: FakeEngine
) -> None:
    """One that joins earlier interrupts that; its lamp is on meanwhile, so its fencing is over."""
    dc = ["S_TRANSITION_ENGINE"]
    engine.script(["sh", "-c", DC_STATE], lambda argv, _: RunResult(argv, 0, f"{dc[0]}\n", ""), node="node2")
    supply.power_off("node1")
    supply.power_on("node1")
    assert supply.is_on("node1")
    time.sleep(0.5)
    assert not engine.is_on("node1")
    dc[0] = "S_IDLE"
    wait_until("node1 to be on", lambda: engine.is_on("node1"), timeout=boot_gate.RECOVERY_SECONDS - 5)


def test_a_recovery_without_end_keeps_no_node_off(
    supply: PowerSupply, engine: FakeEngine, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(boot_gate, "RECOVERY_SECONDS", 0.5)
    engine.script(["sh", "-c", DC_STATE], lambda argv, _: RunResult(argv, 0, "S_POLICY_ENGINE\n", ""))
    supply.power_off("node1")
    supply.power_on("node1")
    wait_until("node1 to be on", lambda: engine.is_on("node1"), timeout=30)


def test_a_recreated_node_reports_its_own_power_state(supply: PowerSupply, engine: FakeEngine) -> None:
    """Without a machine behind the switch it is lit, or fencing would never end; not for ever, though."""
    lab = load_lab("power", nodes=2, environment={})
    engine.remove("node1")
    supply.power_on("node1")
    assert supply.is_on("node1")
    engine.create(lab, lab.node("node1"), "image", [])  # `labctl up` recreates it; it switches itself off
    assert not supply.is_on("node1")


def test_a_node_that_is_held_boots_when_it_is_let(supply: PowerSupply, engine: FakeEngine) -> None:
    """Whoever fences it sees a lamp that goes on, as of a machine that does not find its disk."""
    supply.hold("node1")
    supply.power_off("node1")
    assert not supply.is_on("node1")
    supply.power_on("node1")
    assert supply.is_on("node1")
    supply.power_off("node1")  # fenced once more
    supply.power_on("node1")
    assert not engine.called("power_on")
    supply.release("node1")
    wait_until("node1 to be on", lambda: engine.is_on("node1"), timeout=30)


def await_calls(engine: FakeEngine, method: str, count: int) -> None:
    wanted = len(engine.called(method)) + count
    wait_until(f"calls of {method}", lambda: len(engine.called(method)) >= wanted, timeout=30)


@pytest.mark.parametrize("method", ["observe", "power_on"])
def test_a_node_starts_after_errors_of_the_engine(
    supply: PowerSupply, engine: FakeEngine, method: str, caplog: pytest.LogCaptureFixture, await_delay
) -> None:
    supply.hold("node1")
    supply.power_off("node1")
    supply.power_on("node1")
    engine.failures[method] = ActionFailed("podman is restarting")
    supply.release("node1")
    await_delay(DelayCause.ERROR)
    await_calls(engine, method, 2)
    assert supply.is_on("node1")
    engine.failures.clear()
    wait_until("node1 to be on", lambda: engine.is_on("node1"), timeout=30)
    assert {entry.levelname for entry in caplog.records if "restarting" in entry.message} == {"WARNING"}


def test_a_node_starts_after_an_error_of_its_disk(supply: PowerSupply, engine: FakeEngine) -> None:
    engine.failures["power_on"] = OSError(errno.EIO, "Input/output error")
    supply.power_off("node1")
    supply.power_on("node1")
    wait_until("an attempt", lambda: engine.called("power_on"), timeout=30)
    engine.failures.clear()
    wait_until("node1 to be on", lambda: engine.is_on("node1"), timeout=30)


def test_a_start_is_tried_until_it_succeeds_and_its_error_is_told_once(supply, engine, await_delay, caplog):
    engine.failures["power_on"] = ActionFailed("no space left")
    supply.power_off("node1")
    supply.power_on("node1")
    assert "no space left" in await_delay(DelayCause.ERROR).reason
    await_calls(engine, "power_on", 5)
    engine.failures.clear()
    await_boot(engine)
    assert caplog.text.count("no space left") == 1


def test_a_power_off_ends_the_retries(supply: PowerSupply, engine: FakeEngine) -> None:
    engine.failures["power_on"] = ActionFailed("podman is restarting")
    supply.power_off("node1")
    supply.power_on("node1")
    wait_until("an attempt", lambda: engine.called("power_on"), timeout=30)
    supply.power_off("node1")
    engine.failures.clear()
    assert stays_off(engine)


@pytest.mark.parametrize("user_interferes", [False, True])
def test_a_fence_agent_sees_off_and_on_before_the_node_starts(
    supply: PowerSupply, engine: FakeEngine, user_interferes: bool
) -> None:
    """The agent's reboot is the pending fence action, so its "on" must not wait for that action."""
    peer, bmc = Peer(engine, "node2", ADDRESSES["node1"][0]), BmcPower(supply)
    peer.is_fencing = True
    bmc.power_off("node1")
    if user_interferes:
        supply.power_on("node1")
    assert not bmc.is_on("node1")
    bmc.power_on("node1")
    assert bmc.is_on("node1")
    await_calls(engine, "observe", 2)
    assert not engine.is_on("node1")
    peer.is_fencing = False
    wait_until("node1 to be on", lambda: engine.is_on("node1"), timeout=30)


@pytest.mark.parametrize("on_by_bmc", [True, False])
def test_only_a_cycle_of_the_bmc_boots_an_emulated_vm_during_its_fencing(engine, start_daemon, on_by_bmc):
    supply = start_daemon(machines=["node1", "node2"], pace=10)
    peer = Peer(engine, "node2", ADDRESSES["node1"][0])
    peer.is_member, peer.token_ms = True, 5000
    supply.power_off("node1", by_bmc=True)
    supply.power_on("node1", by_bmc=on_by_bmc)
    if not on_by_bmc:
        await_calls(engine, "observe", 3)
        assert not engine.is_on("node1")
        peer.is_member = False
    wait_until("node1 to be on", lambda: engine.is_on("node1"), timeout=30)


def test_a_user_can_start_a_node_that_its_bmc_switched_off(supply: PowerSupply, engine: FakeEngine) -> None:
    bmc = BmcPower(supply)
    bmc.power_off("node1")
    supply.power_on("node1")
    wait_until("node1 to be on", lambda: bmc.is_on("node1"), timeout=30)
    assert engine.is_on("node1")


def test_a_reset_boots_the_node_once_however_often_it_is_reported(supply, engine, await_delay):
    peer = Peer(engine, "node2", ADDRESSES["node1"][0])
    engine.exit("node1", EXIT_REBOOT)
    supply.notice_exit("node1")
    await_boot(engine)
    peer.is_member = True
    engine.exit("node1", EXIT_REBOOT)
    supply.notice_exit("node1")
    await_delay(DelayCause.MEMBERSHIP)
    supply.power_off("node1")
    peer.is_member = False
    for _ in range(3):
        supply.notice_exit("node1")
    assert stays_off(engine)


def test_a_crash_boots_only_a_node_that_should_be_on(supply, engine):
    supply.power_off("node1", by_bmc=True)
    supply.crash("node1")
    assert stays_off(engine)
    engine.start("node1")  # as `up` starts a VM, without an event
    supply.crash("node1")
    await_boot(engine)
    assert len(engine.called("power_on")) == 1


def test_a_cycle_boots_the_node_although_the_target_does_not_confirm(supply, engine, target):
    target.confirms = False
    with pytest.raises(ActionFailed):
        supply.cycle("node1")
    await_boot(engine)


def test_a_boot_whose_init_fails_is_repeated(supply, engine, await_delay, monkeypatch):
    monkeypatch.setattr(node_switch, "LONGEST_RETRY_SECONDS", 2)
    supply.cycle("node1")
    await_boot(engine)
    engine.exit("node1", 78)
    supply.notice_exit("node1")
    assert "78" in await_delay(DelayCause.FAILED_INIT).reason
    await_boot(engine)


@pytest.mark.parametrize("action", ["mount_disk", "start", "kill", "abort_disk_io"])
def test_nothing_that_a_node_waits_for_delays_another(start_daemon, engine, action):
    has_begun, may_end = threading.Event(), threading.Event()

    def hanging(self, name, **options):
        if name == "node1":
            has_begun.set()
            assert may_end.wait(60)
        return getattr(PowerHardware, action)(self, name, **options)

    supply = start_daemon(type("Hanging", (PowerHardware,), {action: hanging}))
    cycle = threading.Thread(target=supply.cycle, args=("node1",))
    cycle.start()
    assert has_begun.wait(30)
    supply.power_off("node2")
    assert not supply.is_on("node2")
    supply.power_on("node2")
    wait_until("node2 to be on", lambda: engine.is_on("node2"), timeout=30)
    may_end.set()
    cycle.join()
    await_boot(engine)


@pytest.mark.parametrize("method", ["observe", "power_on"])
def test_an_unexpected_error_is_reported_and_ends_no_later_boot(supply, engine, monkeypatch, method):
    crashes = []
    monkeypatch.setattr(threading, "excepthook", crashes.append)
    engine.failures[method] = KeyError("unexpected")
    supply.cycle("node1")
    wait_until("the report", lambda: crashes, timeout=30)
    engine.failures.clear()
    await_boot(engine)
    supply.cycle("node1")
    await_boot(engine)
    assert crashes[0].exc_type is KeyError


@pytest.fixture
def podman_answers(engine, supply, monkeypatch):
    """An event. Until it is set, only a machine's power can be observed."""
    answers, observe_node = threading.Event(), engine.observe_node
    monkeypatch.setattr(node_switch, "OBSERVE_SECONDS", 0.05)
    monkeypatch.setattr(engine, "observe_node", lambda name: answers.wait(60) and observe_node(name))
    yield answers
    answers.set()


def test_a_node_that_started_unobserved_is_not_reported_off(supply, engine, podman_answers):
    supply.power_off("node1")
    engine.start("node1")
    assert supply.is_on("node1"), "fencing would have reported success"


def test_a_node_that_shut_down_unobserved_can_be_fenced_or_powered_on(supply, engine, podman_answers):
    for name in ADDRESSES:
        engine.exit(name, 130)
    supply.power_on("node1")
    assert supply.is_on("node2")
    supply.power_off("node2", by_bmc=True)
    assert not supply.is_on("node2")
    podman_answers.set()
    await_boot(engine)


def test_a_node_with_a_busy_disk_can_be_fenced_and_boots_when_the_disk_is_free(
    start_daemon, engine, await_delay
):
    is_free = threading.Event()
    bmc = BmcPower(start_daemon(type("Busy", (PowerHardware,), {"mount_disk": lambda *_: is_free.is_set()})))
    for _ in range(2):
        bmc.power_off("node1")
        assert not bmc.is_on("node1")
        bmc.power_on("node1")
        await_delay(DelayCause.BUSY_DISK)
    is_free.set()
    await_boot(engine)


@pytest.mark.parametrize(
    ("stored", "exit_code", "boots"),
    [
        (NodePower().switched_on(), 137, True),
        (NodePower().switched_on().starting(), 137, True),
        (NodePower().switched_on().starting().after_start(), EXIT_REBOOT, True),
        (NodePower().switched_on().starting().after_start(), 130, False),
        (NodePower(boot=""), EXIT_REBOOT, False),
        (None, EXIT_REBOOT, False),  # the previous daemon has stored nothing
    ],
)
def test_a_restarted_daemon_boots_the_nodes_that_should_be_on(
    start_daemon, engine, tmp_path, *, stored, exit_code, boots
):
    engine.exit("node1", exit_code)
    if stored:
        power_record.write(tmp_path, "node1", PowerRecord(stored))
    supply = start_daemon()
    supply.notice_exit("node1")
    if boots:
        await_boot(engine)
    else:
        assert stays_off(engine)
    assert supply.is_on("node2")


def test_a_restarted_daemon_finishes_a_power_cut(start_daemon, engine, target, tmp_path):
    power_record.write(tmp_path, "node1", PowerRecord(NodePower(actual=Actual.CUTTING)))
    supply = start_daemon()
    wait_until("the lamp to go out", lambda: not supply.is_on("node1"), timeout=30)
    assert (engine.is_on("node1"), target.asked) == (False, [ADDRESSES["node1"]])
