"""Finds the outcomes of many failures from few scenarios, for proofs (ADR 61).

Such a verdict lists the services that a failure affects, but not reliably where and when they recover.
An island is a set of linked primitives whose outcomes do not depend on any other resource.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import zip_longest

from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import Failures, InjectedFailure
from labctl.diagnose.audit.simulation.scenario import PlayedScenario
from labctl.diagnose.audit.verdicts import SURVIVED, ScenarioVerdict, ServiceVerdict
from labctl.pacemaker.cib.elements import INFINITY

LOCAL_RESPONSES = ("restart", "stop", "block", "ignore")  # the values of on-fail that leave the node alone
INDIFFERENT = ".//rsc_colocation[@influence]", ".//nvpair[@name='critical']"


class OutcomePlan:
    """Sorts scenarios into those that stand for each other, those that can be combined, and the rest."""

    def __init__(self, baseline: Baseline, scenarios: Sequence[Failures]) -> None:
        """Group the scenarios so that few of them have to be played.

        Failed stops that get the same node fenced have one outcome. Failures that leave their node alone can
        share a scenario if they are on different islands: sets of primitives that do not affect each other.
        """
        self._scenarios = scenarios
        self._islands = _islands(baseline)
        self._by_fenced_node: dict[str, list[Failures]] = {}
        self._alone: list[Failures] = []
        by_island: dict[frozenset[str], list[InjectedFailure]] = {}
        for failures in scenarios:
            failure, is_single = failures[0], len(failures) == 1
            if is_single and _ends_in_fencing(baseline, failure):
                self._by_fenced_node.setdefault(failure.nodes[0], []).append(failures)
            elif is_single and failure.target in self._islands and _is_local(baseline, failure):
                by_island.setdefault(self._islands[failure.target], []).append(failure)
            else:
                self._alone.append(failures)
        self._combined = _one_of_each(by_island.values())

    def __len__(self) -> int:
        """Return the number of scenarios to play, unless some have to be repeated."""
        return len(self._alone) + len(self._by_fenced_node) + len(self._combined)

    def examine(self, run: AuditRun) -> None:
        """Give the run a verdict for each of the scenarios. Raises LabError."""
        self._examine_combined(run)
        self._examine_failed_stops(run)
        run.complete(self._scenarios)

    def _examine_combined(self, run: AuditRun) -> None:
        """Play failures of different islands together, and store the verdicts that this settles."""
        plays = [PlayedScenario(run.baseline, failures) for failures in self._combined]
        for start in range(0, len(plays), run.batch_size):
            batch = plays[start : start + run.batch_size]
            run.scheduler.drive([played.play() for played in batch])
        for played in plays:
            for verdict in self._separate_verdicts(run, played):
                run.verdicts[verdict.failures] = verdict

    def _examine_failed_stops(self, run: AuditRun) -> None:
        """Play one failed stop for each node, and copy its verdict to the others that fence that node."""
        run.complete([scenarios[0] for scenarios in self._by_fenced_node.values()])
        for examined, *others in self._by_fenced_node.values():
            for failures in others:
                run.verdicts[failures] = replace(run.verdicts[examined], failures=failures)

    def _separate_verdicts(self, run: AuditRun, played: PlayedScenario) -> list[ScenarioVerdict]:
        """Derive a verdict for each failure of a combined scenario.

        A failure that may do new harm gets none, so that it is examined alone.
        """
        if played.fenced or played.loses_quorum:  # that affects all services, so no failure can be blamed
            return []
        affected = self._affected_services(run, played)
        if affected is None:
            return []
        verdicts = []
        for failure, services in affected.items():
            earlier = run.down_before((failure,))
            recoveries = [verdict for verdict in services if verdict.outcome == "recovers"]
            harmed = [verdict for verdict in services if verdict.outcome != "recovers"]
            if all(verdict.outcome == "down" and verdict.service in earlier for verdict in harmed):
                unchanged = [earlier[verdict.service] for verdict in harmed]
                verdicts.append(ScenarioVerdict((failure,), (*unchanged, *recoveries)))
        return verdicts

    def _affected_services(
        self, run: AuditRun, played: PlayedScenario
    ) -> dict[InjectedFailure, list[ServiceVerdict]] | None:
        """Assign each service that a combined scenario affects to the failure on its island.

        An island is a set of linked primitives that no other resource affects. Return None if a service
        without a failure on its island does not survive.
        """
        failure_by_primitive: dict[str, InjectedFailure] = {}
        for failure in played.failures:
            failure_by_primitive.update(dict.fromkeys(self._islands[failure.target], failure))
        judge = run.judge(played)
        affected: dict[InjectedFailure, list[ServiceVerdict]] = {failure: [] for failure in played.failures}
        for service in run.baseline.services:
            verdict, cause = judge.outcome(service), failure_by_primitive.get(service.parts[0])
            if cause and verdict.outcome != "unaffected":
                affected[cause].append(verdict)
            elif verdict.outcome not in SURVIVED:
                return None
        return affected


def _one_of_each(failures_by_island: Iterable[Sequence[InjectedFailure]]) -> list[Failures]:
    """Combine the first failure of every island into one scenario, then the second ones, and so on."""
    rows = zip_longest(*failures_by_island)
    return [tuple(failure for failure in row if failure is not None) for row in rows]


def _islands(baseline: Baseline) -> dict[str, frozenset[str]]:
    """Return, by primitive, its island: the linked primitives, if no other resource affects their outcomes.

    Other resources still change the nodes' load, but that only decides between nodes with equal scores
    (Pacemaker Explained, "Utilization and Placement Strategy").
    """
    # With influence or critical, a resource may follow another that pays no regard to it.
    has_indifferent_resource = any(baseline.cluster.cib.find(path) is not None for path in INDIFFERENT)
    if baseline.has_placement_strategy or has_indifferent_resource:
        return {}
    islands: dict[str, frozenset[str]] = {}
    visited: set[str] = set()
    for service in baseline.services:
        if service.parts[0] in visited:
            continue
        linked = frozenset(baseline.linked([service.id]))
        visited |= linked
        if all(_is_self_contained(baseline, name) for name in linked):
            islands.update(dict.fromkeys(linked, linked))
    return islands


def _is_self_contained(baseline: Baseline, name: str) -> bool:
    """Tell whether a primitive acts on others only through its links, and any of equal nodes suits it."""
    behavior = baseline.agents.behaviors.get(name)
    if behavior is None or behavior.attributes:
        return False
    if baseline.is_in_clone(name) or baseline.is_in_bundle(name):
        return False
    if name in baseline.fencer.devices or baseline.cluster.is_connection(name):
        return False
    return _follows_at_most_one(baseline, baseline.cluster.top(name))


def _follows_at_most_one(baseline: Baseline, top: str) -> bool:
    """Tell whether a resource has no colocations other than mandatory ones with a single resource."""
    followed = set()
    for member in baseline.cluster.members(top):
        for step in baseline.links.primaries(member):
            if step.link.kind != "with":
                continue
            if not step.link.is_needed:
                return False
            followed.add(step.primary)
    return len(followed) <= 1


def _is_local(baseline: Baseline, failure: InjectedFailure) -> bool:
    """Tell whether a failure is that of an operation, and the response to it leaves the node alone."""
    if not failure.is_operation:
        return False
    if failure.kind == "start" and baseline.side.start_tries(failure.target) >= INFINITY:
        return False  # its node is never banned, so the load decides whether it leaves
    response = failure.on_fail(baseline, failure.kind)
    if response == "fence":  # without fencing, Pacemaker only stops or blocks the resource
        return not baseline.fencer.setup.enabled
    return response in LOCAL_RESPONSES


def _ends_in_fencing(baseline: Baseline, failure: InjectedFailure) -> bool:
    """Tell whether a failure is a stop that gets its node fenced.

    Fencing erases the failure, so all such stops on one node have the same outcome.
    """
    if failure.kind != "stop" or not baseline.fencer.setup.enabled:
        return False
    node = failure.nodes[0]
    if node not in baseline.members or failure.on_fail(baseline, "stop") != "fence":
        return False
    has_special_options = baseline.cluster.meta(failure.target, "requires", "is-managed", "maintenance")
    if has_special_options:  # they can change the response to the failure
        return False
    return bool(baseline.fencer.attempt(node, baseline.members).succeeds)
