"""Proves a fix: applies it to a copy of the CIB, audits the copy, and compares (ADR 61)."""

from __future__ import annotations

import copy
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.base.errors import BadFile
from labctl.base.text import Joined, Measured, ProgressCallback, Text
from labctl.diagnose.audit.findings import CauseGroup
from labctl.diagnose.audit.footprint import EVERYTHING, ProofScope, changes_of, footprint, independent_batches
from labctl.diagnose.audit.objections import objection, removes_protection, spread_objection
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.shortcuts import OutcomePlan
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import MEMBERSHIP_KINDS, single_failures
from labctl.diagnose.audit.spread import new_exposures
from labctl.diagnose.audit.verdicts import SURVIVED
from labctl.pacemaker.cib.changes import AddMonitor, CibChange
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.configuration import CibConfiguration


@dataclass(frozen=True)
class FixProof:
    """The result of trying a fix.

    objection: why the fix is not proven, as sentences; empty if it is.
    interrupts: the services that it restarts or moves.
    fenced_along: the services that more failures interrupt afterwards, because they get a node fenced.
    """

    objection: str = ""
    interrupts: tuple[str, ...] = ()
    fenced_along: tuple[str, ...] = ()


class FixProver:
    """Tries the fixes of an audit's findings. The methods raise LabError.

    cib: as the user has it.
    prepare: gives the baseline of a changed copy.
    proofs: those that are finished; they remain after an interruption.
    """

    def __init__(self, run: AuditRun, cib: ET.Element, prepare: Callable[[ET.Element], Baseline]) -> None:
        """Prepare to verify fixes against a finished audit.

        cib: the audited CIB. Fixes are applied to copies of it.
        prepare: turns such a copy into the state from which failures are simulated.
        """
        # A proof may simulate scenarios that the user has not selected. Their verdicts go into a copy of the
        # audit, which keeps them out of the result.
        self._old = copy.copy(run)
        self._old.verdicts = dict(run.verdicts)
        self._cib = cib
        self._prepare = prepare
        self._run_by_changes: dict[frozenset[CibChange], AuditRun] = {}
        self.proofs: dict[CauseGroup, FixProof] = {}

    @property
    def proven(self) -> list[CauseGroup]:
        """The findings whose fix is proven."""
        return [finding for finding, proof in self.proofs.items() if not proof.objection]

    def scenario_count(self, findings: Sequence[CauseGroup]) -> int:
        """Estimate how many scenarios it takes to prove the fixes of these findings."""
        baseline = self._old.baseline
        # A monitor that a fix adds can fail, which is one more scenario. The loop below misses those, because
        # it counts the scenarios of the unchanged cluster.
        count = sum(isinstance(change, AddMonitor) for change in changes_of(findings))
        for batch in independent_batches(baseline, findings):
            scenarios = ProofScope(self._old, batch).scenarios(self._old)
            count += len(OutcomePlan(baseline, scenarios))
        return count

    def prove(self, findings: Sequence[CauseGroup], say: ProgressCallback) -> None:
        """Verify the fix of each finding on a copy of the CIB, and store the results in self.proofs.

        Fixes that cannot influence each other share a copy. In the end, all fixes are tried together.
        say: receives the progress.
        """
        waiting = independent_batches(self._old.baseline, findings)
        while waiting:
            say(Measured(Text("verifying fixes"), len(self.proofs), len(findings), in_bytes=False))
            batch = waiting.pop(0)
            proof = self._try(batch)
            if proof.objection and len(batch) > 1:  # find out which of the fixes is to blame
                middle = len(batch) // 2
                waiting += [batch[:middle], batch[middle:]]
                continue
            for finding in batch:  # blame each fix only for the side effects on services that it can reach
                self.proofs[finding] = FixProof(
                    objection=proof.objection,
                    # the services that applying the fix restarts or moves
                    interrupts=self._within_reach(finding, proof.interrupts),
                    # the services that additional fencing interrupts after the fix
                    fenced_along=self._within_reach(finding, proof.fenced_along),
                )
        self._withdraw_conflicting()

    def fixed(self, findings: Sequence[CauseGroup]) -> ET.Element:
        """Return a copy of the CIB with the fixes of these findings."""
        cib = copy.deepcopy(self._cib)
        configuration = CibConfiguration(cib)
        for change in changes_of(findings):
            change.apply(configuration, cib)
        return cib

    def _within_reach(self, finding: CauseGroup, services: Sequence[str]) -> tuple[str, ...]:
        """Return those of the services that the fix of one finding can influence."""
        baseline = self._old.baseline
        affected_primitives = footprint(baseline, finding.changes)
        if EVERYTHING in affected_primitives:
            return tuple(services)
        affected_services = {baseline.cluster.outermost(name) for name in affected_primitives}
        return tuple(service for service in services if service in affected_services)

    def _withdraw_conflicting(self) -> None:
        """Reject each verified fix that does harm in combination with earlier ones.

        Users apply all suggested fixes, so these must also work together.
        """
        if not self.proven:
            return
        combined_proof = self._try(self.proven)
        if not combined_proof.objection:
            return
        accepted: list[CauseGroup] = []
        for finding in self.proven:  # add one fix at a time, to find those that conflict
            proof = self._try([*accepted, finding])
            if proof.objection:
                sentences = [Text("It conflicts with another fix."), proof.objection]
                self.proofs[finding] = FixProof(objection=Joined(" ", sentences))
            else:
                accepted.append(finding)

    def _try(self, findings: Sequence[CauseGroup]) -> FixProof:
        """Audit a copy that has the fixes of these findings, and compare it with the original.

        The fixes are accepted if the result's `objection` is empty.
        """
        old = self._old
        try:
            new = self._trial(findings)
        except BadFile:
            return FixProof(objection=Text("Pacemaker rejects the changed CIB."))
        # The protections are fencing, quorum, and the constraints that guard a service or its data.
        if removes_protection(old.baseline, new.baseline, changes_of(findings)):
            return FixProof(objection=Text("It would remove a protection."))
        # Simulate the failures whose outcome the fixes may change, and the harmful ones on the original, too.
        scenarios = ProofScope(old, findings).scenarios(new)
        unexamined = [failures for failures in scenarios if failures not in new.verdicts]
        OutcomePlan(new.baseline, unexamined).examine(new)
        self._examine_counterparts(new)
        if reason := objection(old, new, findings):
            return FixProof(objection=reason)
        # An exposure is a service with a failure that affects it only after the fixes.
        exposures = new_exposures(old, new, findings)
        if reason := spread_objection(new.baseline, exposures):
            return FixProof(objection=reason)
        # The remaining exposures are acceptable: these services are only interrupted by additional fencing.
        fenced_along = tuple(dict.fromkeys(exposure.service for exposure in exposures))
        return FixProof(
            interrupts=_interrupted_services(old.baseline, new.baseline), fenced_along=fenced_along
        )

    def _trial(self, findings: Sequence[CauseGroup]) -> AuditRun:
        """Return the audit of a copy of the CIB that has the fixes of these findings. Raises BadFile.

        The audit is cached for each set of changes. It may lack verdicts; the caller must simulate those.
        """
        changes = frozenset(changes_of(findings))
        if changes in self._run_by_changes:
            return self._run_by_changes[changes]
        fixed_cib = self.fixed(findings)
        baseline = self._prepare(fixed_cib)  # the state from which failures are simulated
        trial = AuditRun(baseline, self._old.scheduler, original=self._old)
        # Reuse the verdicts of each earlier trial that lacks only some of the new monitors, because a monitor
        # does not alter the outcome of any other failure.
        for earlier_changes, earlier in self._run_by_changes.items():
            adds_only_monitors = all(isinstance(change, AddMonitor) for change in changes - earlier_changes)
            if earlier_changes < changes and adds_only_monitors:
                trial.verdicts.update(earlier.verdicts)
        self._run_by_changes[changes] = trial
        return trial

    def _examine_counterparts(self, new: AuditRun) -> None:
        """Simulate on the original cluster each failure that does harm on the fixed one (`new`).

        The comparison needs both results to tell whether the fix has caused that harm.
        """
        # A failure can be tried before or after a failover. Both variants have the same key_without_failover.
        harmful_keys = set()
        for scenario in new.verdicts.values():
            if any(verdict.outcome not in SURVIVED for verdict in scenario.services):
                harmful_keys.add(scenario.key_without_failover)
        failures = [failure for failure in single_failures(self._old.baseline) if failure.key in harmful_keys]
        if any(failure.kind in MEMBERSHIP_KINDS for failure in failures):
            # Node losses and splits also have variants that happen after a failover.
            variants = self._old.failover_failures
            failures += [variant for variant in variants if variant.without_failover in failures]
        scenarios = [(failure,) for failure in failures]  # a scenario is a tuple of failures
        self._old.complete(scenarios)  # simulates those that have no verdict yet


def _interrupted_services(old: Baseline, new: Baseline) -> tuple[str, ...]:
    """Return the services that a running cluster stops or moves when it gets the changed configuration."""
    if not old.has_status:
        return ()
    # A baseline has carried out the scheduler's pending actions. Stops that only the new one has needed
    # result from the change.
    pending_stops = old.simulation.finished.get("stop", {}).keys()
    added_stops = new.simulation.finished.get("stop", {}).keys() - pending_stops
    stopped_services = {new.cluster.outermost(primitive_of(instance)) for instance, _ in added_stops}
    return tuple(service.id for service in old.services if service.id in stopped_services)
