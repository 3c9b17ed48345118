"""Which evidence shows that the lab was too slow for a proof. tests/lab/course has a lab that is."""

from __future__ import annotations

import json
import threading
from functools import partial

import pytest

from labctl.base.run import RunResult
from labctl.course import reminders
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.checks.problem import PROBLEM
from labctl.course.environment import ExerciseEnv
from labctl.course.files.variables import of_lab
from labctl.course.grade import grade
from labctl.course.proofs.slow_boot import WatchedBoot, span_seconds
from labctl.course.proofs.slow_fencing import LabFenceDevices
from labctl.nodes.facts import parse_node
from tests.fakes import recorded
from tests.fakes.course import FakeLabControl
from tests.fakes.engine import FakeEngine
from tests.unit.course.test_attempt import ALL, LAB, UNITS, check, made

ATTEMPT = "Operation 'reboot' [812] targeting node3.example.com using"
TIMED_OUT = (
    f"error: {ATTEMPT} fence-node3 could not be executed: Timed Out (Fence agent did not complete within 1m)"
)
SUCCEEDED = f"notice: {ATTEMPT} fence-node3 returned 0"
AGENT_SAYS = "warning: fence_ipmilan[811] stderr: [ 2026-03-03 12:00:00,398 {} ]"
AGENT_TIMED_OUT = AGENT_SAYS.format("ERROR: Failed: Timed out waiting to power OFF")


def journal(*messages):
    return [f"1772539200.000000 node1.example.com pacemaker-fenced[90]:  {message}" for message in messages]


def devices(old="", new=""):
    """Those of a healthy lab, after a change of its CIB."""
    facts = {}
    for node in ALL:
        document = json.loads(json.dumps(recorded.document("healthy", node)))
        cib = document["commands"]["cib"]
        assert old in cib["out"]
        cib["out"] = cib["out"].replace(old, new, 1)
        facts[node] = parse_node(document)
    return LabFenceDevices.of(ExerciseFacts(LAB, ALL, facts, UNITS))


def pair(name, value):
    return f'<nvpair id="mine" name="{name}" value="{value}"/>'


OPTIONS = '<instance_attributes id="fence-node3-instance_attributes">'
PROPERTIES = '<cluster_property_set id="cib-bootstrap-options">'


@pytest.mark.parametrize(
    ("old", "new", "changed"),
    [
        ("", "", set()),
        ('value="7753"', 'value="7752"', {"fence-node3"}),
        (OPTIONS, OPTIONS + pair("delay", "90"), {"fence-node3"}),
        (OPTIONS, OPTIONS + pair("pcmk_reboot_timeout", "1"), {"fence-node3"}),
        (PROPERTIES, PROPERTIES + pair("stonith-timeout", "2s"), {f"fence-{node}" for node in ALL}),
        (PROPERTIES, PROPERTIES + pair("stonith-timeout", "5min"), set()),
    ],
)
def test_a_device_that_the_student_has_changed_is_not_the_labs(old, new, changed):
    assert {f"fence-{node}" for node in ALL} - set(devices(old, new).targets) == changed


@pytest.mark.parametrize(
    ("messages", "is_delayed"),
    [
        ([TIMED_OUT], True),
        ([TIMED_OUT, SUCCEEDED], True),
        ([AGENT_TIMED_OUT, SUCCEEDED], True),
        ([f"error: {ATTEMPT} fence-node3 returned 1"], True),
        ([SUCCEEDED], False),
        ([AGENT_TIMED_OUT], False),  # a monitor, without any fencing
        ([AGENT_SAYS.format("WARNING: Ignoring an option"), SUCCEEDED], False),
        ([AGENT_TIMED_OUT.replace("ipmilan", "kdump"), SUCCEEDED], False),
        ([TIMED_OUT.replace("fence-node3", "mine"), SUCCEEDED], False),
    ],
)
def test_what_the_fencer_logs(messages, is_delayed):
    assert set(devices().delayed(journal(*messages))) == ({"fence-node3"} if is_delayed else set())


def test_an_agents_error_may_be_that_of_the_students_device():
    with_mine = devices('value="7752"', 'value="623"')
    assert not list(with_mine.delayed(journal(AGENT_TIMED_OUT, SUCCEEDED)))
    assert list(with_mine.delayed(journal(TIMED_OUT)))


