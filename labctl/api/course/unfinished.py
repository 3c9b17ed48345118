"""Finds the unfinished work in a lab: an open exam, the active exercise, and saved exercises."""

from __future__ import annotations

import logging

from labctl.api.common.exam_rules import in_exam
from labctl.api.common.handle import LabHandle, operation
from labctl.api.course import results, selection
from labctl.base.errors import LabError
from labctl.base.text import Text
from labctl.course.files.exercise import Exercise
from labctl.course.records import student as students
from labctl.course.saved_attempt import is_unfinished
from labctl.lab.snapshots import saved_work
from labctl.lab.snapshots.saved_work import WorkLabel

log = logging.getLogger(__name__)


@operation
def unfinished_work(lab: LabHandle) -> list[str]:
    """A sentence for each exercise or exam that `down` would delete. A damaged lab raises no error."""
    sentences: list[str] = [Text("An exam is open in lab {lab}.", lab=lab.name)] if in_exam(lab) else []
    try:
        exercises = _unfinished_exercises(lab)
    except (LabError, OSError) as error:
        log.info("cannot read the exercises of lab %s: %s", lab.name, error)
        exercises = []
    sentences += [
        Text("Exercise {id} is unfinished in lab {lab}.", id=name, lab=lab.name) for name in exercises
    ]
    return sentences


def _unfinished_exercises(lab: LabHandle) -> list[str]:
    """Their ids, the active one first. Raises UsageError, BadFile."""
    record = selection.load_record(lab)
    active = [record.active] if is_unfinished(record) else []
    saved = [label.exercise for label in _unpassed(lab).values()]
    return list(dict.fromkeys([*active, *saved]))


def to_continue(lab: LabHandle, exercise: Exercise, student: str) -> results.SavedWork | None:
    """The student's latest saved work on an exercise, unless that is active."""
    record = selection.load_record(lab, student)
    if record.active == exercise.id and record.belongs_to(student):
        return None
    for name, label in reversed(_unpassed(lab).items()):
        is_wanted = label.exercise == exercise.id and exercise.case in ("", label.case)
        if is_wanted and students.key(label.student) == students.key(student):
            return results.SavedWork(lab=lab.name, exercise=exercise.id, snapshot=name, created=label.created)
    return None


def _unpassed(lab: LabHandle) -> dict[str, WorkLabel]:
    """The saved work on exercises that its student has not passed since, oldest first."""
    unpassed = {}
    for name, label in saved_work.labels(lab.paths).items():
        history = students.load(label.student).exercises.get(label.exercise) if label.exercise else None
        if label.exercise and (history is None or history.passed < label.created):
            unpassed[name] = label
    return unpassed
