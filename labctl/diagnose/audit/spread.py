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

    Failures that the original audit has skipped are simulated for the comparison. Raises LabError.
    """
    fixed_weaknesses = [weakness for finding in findings for weakness in finding.weaknesses]
    candidates = list(_interruptions(old, new, ClusterDefects(old.baseline, fixed_weaknesses)))
    old_failures = {failure.key: (failure,) for failure in single_failures(old.baseline)}
    keys = dict.fromkeys(scenario.key for _, scenario in candidates)
    old.complete([old_failures[key] for key in keys if key in old_failures])
    exposures = []
    for service, scenario in candidates:
        if scenario.key not in old_failures:  # e.g. that of a new monitor
            continue
        before = old.verdicts[old_failures[scenario.key]]
        verdict_before = before.of(service)
        if verdict_before and verdict_before.outcome == "unaffected":
            exposures.append(Exposure(service, scenario, is_by_fencing=bool(scenario.fenced - before.fenced)))
    return exposures


def _interruptions(
    old: AuditRun, new: AuditRun, fixed_defects: ClusterDefects
) -> Iterator[tuple[str, ScenarioVerdict]]:
    """Yield each service with each single failure that interrupts it after the fix, if the fix may be why."""
    moved = _moved_services(old.baseline, new.baseline)
    for scenario in new.verdicts.values():
        if scenario.is_pair or scenario.is_after_failover:
            continue
        failure = scenario.failures[0]
        for verdict in scenario.services:
            service = verdict.service
            is_own_failure = failure.is_operation and new.baseline.cluster.top(failure.target) == service
            if verdict.outcome == "unaffected" or is_own_failure:
                continue
            if fixed_defects.of_service(service):
                continue  # it only seemed unaffected, because the CIB lacked the dependency that the fix adds
            if failure.kind in MEMBERSHIP_KINDS and service in moved:
                continue  # the loss of its new node takes the place of that of its old one
            yield service, scenario


def _moved_services(old: Baseline, new: Baseline) -> set[str]:
    """Return the services that run on other nodes after a fix, and those that depend on them."""
    old_homes = {service.id: set(old.home(service)) for service in old.services}
    moved: set[str] = set()
    for service in new.services:
        if old_homes.get(service.id) != set(new.home(service)):
            moved |= new.services_that_need(service.id)
    return moved
