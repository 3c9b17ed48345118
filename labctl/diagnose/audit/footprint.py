"""How far a fix reaches: which fixes can share a proof, and which scenarios a proof must repeat (ADR 61).

A footprint is the set of primitives whose recovery a change can alter.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import chain

from labctl.diagnose.audit.findings import CauseGroup
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import Failures, InjectedFailure, single_failures
from labctl.pacemaker.cib.changes import (
    AddColocation,
    AddMonitor,
    AddOrder,
    CibChange,
    ResumeNode,
    SetDeviceOption,
    SetProperty,
)

# Parts of a footprint besides primitives; no id contains a space.
EVERYTHING, MEMBERSHIP = "all resources", "fencing and quorum"
MEMBERSHIP_PROPERTIES = ("no-quorum-policy", "startup-fencing")


def changes_of(findings: Sequence[CauseGroup]) -> list[CibChange]:
    """Return the changes that may fix these findings, each once."""
    changes: list[CibChange] = []
    for finding in findings:
        changes += finding.changes
    return list(dict.fromkeys(changes))


def footprint(baseline: Baseline, changes: Iterable[CibChange]) -> set[str]:
    """Return the primitives whose recovery these changes can alter."""
    names: set[str] = set()
    for change in changes:
        names |= _footprint_of_change(baseline, change)
    return names


def _footprint_of_change(baseline: Baseline, change: CibChange) -> set[str]:
    """Return the primitives whose recovery one change can alter, or EVERYTHING or MEMBERSHIP."""
    if isinstance(change, SetProperty):
        return {MEMBERSHIP if change.name in MEMBERSHIP_PROPERTIES else EVERYTHING}
    if isinstance(change, SetDeviceOption):  # a meta-attribute such as provides can hold up any start
        return {EVERYTHING if change.is_meta else MEMBERSHIP}
    if isinstance(change, AddMonitor):
        return {change.resource}
    if isinstance(change, ResumeNode) or baseline.has_placement_strategy:
        return {EVERYTHING}
    changed_resources = [change.resource]
    if isinstance(change, AddOrder | AddColocation):
        changed_resources.append(change.other)
    linked = baseline.linked(changed_resources)
    # Node attributes and remote nodes connect resources without a constraint between them.
    attribute_setters = {name for name, behavior in baseline.agents.behaviors.items() if behavior.attributes}
    if linked & attribute_setters or any(map(baseline.cluster.is_connection, linked)):
        return {EVERYTHING}
    return linked | attribute_setters


def independent_batches(baseline: Baseline, findings: Sequence[CauseGroup]) -> list[list[CauseGroup]]:
    """Divide findings into batches whose fixes are the same, or cannot influence each other."""
    changes = {finding: set(finding.changes) for finding in findings}
    footprints = {finding: footprint(baseline, changes[finding]) for finding in findings}

    def may_share(first: CauseGroup, second: CauseGroup) -> bool:
        if changes[first] == changes[second]:
            return True
        if EVERYTHING in footprints[first] or EVERYTHING in footprints[second]:
            return False
        return footprints[first].isdisjoint(footprints[second])

    batches: list[list[CauseGroup]] = []
    for finding in findings:
        for batch in batches:
            if all(may_share(finding, other) for other in batch):
                batch.append(finding)
                break
        else:
            batches.append([finding])
    return batches


class ProofScope:
    """Selects the scenarios that a proof must play on the changed cluster.

    old: the audit before the changes.
    """

    def __init__(self, old: AuditRun, findings: Sequence[CauseGroup]) -> None:
        """Collect what the fixes change, and the scenarios that showed the findings."""
        self._old = old
        self._old_failures = set(single_failures(old.baseline))
        self._newly_monitored: set[str] = set()
        self._footprint: set[str] = set()
        for change in changes_of(findings):
            if isinstance(change, AddMonitor):  # it adds its own failure, and alters the outcome of no other
                self._newly_monitored.add(change.resource)
            else:
                self._footprint |= _footprint_of_change(old.baseline, change)
        self._finding_scenarios: list[Failures] = []
        for finding in findings:
            self._finding_scenarios += [scenario.failures for scenario in finding.scenarios]
        self._finding_keys = {failure.key for failure in chain.from_iterable(self._finding_scenarios)}

    def scenarios(self, changed: AuditRun) -> list[Failures]:
        """Return every single failure whose outcome the changes can alter, and the findings' own pairs."""
        # A resource may run on another node after the changes, so failures are matched by their keys.
        by_key = {failure.key: failure for failure in single_failures(changed.baseline)}
        scenarios: list[Failures] = [(failure,) for failure in by_key.values() if self._may_differ(failure)]
        if self._footprint:
            scenarios += [(failure,) for failure in changed.failover_failures]
        for failures in self._finding_scenarios:
            still_possible = tuple(by_key[failure.key] for failure in failures if failure.key in by_key)
            if len(still_possible) == 2:
                scenarios.append(still_possible)
        return scenarios

    def _may_differ(self, failure: InjectedFailure) -> bool:
        """Tell whether a single failure may have another outcome after the changes."""
        if failure.key in self._finding_keys:
            return True
        if failure.kind == "monitor" and failure.target in self._newly_monitored:
            return True
        if not self._footprint:  # the changes only add monitors
            return False
        is_within_reach = EVERYTHING in self._footprint or failure.target in self._footprint
        if is_within_reach or not failure.is_operation:  # a node, split or device concerns every resource
            return True
        if failure not in self._old_failures:  # the changed load has moved the resource to another node
            return True
        # If the failure of an unrelated resource gets its node fenced, the rest is as in the loss of that
        # node, unless the fencing costs quorum.
        before = self._old.verdicts.get((failure,))
        if before:
            return before.loses_quorum
        return failure.kind == "stop"  # it was not examined, and by default only a stop leads to fencing
