"""When a node that is off is waited for, and when not."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from types import SimpleNamespace
from typing import Any, cast

import pytest
import tenacity

from labctl.base.errors import ActionFailed, TimedOut
from labctl.base.run import RunResult, run
from labctl.base.wait import pauses
from labctl.lab.up.apply import UpContext
from labctl.lab.up.waits import (
    OFF_SECONDS,
    await_boot,
    await_cluster,
    init_has_exited,
    stuck_at,
    with_target_diagnosis,
)
from labctl.labfile.load import load_lab
from labctl.nodes.cluster.corosync import corosync_conf
from labctl.nodes.engine.base import ObservedMachine, State
from labctl.nodes.facts import NodeFacts, TargetFacts
from labctl.pacemaker.idle import AT_REST
from tests.fakes import recorded
from tests.fakes.engine import FakeEngine, FakeNode


@pytest.fixture(autouse=True)
def _one_question_at_a_time(monkeypatch):
    """A fake node's answer never changes."""
    monkeypatch.setattr("labctl.nodes.cluster.state.WAIT_SECONDS", 0.0)


class Off(FakeEngine):
    """Its nodes ended with these exit codes."""

    def __init__(self, **ended: int) -> None:
        super().__init__()
        self._ended = ended

    def observe(self) -> Mapping[str, ObservedMachine]:
        return {name: ObservedMachine(name, State.OFF, ended=code) for name, code in self._ended.items()}


@pytest.mark.parametrize(
    ("code", "given_up"),
    [(1, True), (127, True), (0, False), (129, False), (130, False), (137, False)],
    ids=["init failed", "no init", "made", "reboot", "power-off", "fenced"],
)
def test_only_an_init_that_ended_by_itself_stays_off(code: int, given_up: bool) -> None:
    assert init_has_exited(Off(node1=code), "node1") is given_up


def test_a_node_that_is_on_or_missing_may_still_come() -> None:
    assert not init_has_exited(FakeEngine(on=["node1"]), "node1")
    assert not init_has_exited(FakeEngine(), "node1")


PANIC = """\
[    4.9] Kernel panic - not syncing: Attempted to kill init! exitcode=0x00007f00
[    4.9] Call Trace:
[    4.9]  panic+0x118/0x2ed
[    4.9] ---[ end Kernel panic - not syncing: Attempted to kill init! exitcode=0x00007f00 ]---
"""
STOPPED = {
    PANIC: "Kernel panic - not syncing: Attempted to kill init! exitcode=0x00007f00",
    f"{PANIC}[   60.1] watchdog: BUG: soft lockup\n": (
        "Kernel panic - not syncing: Attempted to kill init! exitcode=0x00007f00"
    ),
    "ALERT!  LABEL=root does not exist.  Dropping to a shell!\n(initramfs) ": "(initramfs)",
    "Entering emergency mode. Exit the shell to continue.\ndracut:/# ": "dracut:/#",
    "You are in emergency mode. After logging in, type\n": "You are in emergency mode",
}
GOES_ON = (
    "",
    f"{PANIC}\n-- switched on --\n[    0.0] Linux version 6.1\n[    0.1] x\n",
    f"{PANIC}\n-- switched on --\n",
    "[  OK  ] Reached target emergency.target - Emergency Mode.\n",
    "Debian GNU/Linux 12 node1 ttyS0\n\nnode1 login: ",
)


@pytest.mark.parametrize("text", STOPPED)
def test_a_console_tells_where_a_boot_stopped(text: str) -> None:
    assert stuck_at(text) == STOPPED[text]


@pytest.mark.parametrize("text", GOES_ON)
def test_what_an_earlier_boot_said_or_one_that_goes_on_stops_nothing(text: str) -> None:
    assert stuck_at(text) == ""


class Dead(FakeNode):
    def run(self, argv: Sequence[str], **_: Any) -> RunResult:
        raise ActionFailed(f"{self.name} does not answer")


class Panicked(FakeEngine):
    """No node answers, and this is on their consoles."""

    def node(self, name: str) -> FakeNode:
        return Dead(self, name)

    def console(self, name: str) -> str:
        return PANIC


@pytest.mark.parametrize("wait", [await_boot, partial(await_cluster, is_new=True)])
def test_a_machine_that_panicked_is_not_waited_for_and_its_console_is_shown(wait) -> None:
    lab = load_lab("x", environment={}).with_mode("vm")
    lab = lab.model_copy(update={"nodes": lab.nodes[:1]})
    here: Any = SimpleNamespace(
        engine=Panicked(on=["node1"]), lab=lab, timeout_factor=9.0, deadline=lambda _: 5.0, say=print
    )
    with pytest.raises(ActionFailed) as told:
        wait(here)
    assert told.value.code == "node.boot_failed"
    assert "Kernel panic - not syncing" in told.value.message
    assert PANIC.splitlines()[1] in told.value.details
    assert told.value.fix == "labctl logs node1 --lab x"


def test_a_node_that_is_fenced_during_a_slow_query_is_waited_for(monkeypatch):
    engine, now = FakeEngine(on=["node1"]), [0.0]
    monkeypatch.setattr("labctl.base.deadline.time", SimpleNamespace(monotonic=lambda: now[0]))

    def ask(*_, **__):
        if now[0]:
            return recorded.running()
        now[0] += 2 * OFF_SECONDS
        engine.power_off("node1")
        return NodeFacts(failure="no answer")

    monkeypatch.setattr("labctl.nodes.cluster.state.ask", ask)
    lab = load_lab("x", environment={})
    here = SimpleNamespace(
        engine=engine, lab=lab, timeout_factor=1.0, deadline=lambda _: 4 * OFF_SECONDS, say=print
    )
    await_boot(here, lab.nodes[:1])


