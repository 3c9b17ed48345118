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
    """Return the primitives whose recovery one change to the CIB can alter.

    Instead of names, the set may have the marker EVERYTHING, or MEMBERSHIP for fencing and quorum.
    """
    if isinstance(change, SetProperty):
        return {MEMBERSHIP if change.name in MEMBERSHIP_PROPERTIES else EVERYTHING}
    if isinstance(change, SetDeviceOption):  # a meta-attribute such as provides=unfencing can delay any start
        return {EVERYTHING if change.is_meta else MEMBERSHIP}
    if isinstance(change, AddMonitor):
        return {change.resource}
    # A node that returns can attract any resource. With utilization, any resource can displace any other.
    if isinstance(change, ResumeNode) or baseline.has_placement_strategy:
        return {EVERYTHING}
    changed_resources = [change.resource]
    if isinstance(change, AddOrder | AddColocation):
        changed_resources.append(change.other)
    linked = baseline.linked(changed_resources)
    # A resource that sets node attributes or provides a remote node can affect others without a constraint.
    attribute_setters = {name for name, behavior in baseline.agents.behaviors.items() if behavior.attributes}
    if linked & attribute_setters or any(map(baseline.cluster.is_connection, linked)):
        return {EVERYTHING}
    # For the same reason, the failure of any such setter may affect the changed resources.
    return linked | attribute_setters


def independent_batches(baseline: Baseline, findings: Sequence[CauseGroup]) -> list[list[CauseGroup]]:
    """Divide findings into batches whose fixes can be verified together, on one copy of the CIB.

    Two fixes may share a batch if they are the same, or if their footprints do not overlap. A footprint is
    the set of resources that a fix can affect.
    """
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
        """Collect the resources that the fixes of these findings can affect, and the findings' scenarios.

        old: the audit before the fixes.
        """
        self._old = old
        self._old_failures = set(single_failures(old.baseline))
        self._newly_monitored: set[str] = set()
        self._footprint: set[str] = set()  # the resources whose recovery the fixes can alter
        for change in changes_of(findings):
            # A new monitor can fail, but does not alter the outcome of any other failure.
            if isinstance(change, AddMonitor):
                self._newly_monitored.add(change.resource)
            else:
                self._footprint |= _footprint_of_change(old.baseline, change)
        self._finding_scenarios: list[Failures] = []
        for finding in findings:
            self._finding_scenarios += [scenario.failures for scenario in finding.scenarios]
        failures_of_findings = chain.from_iterable(self._finding_scenarios)
        self._failure_keys_of_findings = {failure.key for failure in failures_of_findings}

    def scenarios(self, changed: AuditRun) -> list[Failures]:
        """Return the scenarios that must be simulated again to verify the fixes.

        These are the single failures whose outcome may differ, and the pairs that showed the findings.
        changed: the audit of the cluster with the fixes.
        """
        # A resource may run on another node after the fixes, so failures are matched by their keys.
        by_key = {failure.key: failure for failure in single_failures(changed.baseline)}
        scenarios: list[Failures] = [(failure,) for failure in by_key.values() if self._may_differ(failure)]
        if self._footprint:  # the resources whose recovery the fixes can alter; new monitors alter none
            # Add the node losses and splits that the audit tries once more after a failover.
            scenarios += [(failure,) for failure in changed.failover_failures]
        for failures in self._finding_scenarios:
            still_possible = tuple(by_key[failure.key] for failure in failures if failure.key in by_key)
            if len(still_possible) == 2:  # a pair; the single failures are already included
                scenarios.append(still_possible)
        return scenarios

    def _may_differ(self, failure: InjectedFailure) -> bool:
        """Tell whether a single failure may have another outcome after the fixes."""
        if failure.key in self._failure_keys_of_findings:  # the fixes are meant to change its outcome
            return True
        if failure.kind == "monitor" and failure.target in self._newly_monitored:
            return True
        affected_resources = self._footprint
        if not affected_resources:  # the fixes only add monitors
            return False
        if EVERYTHING in affected_resources or failure.target in affected_resources:
            return True
        if not failure.is_operation:  # a lost node, a split or a failed device can affect any resource
            return True
        if failure not in self._old_failures:  # the fixes have moved the failing resource to another node
            return True
        # What remains is the failure of an unrelated resource. At worst it gets its node fenced, which the
        # scenario of that node's loss already covers. The exception is a fencing that costs quorum.
        return self._may_cost_quorum(failure)

    def _may_cost_quorum(self, failure: InjectedFailure) -> bool:
        """Tell whether a failed operation may cost quorum, according to the audit before the fixes."""
        old_verdict = self._old.verdicts.get((failure,))
        if old_verdict:
            return old_verdict.loses_quorum
        return failure.kind == "stop"  # it was never simulated; by default, only a stop leads to fencing
