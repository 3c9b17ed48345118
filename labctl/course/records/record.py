"""A student's result in each exercise, as a function of their attempts."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence

from pydantic import Field

from labctl.course.records.attempts import Count, ExerciseAttempt, Failure, HelpUsed, best_pass
from labctl.labfile.sections import Frozen


class ExerciseRecord(Frozen):
    """The summary of all attempts at one exercise. The fields' names are keys of exports.

    Older versions stored only this (labctl.course.records.older_records). Times are UTC in ISO 8601, or "".

    The latest attempt:
    started: when it was started, or reopened.
    finished: when `finish` has ended it.
    shown, helped: its number of hints, and whether it used the reference solution.
    failing: its failing checks, by id.
    ready: its quick checks pass, but it has no pass yet.

    The grade:
    passed: the time of the pass that counts.
    hints, solved: the help before that pass; without one, the help of the latest attempt.

    All attempts:
    all_hints, solves: the number of hints, and of attempts that used the solution.
    checks: the number of gradings.
    right, wrong: the numbers of checks that passed and failed in the last grading.
    updated: the last start, hint, solution or grading.
    """

    started: str = ""
    passed: str = ""
    finished: str = ""
    hints: Count = 0
    solved: bool = False
    shown: Count = 0
    helped: bool = False
    checks: Count = 0
    right: Count = 0
    wrong: Count = 0
    failing: Mapping[str, Failure] = Field(default_factory=dict)
    solves: Count = 0
    updated: str = ""
    all_hints: Count = 0
    ready: bool = False


def summaries(attempts: Iterable[ExerciseAttempt]) -> dict[str, ExerciseRecord]:
    """Return the summary of each exercise that has an attempt."""
    by_exercise: dict[str, list[ExerciseAttempt]] = {}
    for attempt in attempts:
        by_exercise.setdefault(attempt.exercise, []).append(attempt)
    return {exercise: summary(of_exercise) for exercise, of_exercise in by_exercise.items()}


def summary(attempts: Sequence[ExerciseAttempt]) -> ExerciseRecord:
    """Summarize the attempts at one exercise."""
    if not attempts:
        return ExerciseRecord()
    latest = attempts[-1]
    passed = best_pass(attempts)
    help_of_grade = passed.help if passed else latest.help
    # Help that was taken over from an attempt which a reset of its day has deleted is in no `new_help`.
    total = total_help(attempts).at_least(latest.help).at_least(help_of_grade)
    gradings = [attempt.grading for attempt in reversed(attempts) if attempt.grading]
    grading = max(gradings, key=lambda grading: grading.time, default=None)
    return ExerciseRecord(
        started=_in_seconds(latest.opened),
        finished=_in_seconds(latest.ended) if latest.finished else "",
        shown=latest.help.hints,
        helped=bool(latest.help.solutions),
        failing={
            name: Failure(since=_in_seconds(failure.since), task=failure.task)
            for name, failure in latest.failing.items()
        },
        ready=latest.ready and not latest.passed,
        passed=_in_seconds(passed.time) if passed else "",
        hints=help_of_grade.hints,
        solved=bool(help_of_grade.solutions),
        all_hints=total.hints,
        solves=total.solutions,
        checks=sum(attempt.checks for attempt in attempts),
        right=grading.right if grading else 0,
        wrong=grading.wrong if grading else 0,
        updated=_in_seconds(max(attempt.updated for attempt in attempts)),
    )


def total_help(attempts: Sequence[ExerciseAttempt]) -> HelpUsed:
    return HelpUsed(
        hints=sum(attempt.new_help.hints for attempt in attempts),
        solutions=sum(attempt.new_help.solutions for attempt in attempts),
    )


def current_attempt(attempts: Sequence[ExerciseAttempt]) -> ExerciseAttempt | None:
    """Return the attempt that the student is at: the one opened last, unless `finish` has ended it."""
    latest = attempts[-1] if attempts else None
    return latest if latest and latest.started and not latest.finished else None


def has_passed_since(attempts: Iterable[ExerciseAttempt], exercise: str, time: str) -> bool:
    passes = [attempt.passed for attempt in attempts if attempt.exercise == exercise and attempt.passed]
    return any(passed.time >= time for passed in passes)


def _in_seconds(time: str) -> str:
    """Remove the milliseconds from a time in ISO 8601."""
    return re.sub(r"\.\d+", "", time)
