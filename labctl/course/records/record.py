"""A student's record of one exercise, and how starting, help and grading change it.

The functions `changes_*` return new values for some fields, which CourseProgress.with_record() applies.
"""

from __future__ import annotations

import datetime as dt
from collections.abc import Collection, Mapping
from typing import Annotated, Protocol

from pydantic import ConfigDict, Field

from labctl.base.result_model import Result
from labctl.labfile.sections import Frozen

Count = Annotated[int, Field(ge=0)]


class Failure(Result):
    """A check that has been failing since this time, without a pass in between."""

    model_config = ConfigDict(json_schema_serialization_defaults_required=True)

    since: str
    task: int | None = None


class ExerciseRecord(Frozen):
    """What a student has done in one exercise. The fields' names are keys of stored files and exports.

    Times are UTC in ISO 8601, or "" for never:
    started: the start of the current attempt.
    passed: the pass that counts. It is the first one, unless only a later one did without the solution.
    finished: when the current attempt was ended.
    updated: the last change of this record.

    Help, which means hints and the reference solution:
    shown, helped: the number of hints shown in the current attempt, and whether it used the solution.
    hints, solved: the same for the attempt whose pass counts, or else for the last attempt.
    all_hints, solves: the hints of all attempts, and the number of attempts that used the solution. Read them
    with hints_used() and solutions_used().

    Grading:
    checks: the number of gradings.
    right, wrong: the numbers of checks that passed and failed in the last grading.
    failing: the checks that fail in the current attempt, by id.
    ready: the quick checks passed at their last evaluation, and the current attempt has no pass yet.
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


class AttemptTimes(Protocol):
    """The times of an ExerciseRecord, or of its entry in an export."""

    @property
    def started(self) -> str: ...
    @property
    def passed(self) -> str: ...


def now() -> str:
    return dt.datetime.now(dt.UTC).isoformat(timespec="seconds")


def is_unfinished(record: AttemptTimes) -> bool:
    """Whether the last attempt has started and has no pass. An earlier attempt's pass does not count."""
    return record.passed < record.started  # times in ISO 8601; "" (never) sorts first


def hints_used(record: ExerciseRecord) -> int:
    """Return the number of hints in all attempts. Older versions counted only those of single attempts."""
    return max(record.all_hints, record.hints, record.shown)


def solutions_used(record: ExerciseRecord) -> int:
    """Return the number of attempts that used the solution. The first release stored only `solved`."""
    return max(record.solves, int(record.solved))


def _help_totals(record: ExerciseRecord) -> dict[str, object]:
    """Return the fields that count the help of all attempts.

    A record of an older labctl lacks these totals, and they are derived from its counts for a single attempt.
    A change that overwrites those counts must therefore store the totals.
    """
    return {"all_hints": hints_used(record), "solves": solutions_used(record)}


def _help_of_attempt(record: ExerciseRecord, *, hints_shown: int, used_solution: bool) -> dict[str, object]:
    """Return the fields that store the help of the current attempt.

    `shown` and `helped` always describe the current attempt. `hints` and `solved` do so only until the
    exercise is passed; then they keep describing the attempt that passed.
    """
    fields: dict[str, object] = {"shown": hints_shown, "helped": used_solution}
    if not record.passed:
        fields |= {"hints": hints_shown, "solved": used_solution}
    return fields


def changes_at_start(record: ExerciseRecord) -> dict[str, object]:
    """Return the fields that change when a new attempt starts. It has had no hints and no solution yet."""
    return {
        "started": now(),
        "updated": now(),
        "finished": "",
        "failing": {},
        "ready": False,  # no quick check has passed yet
        **_help_totals(record),  # the help of earlier attempts still counts
        **_help_of_attempt(record, hints_shown=0, used_solution=False),
    }


