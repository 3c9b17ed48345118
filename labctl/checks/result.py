"""A check's result: frozen data with a stable id, so that tools and tests need not read prose."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum

from labctl.text import Joined


class Status(StrEnum):
    """The outcome of a check. A skipped check could not be evaluated, and its message says why."""

    PASSED = "passed"
    FAILED = "failed"
    SKIPPED = "skipped"


@dataclass(frozen=True)
class Fix:
    """A harmless command in a node that fixes a failed check, so that `up` may run it."""

    node: str
    argv: tuple[str, ...]


@dataclass(frozen=True)
class CheckResult:
    """One check of one node, or of the lab as a whole (node is None).

    id: stable, such as "names.resolve".  message: what was found, and what was expected when
    that differs.  hint: a command that fixes it, or shows more; empty unless failed.
    fix: the same as `up` runs it; None where that would undo what somebody wanted, or would not help.
    cluster: whose it is, of a result that is no node's, in a lab of several clusters.
    """

    id: str
    node: str | None
    status: Status
    message: str
    hint: str = ""
    fix: Fix | None = None
    cluster: str = ""

    @property
    def failed(self) -> bool:
        return self.status is Status.FAILED


def passed(check: str, node: str | None, message: str) -> CheckResult:
    return CheckResult(check, node, Status.PASSED, message)


def failed(check: str, node: str | None, message: str, hint: str | Fix) -> CheckResult:
    if isinstance(hint, Fix):
        return CheckResult(check, node, Status.FAILED, message, in_node(hint.node, *hint.argv), hint)
    return CheckResult(check, node, Status.FAILED, message, hint)


def skipped(check: str, node: str | None, reason: str) -> CheckResult:
    return CheckResult(check, node, Status.SKIPPED, reason)


def judged(
    check: str, node: str | None, problems: Sequence[str], *, good: str, hint: str | Fix
) -> CheckResult:
    """Failed with all the problems in one message, passed when there are none."""
    if problems:
        return failed(check, node, Joined("; ", problems, end="."), hint)
    return passed(check, node, good)


def in_node(node: str, *argv: str) -> str:
    """The hint to run a command in a node."""
    return f"labctl exec {node} -- {shlex.join(argv)}"
