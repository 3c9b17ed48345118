"""The course as the labs of a class have it. It needs only the class's settings, not a running lab."""

from __future__ import annotations

import functools
from pathlib import Path

from labctl.api.course import teaching
from labctl.api.lab import Lab
from labctl.api.up import describe
from labctl.base.errors import LabError
from labctl.classroom.assignments import AssignedWork
from labctl.classroom.record import ClassRecord, LabSettings
from labctl.classroom.tasks import ClassLabSpec


def fits(record: ClassRecord) -> list[teaching.ExerciseFit]:
    """Return every exercise with what the class's labs lack to run it. Raises BadFile, UsageError."""
    return teaching.exercise_fits(describe(Lab(), ClassLabSpec.of(record).settings), record.courses)


def work_named(record: ClassRecord, name: str) -> AssignedWork:
    """Return what an exercise, a day or "path" asks of the students. Raises BadFile, UsageError."""
    full_name, ids = teaching.exercises_named(
        name, describe(Lab(), ClassLabSpec.of(record).settings), record.courses
    )
    return AssignedWork(name=full_name, exercises=ids)


def answers(record: ClassRecord, name: str, case: str) -> teaching.Answers:
    """Return the hints and the solution of an exercise in one of its cases. Raises BadFile, UsageError."""
    return teaching.answers_in_lab(
        name, case, describe(Lab(), ClassLabSpec.of(record).settings), record.courses
    )


def title(record: ClassRecord, name: str) -> str:
    """Return the title of an exercise or a day, or else its name."""
    if day_title := teaching.day_title(name):
        return day_title
    found = outline(record, name)
    return found.title if found else name


def outline(record: ClassRecord, name: str) -> teaching.ExerciseOutline | None:
    """Return an exercise's title and what its checks expect, for the teacher's table.

    Returns None if the exercise or the class's lab file cannot be read, because the grades can be shown
    without them.
    """
    try:
        return _outline(name, ClassLabSpec.of(record).settings, record.courses)
    except LabError:
        return None


@functools.lru_cache  # the teacher's page asks for every student, every two seconds
def _outline(name: str, settings: LabSettings, courses: tuple[Path, ...]) -> teaching.ExerciseOutline | None:
    return teaching.outline(name, describe(Lab(), settings), courses)
