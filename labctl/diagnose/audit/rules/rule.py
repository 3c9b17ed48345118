"""What a rule is, and what it reports."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Literal, NamedTuple

from labctl.diagnose.audit.failures import Failures
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.changes import CibChange

Severity = Literal["error", "warning", "info"]


class RuleBreach(NamedTuple):
    """One place at which a cluster breaks a rule.

    subject: a name from the CIB; empty for the cluster.
    message: breaches whose messages differ only in the value `subjects` become one finding.
    changes: a fix that remains to be proven.
    causes: connect it with the scenarios that have the same ones.
    failures: those that show its harm.
    """

    subject: str
    message: str
    advice: str
    changes: tuple[CibChange, ...] = ()
    causes: tuple[Suspect, ...] = ()
    severity: Severity = "warning"
    failures: Failures = ()


Check = Callable[[AuditRun], Iterator[RuleBreach]]


@dataclass(frozen=True)
class AuditRule:
    id: str
    source: str
    check: Check


class RuleList(list[AuditRule]):
    """The rules of one module."""

    def rule(self, name: str, source: str) -> Callable[[Check], Check]:
        """Return a decorator that adds a function to this list, as the check of the rule with this id."""

        def register(check: Check) -> Check:
            self.append(AuditRule(name, source, check))
            return check

        return register


def explained(chapter: str) -> str:
    """Cite a chapter of Pacemaker Explained as the source of a rule."""
    return f'Pacemaker Explained, "{chapter}"'
