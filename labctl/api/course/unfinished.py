"""Finds the unfinished work in a lab: an open exam, the active exercise, and saved exercises."""

from __future__ import annotations

import logging
from collections.abc import Iterable

from labctl.api.common.exam_rules import in_exam
from labctl.api.common.handle import LabHandle, operation
from labctl.api.course import other_labs, results, selection
from labctl.base.errors import LabError
from labctl.base.text import Text
from labctl.course import needs
from labctl.course.files.exercise import Exercise
from labctl.course.records import student as students
from labctl.course.records.record import has_passed_since
from labctl.lab.snapshots import saved_work
from labctl.lab.snapshots.saved_work import WorkLabel
from labctl.labfile.model import LabSpec

log = logging.getLogger(__name__)


@operation
def unfinished_work(lab: LabHandle) -> list[str]:
    """Return a sentence for each exercise or exam that `down` would delete, even in a damaged lab."""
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
    """Return the ids of the unfinished exercises, the active one first. Raises UsageError, BadFile."""
    record = selection.load_record(lab)
    active = [record.active] if record.is_unfinished else []
    saved = [label.exercise for label in _unpassed_saves(lab).values()]
    return list(dict.fromkeys([*active, *saved]))


def to_continue(lab: LabHandle, exercise: Exercise, student: str) -> results.SavedWork | None:
    """Return the saved work from which the student can continue an exercise, and their other saves of it.

    That is the latest save with changes, so that a look at a restarted exercise does not hide earlier work.
    Returns None if there is no save, or if the student has that exercise active.
    """
    record = selection.load_record(lab, student)
    if record.active == exercise.id and record.belongs_to(student):
        return None
    # If no particular case of the exercise is asked for, the work on any case will do.
    newest_first = {
        name: label
        for name, label in reversed(_unpassed_saves(lab).items())
        if label.exercise == exercise.id and exercise.case in ("", label.case) and _belongs_to(label, student)
    }
    if not newest_first:
        return None
    chosen = min(newest_first, key=lambda name: newest_first[name].only_typed)
    return results.SavedWork(
        lab=lab.name,
        exercise=exercise.id,
        snapshot=chosen,
        created=newest_first[chosen].created,
        others=[
            results.OtherSave(snapshot=name, created=label.created)
            for name, label in newest_first.items()
            if name != chosen
        ],
    )


def saved_exercises(home: LabHandle, exercises: Iterable[Exercise], description: LabSpec | None) -> set[str]:
    """Return the ids of the exercises that the student can continue from saved work.

    home: the student's own lab. Work in another lab counts only for the exercises that `home` cannot run.
    description: the home lab's description; None if that lab does not exist.
    """
    student = selection.student_of(home)

    def saved_in(lab: LabHandle) -> set[str]:
        return {label.exercise for label in _unpassed_saves(lab).values() if _belongs_to(label, student)}

    saved = saved_in(home)
    need_second_lab = {
        exercise.id for exercise in exercises if description and needs.unmet_needs(exercise, description)
    }
    for other, state in other_labs.states(home):
        if state.belongs_to(student):
            saved |= saved_in(other) & need_second_lab
    return saved


def obsolete_saves(lab: LabHandle) -> dict[str, WorkLabel]:
    """Return the saved work on exercises that its student has passed since."""
    return {name: label for name, label in saved_work.labels(lab.paths).items() if _is_passed_since(label)}


def _belongs_to(label: WorkLabel, student: str) -> bool:
    return students.comparison_key(label.student) == students.comparison_key(student)


def _unpassed_saves(lab: LabHandle) -> dict[str, WorkLabel]:
    """Return the saved work on exercises that its student has not passed since, oldest first."""
    labels = saved_work.labels(lab.paths)
    return {name: label for name, label in labels.items() if label.exercise and not _is_passed_since(label)}


def _is_passed_since(label: WorkLabel) -> bool:
    if not label.exercise:  # the work on an exam
        return False
    return has_passed_since(students.load(label.student).attempts, label.exercise, label.created)
