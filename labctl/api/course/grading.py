"""Grades the active exercise and records the grade."""

from __future__ import annotations

from labctl.api.course import convert
from labctl.api.course.environment import connected
from labctl.api.course.results import Grade
from labctl.api.course.selection import load_record, require_active
from labctl.api.handle import LabHandle
from labctl.course import progress
from labctl.course.exercise import Exercise
from labctl.course.grade import grade
from labctl.course.progress import CourseProgress
from labctl.course.scheduler_checks import ineffective_constraints_on
from labctl.errors import is_full
from labctl.text import Text


def preview(lab: LabHandle, exercise: Exercise) -> Grade:
    """Grade once, without proofs, waiting or recording."""
    with connected(lab) as env:
        checks = grade(env, exercise, proofs=False, wait=False)
    require_active(lab, load_record(lab), exercise)
    return convert.grade(lab.name, exercise.id, checks, marks=convert.marks(env, exercise, checks))


def check(lab: LabHandle, exercise: Exercise, *, proofs: bool) -> Grade:
    with connected(lab) as env:
        checks = grade(env, exercise, proofs=proofs, say=lab.context.say)
        failed = [one.message for one in checks if one.failed]
        constraints = ineffective_constraints_on(env.node(exercise.workplace)) if failed else []
    notes = [note for note in constraints if not any(note in message for message in failed)]
    marks = convert.marks(env, exercise, checks)
    result = convert.grade(lab.name, exercise.id, checks, marks=marks, notes=notes)
    _record(lab, exercise, result)
    return result


def _record(lab: LabHandle, exercise: Exercise, result: Grade) -> None:
    def graded(record: CourseProgress) -> CourseProgress:
        require_active(lab, record, exercise)
        history = record.of(exercise.id)
        changes = progress.graded(history, right=result.passed, wrong=result.failed, done=result.done)
        return record.with_record(exercise.id, **changes)

    try:
        progress.change(lab.paths, graded)
    except OSError as error:
        if not is_full(error):
            raise
        lab.context.warn(
            Text(
                "The disk is full, so this grade was not recorded. `{reset}` restarts the exercise and frees"
                " the space.",
                reset=f"labctl exercise {exercise.id} --reset{lab.flag}",
            )
        )
