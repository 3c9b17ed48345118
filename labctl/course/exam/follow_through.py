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
    """Ignore labctl's errors in the block. The checks will report what the student has broken."""
    try:
        yield
    except Cancelled:
        raise
    except LabError:
        pass


def as_built(env: ExerciseEnv, paper: Exam) -> Exam:
    """Return the paper with each `actual` value set to what the student has really used.

    The first node that has any candidates decides. Without candidates, the expected value stays.
    """
    values: dict[str, str] = {}
    for name, value in paper.actual.items():
        expected = env.fill(value.expected, shell=False)
        answers = (_candidates(env, node, value, values) for node in paper.nodes)
        values[name] = closest(expected, next(filter(None, answers), []))
    return paper.with_actual(values)


def closest(expected: str, candidates: Iterable[str]) -> str:
    """Return the candidate that is most similar to `expected`, or `expected` if none is a plain word."""
    return max(
        filter(PLAIN_WORD.fullmatch, candidates),
        key=lambda candidate: SequenceMatcher(None, expected, candidate).ratio(),
        default=expected,
    )


def _candidates(env: ExerciseEnv, node: str, value: ActualValue, earlier: dict[str, str]) -> list[str]:
    """Ask a node which words the student may have used for a value. A node that fails gives none.

    earlier: the `actual` values found so far, which the query may contain.
    """
    # The earlier values are plain words. The lab's variables need quoting in a command, but not in an XPath.
    query = fill(value.run or value.xpath, earlier, shell=False)
    query = env.fill(query, shell=bool(value.run))
    member = env.node(node)
    with tolerating_a_broken_lab():
        if value.run:
            return member.run(["bash", "-c", query], timeout=QUERY_SECONDS, check=False).stdout.splitlines()
        if value.effective:
            matches = xpaths.in_document(member, effective_cib(live_cib(member)), query)
        else:
            matches = xpaths.in_live_cib(member, query)
        return [word for element in matches if (word := element.get(value.attribute))]
    return []


def judge_and_repair(
    env: ExerciseEnv, paper: Exam, judge: Callable[[Exercise], Sequence[PointResult]]
) -> Iterator[list[PointResult]]:
    """Judge the checks that have a repair, in order, and repair each one that fails.

    It yields a check's results before it makes that repair. After a repair, the remaining checks are judged
    again, because they may have failed only as a consequence.
    """
    results: Sequence[PointResult] = ()
    for number, repair in enumerate(paper.repairs):
        if not results:
            results = judge(paper.with_checks(later.check for later in paper.repairs[number:]))
        verdicts = [result for result in results if result.id == repair.check]
        yield verdicts
        if any(verdict.failed for verdict in verdicts) and _repair(env, paper, repair):
            results = ()  # they are out of date


def _repair(env: ExerciseEnv, paper: Exam, repair: ExamRepair) -> bool:
    """Run the steps of a repair, and return whether they may have changed anything.

    The repair ends early at a step that fails, or that every node skips.
    """
    with tolerating_a_broken_lab():
        for number, step in enumerate(paper.targeted(repair.steps)):
            if all(result.skipped for result in run_step(env, paper.as_exercise(), step)):
                return number > 0
    return True
