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
    """Grade the lab as it is now, without waiting and without proofs (the checks that disturb the lab).

    No pass is recorded. The student's record notes only which checks fail, or that none does.
    """
    if refusal := _refusal_if_preparation_lost(lab, exercise):  # e.g. a reboot has undone a prepared fault
        return refusal
    notes: list[str] = []
    with connected(lab) as env:
        checks = grade(env, exercise, proofs=False, wait=False, warn=notes.append)
    course_progress = load_record(lab)
    require_active(lab, course_progress, exercise)
    _remember_solved_checks(lab, exercise, checks)
    stored = course_progress.of(exercise.id)
    stored_fields = {"failing": stored.failing, "ready": stored.ready}
    if _remaining_work_fields(stored, checks) != stored_fields:  # write the record only if it changes
        _change_record(lab, exercise, lambda latest: _remaining_work_fields(latest, checks))
    task_marks = marks.of_checks(env, exercise, checks)
    return convert.grade(lab.name, exercise.id, checks, marks=task_marks, notes=notes)


def check(lab: LabHandle, exercise: Exercise, *, proofs: bool) -> Grade:
    """Grade the exercise once the lab is stable, and record the grade.

    A grade that could not be judged has no marks, and is not recorded.
    proofs: also run the checks that disturb the lab, such as a reboot.
    """
    # Finish what must follow a boot, in case the command that started the lab was interrupted.
    resuming.after_boot(lab, exercise)
    if refusal := _refusal_if_preparation_lost(lab, exercise):
        return refusal
    notes: list[str] = []
    with internal_failures.watching(lab.paths) as watch, connected(lab) as env:
        checks = grade(env, exercise, proofs=proofs, say=lab.context.say, warn=notes.append)
        failure_messages = [point.message for point in checks if point.failed]
        constraint_notes = (
            ineffective_constraints_on(env.node(exercise.workplace)) if failure_messages else []
        )
    if internal_failure := watch.failure():
        # labctl itself has failed, so that failure replaces all results.
        return convert.grade(lab.name, exercise.id, after_internal_failure((), internal_failure))
    if any(point.not_judged for point in checks):
        return convert.grade(lab.name, exercise.id, checks)
    # Point out the constraints that have no effect, unless a failed check already does.
    notes += [note for note in constraint_notes if not any(note in message for message in failure_messages)]
    task_marks = marks.of_checks(env, exercise, checks)
    result = convert.grade(lab.name, exercise.id, checks, marks=task_marks, notes=notes)
    _record_grade(lab, exercise, result, checks)
    _remember_solved_checks(lab, exercise, checks)
    return result


def _record_grade(lab: LabHandle, exercise: Exercise, result: Grade, checks: Sequence[PointResult]) -> None:
    """Store a grade in the exercise's record, or warn that the disk is full."""

    def record_changes(history: ExerciseRecord) -> dict[str, object]:
        changes = record.changes_after_grading(
            history, right=result.passed, wrong=result.failed, done=result.done
        )
        return changes | _remaining_work_fields(history.model_copy(update=changes), checks)

    is_recorded = _change_record(lab, exercise, record_changes)
    if not is_recorded:
        lab.context.warn(
            Text(
                "The disk is full, so this grade was not recorded. Delete large files on the nodes, or"
                " discard your work with `{reset}`.",
                reset=f"labctl exercise {exercise.id} --reset{lab.flag}",
            )
        )


def _refusal_if_preparation_lost(lab: LabHandle, exercise: Exercise) -> Grade | None:
    """Return a grade without a verdict if the nodes have lost the exercise's preparation; else None."""
    loss = preparation.why_lost(lab.paths, exercise)
    return convert.grade(lab.name, exercise.id, [not_judged("preparation", None, loss)]) if loss else None


def _remember_solved_checks(lab: LabHandle, exercise: Exercise, checks: Sequence[PointResult]) -> None:
    with suppress_full_disk():
        preparation.record_grade(lab.paths, exercise, checks)


def _remaining_work_fields(history: ExerciseRecord, checks: Sequence[PointResult]) -> dict[str, object]:
    """Return the record's fields `failing` and `ready`, which tell a teacher what is left to do.

    `failing` has the failed checks that are not a consequence of another one. `ready` means that all checks
    were judged and none is failing, but the attempt has no pass yet.
    history: the exercise's record so far.
    """
    failed = {result.id: result.task for result in checks if result.failed and not result.cause}
    skipped = {result.id for result in checks if result.status is CheckStatus.SKIPPED}
    is_judged = not any(result.not_judged for result in checks)
    return {
        "failing": record.failing_checks(history, failed, skipped),
        "ready": is_judged and not failed and record.is_unfinished(history),
    }


def _change_record(
    lab: LabHandle, exercise: Exercise, how: Callable[[ExerciseRecord], dict[str, object]]
) -> bool:
    """Change the exercise's record, and return True; or False if the disk is full.

    how: gets the exercise's current record, and returns the fields to change.
    """

    def changed(course_progress: CourseProgress) -> CourseProgress:
        require_active(lab, course_progress, exercise)
        return course_progress.with_record(exercise.id, **how(course_progress.of(exercise.id)))

    with suppress_full_disk():
        progress.change(lab.paths, changed)
        return True
    return False
