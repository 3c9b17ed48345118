"""Lab.fault() and its siblings, against the real fault server on a fake engine."""

import json
from types import SimpleNamespace

import pytest

from labctl import Cancellation, Context, Lab
from labctl.base.errors import OK, USAGE, ActionFailed, Busy, TimedOut
from labctl.base.run import RunResult
from labctl.bubble.faults import client
from labctl.cli.main import run
from labctl.lab import lock
from labctl.trials.drills.cleanup import CleanupRecord
from tests.fakes import fault_daemon
from tests.rig.errors import raises_code, refuses


@pytest.fixture
def engine(running_lab, paths):
    paths.conf.mkdir()
    with fault_daemon.at_work(paths, running_lab, fault_daemon.Power()):
        yield running_lab


@pytest.fixture
def lab(engine):
    return Lab("x")


def state(engine, node="node2"):
    return engine.observe()[node].state


@pytest.mark.parametrize("node", ["node2", "node2.example.com", SimpleNamespace(name="node2")])
def test_a_fault_lasts_for_its_block(lab, engine, node):
    with lab.fault("freeze", node) as fault:
        assert (fault.id, fault.nodes, state(engine)) == ("freeze-1", ["node2"], "frozen")
    assert state(engine) == "on"


def test_a_failing_block_heals_only_its_own_fault(lab, engine):
    lab.inject_fault("freeze", "node1")
    with pytest.raises(ZeroDivisionError), lab.fault("freeze", "node2"):
        raise ZeroDivisionError
    assert (state(engine, "node1"), state(engine)) == ("frozen", "on")


def test_a_cancelled_context_still_heals(engine):
    cancel = Cancellation()
    with Lab("x", Context(cancel=cancel)).fault("freeze", "node2"):
        cancel.cancel()
    assert state(engine) == "on"


def test_a_fault_that_is_already_over_is_no_error(lab):
    with lab.fault("crash", "node2") as crash:
        assert not crash.lasts
    with lab.fault("freeze", "node2") as freeze:
        assert lab.heal_faults().healed == [freeze.id]


def test_a_fault_that_cannot_be_healed_fails_the_block(lab, engine, monkeypatch):
    def thaw(_):
        raise ActionFailed("cgroup is busy")

    monkeypatch.setattr(engine, "thaw", thaw)
    monkeypatch.setattr(client, "HEAL_SECONDS", 0.1)
    with raises_code("fault.heal_pending", TimedOut) as caught, lab.fault("freeze", "node2"):
        pass
    assert "cgroup is busy" in caught.value.details


def test_faults_are_refused_while_a_drill_runs(lab, engine, paths):
    CleanupRecord("x").save(paths)
    with lock.held("x", "labctl drill failover"):
        with raises_code("fault.drill_running", Busy), lab.fault("freeze", "node2"):
            pass
        with raises_code("fault.drill_running", Busy):
            lab.heal_faults()
    assert not engine.called("freeze")
    with lab.fault("freeze", "node2"):  # the record of a killed drill does not block
        assert state(engine) == "frozen"


def test_injection_waits_for_the_fault_lock(lab, engine, paths, monkeypatch):
    monkeypatch.setattr(client, "LOCK_SECONDS", 0.1)
    with client.fault_lock(paths, 1.0), pytest.raises(TimedOut):
        lab.inject_fault("freeze", "node2")
    assert not engine.called("freeze")


@pytest.mark.parametrize("duration", [0, -1, float("nan"), float("inf"), "soon"])
def test_invalid_durations(lab, duration):
    with raises_code("fault.invalid_amount"):
        lab.inject_fault("freeze", "node2", duration=duration)


@pytest.mark.parametrize(
    ("words", "fix"),
    [
        ("frieze node1", "labctl fault list"),
        ("freeze node9", "labctl fault inject freeze"),
        ("freeze node1 --for soon", "labctl fault"),
    ],
)
def test_a_refused_fault_changes_nothing(lab, engine, capsys, words, fix):
    engine.script(["sh"], RunResult(("sh",), 0, "", ""))
    first = lab.inject_fault("freeze", "node2").fault
    assert run(["fault", "inject", *words.split()]) == USAGE
    assert fix in capsys.readouterr().err.partition("fix:")[2]
    assert [fault.id for fault in lab.list_faults().active] == [first.id]


def test_a_misspelt_option_is_not_ignored(lab):
    with pytest.raises(TypeError):
        lab.inject_fault("freeze", "node2", seconds=5)


def test_the_json_documents(engine, capsys):
    def document(*argv):
        assert run(["fault", *argv, "--json"]) == OK
        return json.loads(capsys.readouterr().out)

    fault = document("inject", "freeze", "node2", "--for", "1h")["fault"]
    assert 0 < fault.pop("seconds_left") <= 3600
    assert fault.pop("since")
    assert fault == {
        "id": "freeze-1", "kind": "freeze", "nodes": ["node2"], "between": None, "one_way": False,
        "networks": [], "daemon": None, "disk": None, "amount": None, "trouble": None,
    }  # fmt: skip
    engine.script(["sh"], RunResult(("sh",), 0, "", ""))
    engine.with_disks.update(engine.observe())
    listed = document("list")
    assert [fault["id"] for fault in listed["active"]] == ["freeze-1"]
    assert [kind["kind"] for kind in listed["kinds"] if kind["lacks"]] == ["clock"]
    refuses(capsys, ["fault", "heal", "freeze-2"], USAGE, "fault.not_found")
    assert document("heal") == {"lab": "x", "healed": ["freeze-1"]}
