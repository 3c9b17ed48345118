"""The lamp of a node's BMC: it goes out when the node can do no harm any more, not before."""

from __future__ import annotations

import errno
import time
from collections.abc import Sequence

import pytest

from labctl.base.errors import ActionFailed
from labctl.base.run import RunResult
from labctl.base.wait import wait_until
from labctl.bubble import power
from labctl.bubble.power import BmcPower, PowerSupply
from labctl.bubble.settings import BubbleSettings
from labctl.labfile.load import load_lab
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
def supply(engine: FakeEngine, target: Target) -> PowerSupply:
    settings = BubbleSettings(
        lab="power", root="/nowhere", socket="", podman=[], environment={}, outside=[], forwards=[], bmcs=[],
        addresses=ADDRESSES, storage="userspace", subnets=[],
    )  # fmt: skip
    return PowerSupply(settings, engine, cut=target.cut)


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
    with supply.losing_power("node1"):
        engine.power_off("node1")
        assert supply.is_on("node1")
    assert (supply.is_on("node1"), target.asked) == (False, [ADDRESSES["node1"]])
    target.confirms = False
    with pytest.raises(ActionFailed), supply.losing_power("node2"):
        engine.power_off("node2")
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
    supply: PowerSupply, engine: FakeEngine, method: str, caplog: pytest.LogCaptureFixture
) -> None:
    supply.hold("node1")
    supply.power_off("node1")
    supply.power_on("node1")
    engine.failures[method] = ActionFailed("podman is restarting")
    supply.release("node1")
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


def test_a_node_that_never_starts_is_reported_off(
    supply: PowerSupply, engine: FakeEngine, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(power, "START_SECONDS", 0.1)
    engine.failures["power_on"] = ActionFailed("no space left")
    supply.power_off("node1")
    supply.power_on("node1")
    wait_until("the supply to give up", lambda: not supply.is_on("node1"), timeout=30)
    assert "ERROR" in {entry.levelname for entry in caplog.records if "no space left" in entry.message}


def test_a_power_off_ends_the_retries(supply: PowerSupply, engine: FakeEngine) -> None:
    engine.failures["power_on"] = ActionFailed("podman is restarting")
    supply.power_off("node1")
    supply.power_on("node1")
    wait_until("an attempt", lambda: engine.called("power_on"), timeout=30)
    supply.power_off("node1")
    engine.failures.clear()
    time.sleep(2 * power.RETRY_SECONDS)
    assert not engine.is_on("node1")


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
def test_only_a_cycle_of_the_bmc_boots_an_emulated_vm_during_its_fencing(engine, target, on_by_bmc):
    settings = BubbleSettings(
        lab="power", root="/nowhere", socket="", podman=[], environment={}, outside=[], forwards=[], bmcs=[],
        addresses=ADDRESSES, storage="userspace", subnets=[], machines=["node1", "node2"], pace=10,
    )  # fmt: skip
    supply, peer = PowerSupply(settings, engine, cut=target.cut), Peer(engine, "node2", ADDRESSES["node1"][0])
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
