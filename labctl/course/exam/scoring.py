"""Turns the results of a paper's checks into points."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence

from labctl.base.text import Text, abridged
from labctl.base.times import epoch, timestamp
from labctl.course.checks import findings
from labctl.course.checks.fact_checks import PointResult
from labctl.course.exam.model import Exam
from labctl.course.records.exam_record import (
    CheckLoss,
    ExamReview,
    ExamScore,
    Sitting,
    StoredText,
    TaskReview,
)
from labctl.diagnose.checks.result import CheckStatus

MAX_FINDINGS = 4
NOT_CHECKED = Text("not checked, because it depends on a check that failed")


def losses(paper: Exam, results: Sequence[PointResult]) -> Iterator[CheckLoss]:
    """Yield a loss for each check that did not pass on all of its nodes.

    A check with points also loses them if it was skipped. One without points is a loss only if it failed.
    """
    for task in paper.tasks:
        for check in task.checks:
            unpassed = [
                result
                for result in results
                if result.id == check.id and result.status is not CheckStatus.PASSED
            ]
            points = task.points.get(check.id, 0)
            if not unpassed:
                continue
            was_skipped = not unpassed[0].failed
            if was_skipped and not points:
                continue
            expected = unpassed[0].expected
            if check.id in task.at_boot:
                expected = Text("After the reboot: {expected}", expected=expected)
            reasons = findings.merged(unpassed) or [NOT_CHECKED]
            yield CheckLoss(
                check=check.id,
                points=points,
                expected=StoredText.of(expected),
                found=tuple(map(StoredText.of, abridged(reasons, MAX_FINDINGS))),
            )


def final_losses(paper: Exam, lost: Iterable[CheckLoss]) -> list[CheckLoss]:
    """Return the final list of losses, with one per check, and with each task's `counts_for` applied.

    `counts_for` maps a check without points to a check that pays for its failure. The loss is then listed
    under the paying check, with that check's points, unless the paying check has a loss already.
    """
    by_check: dict[str, CheckLoss] = {}
    for loss in lost:
        by_check.setdefault(loss.check, loss)
    for task in paper.tasks:
        for check, paying_check in task.counts_for.items():
            if check in by_check and paying_check not in by_check:
                update = {"check": paying_check, "points": task.points[paying_check]}
                by_check[paying_check] = by_check.pop(check).model_copy(update=update)
    return list(by_check.values())


def graded_sitting(sitting: Sitting, paper: Exam, lost: Sequence[CheckLoss], submitted: float) -> Sitting:
    """Return the sitting with its points and its verdict. submitted: seconds since the epoch."""
    failed = {loss.check for loss in lost}
    earned = {
        task.id: sum(points for check, points in task.points.items() if check not in failed)
        for task in paper.tasks
    }
    objectives = {}
    for name in paper.objectives:
        if tasks := [task for task in paper.tasks if task.objective == name]:
            objectives[name] = ExamScore(
                points=sum(earned[task.id] for task in tasks), total=sum(task.total for task in tasks)
            )
    imperfect_tasks = [task for task in paper.tasks if earned[task.id] < task.total]
    exercises_to_repeat = [exercise for task in imperfect_tasks for exercise in task.repeat]
    points = sum(earned.values())
    return sitting.model_copy(
        update={
            "submitted": timestamp(submitted),
            "late_minutes": max(0, int((submitted - epoch(sitting.ends)) // 60)),
            "points": points,
            "passed": points >= sitting.pass_mark,
            "objectives": objectives,
            "tasks": {task.id: ExamScore(points=earned[task.id], total=task.total) for task in paper.tasks},
            "repeat": list(dict.fromkeys(exercises_to_repeat)),
        }
    )


def review(
    sitting: Sitting, paper: Exam, lost: Sequence[CheckLoss], fill: Callable[[str], str]
) -> ExamReview:
    """Return the details of a result: each task's text, with the checks that lost points.

    fill: inserts the lab's variables into a text.
    """
    by_check = {loss.check: loss for loss in lost}
    return ExamReview(
        started=sitting.started,
        title=StoredText.of(paper.title.text),
        objectives={name: StoredText.of(title.text) for name, title in paper.objectives.items()},
        tasks=tuple(
            TaskReview(
                id=task.id,
                objective=task.objective,
                text=StoredText.of(fill(task.text.text)),
                repeat=task.repeat,
                losses=tuple(by_check[check.id] for check in task.checks if check.id in by_check),
            )
            for task in paper.tasks
        ),
    )
