"""A check's result: frozen data with a stable id, so that tools and tests need not read prose."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import TypeAlias

from labctl.base.errors import LabError
from labctl.base.not_judged import NotJudged
from labctl.base.text import Joined, Text

# An aspect, its machine, and a name; made by labctl.diagnose.checks.causes.
Part: TypeAlias = tuple[str, str, str]
INTERNAL = "labctl.internal"  # the id of the result that reports a failure of labctl itself


class CheckStatus(StrEnum):
    """The outcome of a check. A skipped check does not apply in this state, and its message says why."""

    PASSED = "passed"
    FAILED = "failed"
    SKIPPED = "skipped"


@dataclass(frozen=True)
class Fix:
    """A harmless command in a node that fixes a failed check, so that `up` may run it."""

    node: str
    argv: tuple[str, ...]


@dataclass(frozen=True)
class CheckProblem:
    """One finding.

    breaks: the parts of the lab that do not work.
    explained_by: other parts. If an earlier check has found any of them broken, this is only a consequence.
    """

    text: str
    breaks: frozenset[Part] = frozenset()
    explained_by: frozenset[Part] = frozenset()


@dataclass(frozen=True)
class CheckResult:
    """One check of one node, or of the lab as a whole (node is None).

    id: stable, such as "names.resolve".  message: what was found, and what was expected when
    that differs.  hint: a command that fixes it, or shows more; empty unless failed.
    fix: the same as `up` runs it; None where that would undo what somebody wanted, or would not help.
    cluster: whose it is, of a result that is no node's, in a lab of several clusters.
    look: a command that shows more, for when the hint has been tried.
    restorable: False if it concerns what a user made, which `up` cannot write again from the lab file.
    cause: the failed check that explains all of its problems (labctl.diagnose.checks.causes).
    expected, found: of an exercise's check, its point and, if it failed, its problems.
    lead: a possible cause of these.
    not_judged: why labctl could not evaluate it. The status is then FAILED, so it is never a pass.
    """

    id: str
    node: str | None
    status: CheckStatus
    message: str
    hint: str = ""
    fix: Fix | None = None
    cluster: str = ""
    look: str = ""
    restorable: bool = True
    problems: tuple[CheckProblem, ...] = ()
    cause: CheckResult | None = None
    expected: str = ""
    found: tuple[str, ...] = ()
    lead: str = ""
    not_judged: NotJudged | None = None

    @property
    def failed(self) -> bool:
        return self.status is CheckStatus.FAILED


def passed(check: str, node: str | None, message: str) -> CheckResult:
    return CheckResult(check, node, CheckStatus.PASSED, message)


def failed(check: str, node: str | None, found: str | CheckProblem, hint: str | Fix) -> CheckResult:
    """Return the result of a failed check.

    found: the problem, whose text must be a whole sentence.
    hint: the command to suggest. If it is a Fix, `up` may also run it.
    """
    problem = _problem(found)
    fix = hint if isinstance(hint, Fix) else None
    command = in_node(hint.node, *hint.argv) if isinstance(hint, Fix) else hint
    return CheckResult(check, node, CheckStatus.FAILED, problem.text, command, fix, problems=(problem,))


def skipped(check: str, node: str | None, reason: str) -> CheckResult:
    return CheckResult(check, node, CheckStatus.SKIPPED, reason)


def not_judged(check: str, node: str | None, cause: NotJudged) -> CheckResult:
    return CheckResult(check, node, CheckStatus.FAILED, cause.message, cause.fix, not_judged=cause)


def after_internal_failure(results: Iterable[CheckResult], failure: LabError | None) -> list[CheckResult]:
    """Adjust the results for a failure of labctl itself, if there was one.

    That failure becomes the first result. Each failed check becomes a "not judged" consequence of it, so
    that none counts as a fault of the lab.
    """
    if failure is None:
        return list(results)
    root = not_judged(INTERNAL, None, NotJudged.of(failure))
    consequence = replace(root, message=Text("not judged"), cause=root)
    adjusted = [root]
    for result in results:
        if result.id == INTERNAL:  # `root` replaces an earlier report of an internal failure
            continue
        if result.failed:
            adjusted.append(replace(consequence, id=result.id, node=result.node, cluster=result.cluster))
        else:
            adjusted.append(result)
    return adjusted


def judged(
    check: str,
    node: str | None,
    problems: Sequence[str | CheckProblem],
    *,
    good: str,
    hint: str | Fix,
    look: str = "",
) -> CheckResult:
    """Return a failed result with all problems in one message, or a passed one if there are none.

    good: the message if the check passes.
    hint: the command that fixes the problems.
    look: a command that shows more about them.
    """
    if not problems:
        return passed(check, node, good)
    found = tuple(map(_problem, problems))
    message = Joined("; ", [problem.text for problem in found], end=".")
    return replace(failed(check, node, message, hint), look=look, problems=found)


def _problem(found: str | CheckProblem) -> CheckProblem:
    return found if isinstance(found, CheckProblem) else CheckProblem(found)


def in_order(commands: Iterable[Sequence[str]]) -> tuple[str, ...]:
    """One argv that runs these commands, each once, until one fails."""
    distinct = list(dict.fromkeys(map(tuple, commands)))
    return distinct[0] if len(distinct) == 1 else ("sh", "-ec", "; ".join(map(shlex.join, distinct)))


def in_node(node: str, *argv: str) -> str:
    """The hint to run a command in a node."""
    return f"labctl exec {node} -- {shlex.join(argv)}"
