"""How long a full `check` takes when a proof fails, beside the same exercise's passing one.

The failures are the exercises' near misses that begin with the solution.
"""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ci.benchmarks import bench_table
from ci.benchmarks.bench_subject import Subject
from labctl import Lab
from labctl.api.common.exercise_env import connected
from labctl.course import catalog
from labctl.course.files.check_types import Proof
from labctl.course.files.exercise import Exercise
from labctl.course.steps import run_steps

PARTS = (
    "day1/network", "day1/time", "day2/iscsi-target", "day2/acl", "day2/client-auth", "day2/resource-classes",
    "day3/apache", "day3/apache-second", "day3/tomcat", "day3/mariadb", "day3/postgresql", "day4/health",
    "day4/split-brain",
)  # fmt: skip
MAX_RATIO = 1.5


class TimedCheck(NamedTuple):
    """near_miss: its number in the exercise; 0 for the solution."""

    exercise: str
    near_miss: int
    seconds: float


def measure(
    subject: Subject, family: str, names: Sequence[str], *, near_misses: bool = True
) -> list[TimedCheck]:
    """Solve each exercise, and time its check. Only this checkout can make the near misses."""
    course, checks = catalog.load(), []
    with subject.own_lab():
        subject.on_lab("up", "--nodes", "4", "--family", family)
        for name in names:
            subject.on_lab("exercise", name, "--reset", "--no-save")
            subject.on_lab("solve")
            checks.append(_timed_check(subject, name, 0, fails=""))
            if near_misses:
                checks += _failing_checks(subject, course.find(name))
    return checks


def _failing_checks(subject: Subject, exercise: Exercise) -> Iterator[TimedCheck]:
    """Make the near misses in their order, because each builds on the lab that the last one has left."""
    proofs = {check.id for check in exercise.checks if isinstance(check, Proof)}
    misses = exercise.near_miss
    timed = [n for n, miss in enumerate(misses, start=1) if miss.after == "solution" and miss.fails in proofs]
    for number, miss in enumerate(misses[: max(timed)], start=1):
        with connected(Lab(subject.lab)) as env:
            run_steps(env, exercise, miss.steps)
        if number in timed:
            yield _timed_check(subject, exercise.id, number, fails=miss.fails)


def _timed_check(subject: Subject, exercise: str, near_miss: int, *, fails: str) -> TimedCheck:
    """Time `check`. Raises RuntimeError unless the proof `fails` fails, or with "" all checks pass."""
    began = time.monotonic()
    output = subject.labctl("check", "--lab", subject.lab, "--json", check=False).stdout
    timed = TimedCheck(exercise, near_miss, time.monotonic() - began)
    failed = {
        check["id"]: check["message"] for check in json.loads(output)["checks"] if check["status"] == "failed"
    }
    print(timed, *failed.values(), file=sys.stderr)
    is_expected = fails in failed if fails else not failed  # a near miss may fail further checks
    if not is_expected:
        raise RuntimeError(f"{timed} has an unexpected verdict: {failed}")
    return timed


def tables(this: Sequence[TimedCheck], other: Sequence[TimedCheck]) -> str:
    """Return Markdown for the failing checks, and for the passing ones of another commit, if it was run."""
    rows, passing = [], 0.0
    for check in this:
        if check.near_miss:
            ratio = check.seconds / passing
            figures = [f"{passing:.1f}", f"{check.seconds:.1f}", f"{ratio:.2f}"]
            rows.append(
                [f"{check.exercise} {check.near_miss}", *figures, "yes" if ratio <= MAX_RATIO else "no"]
            )
        else:
            passing = check.seconds
    text = bench_table.table(["near miss", "passing, s", "failing, s", "ratio", f"≤ {MAX_RATIO}"], rows)
    if not other:
        return text
    pairs = zip([check for check in this if not check.near_miss], other, strict=True)
    rows = [[new.exercise, f"{new.seconds:.1f}", f"{old.seconds:.1f}"] for new, old in pairs]
    return text + "\n\n" + bench_table.table(["passing check", "this checkout, s", "other commit, s"], rows)
