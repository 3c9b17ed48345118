"""Loads a lab's progress and the exercises that it refers to."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path

from labctl.api.common import recovery
from labctl.api.common.handle import LabHandle
from labctl.api.course import other_labs
from labctl.base.context import Context
from labctl.base.errors import LabError, UsageError, suppress_full_disk
from labctl.base.text import Text
from labctl.course import catalog, migration
from labctl.course.files import sizes
from labctl.course.files.exercise import Exercise
from labctl.course.records import progress
from labctl.course.records.progress import CourseProgress


def load_record(lab: LabHandle, student: str = "") -> CourseProgress:
    """Load a student's progress in a lab, after migrating older formats. Raises UsageError, BadFile.

    The lab need not exist. student: by default the owner of the active exercise.
    """
    recovery.recover(lab)
    with suppress_full_disk():  # on a full disk, the record is read in its old format
        migration.migrate(lab.paths)
    return progress.load(lab.paths, student)


def student_of(lab: LabHandle) -> str:
    """Return the student whose record the caller sees in this lab, even if another's exercise is active."""
    return progress.student_of(load_record(lab))


def load_catalog(
    context: Context, directories: Sequence[Path], only: Iterable[str] = (), *, strict: bool = False
) -> catalog.Catalog:
    """Load the built-in exercises and those in a teacher's directories.

    only: the names that the caller needs. If all are exercise ids, other built-in exercises are not read.
    strict: raise BadFile for a teacher's invalid file, instead of skipping it with a warning.
    """
    known_variables = None
    if directories:  # only a teacher's exercises need a check of their variables; tests cover the others
        from labctl.api.common.exercise_env import variable_names

        known_variables = variable_names()
    course = catalog.load(directories, variables=known_variables, only=set(filter(None, only)))
    if strict and course.broken:
        raise catalog.bad_course(course.broken)
    for mistake in course.broken:
        context.warn(mistake.message)
    return course


def directories_for(given: Sequence[Path], record: CourseProgress) -> Sequence[Path]:
    """Return the given course directories, or else those with which the last exercise was started."""
    return given or [Path(folder) for folder in record.folders]


def active_id(lab: LabHandle, record: CourseProgress) -> str:
    """Return the id of the active exercise. Raises UsageError if there is none.

    If the student has one in another lab, the error names that lab.
    """
    if record.active:
        return record.active
    lab.require_exists()
    details = Text("`labctl exercise list` shows all exercises.")
    fix = f"labctl exercise path{lab.flag}"  # continues the beginners' path
    for other, state in other_labs.states(lab):
        # belongs_to() alone would also accept a lab without an owner.
        if state.active and state.owner and state.belongs_to(record.student):
            details = Text("Your exercise {id} is active in lab {lab}.", id=state.active, lab=other.name)
            fix = f"labctl exercise {state.active} --lab {other.name}"
    raise UsageError(
        Text("No exercise is active in lab {lab}.", lab=lab.name),
        details=details,
        fix=fix,
        code="exercise.none_active",
    )


def find_started(
    lab: LabHandle, directories: Sequence[Path], record: CourseProgress, name: str | None = None
) -> Exercise:
    """Return an exercise, by default the active one, in the variant ("case") that was last started here."""
    name = name or active_id(lab, record)
    course = load_catalog(lab.context, directories_for(directories, record), only=[name])
    return course.find_started(name, record, lab.description())


def find_previous(lab: LabHandle, directories: Sequence[Path], record: CourseProgress) -> Exercise | None:
    """Return the active exercise, to clean up after it. It is None if there is none, or its file is gone."""
    if not record.active:
        return None
    try:
        course = catalog.load(directories_for(directories, record), only=[record.active])
        return sizes.fitted(course.find(record.active), lab.description())
    except LabError:
        return None


def require_active(lab: LabHandle, record: CourseProgress, exercise: Exercise, started: str = "") -> None:
    """Raise UsageError if another caller has ended the exercise, or the attempt with this start."""
    if record.active != exercise.id or started not in ("", record.attempt.started):
        raise UsageError(
            Text("Exercise {id} is no longer active, so this grade is not recorded.", id=exercise.id),
            fix=f"labctl exercise {exercise.id}{lab.flag}",
            code="exercise.no_longer_active",
        )
