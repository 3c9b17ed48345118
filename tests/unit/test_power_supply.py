"""The lamp of a node's BMC: it goes out when the node can do no harm any more, not before."""

from __future__ import annotations

import time
from collections.abc import Sequence

import pytest

from labctl.bubble.power import PowerSupply
from labctl.bubble.settings import Settings
from labctl.cluster.state import DC_STATE
from labctl.description.load import load_lab
from labctl.errors import ActionFailed
from labctl.run import Result
from labctl.wait import wait_until
from tests.fakes.engine import FakeEngine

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
    return FakeEngine(on=["node1", "node2"], strict=False)


@pytest.fixture
def supply(engine: FakeEngine, target: Target) -> PowerSupply:
    settings = Settings(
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
    engine.script(["sh", "-c", DC_STATE], lambda argv, _: Result(argv, 0, f"{dc[0]}\n", ""), node="node2")
    supply.power_off("node1")
    supply.power_on("node1")
    assert supply.is_on("node1")
    time.sleep(0.5)
    assert not engine.is_on("node1")
    dc[0] = "S_IDLE"
    wait_until("node1 to be on", lambda: engine.is_on("node1"), timeout=PowerSupply.RECOVERY - 5)


def test_a_recovery_without_end_keeps_no_node_off(
    supply: PowerSupply, engine: FakeEngine, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(PowerSupply, "RECOVERY", 0.5)
    engine.script(["sh", "-c", DC_STATE], lambda argv, _: Result(argv, 0, "S_POLICY_ENGINE\n", ""))
    supply.power_off("node1")
    supply.power_on("node1")
    wait_until("node1 to be on", lambda: engine.is_on("node1"), timeout=30)


def test_a_recreated_node_reports_its_own_power_state(supply: PowerSupply, engine: FakeEngine) -> None:
    """Without a machine behind the switch it is lit, or fencing would never end; not for ever, though."""
    lab = load_lab("power", nodes=2, environment={})
    engine.remove("node1")
    supply.power_on("node1")
    assert supply.is_on("node1")
    engine.create(lab, lab.node("node1"), "image", [])  # `labctl up` makes it anew; it switches itself off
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
