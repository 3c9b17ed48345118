"""Finds the outcomes of many failures from few scenarios, for proofs (ADR 61).

Such a verdict lists the services that a failure affects, but not reliably where and when they recover.
An island is a set of linked primitives whose outcomes do not depend on any other resource.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import zip_longest

from labctl.diagnose.audit.islands import ends_in_fencing, is_local, islands_of
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import Failures, InjectedFailure
from labctl.diagnose.audit.simulation.scenario import PlayedScenario
from labctl.diagnose.audit.verdicts import SURVIVED, ScenarioVerdict, ServiceVerdict


class OutcomePlan:
    """Sorts scenarios into those that stand for each other, those that can be combined, and the rest."""

    def __init__(self, baseline: Baseline, scenarios: Sequence[Failures]) -> None:
        """Group the scenarios so that few of them have to be simulated.

        Failed stops that get the same node fenced have one outcome. Failures that affect only a resource and
        its dependents can share a simulation if they are on different islands: sets of primitives that do
        not affect each other. Every other scenario needs a simulation of its own.
        """
        self._scenarios = scenarios
        self._islands = islands_of(baseline)
        self._by_fenced_node: dict[str, list[Failures]] = {}
        self._alone: list[Failures] = []
        by_island: dict[frozenset[str], list[InjectedFailure]] = {}
        for failures in scenarios:
            failure = failures[0]
            is_single = len(failures) == 1
            if is_single and ends_in_fencing(baseline, failure):
                self._by_fenced_node.setdefault(failure.nodes[0], []).append(failures)
            elif is_single and failure.target in self._islands and is_local(baseline, failure):
                by_island.setdefault(self._islands[failure.target], []).append(failure)
            else:
                self._alone.append(failures)
        self._combined = _one_of_each(by_island.values())  # scenarios with at most one failure per island

    def __len__(self) -> int:
        """Return the number of scenarios to play, unless some have to be repeated."""
        return len(self._alone) + len(self._by_fenced_node) + len(self._combined)

    def examine(self, run: AuditRun) -> None:
        """Give the run a verdict for each of the scenarios. Raises LabError."""
        self._examine_combined(run)
        self._examine_failed_stops(run)
        run.complete(self._scenarios)  # simulates those that still have no verdict

    def _examine_combined(self, run: AuditRun) -> None:
        """Simulate failures of unrelated resources together, and store a separate verdict for each failure.

        A failure whose verdict cannot be derived this way gets none, and is simulated alone later.
        """
        plays = [PlayedScenario(run.baseline, failures) for failures in self._combined]
        for start in range(0, len(plays), run.batch_size):
            batch = plays[start : start + run.batch_size]
            run.scheduler.drive([played.play() for played in batch])
        for played in plays:
            for verdict in self._separate_verdicts(run, played):
                run.verdicts[verdict.failures] = verdict

    def _examine_failed_stops(self, run: AuditRun) -> None:
        """Simulate one failed stop per node, and copy its verdict to the other failed stops on that node.

        All of them get the node fenced, so they have the same outcome.
        """
        first_scenarios = [scenarios[0] for scenarios in self._by_fenced_node.values()]
        run.complete(first_scenarios)  # simulates them, and stores the results in run.verdicts
        for scenarios in self._by_fenced_node.values():
            for scenario in scenarios[1:]:
                run.verdicts[scenario] = replace(run.verdicts[scenarios[0]], failures=scenario)

    def _separate_verdicts(self, run: AuditRun, played: PlayedScenario) -> list[ScenarioVerdict]:
        """Derive a verdict for each of several unrelated failures that were simulated together.

        A failure only gets one if every service that it affects recovers, or has a known outage. An outage is
        known if this run verifies a proposed fix, and the audit without that fix has already found it.
        The other failures must be simulated alone.
        """
        if played.fenced or played.loses_quorum:  # that affects all services, so no failure can be blamed
            return []
        verdicts_by_failure = self._affected_services(run, played)
        if verdicts_by_failure is None:  # some harm cannot be attributed to a failure
            return []
        scenario_verdicts = []
        for failure, service_verdicts in verdicts_by_failure.items():
            down_before_fix = run.down_before((failure,))
            recoveries = [verdict for verdict in service_verdicts if verdict.outcome == "recovers"]
            harmed = [verdict for verdict in service_verdicts if verdict.outcome != "recovers"]
            if all(verdict.outcome == "down" and verdict.service in down_before_fix for verdict in harmed):
                known_outages = [down_before_fix[verdict.service] for verdict in harmed]  # with their causes
                scenario_verdicts.append(ScenarioVerdict((failure,), (*known_outages, *recoveries)))
        return scenario_verdicts

    def _affected_services(
        self, run: AuditRun, played: PlayedScenario
    ) -> dict[InjectedFailure, list[ServiceVerdict]] | None:
        """Return, for each of several failures that were simulated together, the verdicts that it causes.

        Each failure is on its own island: a set of linked primitives that no other resource affects. Return
        None if a service is harmed although no failure is on its island.
        """
        failure_by_primitive: dict[str, InjectedFailure] = {}
        for failure in played.failures:
            failure_by_primitive.update(dict.fromkeys(self._islands[failure.target], failure))
        judge = run.judge(played)
        affected: dict[InjectedFailure, list[ServiceVerdict]] = {failure: [] for failure in played.failures}
        for service in run.baseline.services:
            verdict = judge.outcome(service)
            failure_on_island = failure_by_primitive.get(service.parts[0])  # all parts share one island
            if failure_on_island is None:
                is_harmed = verdict.outcome not in SURVIVED
                if is_harmed:
                    return None
            elif verdict.outcome != "unaffected":
                affected[failure_on_island].append(verdict)
        return affected


def _one_of_each(failures_by_island: Iterable[Sequence[InjectedFailure]]) -> list[Failures]:
    """Combine the first failure of every island into one scenario, then the second ones, and so on."""
    rows = zip_longest(*failures_by_island)
    return [tuple(failure for failure in row if failure is not None) for row in rows]
