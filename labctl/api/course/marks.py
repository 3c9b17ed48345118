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
    """Group the results of an exercise's checks by task, and give each task its state and its problems."""
    deferred_proofs = _deferred_proofs(exercise, checks)
    all_passed = all(check.status is CheckStatus.PASSED for check in checks)
    tasks = []
    already_shown: set[str] = set()
    for number, task in enumerate(exercise.tasks, start=1):
        task_checks = [check for check in checks if check.task == number]
        deciding = _deciding_results(exercise, number, checks)
        status = _worst_status(deciding)
        state: results.TaskState = "done"
        if status == "failed":
            # A check with a `cause` fails only as a consequence of another check. The failure of another
            # task's check is shown there.
            is_wrong = any(check.failed and not check.cause for check in task_checks)
            state = "failed" if is_wrong else "blocked"
        elif status == "skipped":
            # The task is ready if all that is left of it are proofs that a full grading would run.
            skipped = {check.id for check in deciding if check.status is CheckStatus.SKIPPED}
            state = "ready" if skipped <= deferred_proofs else "blocked"
        elif status is None and not all_passed:  # a task without checks is done only with the whole exercise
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


def _deciding_results(exercise: Exercise, task: int, checks: Sequence[PointResult]) -> list[PointResult]:
    """Return the results on which a task's tick depends.

    These are the results of its checks, and of any proof during which one of its checks has failed, e.g. on
    another node or after a reboot.
    """
    ids = {check.id for check in exercise.checks_of(task)}
    return [check for check in checks if check.id in ids or check.failed_again & ids]


def _worst_status(checks: Sequence[PointResult]) -> results.Status | None:
    """Return the worst status among these checks, or None if there are no checks."""
    for status in PRECEDENCE:
        if any(check.status.value == status for check in checks):
            return status
    return None


def _deferred_proofs(exercise: Exercise, checks: Sequence[PointResult]) -> set[str]:
    """Return the ids of the skipped proofs that a full grading would run.

    A proof is a check that disturbs the lab. It can run if each check that it depends on has passed, or is an
    earlier proof that can run.
    """
    unpassed = {check.id for check in checks if check.status is not CheckStatus.PASSED}
    runnable_proofs: set[str] = set()
    for check in exercise.checks:
        if isinstance(check, Proof):
            repeated_checks = check.checks  # the proof runs these again after its disturbance
            unpassed_dependencies = unpassed.intersection([*check.requires, *repeated_checks])
            if unpassed_dependencies <= runnable_proofs:
                runnable_proofs.add(check.id)
    skipped = {check.id for check in checks if check.status is CheckStatus.SKIPPED}
    return runnable_proofs & skipped


def _problems(checks: Sequence[PointResult], already_shown: set[str]) -> list[results.Problem]:
    """Return a problem for each failed check that is not a consequence of another, with its nodes merged.

    already_shown: the texts that earlier problems show: reports from the cluster, leads (possible causes) and
    advice. These are not repeated, and this function adds the new ones to the set.
    """
    failures_by_id: dict[str, list[PointResult]] = {}
    for check in checks:
        if check.failed and not check.cause:
            failures_by_id.setdefault(check.id, []).append(check)
    problems = []
    for check_id, node_failures in failures_by_id.items():
        reports = [report for report in findings.reports(node_failures) if report not in already_shown]
        lead = _first_new([result.lead for result in node_failures], already_shown)
        advice = _first_new([result.advice for result in node_failures], already_shown)
        already_shown.update(reports, filter(None, [lead, advice]))
        problem = results.Problem(
            id=check_id,
            nodes=[result.node for result in node_failures if result.node],
            expected=node_failures[0].expected or node_failures[0].message,
            found=[*findings.merged(node_failures), *reports],
            lead=lead,
            advice=advice,
            hint=node_failures[0].hint,
        )
        problems.append(problem)
    return problems


def _first_new(texts: Sequence[str], already_shown: set[str]) -> str | None:
    return next((text for text in texts if text and text not in already_shown), None)
