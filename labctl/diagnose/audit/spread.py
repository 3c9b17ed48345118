"""Finds the services that a fix exposes to a failure which left them alone before (ADR 61)."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from labctl.diagnose.audit.defects import ClusterDefects
from labctl.diagnose.audit.findings import CauseGroup
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import MEMBERSHIP_KINDS, single_failures
from labctl.diagnose.audit.verdicts import ScenarioVerdict


class Exposure(NamedTuple):
    """A service, and a single failure that affects it only after the fix.

    is_by_fencing: the failure now gets a node fenced that it did not before.
    """

    service: str
    scenario: ScenarioVerdict
    is_by_fencing: bool = False


def new_exposures(old: AuditRun, new: AuditRun, findings: Sequence[CauseGroup]) -> list[Exposure]:
    """List the services that a single failure affects after the fix of these findings, but not before.

    old, new: the audits without and with the fix. Raises LabError.
    """
    fixed_weaknesses = [weakness for finding in findings for weakness in finding.weaknesses]
    interruptions = list(_interruptions(old, new, ClusterDefects(old.baseline, fixed_weaknesses)))
    # The comparison needs the same scenarios in the old audit, so simulate those that it has skipped.
    # A scenario is given as a tuple of failures. With a single failure, it has the key of that failure.
    old_failures_by_key = {failure.key: (failure,) for failure in single_failures(old.baseline)}
    needed_keys = dict.fromkeys(scenario.key for _, scenario in interruptions)
    old.complete([old_failures_by_key[key] for key in needed_keys if key in old_failures_by_key])
    exposures = []
    for service, after_fix in interruptions:
        if after_fix.key not in old_failures_by_key:  # e.g. the failure of a monitor that the fix adds
            continue
        before_fix = old.verdicts[old_failures_by_key[after_fix.key]]
        old_verdict = before_fix.of(service)
        if old_verdict and old_verdict.outcome == "unaffected":
            fences_more_nodes = bool(after_fix.fenced - before_fix.fenced)
            exposures.append(Exposure(service, after_fix, is_by_fencing=fences_more_nodes))
    return exposures


def _interruptions(
    old: AuditRun, new: AuditRun, fixed_defects: ClusterDefects
) -> Iterator[tuple[str, ScenarioVerdict]]:
    """Yield a service and a single failure for each interruption that may be a side effect of a fix.

    old, new: the audits without and with the fix.
    fixed_defects: the defects that the fix removes.
    """
    moved = _moved_services(old.baseline, new.baseline)
    for scenario in new.verdicts.values():
        if scenario.is_pair or scenario.is_after_failover:
            continue
        failure = scenario.failures[0]
        for verdict in scenario.services:
            service = verdict.service
            # A service's own failed operation is expected to interrupt it.
            is_own_failure = (
                failure.is_operation and new.baseline.cluster.outermost(failure.target) == service
            )
            if verdict.outcome == "unaffected" or is_own_failure:
                continue
            if fixed_defects.of_service(service):
                continue  # the service was defective, so it only seemed to be unaffected before the fix
            if failure.kind in MEMBERSHIP_KINDS and service in moved:
                continue  # the service now depends on its new node instead of its old one, which adds no risk
            yield service, scenario


def _moved_services(old: Baseline, new: Baseline) -> set[str]:
    """Return the services that run on other nodes after a fix, and those that depend on them."""
    old_homes = {service.id: set(old.nodes_of_service(service)) for service in old.services}
    moved: set[str] = set()
    for service in new.services:
        if old_homes.get(service.id) != set(new.nodes_of_service(service)):
            moved |= new.services_that_need(service.id)
    return moved
