"""What a rule is, and what it reports."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Literal, NamedTuple

from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import Failures
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.changes import CibChange

Severity = Literal["error", "warning", "info"]
LISTED_VALUES = ("subjects", "providers")  # the placeholders for which a finding lists several names


@dataclass(frozen=True)
class Defect:
    """A part of the cluster that cannot be relied on, although the simulation lets it work.

    name: of the resource or the fence device.
    is_certain: it cannot work; otherwise it only may fail.
    nodes: those whose fencing relies on the device.
    hits_other_nodes: the device may switch off a node that was not to be fenced.
    likely_owners: the services that may need the resource, although nothing ties them to it.
    setting: the option that the audit does not model, if that is the only doubt.
    runs_twice: the resource can hold a device or an address on two nodes at once.
    """

    kind: Literal["resource", "fence-device", "quorum"]
    name: str = ""
    is_certain: bool = False
    nodes: frozenset[str] = frozenset()
    hits_other_nodes: bool = False
    likely_owners: frozenset[str] = frozenset()
    setting: str = ""
    runs_twice: bool = False


class RuleBreach(NamedTuple):
    """One place at which a cluster breaks a rule.

    subject: a name from the CIB; empty for the cluster.
    message: breaches whose messages differ only in LISTED_VALUES become one finding.
    changes: a fix that remains to be proven.
    causes: connect it with the scenarios that have the same ones.
    failures: those that show its harm.
    defect: lowers the verdicts that rely on it, and no proven fix may rely on it.
    """

    subject: str
    message: str
    advice: str
    changes: tuple[CibChange, ...] = ()
    causes: tuple[Suspect, ...] = ()
    severity: Severity = "warning"
    failures: Failures = ()
    defect: Defect | None = None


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


def may_not_work(resource: str, breach: RuleBreach) -> RuleBreach:
    """Mark a breach as one that may keep a resource from working."""
    return breach._replace(defect=Defect("resource", resource))


def cannot_work(baseline: Baseline, primitive: str, breach: RuleBreach) -> RuleBreach:
    """Mark a breach as an error that keeps a primitive from working, unless other evidence disagrees.

    It remains a warning if the status shows the real agent running, if the primitive is not started anyway,
    or if the audit has no description of this very agent.
    """
    if primitive in baseline.seen_running or not baseline.simulation.nodes(primitive):
        return may_not_work(primitive, breach)
    if not baseline.agents.behavior(primitive).is_described:
        return may_not_work(primitive, breach)
    return breach._replace(severity="error", defect=Defect("resource", primitive, is_certain=True))


def unreliable_device(
    baseline: Baseline, device: str, breach: RuleBreach, *, hits_other_nodes: bool = False
) -> RuleBreach:
    """Mark a breach as one that makes the fencing of a device's targets unreliable."""
    nodes = baseline.fencer.nodes_relying_on(device, baseline.members)
    return breach._replace(
        defect=Defect("fence-device", device, nodes=nodes, hits_other_nodes=hits_other_nodes)
    )


def cite_pacemaker_explained(chapter: str) -> str:
    """Cite a chapter of Pacemaker Explained as the source of a rule."""
    return f'Pacemaker Explained, "{chapter}"'
