"""The reasons for which a fix that was tried on a copy is not proven. Each is a sentence for the user."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from labctl.base.text import Text, listed
from labctl.diagnose.audit import advice
from labctl.diagnose.audit.comparison import exceeding, newly_stopped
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
    """Say why the audit of the changed cluster does not prove the fix of these findings; empty if it does."""
    after = list(weaknesses(new))
    if stopped := [weakness.subject for weakness in newly_stopped(old, new)]:
        return Text("It would stop {names}.", names=listed(stopped))
    if added := _added_harm(old, new, after):
        return Text("It would cause this: {message}", message=CauseGroup(new.baseline, [added]).message)
    if _any_remains(findings, after):
        return Text("That alone does not remove the finding.")
    if rejection := next(_defects_relied_on(old, new, findings, after), None):
        return Text("Correct this first: {message}", message=rejection.message)
    return ""


def spread_objection(new: Baseline, exposures: Sequence[Exposure]) -> str:
    """Name the first failure that a fix spreads to further services; empty if it spreads none.

    Fencing stops all services of a node. That is the price of a protection, and no reason to do without it.
    """
    spread = [exposure for exposure in exposures if not exposure.is_by_fencing]
    if not spread:
        return ""
    scenario = spread[0].scenario
    return Text(
        "If {failure}, it would also interrupt {names}.",
        failure=advice.description(new, scenario.failures),
        names=listed([exposure.service for exposure in spread if exposure.scenario is scenario]),
    )


def _added_harm(old: AuditRun, new: AuditRun, after: Sequence[Weakness]) -> Weakness | None:
    """Return the first error or warning that a fix adds or makes worse, if there is one."""
    stopped_before = {service.id for service in old.stopped}
    for weakness in exceeding(after, list(weaknesses(old))):
        if weakness.severity == "error":
            return weakness
        # A service that runs with a warning is better off than one that did not run.
        was_stopped = new.baseline.cluster.top(weakness.subject) in stopped_before
        if weakness.severity == "warning" and not was_stopped:
            return weakness
    return None


def _any_remains(findings: Sequence[CauseGroup], after: Sequence[Weakness]) -> bool:
    """Tell whether the changed cluster still has a weakness of these findings."""
    # A split that stopped nothing while it put the data at risk may now stop both halves.
    remaining = {weakness.key for weakness in after if weakness.id != EVEN_SPLIT}
    return any(weakness.key in remaining for finding in findings for weakness in finding.weaknesses)


def _defects_relied_on(
    old: AuditRun, new: AuditRun, findings: Sequence[CauseGroup], after: Sequence[Weakness]
) -> Iterator[RuleRejection]:
    """Yield the parts of the changed cluster that a fix relies on, although a rule rejects them."""
    defects = ClusterDefects(new.baseline, after)
    for change in changes_of(findings):
        yield from _defects_behind_change(new.baseline, defects, change)
    # The services that the fix starts or promotes must work.
    for service in new.baseline.services:
        if service not in old.baseline.services:
            yield from defects.of_service(service.id)
    # So must the recoveries by which it removes the harm of a scenario.
    fenced_by_scenario = {scenario.key: scenario.fenced for scenario in new.verdicts.values()}
    for finding in findings:
        for weakness in finding.weaknesses:
            if weakness.scenario:
                yield from defects.of_service(weakness.subject)
                yield from defects.of_fencing(fenced_by_scenario.get(weakness.failure, ()))


def _defects_behind_change(
    baseline: Baseline, defects: ClusterDefects, change: CibChange
) -> list[RuleRejection]:
    """Return the defects of the fence devices or the quorum to which a change entrusts the cluster."""
    if not isinstance(change, SetProperty | SetMeta | SetDeviceOption):
        return []
    decides_when_to_fence = (baseline.fencer.setup.switch, "startup-fencing", "requires")
    if change.name in decides_when_to_fence or change.name.startswith("pcmk_delay_"):
        return defects.of_fencing(baseline.cluster.nodes)
    if change.name == "no-quorum-policy":
        return defects.of_quorum()
    if isinstance(change, SetDeviceOption):
        return defects.of_device(change.resource)
    return []