def test_a_long_wait_names_the_nodes_that_are_still_missing(monkeypatch):
    engine, said = FakeEngine(on=["node1", "node2"]), []
    engine.script(recorded.PROBE, recorded.answer(boot="running"), node="node1")
    engine.script(recorded.PROBE, recorded.answer(boot="starting"), node="node2")
    engine.script(["journalctl"], lambda argv, _: RunResult(tuple(argv), 0, "", ""))
    lab = load_lab("x", environment={})
    here = SimpleNamespace(
        engine=engine, lab=lab, timeout_factor=1.0, deadline=lambda _: 0.0, say=said.append
    )
    with pytest.raises(TimedOut):
        await_boot(here, lab.nodes[:2])
    assert said == []
    monkeypatch.setattr("labctl.lab.up.waits.REPORT_SECONDS", 0.0)
    here.deadline = lambda _: 0.5
    with pytest.raises(TimedOut):
        await_boot(here, lab.nodes[:2])
    assert "node2" in said[-1]
    assert "node1" not in said[-1]


class Silent(FakeEngine):
    """Its target has not booted."""

    def console(self, name: str) -> str:
        return f"{name}: Kernel panic"


def context(trouble: str) -> UpContext:
    driver: Any = SimpleNamespace(show=lambda *_: TargetFacts(trouble=trouble))
    return cast(
        "UpContext", SimpleNamespace(engine=Silent(), lab=load_lab("x", environment={}), driver=driver)
    )


def test_a_target_that_does_not_boot_shows_its_console() -> None:
    with pytest.raises(TimedOut) as told, with_target_diagnosis(context("it does not answer")):
        raise TimedOut("node1 has no disks.", details="missing: sdb", fix="labctl validate")
    assert told.value.details.splitlines() == [
        "missing: sdb",
        "target: it does not answer; last lines of its console output:",
        "  target: Kernel panic",
    ]
    assert told.value.fix == "labctl logs target --lab x"


def test_a_target_that_answers_is_not_blamed() -> None:
    with pytest.raises(ActionFailed) as told, with_target_diagnosis(context("")):
        raise ActionFailed("node1 could not log in.", fix="labctl validate")
    assert (told.value.details, told.value.fix) == ("", "labctl validate")


def test_pauses_stay_as_they_are_or_grow_with_what_was_waited() -> None:
    state = tenacity.RetryCallState(tenacity.Retrying(), None, (), {})
    same, growing = [], []
    for state.attempt_number in range(1, 60):
        same.append(pauses(0.03, None)(state))
        growing.append(pauses(0.03, 0.5)(state))
    assert set(same) == {0.03}
    assert growing == sorted(growing)
    assert (growing[0], growing[-1]) == (0.03, 0.5)
    waited = 0.0
    for pause in growing[:-1]:
        assert pause <= max(0.1, waited / 4), "an end is noticed late"
        waited += pause


def forming(recording, *, idle, edit=lambda xml: xml, unconfigured=()):
    """A context whose nodes answer with a recorded cluster status."""
    lab = load_lab("x", environment={})
    engine = FakeEngine(on=[node.name for node in lab.nodes])
    xml = edit(recorded.document(recording, "node1")["commands"]["crm_mon"]["out"])
    members = lab.model_copy(update={"nodes": [node for node in lab.nodes if node.name not in unconfigured]})
    conf = corosync_conf(members, cluster_uuid="", logfile="")
    engine.script(recorded.PROBE, recorded.answer(conf=conf, crm_mon=xml))
    for name in unconfigured:
        engine.script(recorded.PROBE, recorded.answer(), node=name)
    engine.script(["sh", "-c", AT_REST], RunResult((), int(not idle), "", ""))
    engine.script(["journalctl"], RunResult((), 0, "", ""))
    return SimpleNamespace(
        engine=engine, lab=lab, timeout_factor=1.0, deadline=lambda _: 0.0, say=print, fencing=True
    )


def test_a_formed_cluster_is_asked_once_and_a_removed_node_is_not_awaited():
    whole = forming("healthy", idle=False)
    await_cluster(whole)
    assert whole.engine.called("run") == [("run", "node1")]
    await_cluster(forming("healthy", idle=False, unconfigured=["node1"]))
    await_cluster(forming("node4-off", idle=True, unconfigured=["node4"]))
    with pytest.raises(TimedOut):
        await_cluster(forming("node4-off", idle=True))


def test_a_fence_device_is_awaited_only_while_it_may_start():
    def stopped(xml):
        return xml.replace('role="Started"', 'role="Stopped"', 1)

    with pytest.raises(TimedOut):
        await_cluster(forming("healthy", idle=False, edit=stopped))
    await_cluster(forming("healthy", idle=True, edit=stopped))
    await_cluster(forming("fence-device-broken", idle=False))
    with pytest.raises(ActionFailed) as told:
        await_cluster(forming("fence-device-broken", idle=True), is_new=True)
    assert (type(told.value), told.value.code) == (ActionFailed, "cluster.not_formed")


@pytest.mark.parametrize(("controller", "simulated"), [("S_TRANSITION_ENGINE", False), ("S_IDLE", True)])
def test_a_running_transition_is_not_simulated(tmp_path, controller, simulated):
    """With hundreds of pending actions, the simulation takes longer than the transition."""
    tools = {"crmadmin": f"echo {controller}", "crm_simulate": "touch ran; echo '<revised_cluster_status/>'"}
    functions = "".join(f"{name}() {{ {body}; }}; " for name, body in tools.items())
    is_idle = run(["sh", "-c", functions + AT_REST], timeout=60, check=False, cwd=tmp_path).ok
    assert (is_idle, (tmp_path / "ran").exists()) == (simulated, simulated)
