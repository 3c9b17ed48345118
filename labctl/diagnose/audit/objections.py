"""The reasons for which a fix that was tried on a copy is not proven. Each is a sentence for the user."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from labctl.base.text import Text, listed
from labctl.diagnose.audit.baseline import Baseline
from labctl.diagnose.audit.comparison import exceeding, newly_stopped
from labctl.diagnose.audit.findings import CauseGroup
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.weaknesses import EVEN_SPLIT, Weakness, weaknesses
from labctl.pacemaker.cib.changes import CibChange, SetMeta, SetProperty
from labctl.pacemaker.protections import weakens


def removes_protection(old: Baseline, new: Baseline, changes: Collection[CibChange]) -> bool:
    """Tell whether changes weaken fencing or quorum, or remove a constraint that protects a service."""
    for change in changes:
        if isinstance(change, SetProperty | SetMeta) and weakens(change.name, change.value):
            return True
    return bool(_protecting_constraints(old) - _protecting_constraints(new))


def _protecting_constraints(baseline: Baseline) -> set[str]:
    """Return the ids of the constraints that protect a service or its data."""
    protections = baseline.protections
    locations = {location.id for location in baseline.suspects.locations if protections.of_location(location)}
    links = {link.id for link in baseline.links.all if protections.of_link(link)}
    return locations | links


def objection(old: AuditRun, new: AuditRun, findings: Sequence[CauseGroup]) -> str:
    """Say why the audit of the changed cluster does not prove the fix of these findings; empty if it does."""
    after = list(weaknesses(new))
    if stopped := [weakness.subject for weakness in newly_stopped(old, new)]:
        return Text("It would stop {names}.", names=listed(stopped))
    if added := _added_harm(old, new, after):
        return Text("It would cause this: {message}", message=CauseGroup(new.baseline, [added]).message)
    if _any_remains(findings, after):
        return Text("That alone does not remove the finding.")
    return ""


def _added_harm(old: AuditRun, new: AuditRun, after: Sequence[Weakness]) -> Weakness | None:
    """Return the first error or warning that a fix adds or makes worse, if there is one."""
    # A service that the fix lets start cannot be worse off than before.
    stopped_before = {service.id for service in old.stopped}
    for weakness in exceeding(after, list(weaknesses(old))):
        if weakness.severity != "info" and new.baseline.cluster.top(weakness.subject) not in stopped_before:
            return weakness
    return None


def _any_remains(findings: Sequence[CauseGroup], after: Sequence[Weakness]) -> bool:
    """Tell whether the changed cluster still has a weakness of these findings."""
    # A split that stopped nothing while it put the data at risk may now stop both halves.
    remaining = {weakness.key for weakness in after if weakness.id != EVEN_SPLIT}
    return any(weakness.key in remaining for finding in findings for weakness in finding.weaknesses)
