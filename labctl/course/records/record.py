"""The history of one exercise, and how starting, help and grading change it."""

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
    """Times are UTC in ISO 8601, or "".

    hints, solved: the help used in the attempt that passed, or else in the last one.
    shown, helped: the help used in the current attempt.
    checks: the number of gradings.  right, wrong: passed and failed checks of the last grading.
    failing: by check id, in the current attempt.  solves: the attempts that used the solution.
    updated: the last change of this record.
    all_hints: the hints of all attempts; see hints_used().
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
    # Stored only if they are set, so that older versions read a record without them.
    all_hints: Count = Field(default=0, exclude_if=lambda count: not count)
    ready: bool = Field(default=False, exclude_if=lambda ready: not ready)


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
    return record.passed < record.started


def hints_used(record: ExerciseRecord) -> int:
    """The number of hints in all attempts. Older versions counted only those of single attempts."""
    return max(record.all_hints, record.hints, record.shown)


def solutions_used(record: ExerciseRecord) -> int:
    """The number of attempts that used the solution. The first release stored only `solved`."""
    return max(record.solves, int(record.solved))


def _help_used(record: ExerciseRecord) -> dict[str, object]:
    """The totals, which must be stored before the values of an attempt are replaced."""
    return {"all_hints": hints_used(record), "solves": solutions_used(record)}


def started(record: ExerciseRecord) -> dict[str, object]:
    """The fields that change when an attempt starts."""
    again = {"started": now(), "updated": now(), "finished": "", "shown": 0, "helped": False, "failing": {}}
    again |= {"ready": False, **_help_used(record)}
    return again if record.passed else again | {"hints": 0, "solved": False}


def reopened(record: ExerciseRecord, *, shown: int, used_solution: bool) -> dict[str, object]:
    """The fields that change when an attempt with this help continues. The last one's help counts, too."""
    shown, used_solution = max(shown, record.shown), used_solution or record.helped
    again = started(record) | {"shown": shown, "helped": used_solution}
    return again if record.passed else again | {"hints": shown, "solved": used_solution}


def helped(
    record: ExerciseRecord, *, hints: int | None = None, solved: bool | None = None
) -> dict[str, object]:
    """The fields that change when a hint or the solution is shown."""
    shown = record.shown if hints is None else hints
    ran = record.helped if solved is None else solved
    solves = record.solves + (ran and not record.helped)
    changes: dict[str, object] = {"shown": shown, "helped": ran, "solves": solves, "updated": now()}
    changes["all_hints"] = hints_used(record) + max(0, shown - record.shown)
    return changes if record.passed else changes | {"hints": shown, "solved": ran}


def graded(record: ExerciseRecord, *, right: int, wrong: int, done: bool) -> dict[str, object]:
    """The fields that change with a grading. Passing without the solution replaces passing with it."""
    changes: dict[str, object] = {"checks": record.checks + 1, "updated": now()}
    if wrong or right >= record.right or not record.passed:  # otherwise it only skipped the proofs
        changes |= {"right": right, "wrong": wrong}
    if done and (not record.passed or (record.solved and not record.helped)):
        changes |= {"passed": now(), "hints": record.shown, "solved": record.helped, **_help_used(record)}
    return changes


def failing(
    record: ExerciseRecord, failed: Mapping[str, int | None], skipped: Collection[str]
) -> dict[str, Failure]:
    """The failures after an evaluation. failed: each check's task. A skipped check keeps its entry."""
    kept = {name: failure for name, failure in record.failing.items() if name in failed or name in skipped}
    return {name: Failure(since=now(), task=task) for name, task in failed.items()} | kept


def better(first: ExerciseRecord, second: ExerciseRecord) -> ExerciseRecord:
    """Of two records of one exercise: the passed one, the one without the solution, else the later one."""
    return max(
        first,
        second,
        key=lambda record: (bool(record.passed), bool(record.passed) > record.solved, record.started),
    )


def continued(first: ExerciseRecord, second: ExerciseRecord) -> ExerciseRecord:
    """Of two copies of one record: the one that changed last, or else the first, with the better pass."""
    latest = max(first, second, key=lambda record: (record.started, record.updated))
    best = max(
        latest, first, second, key=lambda record: (bool(record.passed), bool(record.passed) > record.solved)
    )
    changes = best.model_dump(include={"passed", "hints", "solved"})
    changes["solves"] = max(first.solves, second.solves)
    changes["all_hints"] = max(first.all_hints, second.all_hints)
    return latest.model_copy(update=changes)
