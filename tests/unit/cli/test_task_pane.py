"""Marks by task, and the pane of `labctl work`."""

from __future__ import annotations

import pytest

from labctl.api.course import convert, marks
from labctl.base.language import load
from labctl.base.text import without_colours
from labctl.cli.output import console
from labctl.cli.output.task_pane import HINT_KEYS, PAGE_KEYS, TaskPane
from labctl.cli.output.wrapping import cell_len
from labctl.course import catalog
from labctl.course.checks.fact_checks import PointResult
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import Proof
from labctl.diagnose.checks.result import CheckStatus
from labctl.labfile.load import load_lab
from tests.fakes.course import FakeLabControl
from tests.fakes.engine import FakeEngine

COURSE = catalog.load()
ENV = ExerciseEnv(load_lab("default", environment={}), FakeLabControl(FakeEngine()), {}, {})
APACHE = COURSE.find("day3/apache")


def results(exercise, *failed):
    """As a grading without proofs returns them."""
    found = []
    for check in exercise.checks:
        blocked = any(
            result.id in check.requires and result.status is not CheckStatus.PASSED for result in found
        )
        status = CheckStatus.FAILED if check.id in failed else CheckStatus.PASSED
        status = CheckStatus.SKIPPED if blocked or isinstance(check, Proof) else status
        found.append(
            PointResult(check.id, None, status, "", expected="this", found=("that",), task=check.task)
        )
    return found


def screens(pane, columns=79, rows=24):
    """Every page, by pressing F3 until the first one returns."""
    pages = []
    while (page := list(map(without_colours, pane.lines(columns, pane.height(columns, rows))))) not in pages:
        pages.append(page)
        assert pane.pressed(PAGE_KEYS[0])
    return pages


def text_of(pages):
    return "".join("".join(row for page in pages for row in page[1:]).split())


def test_a_skipped_check_is_not_a_passed_one():
    at_start = marks.of_checks(ENV, APACHE, results(APACHE, *APACHE.at_start))
    assert at_start.done == 0
    assert {task.state for task in at_start.tasks} <= {"failed", "blocked"}
    solved = marks.of_checks(ENV, APACHE, results(APACHE))
    proved = APACHE.tasks_decided_by([check.id for check in APACHE.checks if isinstance(check, Proof)])
    assert [task.state for task in solved.tasks] == [
        "ready" if task.number in proved else "done" for task in solved.tasks
    ]


def test_a_check_that_fails_on_several_nodes_is_one_problem():
    findings = {"node1": ("off",), "node2": ("off", "late"), "node3": ("node3 is gone",)}
    failed = [
        PointResult("c", node, CheckStatus.FAILED, "", found=found, task=1)
        for node, found in findings.items()
    ]
    [problem] = marks.of_checks(ENV, APACHE, failed).tasks[0].problems
    assert (problem.nodes, problem.found) == (
        list(findings),
        ["node1, node2: off", "node2: late", "node3 is gone"],
    )


@pytest.mark.parametrize("language", ["en", "ko"])
def test_no_task_is_truncated(language, monkeypatch):
    monkeypatch.setattr(console, "_language", load(language))
    for exercise in COURSE.exercises:
        assignment = convert.assignment(ENV, exercise, "node1")
        graded = marks.of_checks(ENV, exercise, results(exercise, *exercise.at_start))
        pages = screens(TaskPane(assignment, list, graded))
        assert max(cell_len(row) for page in pages for row in page) <= 79
        for task in assignment.tasks:
            assert "".join(console.translate(task).split()) in text_of(pages), exercise.id


def test_the_pane_opens_at_the_first_failed_task():
    last = next(check for check in reversed(APACHE.checks) if check.task and not isinstance(check, Proof))
    pane = TaskPane(
        convert.assignment(ENV, APACHE), list, marks.of_checks(ENV, APACHE, results(APACHE, last.id))
    )
    heading, first, *rest = screens(pane, columns=59)[0]
    assert f"of {len(APACHE.tasks)} " in heading
    assert first.startswith(f"✘ {last.task}. ")
    assert [row.split()[-1] for row in rest if "Expected:" in row or "Found:" in row] == ["this", "that"]


def test_f2_reveals_one_hint_at_a_time():
    counts = iter(range(1, 3))
    pane = TaskPane(convert.assignment(ENV, APACHE), lambda: convert.hints(ENV, APACHE, range(next(counts))))
    assert not pane.pressed(b"ls\r")
    hints = ["".join(ENV.fill_text(hint.text).split()) for hint in APACHE.hints]
    for count in (1, 2):
        assert pane.pressed(HINT_KEYS[0])
        shown = text_of(screens(pane))
        assert [hint in shown for hint in hints[:3]] == [number < count for number in range(3)]
