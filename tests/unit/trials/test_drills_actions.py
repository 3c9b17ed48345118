"""What a drill does to a lab, on a fake engine: its faults, and that each of them ends."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Iterator
from dataclasses import replace
from types import SimpleNamespace

import pytest

from labctl.base import daemon_socket
from labctl.base.errors import ActionFailed
from labctl.base.paths import LabPaths
from labctl.base.run import RunResult, run
from labctl.bubble.faults import client
from labctl.bubble.faults.record import ActiveFault, Fault, active
from labctl.diagnose.ledger import Gap
from labctl.labfile.load import load_lab
from labctl.trials.drills import actions, drill, plan, steps
from labctl.trials.drills.actions import ClusterActions
from labctl.trials.drills.members import Members
from labctl.trials.drills.plan import DrillStep
from labctl.trials.drills.verdict import DrillOutcome, verdict
from tests.fakes import fault_daemon
from tests.fakes.engine import FakeEngine
from tests.fakes.fault_daemon import Power

NODES = ("node1", "node2")


@pytest.fixture
def engine() -> FakeEngine:
    engine = FakeEngine(on=NODES, strict=False)
    engine.script(["python3", "-I", "-S"], RunResult((), 124, "", ""))  # the probe times out
    return engine


@pytest.fixture
def made(paths: LabPaths, engine: FakeEngine) -> ClusterActions:
    paths.conf.mkdir()
    members = Members(engine, load_lab("x", nodes=2, environment={}))
    reader = SimpleNamespace(await_=lambda *_, **__: None)
    return ClusterActions(members, paths, reader, "web", service_nodes=("node1",))


@pytest.fixture
def daemon(made: ClusterActions, engine: FakeEngine) -> Iterator[None]:
    with fault_daemon.at_work(made.paths, engine, Power()):
        yield


@pytest.mark.parametrize("name", ["crash", "freeze", "power-off", "hang-daemon"])
def test_a_drill_injects_and_heals_each_kind(name: str, made: ClusterActions, daemon: None) -> None:
    hit, others = plan.FAULTS[name](SimpleNamespace(choice=lambda nodes: nodes[0]), NODES)
    steps.any_fault(made, DrillStep(1, name, hit, others, "corosync" if name == "hang-daemon" else ""))
    assert active(made.paths) == ()


def test_times_count_from_the_fault_itself(made: ClusterActions, daemon: None, monkeypatch) -> None:
    """A slow node takes long to say what there is to break."""
    inject = client.inject

    def slowly(*given: object) -> ActiveFault:
        time.sleep(0.3)
        return inject(*given)

    monkeypatch.setattr(client, "inject", slowly)
    made.began = begun = time.time()
    with made.fault(Fault("freeze", ("node1",))):
        assert made.began >= begun + 0.3


def test_a_fault_that_has_already_ended_is_no_error(made: ClusterActions, daemon: None) -> None:
    """A freeze ends when the fenced node reboots."""
    with made.fault(Fault("freeze", ("node1",))):
        assert len(client.heal(made.paths)) == 1


def test_a_fault_that_cannot_end_yet_is_waited_for(
    made: ClusterActions, daemon: None, engine: FakeEngine, monkeypatch
) -> None:
    """The node was fenced in this moment, and boots."""
    thaw, tried = engine.thaw, []

    def at_last(node: str) -> None:
        tried.append(node)
        if len(tried) < 3:
            raise ActionFailed("The machine is off.")
        thaw(node)

    monkeypatch.setattr(engine, "thaw", at_last)
    with made.fault(Fault("freeze", ("node1",))):
        pass
    assert active(made.paths) == ()


def test_ctrl_c_before_the_daemon_has_answered_leaves_no_fault(made, daemon, engine, monkeypatch) -> None:
    ask = daemon_socket.ask

    def interrupted(*args, **kwargs):
        monkeypatch.setattr(daemon_socket, "ask", ask)
        ask(*args, **kwargs)
        raise KeyboardInterrupt

    monkeypatch.setattr(daemon_socket, "ask", interrupted)
    with pytest.raises(KeyboardInterrupt), made.fault(Fault("freeze", ("node1",))):
        pass
    assert engine.called("freeze", "thaw") == [("freeze", "node1"), ("thaw", "node1")]
    assert active(made.paths) == ()


def test_waits_for_the_daemon_follow_the_timeout_factor(
    made: ClusterActions, daemon: None, engine: FakeEngine, monkeypatch
) -> None:
    """A slow node takes long to start what was killed."""
    thaw = engine.thaw

    def slowly(node: str) -> None:
        time.sleep(0.5)
        thaw(node)

    monkeypatch.setattr(engine, "thaw", slowly)
    monkeypatch.setattr(client, "ANSWER_SECONDS", 0.3)
    engine.timeout_factor = 20.0
    with made.fault(Fault("freeze", ("node1",))):
        pass
    assert engine.observe()["node1"].state == "on"


def test_the_fencing_timeout_follows_the_timeout_factor(
    made: ClusterActions, engine: FakeEngine, monkeypatch
) -> None:
    engine.timeout_factor = 10.0
    asked: list[tuple[str, ...]] = []
    monkeypatch.setattr(Members, "run", lambda _, *argv, **__: asked.append(argv))
    steps.fence(made, DrillStep(1, "Stonithd", ("node1",)))
    assert "--timeout=600" in asked[0]


@pytest.mark.parametrize("enabled", [True, False])
def test_a_node_gets_its_quorum_device_back(enabled: bool, tmp_path) -> None:
    """systemd stops it with corosync, and does not start it again."""
    said = tmp_path / "said"
    systemctl = tmp_path / "systemctl"
    systemctl.write_text(
        f'#!/bin/sh\necho "$*" >>{said}\n[ "$2" != is-enabled ] || exit {int(not enabled)}\n'
    )
    systemctl.chmod(0o755)
    run(actions.START, timeout=60, env={"PATH": f"{tmp_path}:{os.environ['PATH']}"})
    started = [line for line in said.read_text().splitlines() if line.startswith("start")]
    assert started == ["start corosync pacemaker", *(["start corosync-qdevice"] if enabled else [])]


# -- one fault after the other -------------------------------------------------------------


def drilled(
    made: ClusterActions, monkeypatch, *, faults_brought: int, answers: bool = True, **reader: object
) -> DrillOutcome:
    """The end of a drill whose service, client and witnesses are these."""
    made.reader = SimpleNamespace(
        **{
            "begin": lambda timeout: None,
            "look": lambda **_: (),
            "await_": lambda *_, **__: None,
            "await_healthy": lambda *_, **__: time.time(),
            **reader,
        }
    )
    testbed = SimpleNamespace(
        actions=made,
        running=("web",),
        is_answered=lambda: answers,
        outage=Gap,
        compare=lambda end: replace(end, has_client=True),
    )
    monkeypatch.setattr(drill, "prepared", lambda *_, **__: contextlib.nullcontext(testbed))
    monkeypatch.setitem(steps.STEPS, "failover", lambda *_: None)
    drill_run = drill.DrillRun(made.members, made.paths, None, lambda _: None)
    return drill_run.run(lambda _: [DrillStep(number, "failover") for number in range(1, faults_brought + 1)])


def failures(end: DrillOutcome) -> set[str]:
    return {result.id for result in verdict(end) if result.failed}


def test_figures_outlive_a_lab_that_breaks_between_two_faults(made: ClusterActions, monkeypatch) -> None:
    calls: list[float] = []

    def begin(timeout: float) -> None:
        calls.append(timeout)
        if len(calls) == 2:
            raise ActionFailed("The machine node2 is off.")

    end = drilled(made, monkeypatch, faults_brought=3, begin=begin)
    assert [(result.healthy_after is None, result.error) for result in end.rounds] == [
        (False, ""),
        (True, "The machine node2 is off."),
    ]
    assert "drill.faults" in failures(end)


def test_an_unresponsive_service_fails_the_drill(made: ClusterActions, monkeypatch) -> None:
    assert failures(drilled(made, monkeypatch, faults_brought=2)) == set()
    unresponsive = drilled(made, monkeypatch, faults_brought=2, answers=False)
    assert len(unresponsive.rounds) == 1
    assert failures(unresponsive) == {"drill.answers"}
