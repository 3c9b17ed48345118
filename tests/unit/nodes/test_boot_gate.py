"""When a lost node may start again."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from labctl.base.errors import ActionFailed
from labctl.base.run import RunResult
from labctl.nodes.boot_delay import BootDelay, DelayCause
from labctl.nodes.cluster.boot_gate import BootGate, poll_seconds
from tests.fakes.engine import FakeEngine
from tests.fakes.peer import Peer

ADDRESS = "192.168.90.110"
PEERS = ("node2", "node3", "node4")


def seconds_closed(engine, *, timeout_factor=1.0, is_vm=False, peers=PEERS, **options):
    """How long the gate stays closed, by a clock that only its delays advance."""
    now = 0.0
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("labctl.base.deadline.time", SimpleNamespace(monotonic=lambda: now))
        gate = BootGate(
            engine, "node1", [ADDRESS], timeout_factor=timeout_factor, is_vm=is_vm, peers=peers, **options
        )
        while (delay := gate.delay()) and now < 1000:
            now += poll_seconds(delay)
    return int(now)


@pytest.fixture
def engine():
    return FakeEngine(on=["node2"])


@pytest.mark.parametrize("timeout_factor", [1, 3])
@pytest.mark.parametrize(
    ("state", "limit"),
    [({}, 0), ({"is_member": True}, 60), ({"is_fencing": True}, 60), ({"dc_state": "S_POLICY_ENGINE"}, 15)],
)
def test_each_condition_has_a_limit_that_follows_the_timeout_factor(engine, state, limit, timeout_factor):
    vars(Peer(engine, "node2", ADDRESS)).update(state)
    assert seconds_closed(engine, timeout_factor=timeout_factor) == limit * timeout_factor


@pytest.mark.parametrize(("is_fencing", "seconds"), [(False, 0), (True, 60)])
def test_a_node_whose_corosync_runs_waits_only_for_fencing(is_fencing, seconds):
    engine = FakeEngine(on=["node1", "node2"])
    for name in ("node1", "node2"):
        vars(Peer(engine, name, ADDRESS)).update(is_member=True, is_fencing=is_fencing)
    assert seconds_closed(engine) == seconds


def test_a_running_node_whose_corosync_has_died_waits_to_be_dropped():
    engine = FakeEngine(on=["node1", "node2"])
    engine.script(["corosync-cmapctl"], RunResult(("corosync-cmapctl",), 1, "", ""), node="node1")
    Peer(engine, "node2", ADDRESS).is_member = True
    assert seconds_closed(engine) == 60


def test_a_virtual_machine_does_not_wait_for_the_recovery(engine):
    Peer(engine, "node2", ADDRESS).dc_state = "S_TRANSITION_ENGINE"
    assert seconds_closed(engine, is_vm=True) == 0


@pytest.mark.parametrize(
    ("token_ms", "cycled_at", "seconds"),
    [(10_000, -5, 0), (10_000, 0, 2), (20_000, -5, 19), (None, 0, 600), (10_000, None, 600)],
)
def test_an_emulated_vm_boots_during_its_fencing_if_its_corosync_cannot_be_early(
    engine, token_ms, cycled_at, seconds
):
    """The head start is 20 s, and the cluster drops a node after 2.2 token timeouts."""
    vars(Peer(engine, "node2", ADDRESS)).update(is_member=True, is_fencing=True, token_ms=token_ms)
    assert seconds_closed(engine, timeout_factor=10, is_vm=True, cycled_at=cycled_at) == seconds


def test_a_container_gets_no_head_start_from_an_emulated_peer(engine):
    vars(Peer(engine, "node2", ADDRESS)).update(is_member=True, token_ms=1000)
    assert seconds_closed(engine, cycled_at=0) == 60


def test_a_node_that_corosync_does_not_know_waits_for_fencing(engine):
    Peer(engine, "node2", "192.168.90.130").is_fencing = True
    assert seconds_closed(engine) == 60


def test_another_cluster_does_not_delay_the_node():
    engine = FakeEngine(on=["other", "node2"])
    vars(Peer(engine, "other", "192.168.90.130")).update(is_fencing=True, dc_state="S_TRANSITION_ENGINE")
    Peer(engine, "node2", ADDRESS)
    assert seconds_closed(engine) == 0


def test_only_the_given_peers_are_asked(engine):
    Peer(engine, "node2", ADDRESS).dc_state = "S_INTEGRATION"
    assert seconds_closed(engine, peers=()) == 0


def test_an_engine_that_fails_keeps_the_gate_closed_until_the_limit(engine):
    engine.failures["observe"] = ActionFailed("podman is restarting")
    assert seconds_closed(engine) == 60
    assert first_delay(engine) == BootDelay(DelayCause.ERROR, "podman is restarting")


def first_delay(engine):
    return BootGate(engine, "node1", [ADDRESS], timeout_factor=1, is_vm=False, peers=PEERS).delay()


@pytest.mark.parametrize(
    ("state", "cause"),
    [
        ({"is_member": True}, DelayCause.MEMBERSHIP),
        ({"dc_state": "S_POLICY_ENGINE"}, DelayCause.RECOVERY),
        ({"is_fencing": True}, DelayCause.FENCING),
    ],
)
def test_the_gate_says_what_the_node_waits_for(engine, state, cause):
    vars(Peer(engine, "node2", ADDRESS)).update(state)
    assert first_delay(engine).cause is cause


def nodelist(**addresses):
    nodes = "".join(f"node {{\nname: {name}\nring0_addr: {at}\n}}\n" for name, at in addresses.items())
    return f"nodelist {{\n{nodes}}}\n"


@pytest.mark.parametrize(
    ("own_entry", "target", "seconds"),
    [
        ({"alpha": ADDRESS}, "alpha", 60),
        ({"alpha": ADDRESS}, "ALPHA", 60),
        ({"alpha": ADDRESS}, "node1", 0),  # a user's cluster calls another machine so
        ({"alpha": ADDRESS}, "remote", 0),
        ({}, "node1", 0),
        ({}, "remote", 60),  # the node is not in the nodelist, so this may be its name
    ],
)
def test_only_fencing_that_concerns_the_node_delays_it(engine, own_entry, target, seconds):
    conf = nodelist(node1="192.168.90.130", **own_entry)
    vars(Peer(engine, "node2", ADDRESS)).update(is_fencing=True, target=target, conf=conf)
    assert seconds_closed(engine) == seconds
