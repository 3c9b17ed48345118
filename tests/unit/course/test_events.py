"""The `events` check, on journals recorded in a lab in which node2 and then node3 were fenced."""

from __future__ import annotations

from pathlib import Path

import pytest
from pydantic import ValidationError

from labctl.api.common.result import Check
from labctl.base.run import RunResult
from labctl.course.checks.evaluate import evaluate
from labctl.course.environment import ExerciseEnv
from labctl.nodes.engine.base import State
from labctl.nodes.facts import ProbeFailure
from tests.fakes import recorded
from tests.fakes.course import FakeLabControl
from tests.fakes.engine import FakeEngine
from tests.unit.course.test_checks import ALL, LAB, check, observed

LINES = (Path(__file__).parents[1] / "recorded" / "fencing.journal").read_text().splitlines()
CIB = """<cib><configuration><resources><group id='site'><primitive id='lostvip' type='IPaddr2'/></group>
</resources></configuration></cib>"""
FENCED = {"event": "fenced", "node": "node3", "running": "lostvip"}
TAKEN_OVER = {"event": "started", "resource": "lostvip", "node": "node2"}
FENCING, TAKEOVER = 1797745282.1, 1797745282.8


def line(at, program, message, node="node1"):
    return f"{at:.6f} {node}.example.com {program}[1]: {message}"


def graded(lines=LINES, facts=None, **keys):
    engine = FakeEngine(on=ALL)
    engine.script(["cibadmin"], RunResult((), 0, CIB, ""))
    for node in ALL:
        of_node = sorted(line for line in lines if line.split()[1].startswith(node))
        engine.script(["bash"], RunResult((), 0, "\n".join(of_node), ""), node=node)
    [result] = evaluate(
        ExerciseEnv(LAB, FakeLabControl(engine), {}, {}), observed(facts), check("events", **keys)
    )
    return result


@pytest.mark.parametrize(
    ("happened", "passes"),
    [
        ([FENCED, TAKEN_OVER], True),
        ([FENCED | {"running": "site"}, TAKEN_OVER | {"resource": "IPaddr2"}], True),
        ([{"event": "left", "node": "node3"}, {"event": "joined", "node": "node3"}], True),
        ([{"event": "failed", "resource": "badvip", "node": "node3"}], True),
        ([{"event": "fenced"}, {"event": "fenced"}], True),
        ([{"event": "logged", "program": "corosync", "matches": "starting up", "node": "node2"}], True),
        ([{"event": "logged", "program": "corosync", "matches": "starting up", "node": "node1"}], False),
        ([FENCED, FENCED | {"running": None}], False),  # several nodes report the one fencing
        ([TAKEN_OVER, FENCED], False),
        ([FENCED | {"node": "node2"}], False),  # it was fenced, but the resource was elsewhere
        ([FENCED | {"node": "node4", "running": None}], False),
        ([FENCED, TAKEN_OVER | {"node": "node4"}], False),
        ([FENCED, TAKEN_OVER | {"resource": "badvip"}], False),
    ],
)
def test_events_must_fit_in_kind_subject_and_order(happened, passes):
    assert graded(happened=happened).failed is not passes


def test_never_counts_from_the_latest_occurrence():
    on_node1 = TAKEN_OVER | {"node": "node1"}
    assert graded(never=[on_node1]).failed
    assert not graded(happened=[FENCED], never=[on_node1]).failed
    assert graded(happened=[FENCED], never=[TAKEN_OVER]).failed
    assert not graded(happened=[{"event": "fenced"}], never=[{"event": "joined", "node": "node2"}]).failed


@pytest.mark.parametrize(("at", "passes"), [(FENCING - 5, True), (TAKEOVER + 5, False)])
def test_events_before_the_start_do_not_count(at, passes):
    lines = [*LINES, line(at, "labctl", "Exercise day2/x started")]
    assert graded(lines, happened=[FENCED]).failed is not passes


def test_events_of_a_proof_do_not_count():
    lines = [*LINES, line(TAKEOVER + 1, "labctl", f"Tests of the exercise ran since {FENCING - 1:.9f}")]
    assert graded(lines, happened=[FENCED]).failed
    assert not graded(lines, never=[TAKEN_OVER]).failed
    assert not graded(lines, happened=[{"event": "fenced", "node": "node2"}]).failed


def test_a_refresh_is_neither_a_start_nor_a_stop():
    probe = "notice: Result of probe operation for lostvip on node3.example.com: ok"
    lines = [
        line(10, "pacemaker-controld", probe, "node3"),
        *(line for line in LINES if "Peer node3" in line),
    ]
    assert not graded(lines, happened=[FENCED]).failed
    assert not graded(lines, never=[{"event": "started"}, {"event": "stopped"}]).failed


def test_the_scheduler_knows_what_ran_on_a_node_whose_last_lines_are_lost():
    others = [line for line in LINES if line.split()[1] != "node3.example.com"]
    assert graded(others, happened=[FENCED]).failed
    move = "notice: Actions: Move       lostvip     ( node3.example.com -> node2.example.com )"
    assert not graded([*others, line(FENCING - 6, "pacemaker-schedulerd", move)], happened=[FENCED]).failed


def test_a_node_that_is_off_cannot_confirm_that_nothing_happened():
    facts = {**recorded.facts("healthy"), "node4": ProbeFailure("node4", State.OFF, "off")}
    assert not graded(facts=facts, happened=[FENCED]).failed
    assert graded(facts=facts, never=[{"event": "promoted"}]).failed


def test_the_document_has_expected_and_found_only_for_a_failure():
    failed = Check.of(graded(happened=[FENCED, TAKEN_OVER | {"node": "node4"}])).document()
    assert failed["expected"] == "The point"
    [found] = failed["found"]
    assert "node4" in found
    assert "node2" in found, "it names what happened instead"
    assert not {"expected", "found"} & Check.of(graded(happened=[FENCED])).document().keys()


@pytest.mark.parametrize(
    "keys",
    [
        {},
        {"happened": [{"event": "logged", "program": "sshd"}]},
        {"happened": [{"event": "fenced", "resource": "vip"}]},
        {"never": [{"event": "started", "matches": "x"}]},
        {"never": [{"event": "logged", "program": "a|b", "matches": "x"}]},
    ],
)
def test_a_pattern_that_cannot_match_is_rejected(keys):
    with pytest.raises(ValidationError):
        check("events", **keys)
