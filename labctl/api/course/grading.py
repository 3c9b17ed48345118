"""Grades the active exercise and records the grade."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from labctl.api.common import resuming
from labctl.api.common.exercise_env import connected
from labctl.api.common.handle import LabHandle
from labctl.api.course import convert, marks
from labctl.api.course.results import Grade
from labctl.api.course.selection import load_record, require_active
from labctl.base import internal_failures
from labctl.base.errors import suppress_full_disk
from labctl.base.text import Text
from labctl.course import preparation
from labctl.course.checks.fact_checks import PointResult
from labctl.course.checks.scheduler_checks import ineffective_constraints_on
from labctl.course.files.exercise import Exercise
from labctl.course.grade import grade
from labctl.course.records import progress, record
from labctl.course.records.progress import CourseProgress
from labctl.course.records.record import ExerciseRecord
from labctl.diagnose.checks.result import CheckStatus, after_internal_failure, not_judged


def preview(lab: LabHandle, exercise: Exercise) -> Grade:
    """Grade once, without proofs or waiting. It records only which checks fail, or that none does."""
    if refusal := _refusal_if_preparation_lost(lab, exercise):
        return refusal
    notes: list[str] = []
    with connected(lab) as env:
        checks = grade(env, exercise, proofs=False, wait=False, warn=notes.append)
    known = load_record(lab)
    require_active(lab, known, exercise)
    _record_solved(lab, exercise, checks)
    history = known.of(exercise.id)
    if _open_work(history, checks) != {"failing": history.failing, "ready": history.ready}:
        _change_record(lab, exercise, lambda now: _open_work(now, checks))
    tasks = marks.of_checks(env, exercise, checks)
    return convert.grade(lab.name, exercise.id, checks, marks=tasks, notes=notes)


def check(lab: LabHandle, exercise: Exercise, *, proofs: bool) -> Grade:
    """Grade the exercise once the lab is stable, and record the grade.

    A grade that could not be judged has no marks, and is not recorded.
    """
    resuming.after_boot(lab, exercise)  # the command that started the lab may have been interrupted
    if refusal := _refusal_if_preparation_lost(lab, exercise):
        return refusal
    notes: list[str] = []
    with internal_failures.watching(lab.paths) as watch, connected(lab) as env:
        checks = grade(env, exercise, proofs=proofs, say=lab.context.say, warn=notes.append)
        failed = [point.message for point in checks if point.failed]
        constraints = ineffective_constraints_on(env.node(exercise.workplace)) if failed else []
    if failure := watch.failure():
        return convert.grade(lab.name, exercise.id, after_internal_failure((), failure))
    if any(point.not_judged for point in checks):
        return convert.grade(lab.name, exercise.id, checks)
    notes += [note for note in constraints if not any(note in message for message in failed)]
    tasks = marks.of_checks(env, exercise, checks)
    result = convert.grade(lab.name, exercise.id, checks, marks=tasks, notes=notes)

    def graded(history: ExerciseRecord) -> dict[str, object]:
        changes = record.changes_after_grading(
            history, right=result.passed, wrong=result.failed, done=result.done
        )
        return changes | _open_work(history.model_copy(update=changes), checks)

    if not _change_record(lab, exercise, graded):
        lab.context.warn(
            Text(
                "The disk is full, so this grade was not recorded. Delete large files on the nodes, or"
                " discard your work with `{reset}`.",
                reset=f"labctl exercise {exercise.id} --reset{lab.flag}",
            )
        )
    _record_solved(lab, exercise, checks)
    return result


def _refusal_if_preparation_lost(lab: LabHandle, exercise: Exercise) -> Grade | None:
    """Return a grade without a verdict if the nodes have lost the exercise's preparation; else None."""
    loss = preparation.loss(lab.paths, exercise)
    return convert.grade(lab.name, exercise.id, [not_judged("preparation", None, loss)]) if loss else None


def _record_solved(lab: LabHandle, exercise: Exercise, checks: Sequence[PointResult]) -> None:
    with suppress_full_disk():
        preparation.record_grade(lab.paths, exercise, checks)


def _open_work(history: ExerciseRecord, checks: Sequence[PointResult]) -> dict[str, object]:
    """Return the record's fields `failing` and `ready`, which tell a teacher what is left to do."""
    failed = {point.id: point.task for point in checks if point.failed and not point.cause}
    skipped = {point.id for point in checks if point.status is CheckStatus.SKIPPED}
    is_judged = not any(point.not_judged for point in checks)
    return {
        "failing": record.failing(history, failed, skipped),
        "ready": is_judged and not failed and record.is_unfinished(history),
    }


def _change_record(
    lab: LabHandle, exercise: Exercise, how: Callable[[ExerciseRecord], dict[str, object]]
) -> bool:
    """Change the exercise's record. Returns False if the disk is full."""

    def changed(known: CourseProgress) -> CourseProgress:
        require_active(lab, known, exercise)
        return known.with_record(exercise.id, **how(known.of(exercise.id)))

    with suppress_full_disk():
        progress.change(lab.paths, changed)
        return True
    return False
