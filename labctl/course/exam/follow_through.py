"""Keeps one mistake in an exam from also costing the points of the tasks that build on it.

If the student has used a wrong name, the other checks look for that name. A wrong setting loses its own
points, and is then repaired before the other checks run.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from difflib import SequenceMatcher
from typing import Final

from labctl.base.errors import Cancelled, LabError
from labctl.course.checks.fact_checks import PointResult
from labctl.course.environment import ExerciseEnv
from labctl.course.exam.model import ActualValue, Exam, ExamRepair
from labctl.course.files.exercise import Exercise
from labctl.course.files.variables import fill
from labctl.course.steps import run_step
from labctl.pacemaker.cib import xpaths
from labctl.pacemaker.cib.effective import effective_cib
from labctl.pacemaker.scheduler.simulation import live_cib

QUERY_SECONDS: Final = 60.0
# The student chooses it, and it is inserted into commands, XPaths and JSON without quoting.
PLAIN_WORD: Final = re.compile(r"[\w/][\w:./-]{0,199}", re.ASCII)


@contextlib.contextmanager
def tolerating_a_broken_lab() -> Iterator[None]:
    """Ignore a LabError in the block, except a cancellation. The checks will report what is broken."""
    try:
        yield
    except Cancelled:
        raise
    except LabError:
        pass


def as_built(env: ExerciseEnv, paper: Exam) -> Exam:
    """Return the paper with its variables `actual.*` set to the names that the student has really used.

    Each becomes the candidate that is closest to the expected name, from the first node that has candidates.
    If no node has any, the expected name stays.
    """
    values: dict[str, str] = {}
    for name, value in paper.actual.items():
        expected = env.fill(value.expected, shell=False)
        candidates: list[str] = []
        for node in paper.nodes:
            candidates = _candidate_words(env, node, value, earlier=values)
            if candidates:
                break
        values[name] = closest(expected, candidates)
    return paper.with_actual(values)


def closest(expected: str, candidates: Iterable[str]) -> str:
    """Return the candidate that is most similar to `expected`, or `expected` if none is usable.

    The result is inserted into commands without quoting, so only a word without special characters is usable.
    """
    return max(
        filter(PLAIN_WORD.fullmatch, candidates),
        key=lambda candidate: SequenceMatcher(None, expected, candidate).ratio(),
        default=expected,
    )


def _candidate_words(env: ExerciseEnv, node: str, value: ActualValue, earlier: dict[str, str]) -> list[str]:
    """Ask a node which words the student may have used for a value. A node that fails gives none.

    value: has the query, which is either a command (`run`) or an XPath for the CIB.
    earlier: the values found so far, which the query may contain as variables.
    """
    # First insert the earlier values, which are plain words and need no quoting.
    query = fill(value.run or value.xpath, earlier, shell=False)
    # Then insert the lab's variables. They need quoting in a command, but not in an XPath.
    query = env.fill(query, shell=bool(value.run))
    access = env.node(node)
    with tolerating_a_broken_lab():
        if value.run:
            return access.run(["bash", "-c", query], timeout=QUERY_SECONDS, check=False).stdout.splitlines()
        if value.effective:  # search the CIB with its templates, references and defaults resolved
            matches = xpaths.in_document(access, effective_cib(live_cib(access)), query)
        else:
            matches = xpaths.in_live_cib(access, query)
        return [word for element in matches if (word := element.get(value.attribute))]
    return []


def judge_and_repair(
    env: ExerciseEnv, paper: Exam, judge: Callable[[Exercise], Sequence[PointResult]]
) -> Iterator[list[PointResult]]:
    """Judge the exam's checks that have a repair, in order, and repair each one that fails.

    A repair corrects the student's mistake in the lab, so that it does not also cost later tasks' points.
    A check's results are yielded before its repair is made. After a repair, the remaining checks are judged
    again, because they may have failed only as a consequence.
    judge: grades an exercise, and returns the results of its checks.
    """
    results: Sequence[PointResult] = ()  # empty until the lab is judged in its current state
    for number, repair in enumerate(paper.repairs):
        if not results:
            remaining_checks = [remaining.check for remaining in paper.repairs[number:]]
            results = judge(paper.with_checks(remaining_checks))
        verdicts = [result for result in results if result.id == repair.check]
        yield verdicts
        if any(verdict.failed for verdict in verdicts):
            may_have_changed_lab = _run_repair(env, paper, repair)
            if may_have_changed_lab:
                results = ()  # the next round judges again


def _run_repair(env: ExerciseEnv, paper: Exam, repair: ExamRepair) -> bool:
    """Run the steps of a repair, and return whether they may have changed anything.

    The repair ends early at a step that fails, or that every node skips.
    """
    with tolerating_a_broken_lab():
        for number, step in enumerate(paper.targeted(repair.steps)):
            if all(result.skipped for result in run_step(env, paper.as_exercise(), step)):
                return number > 0  # only an earlier step can have changed anything
    return True  # all steps have run, or one has failed, possibly halfway
