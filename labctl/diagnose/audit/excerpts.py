"""Keeps the cost of a failed operation from growing with the size of the cluster (ADR 36).

The failure of a monitor or start is simulated in an excerpt: the cluster without the other islands, which it
cannot affect. The failed stops that get one node fenced share a simulation.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from typing import TypeAlias
from xml.etree import ElementTree as ET

from labctl.diagnose.audit.islands import ends_in_fencing, is_local, islands_of
from labctl.diagnose.audit.simulation.baseline import AuditedService, Baseline
from labctl.diagnose.audit.simulation.batches import BatchScheduler
from labctl.diagnose.audit.simulation.failures import InjectedFailure
from labctl.pacemaker.scheduler.decision import decide
from labctl.pacemaker.scheduler.simulation import Scores

# With fewer primitives, starting the scheduler takes longer than its work, so an excerpt saves nothing.
LARGE_CLUSTER = 30
RESOURCE_ATTRIBUTES = ("rsc", "with-rsc", "first", "then")  # of a constraint

Island: TypeAlias = frozenset[str]


class ClusterExcerpts:
    """The excerpts of one cluster, each prepared when a failure first needs it."""

    def __init__(self, baseline: Baseline, scheduler: BatchScheduler) -> None:
        self._baseline = baseline
        self._scheduler = scheduler
        self._states: dict[Island, Baseline] = {}

    def stand_ins(self, failures: Iterable[InjectedFailure]) -> dict[InjectedFailure, InjectedFailure]:
        """Map failed stops to an earlier one that gets the same node fenced after the same time."""
        first_by_effect: dict[tuple[str, float], InjectedFailure] = {}
        stand_ins = {}
        for failure in failures:
            if failure.target in self._islands and ends_in_fencing(self._baseline, failure):
                effect = (failure.nodes[0], self._baseline.simulation.timeout(failure.target, "stop"))
                if (first := first_by_effect.setdefault(effect, failure)) != failure:
                    stand_ins[failure] = first
        return stand_ins

    def prepare(self, failures: Iterable[InjectedFailure], batch_size: int) -> list[Baseline]:
        """Create the missing excerpts for these failures, and return the new ones. Raises LabError."""
        wanted = dict.fromkeys(island for failure in failures if (island := self._island_of(failure)))
        missing = [island for island in wanted if island not in self._states]
        # ties.py names the cluster nodes between which the missing load would decide, but no remote nodes.
        has_remote_nodes = any(node.remote for node in self._baseline.cluster.nodes.values())
        if not missing or has_remote_nodes or not self._does_load_move_nothing:
            return []
        all_ids = set().union(*self._ids_by_island.values())
        excerpts = [
            self._baseline.branch(without=all_ids - self._ids_by_island[island]) for island in missing
        ]
        for start in range(0, len(excerpts), batch_size):
            self._scheduler.drive(
                [excerpt.come_to_rest() for excerpt in excerpts[start : start + batch_size]]
            )
        for island, excerpt in zip(missing, excerpts, strict=True):
            self._states[island] = excerpt if self._is_faithful(excerpt) else self._baseline
        return excerpts

    def state_for(self, failure: InjectedFailure) -> Baseline:
        """Return the prepared excerpt for a single failure, or else the whole cluster."""
        return self._states.get(self._island_of(failure), self._baseline)

    def _island_of(self, failure: InjectedFailure) -> Island:
        """Return the island that can be simulated alone for a failure; empty if there is none."""
        island = self._islands.get(failure.target, frozenset())
        return island if island in self._ids_by_island and is_local(self._baseline, failure) else frozenset()

    @cached_property
    def _islands(self) -> dict[str, Island]:
        """The island of each primitive that has one; none in a small cluster, or one that is not at rest."""
        baseline = self._baseline
        is_at_rest = not (baseline.simulation.doubts or baseline.simulation.unstable)
        is_large = sum(len(service.parts) for service in baseline.services) >= LARGE_CLUSTER
        return islands_of(baseline) if is_large and is_at_rest else {}

    @cached_property
    def _ids_by_island(self) -> dict[Island, set[str]]:
        """The ids of the resources and constraints of each island to which nothing else refers."""
        cluster = self._baseline.cluster
        configuration = cluster.configuration.element
        if configuration.find(".//*[@id-ref]") is not None:  # any element may be a part of any other
            return {}
        ids = {island: {*island, *map(cluster.outermost, island)} for island in set(self._islands.values())}
        for reference in configuration.iter("obj_ref"):
            for island in self._islands_in([reference.get("id", "")]):
                ids.pop(island, None)
        for constraint in cluster.configuration.constraints():
            islands = self._islands_in(list(_references(constraint)))
            for island in islands & ids.keys():
                if len(islands) == 1:
                    ids[island].add(constraint.get("id", ""))
                else:  # e.g. an optional ordering
                    del ids[island]
        return ids

    def _islands_in(self, references: Sequence[str]) -> set[Island]:
        """Return the islands of the resources with these ids; an empty one for a resource without any."""
        cluster = self._baseline.cluster
        names = [name for reference in references for name in cluster.configuration.referred(reference)]
        return {
            self._islands.get(part, frozenset()) for name in names for part in cluster.primitives_in(name)
        }

    @cached_property
    def _does_load_move_nothing(self) -> bool:
        """Whether each service stays where it is, however many resources the nodes get. Raises LabError."""
        scores = decide(self._scheduler.runner, self._baseline.cib.element()).scores
        return all(self._is_anchored(service, scores) for service in self._baseline.services)

    def _is_anchored(self, service: AuditedService, scores: Scores) -> bool:
        """Tell whether no other node ties with a service's own. With a positive score, its own wins a tie.

        assign_best_node() in Pacemaker's lib/pacemaker/pcmk_sched_primitive.c.
        """
        if service.is_cloned and self._baseline.cluster.is_unique(service.id):
            return False
        for part in service.parts:
            by_node = scores.get(part, {})
            for node in self._baseline.simulation.nodes(part):
                own = by_node.get(node, 0)
                rivals = [score for other, score in by_node.items() if other != node]
                if own <= 0 and max(rivals, default=0) >= own:
                    return False
        return True

    def _is_faithful(self, excerpt: Baseline) -> bool:
        """Tell whether the services of an excerpt run as they do in the whole cluster."""
        whole = self._baseline
        expected = [service for service in whole.services if service.id in excerpt.cluster.elements]
        return excerpt.services == expected and all(
            excerpt.nodes_of_service(service) == whole.nodes_of_service(service) for service in expected
        )


def _references(constraint: ET.Element) -> Iterator[str]:
    """Yield the ids of the resources, tags and templates that a constraint names."""
    yield from (constraint.attrib[key] for key in RESOURCE_ATTRIBUTES if key in constraint.attrib)
    yield from (reference.get("id", "") for reference in constraint.iter("resource_ref"))
