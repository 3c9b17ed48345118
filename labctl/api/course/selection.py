"""Loads a lab's progress and the exercises that it refers to."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path

from labctl.api.handle import LabHandle
from labctl.context import Context
from labctl.course import cases, catalog, progress
from labctl.course.exercise import Exercise
from labctl.course.progress import CourseProgress
from labctl.errors import UsageError
from labctl.text import Text


def load_record(lab: LabHandle) -> CourseProgress:
    """The lab's progress. A damaged file is renamed, with a warning. Raises UsageError, BadFile."""

    def warn(path: Path) -> None:
        lab.context.warn(
            Text(
                "The progress file was damaged and has been moved to {path}. Progress starts over.", path=path
            )
        )

    return progress.load(lab.require_exists(), damaged=warn)


def load_catalog(context: Context, directories: Sequence[Path], only: Iterable[str] = ()) -> catalog.Catalog:
    """The exercises; a teacher's invalid files are skipped with a warning. only: see catalog.load()."""
    names = None
    if directories:  # the tests check the variables of the built-in exercises
        from labctl.api.course.environment import variable_names

        names = variable_names()
    course = catalog.load(directories, variables=names, only=set(filter(None, only)))
    for mistake in course.broken:
        context.warn(mistake.message)
    return course


def directories_for(given: Sequence[Path], record: CourseProgress) -> Sequence[Path]:
    """The given course directories, or else those with which the last exercise was started."""
    return given or [Path(folder) for folder in record.folders]


def active_id(lab: LabHandle, record: CourseProgress) -> str:
    """Raises UsageError if no exercise is active."""
    if not record.active:
        raise UsageError(
            Text("No exercise is active in lab {lab}.", lab=lab.name),
            details=Text("`labctl exercise list` shows all exercises."),
            fix=f"labctl exercise day1{lab.flag}",
            code="exercise.none_active",
        )
    return record.active


def find_started(
    lab: LabHandle, directories: Sequence[Path], record: CourseProgress, name: str | None = None
) -> Exercise:
    """An exercise (by default the active one), in the case in which it was last started."""
    name = name or active_id(lab, record)
    course = load_catalog(lab.context, directories_for(directories, record), only=[name])
    return cases.last_started(course.find(name), record)


def require_active(lab: LabHandle, record: CourseProgress, exercise: Exercise) -> None:
    """Raises UsageError if another caller has ended or replaced the exercise."""
    if record.active != exercise.id:
        raise UsageError(
            Text("Exercise {id} is no longer active, so this grade is not recorded.", id=exercise.id),
            fix=f"labctl exercise {exercise.id}{lab.flag}",
            code="exercise.no_longer_active",
        )
