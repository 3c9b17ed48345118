"""The reasons for which a fix that was tried on a copy is not proven. Each is a sentence for the user."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from labctl.base.text import Text, listed
from labctl.diagnose.audit import advice
from labctl.diagnose.audit.comparison import newly_stopped, worse_weaknesses
from labctl.diagnose.audit.defects import ClusterDefects, RuleRejection
from labctl.diagnose.audit.findings import CauseGroup
from labctl.diagnose.audit.footprint import changes_of
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.spread import Exposure
from labctl.diagnose.audit.weaknesses import EVEN_SPLIT, Weakness, weaknesses
from labctl.pacemaker.cib.changes import CibChange, SetDeviceOption, SetMeta, SetProperty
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
    """Say why the fixes of these findings cannot be accepted; return "" if they can.

    old, new: the audits of the cluster without and with the fixes.
    """
    new_weaknesses = list(weaknesses(new))
    if stopped := [weakness.subject for weakness in newly_stopped(old, new)]:
        return Text("It would stop {names}.", names=listed(stopped))
    if added_harm := _added_harm(old, new, new_weaknesses):
        added_finding = CauseGroup(new.baseline, [added_harm])  # a finding puts its weaknesses into words
        return Text("It would cause this: {message}", message=added_finding.message)
    if _any_remains(findings, new_weaknesses):
        return Text("That alone does not remove the finding.")
    if defect := next(_defects_relied_on(old, new, findings, new_weaknesses), None):
        return Text("Correct this first: {message}", message=defect.message)
    return ""


def spread_objection(new: Baseline, exposures: Sequence[Exposure]) -> str:
    """Say which failure interrupts more services after a fix than before; return "" if none does.

    new: the cluster with the fix.
    exposures: each names a service, and a failure that affects it only after the fix.
    """
    # An interruption by fencing is the price of a protection, and no reason to reject the fix.
    objectionable = [exposure for exposure in exposures if not exposure.is_by_fencing]
    if not objectionable:
        return ""
    first_scenario = objectionable[0].scenario
    return Text(
        "If {failure}, it would also interrupt {names}.",
        failure=advice.description(new, first_scenario.failures),
        names=listed([exposure.service for exposure in objectionable if exposure.scenario is first_scenario]),
    )


def _added_harm(old: AuditRun, new: AuditRun, new_weaknesses: Sequence[Weakness]) -> Weakness | None:
    """Return the first error or warning that a fix adds or makes worse, if there is one.

    old, new: the audits of the cluster without and with the fix.
    """
    stopped_before = {service.id for service in old.stopped}
    for weakness in worse_weaknesses(new_weaknesses, list(weaknesses(old))):
        if weakness.severity == "error":
            return weakness
        # A service that runs with a warning is better off than one that did not run.
        was_stopped = new.baseline.cluster.outermost(weakness.subject) in stopped_before
        if weakness.severity == "warning" and not was_stopped:
            return weakness
    return None


def _any_remains(findings: Sequence[CauseGroup], new_weaknesses: Sequence[Weakness]) -> bool:
    """Tell whether the changed cluster still has a weakness of these findings."""
    # A fix may turn a dangerous split into one that safely stops both halves. That counts as fixed.
    remaining = {weakness.key for weakness in new_weaknesses if weakness.id != EVEN_SPLIT}
    return any(weakness.key in remaining for finding in findings for weakness in finding.weaknesses)


def _defects_relied_on(
    old: AuditRun, new: AuditRun, findings: Sequence[CauseGroup], new_weaknesses: Sequence[Weakness]
) -> Iterator[RuleRejection]:
    """Yield the defective parts of the cluster on which the fixes of these findings would rely.

    old, new: the audits of the cluster without and with the fixes.
    """
    defects = ClusterDefects(new.baseline, new_weaknesses)
    for change in changes_of(findings):
        yield from _defects_behind_change(new.baseline, defects, change)
    # The services that the fix starts or promotes must work.
    for service in new.baseline.services:
        if service not in old.baseline.services:
            yield from defects.of_service(service.id)
    # In the scenarios of the findings, the harmed service and the fencing must now work.
    fenced_by_scenario = {scenario.key: scenario.fenced for scenario in new.verdicts.values()}
    for finding in findings:
        for weakness in finding.weaknesses:
            if weakness.scenario:
                yield from defects.of_service(weakness.subject)
                yield from defects.of_fencing(fenced_by_scenario.get(weakness.failure, ()))


def _defects_behind_change(
    baseline: Baseline, defects: ClusterDefects, change: CibChange
) -> list[RuleRejection]:
    """Return the defects of the fence devices or of quorum on which the cluster relies after a change."""
    if not isinstance(change, SetProperty | SetMeta | SetDeviceOption):
        return []
    # `switch` is the name of the property that enables fencing, e.g. stonith-enabled.
    fencing_options = (baseline.fencer.setup.switch, "startup-fencing", "requires")
    if change.name in fencing_options or change.name.startswith("pcmk_delay_"):
        return defects.of_fencing(baseline.cluster.nodes)
    if change.name == "no-quorum-policy":
        return defects.of_quorum()
    if isinstance(change, SetDeviceOption):
        return defects.of_device(change.resource)
    return []