@pytest.mark.parametrize(
    ("messages", "agent_rc", "code", "next_proof"),
    [
        ([TIMED_OUT, SUCCEEDED], 0, "exercise.lab_too_slow", "skipped"),
        ([TIMED_OUT], 1, None, "passed"),
        ([SUCCEEDED], 0, None, "passed"),
    ],
)
def test_the_verdict_on_a_proof_that_fails(messages, agent_rc, code, next_proof):
    engine = FakeEngine(on=ALL, strict=False)
    for node in ALL:
        probe = RunResult((), 0, json.dumps(recorded.document("healthy", node)), "")
        engine.script(["python3", "-I"], probe, node=node)
    engine.script(["bash", "-c", PROBLEM + "fence"], RunResult((), 124, "", "", timed_out=True))
    engine.script(["journalctl"], RunResult((), 0, "\n".join(journal(*messages)), ""), node="node1")
    engine.script(["fence_ipmilan"], RunResult((), agent_rc, "", ""), node="node1")
    proofs = [check(name, "again", run=name, on=["node4"], checks=["name"]) for name in ("fence", "more")]
    env = ExerciseEnv(LAB, FakeLabControl(engine), of_lab(LAB, {"unit": UNITS}), UNITS)

    *_, first, second = grade(env, made(checks=[check("name", "hostname"), *proofs]))

    assert (first.failed, first.not_judged and first.not_judged.code) == (True, code)
    assert second.status == next_proof


@pytest.mark.parametrize(
    ("is_slow", "rc_after_proof", "probes"), [(True, 0, 1), (True, 1, 2), (False, 0, 2), (False, 1, 2)]
)
def test_slow_nodes_are_probed_after_a_proof_only_if_a_command_fails(is_slow, rc_after_proof, probes):
    engine, events = FakeEngine(on=ALL, strict=False), []

    def probe(node, argv, _stdin):
        events.append(node)
        return RunResult(argv, 0, json.dumps(recorded.document("healthy", node)), "")

    def disturb(argv, _stdin):
        events.append("proof")
        return RunResult(argv, 0, "", "")

    def command(argv, _stdin):
        return RunResult(argv, rc_after_proof if "proof" in events else 0, "", "")

    for node in ALL:
        engine.script(["python3", "-I"], partial(probe, node), node=node)
    engine.script(["bash", "-c", PROBLEM + "disturb"], disturb)
    engine.script(["bash", "-c", "works"], command)
    checks = [
        check("name", "command", run="works"),
        check("proof", "again", run="disturb", on=["node4"], checks=["name"]),
    ]
    env = ExerciseEnv(LAB, FakeLabControl(engine), of_lab(LAB, {"unit": UNITS}), UNITS, is_slow)

    proof = grade(env, made(checks=checks))[-1]

    assert proof.failed == bool(rc_after_proof)
    assert min(events.count("node1"), 2) == probes


@pytest.mark.parametrize(
    ("age", "has_advanced", "has_errors", "duration", "longest_unit", "is_slow"),
    [
        pytest.param(180, True, False, 220, 70, True, id="ends-late"),
        pytest.param(180, False, False, 170, 70, True, id="has-just-ended"),
        pytest.param(180, True, False, 0, 0, True, id="still-advances"),
        pytest.param(180, False, False, 0, 0, False, id="stands-still"),
        pytest.param(180, True, False, 220, 200, False, id="waits-for-one-unit"),
        pytest.param(180, True, True, 220, 70, False, id="a-unit-fails"),
        pytest.param(180, False, False, 60, 20, False, id="ended-long-before"),
        pytest.param(5, True, False, 60, 20, False, id="began-at-the-failure"),
        pytest.param(50, False, False, 20, 5, False, id="usual"),
    ],
)
def test_a_boot(*, age, has_advanced, has_errors, duration, longest_unit, is_slow):
    assert WatchedBoot(age, has_advanced, has_errors, duration, longest_unit).is_slow(40) is is_slow


@pytest.mark.parametrize(
    ("line", "seconds"),
    [
        ("1min 2.500s serial-getty@ttyS0.service", 62.5),
        ("250ms 5s.mount", 0.25),
        (" 1h 2min ", 3720),
        ("", 0),
    ],
)
def test_time_spans(line, seconds):
    assert span_seconds(line) == seconds


def test_a_long_step_is_repeated(monkeypatch):
    monkeypatch.setattr(reminders, "SILENT_SECONDS", 0.02)
    said, repeated = [], threading.Event()

    def say(message):
        said.append(message)
        if len(said) > 2:
            repeated.set()

    with reminders.reminding(say) as report:
        report("fencing node3")
        assert repeated.wait(60)
    assert said[0] == "fencing node3"
    assert all(message.count("fencing node3") == 1 for message in said)
