"""When the course keeps unsynced writes; tests/lab/course/test_kept_writes.py has real nodes."""

import threading

import pytest

from labctl.base.run import RunResult
from labctl.bubble import write_saver
from labctl.bubble.write_saver import WriteSaver
from labctl.course.records import progress
from labctl.nodes.engine import unsynced_writes
from labctl.nodes.engine.unsynced_writes import CourseRule, Writes, course_rule
from tests.fakes.engine import FakeEngine


def activate(paths, exercise):
    paths.logs.mkdir(parents=True, exist_ok=True)
    progress.save(paths, progress.CourseProgress(lab=paths.lab, active=exercise))


def test_the_rule_begins_and_ends_with_the_exercise(paths):
    assert course_rule(paths) is CourseRule.NONE
    activate(paths, "day3/apache")
    assert course_rule(paths) is CourseRule.KEEP
    paths.loses_writes.touch()
    assert course_rule(paths) is CourseRule.LOSE
    activate(paths, "")
    assert course_rule(paths) is CourseRule.NONE
    paths.exam.touch()
    assert course_rule(paths) is CourseRule.KEEP


def test_a_grader_suspends_the_rule_only_while_it_runs(paths):
    activate(paths, "day3/apache")
    with unsynced_writes.rule_suspended(paths, FakeEngine()):
        assert course_rule(paths) is CourseRule.NONE
    assert course_rule(paths) is CourseRule.KEEP


@pytest.mark.parametrize(("exercise", "lost"), [("day3/gfs2", ["node2", "node3"]), ("", [])])
def test_a_vm_that_hangs_or_fails_to_sync_is_recorded_and_not_waited_for(paths, monkeypatch, exercise, lost):
    monkeypatch.setattr(write_saver, "SECONDS", 2.0)
    activate(paths, exercise)
    names, is_released = ["node1", "node2", "node3", "node4"], threading.Event()
    engine = FakeEngine(on=names[:3])
    engine.script(["sync"], lambda argv, _: RunResult(argv, 0, "", ""), node="node1")
    engine.script(["sync"], lambda argv, _: RunResult(argv, 1, "", ""), node="node2")

    def hang(argv, _):
        is_released.wait(60)
        return RunResult(argv, 0, "", "")

    engine.script(["sync"], hang, node="node3")
    saver = WriteSaver(paths, engine, lambda _: None, names, 1.0)
    saver.save(["node1", "node2", "node4"])
    saver.save(["node3"])  # on its own, because it blocks the whole fake
    is_released.set()
    assert [name for name in names if unsynced_writes.last_recorded(paths, name, Writes.LOST)] == lost
