"""Turns the results of an exercise's checks into one mark for each task."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.api.course import results
from labctl.course.checks import findings
from labctl.course.checks.fact_checks import PointResult
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import Proof
from labctl.course.files.exercise import Exercise
from labctl.diagnose.checks.result import CheckStatus

PRECEDENCE: tuple[results.Status, ...] = ("failed", "skipped", "passed")


def of_checks(env: ExerciseEnv, exercise: Exercise, checks: Sequence[PointResult]) -> results.Marks:
    deferred = _deferred_proofs(exercise, checks)
    complete = all(check.status is CheckStatus.PASSED for check in checks)
    tasks = []
    already_shown: set[str] = set()
    for number, task in enumerate(exercise.tasks, start=1):
        task_checks = [check for check in checks if check.task == number]
        status = next(
            (
                candidate
                for candidate in PRECEDENCE
                if any(result.status.value == candidate for result in task_checks)
            ),
            None,
        )
        state: results.TaskState = "done"
        if status == "failed":
            is_wrong = any(result.failed and not result.cause for result in task_checks)
            state = "failed" if is_wrong else "blocked"
        elif status == "skipped":
            skipped = {result.id for result in task_checks if result.status is CheckStatus.SKIPPED}
            state = "ready" if skipped <= deferred else "blocked"
        elif status is None and not complete:
            state = "unchecked"
        text = env.fill_text(task.text)
        problems = _problems(task_checks, already_shown)
        tasks.append(
            results.TaskMark(number=number, text=text, status=status, state=state, problems=problems)
        )
    return results.Marks(
        exercise=exercise.id,
        ok=not any(check.failed for check in checks),
        done=sum(task.state == "done" for task in tasks),
        tasks=tasks,
        problems=_problems([check for check in checks if check.task is None], already_shown),
        points=[results.Point.model_validate(check, from_attributes=True) for check in checks],
    )


def _deferred_proofs(exercise: Exercise, checks: Sequence[PointResult]) -> set[str]:
    """Return the skipped proofs that wait for no failed check, so that a full grading would run them."""
    unpassed = {check.id for check in checks if check.status is not CheckStatus.PASSED}
    deferred: set[str] = set()
    for check in exercise.checks:
        if isinstance(check, Proof) and unpassed.intersection([*check.requires, *check.checks]) <= deferred:
            deferred.add(check.id)
    return deferred & {check.id for check in checks if check.status is CheckStatus.SKIPPED}


def _problems(checks: Sequence[PointResult], already_shown: set[str]) -> list[results.Problem]:
    """Return a problem for each failed check that is no consequence of another, with its nodes merged.

    already_shown: the reports, leads and advice of earlier problems. They are not repeated, and the new
    ones are added.
    """
    by_id: dict[str, list[PointResult]] = {}
    for check in checks:
        if check.failed and not check.cause:
            by_id.setdefault(check.id, []).append(check)
    problems = []
    for name, failed in by_id.items():
        reports = [report for report in findings.reports(failed) if report not in already_shown]
        lead = _first_new([result.lead for result in failed], already_shown)
        advice = _first_new([result.advice for result in failed], already_shown)
        already_shown.update(reports, filter(None, [lead, advice]))
        problem = results.Problem(
            id=name,
            nodes=[result.node for result in failed if result.node],
            expected=failed[0].expected or failed[0].message,
            found=[*findings.merged(failed), *reports],
            lead=lead,
            advice=advice,
            hint=failed[0].hint,
        )
        problems.append(problem)
    return problems


def _first_new(texts: Sequence[str], already_shown: set[str]) -> str | None:
    return next((text for text in texts if text and text not in already_shown), None)