def changes_at_reopening(record: ExerciseRecord, *, shown: int, used_solution: bool) -> dict[str, object]:
    """Return the fields that change when a student returns to a saved attempt.

    shown: the number of hints that the saved attempt has had.
    used_solution: whether it has used the solution.
    The student has also seen the help of their latest attempt, so the greater amount of help counts.
    """
    return changes_at_start(record) | _help_of_attempt(
        record, hints_shown=max(shown, record.shown), used_solution=used_solution or record.helped
    )


def changes_after_help(
    record: ExerciseRecord, *, hints: int | None = None, solved: bool | None = None
) -> dict[str, object]:
    """Return the fields that change when the student gets a hint or the solution.

    hints: the number of hints that the current attempt has had now.
    solved: whether that attempt has used the solution.
    For both, None keeps the record's value.
    """
    hints_shown = record.shown if hints is None else hints
    used_solution = record.helped if solved is None else solved
    new_hints = max(0, hints_shown - record.shown)
    is_first_use_of_solution = used_solution and not record.helped
    return {
        **_help_of_attempt(record, hints_shown=hints_shown, used_solution=used_solution),
        "solves": record.solves + int(is_first_use_of_solution),  # the attempts that used the solution
        "all_hints": hints_used(record) + new_hints,  # the hints of all attempts
        "updated": now(),
    }


def changes_after_grading(record: ExerciseRecord, *, right: int, wrong: int, done: bool) -> dict[str, object]:
    """Return the fields that change when an attempt is graded.

    right, wrong: the numbers of checks that passed and failed.
    done: the attempt has passed.
    """
    grading_count = record.checks + 1
    changes: dict[str, object] = {"checks": grading_count, "updated": now()}
    # A quick check skips some checks. After a pass, its lower count must not replace the full grading's.
    is_quick_check_after_pass = record.passed and not wrong and right < record.right
    if not is_quick_check_after_pass:
        changes |= {"right": right, "wrong": wrong}
    # The first pass counts. Only a pass without the solution replaces one that used it.
    earlier_pass_used_solution = record.solved
    attempt_used_solution = record.helped
    is_better_pass = not record.passed or (earlier_pass_used_solution and not attempt_used_solution)
    if done and is_better_pass:
        changes |= {"passed": now(), "hints": record.shown, "solved": record.helped, **_help_totals(record)}
    return changes


def failing_checks(
    record: ExerciseRecord, failed: Mapping[str, int | None], skipped: Collection[str]
) -> dict[str, Failure]:
    """Return the checks that are failing now, each with the time since which it has been failing.

    A check that was failing before keeps its time if it has failed again or was skipped.
    failed: the ids of the checks that have just failed, each with the number of its task.
    skipped: the ids of those that were skipped.
    """
    kept = {name: failure for name, failure in record.failing.items() if name in failed or name in skipped}
    return {name: Failure(since=now(), task=task) for name, task in failed.items()} | kept


def better_record(first: ExerciseRecord, second: ExerciseRecord) -> ExerciseRecord:
    """Of two records of one exercise, return the one with the better pass, or else the one started later."""
    return max(first, second, key=lambda record: (_rank_of_pass(record), record.started))


def merged_copies(first: ExerciseRecord, second: ExerciseRecord) -> ExerciseRecord:
    """Merge two copies of one record, e.g. from the gateway and from a student's instance.

    The current attempt comes from the copy that was started or updated last; in a tie, from `first`. The
    better pass and the higher totals of help are kept.
    """
    latest = max(first, second, key=lambda record: (record.started, record.updated))
    best = max(latest, first, second, key=_rank_of_pass)  # `latest` is listed first, so that it wins a tie
    changes = best.model_dump(include={"passed", "hints", "solved"})  # the time of the pass, and its help
    changes["solves"] = max(first.solves, second.solves)
    changes["all_hints"] = max(first.all_hints, second.all_hints)
    return latest.model_copy(update=changes)


def _rank_of_pass(record: ExerciseRecord) -> int:
    """Return 0 without a pass, 1 for a pass that used the solution, and 2 for one that did not."""
    if not record.passed:
        return 0
    return 1 if record.solved else 2
