"""Finds the suspects that matter, by asking the scheduler what happens without them.

A remedy is a set of suspects whose removal reaches the goal. A suspect is a confirmed cause if the same
remedy without it does not.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import chain

from labctl.diagnose.why.links import DependencyStep, Reach
from labctl.diagnose.why.suspect import Rank, Suspect
from labctl.diagnose.why.suspects import Suspects
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.scheduler.placement import Placement

MOST_PARTS = 8  # a remedy with more causes is not reduced further, and only its first ones are confirmed
MOST_RUNS = 120  # per goal; checked between rounds
Trial = Sequence[Suspect]
Scheduler = Callable[[Sequence[Trial]], Sequence[Placement | None]]
"""The placement without each trial's suspects."""


@dataclass(frozen=True)
class Goal:
    """A state that is wanted: each of the primitives runs, or is promoted if `promoted` is set.

    It must do so on `node` if one is given, and otherwise on at least `count` nodes.
    """

    primitives: tuple[str, ...]
    promoted: bool = False
    node: str = ""
    count: int = 1

    def is_reached(self, placement: Placement) -> bool:
        nodes_per_primitive = (placement.nodes(name, promoted=self.promoted) for name in self.primitives)
        return all(
            self.node in nodes if self.node else len(nodes) >= self.count for nodes in nodes_per_primitive
        )


@dataclass(frozen=True)
class ConfirmedCause:
    """A confirmed suspect. path: from the goal's resource to `resource`, to which it applies."""

    suspect: Suspect
    obstacles: Trial  # the suspects, including this one, whose joint removal reaches the goal
    resource: str = ""
    path: tuple[DependencyStep, ...] = ()


class Search:
    """The search for the causes that keep one goal from being reached.

    placements: the scheduler's answers so far, by the set of removed suspects. Searches can share it.
    """

    def __init__(
        self,
        suspects: Suspects,
        goal: Goal,
        scheduler: Scheduler,
        placements: dict[frozenset[Suspect], Placement | None],
    ) -> None:
        self._suspects, self._goal, self._scheduler, self._placements = suspects, goal, scheduler, placements
        placements.setdefault(frozenset(), suspects.cluster.after)
        self._runs = 0
        self._reach = Reach(suspects.cluster, map(primitive_of, goal.primitives))
        self.is_complete = True
        self.has_failed = False  # the scheduler gave no answer for a trial

    def causes(self) -> list[ConfirmedCause]:
        """Return the confirmed causes, nearest first; none if no remedy was found."""
        for candidates in self._candidate_sets():
            if found := self._causes_among([suspect for suspect in candidates if not suspect.is_intended]):
                break
        else:
            return []

        def is_only_a_consequence(suspect: Suspect) -> bool:
            """Whether a cause may follow from others, and its remedy has a cause that does not."""
            return suspect.follows and any(other in found and not other.follows for other in found[suspect])

        return [
            self._confirmed_cause(suspect, found[suspect])
            for suspect in candidates
            if suspect in found and not is_only_a_consequence(suspect)
        ]

    def _candidate_sets(self) -> Iterator[list[Suspect]]:
        """Yield ever larger sets of suspects to try.

        Small sets come first, because removing too much from the CIB can create new obstacles.
        """
        suspects, reach, node = self._suspects, self._reach, self._goal.node
        links = suspects.links
        if self._goal.promoted:
            reach.promoted.update(reach.steps)
        # The goal's resources, and those that they need but that do not run.
        reach.extend(lambda name: self._unmet(self._needed_steps(name)))
        yield self._reached_suspects(Rank.OBSTACLE)
        # Also the needed resources that do run, and the stopped ones that provide remote nodes.
        reach.extend(lambda name: chain(self._needed_steps(name), self._unmet(links.providers(name, node))))
        yield self._reached_suspects(Rank.OBSTACLE)
        yield self._reached_suspects(Rank.PREFERENCE)
        # Every resource that is linked with them, in either direction.
        reach.extend(
            lambda name: chain(links.primaries(name), links.dependents(name), links.providers(name, node))
        )
        for rank in Rank:
            yield self._reached_suspects(rank)
        # The whole cluster.
        yield [suspect for suspect in suspects.all if suspect.rank is Rank.OBSTACLE]
        yield sorted(suspects.all, key=lambda suspect: suspect.rank)

    def _needed_steps(self, primitive: str) -> Iterator[DependencyStep]:
        """Yield the mandatory dependencies of a primitive; those of its promotion only if that is wanted."""
        for step in self._suspects.links.primaries(primitive):
            if step.link.is_needed and (primitive in self._reach.promoted or not step.link.to_promote):
                yield step

    def _unmet(self, steps: Iterable[DependencyStep]) -> Iterator[DependencyStep]:
        """Select the dependencies whose primary does not run in the required role."""
        cluster = self._suspects.cluster
        return (step for step in steps if not cluster.runs(step.primary, promoted=step.link.promoted))

    def _reached_suspects(self, highest_rank: Rank) -> list[Suspect]:
        """List the general suspects and those of the resources reached so far, by rank, up to this one."""
        suspects, reach = self._suspects, self._reach
        of_promoted = set(suspects.of(reach.promoted))
        specific = [
            suspect for suspect in suspects.of(reach.steps) if not suspect.promotion or suspect in of_promoted
        ]
        found = [
            suspect
            for suspect in dict.fromkeys([*specific, *suspects.general])
            if suspect.rank <= highest_rank
        ]
        found.sort(key=lambda suspect: suspect.rank)
        links = [suspect for suspect in found if suspect.rank is Rank.LINK]
        others = [suspect for suspect in found if suspect.rank is not Rank.LINK]
        # The reduction drops the last suspects first. The farthest link is the nearest to the cause, so it
        # comes before the other links.
        return [*others, *reversed(links)]

    def _causes_among(self, candidates: list[Suspect]) -> dict[Suspect, Trial]:
        """Find the causes among these candidates, each with its remedy; none if removing them does not help.

        This first tries the suspects that apply everywhere, then those of one node at a time, and then all.
        """
        if self._runs >= MOST_RUNS:
            return {}
        everywhere = [candidate for candidate in candidates if not candidate.nodes]
        if self._is_remedy(everywhere):
            return self._causes_in(everywhere)
        trials = self._trials_per_node(candidates)
        self._schedule(trials)
        remedies = list(filter(self._is_remedy, trials))
        if not remedies:
            return self._causes_in(candidates) if self._is_remedy(candidates) else {}
        found = self._causes_in(remedies[0])
        # A suspect that applies everywhere, but was no cause on the first node, is rarely one on the others.
        trials = [
            [suspect for suspect in trial if suspect.nodes or suspect in found] for trial in remedies[1:]
        ]
        trials = [trial for trial in trials if any(suspect not in found for suspect in trial)]
        self._schedule(trials)
        for remedy in filter(self._is_remedy, trials):
            if self._runs >= MOST_RUNS:
                self.is_complete = False
                break
            found = self._causes_in(remedy) | found
        return found

    def _trials_per_node(self, candidates: list[Suspect]) -> list[list[Suspect]]:
        """For each node that could serve the goal, list the candidates that apply there or everywhere."""
        nodes, goal_node = self._suspects.cluster.nodes, self._goal.node
        # A remote node also needs a cluster node for its connection, so it is tried with each other node.
        tried_nodes = [goal_node] if goal_node and not nodes[goal_node].remote else nodes
        return [
            [
                candidate
                for candidate in candidates
                if not candidate.nodes or node in candidate.nodes or goal_node in candidate.nodes
            ]
            for node in tried_nodes
        ]

    def _causes_in(self, remedy: list[Suspect]) -> dict[Suspect, Trial]:
        """Reduce a remedy, and map each suspect without which it fails to the reduced remedy."""
        remedy = self._reduced(remedy)
        tested = remedy[:MOST_PARTS]
        if len(tested) < len(remedy):
            self.is_complete = False
        self._schedule([_excluding(remedy, [suspect]) for suspect in tested])
        # None means that the scheduler failed, which confirms nothing.
        return {
            suspect: remedy
            for suspect in tested
            if self._reaches_goal(_excluding(remedy, [suspect])) is False
        }

    def _reduced(self, remedy: list[Suspect]) -> list[Suspect]:
        """Drop the suspects that a remedy does not need, by delta debugging (Zeller and Hildebrandt, 2002).

        The remedy is cut into parts, and those without which it still works are dropped. If it needs every
        part, it is cut into smaller ones.
        """
        part_count = 2
        while True:
            size = len(remedy)
            part_count = size if size <= 4 else min(part_count, size)
            parts = [remedy[size * n // part_count : size * (n + 1) // part_count] for n in range(part_count)]
            self._schedule([_excluding(remedy, part) for part in parts])
            spare_parts = [part for part in parts if self._is_remedy(_excluding(remedy, part))]
            if spare_parts:
                # Each of these parts can be spared alone, but perhaps not all of them at once.
                smallest = _excluding(remedy, chain(*spare_parts))
                remedy = smallest if self._is_remedy(smallest) else _excluding(remedy, spare_parts[-1])
                part_count = max(2, part_count - len(spare_parts))
            elif part_count == size or part_count >= MOST_PARTS:
                return remedy
            else:
                part_count = min(2 * part_count, MOST_PARTS)

    def _is_remedy(self, trial: Trial) -> bool:
        return bool(self._reaches_goal(trial))

    def _reaches_goal(self, trial: Trial) -> bool | None:
        """Whether the goal is reached without a trial's suspects; None if the scheduler failed."""
        self._schedule([trial])
        placement = self._placements[frozenset(trial)]
        self.has_failed |= placement is None
        return None if placement is None else self._goal.is_reached(placement)

    def _schedule(self, trials: Iterable[Trial]) -> None:
        """Run the scheduler in one batch for the trials that have no answer yet, and store the answers."""
        new = {frozenset(trial): trial for trial in trials if frozenset(trial) not in self._placements}
        if new:
            self._runs += len(new)
            self._placements.update(zip(new, self._scheduler(list(new.values())), strict=True))

    def _confirmed_cause(self, suspect: Suspect, remedy: Trial) -> ConfirmedCause:
        """Make a cause of a suspect, with the nearest resource that it affects."""
        cluster = self._suspects.cluster
        reached = (
            name
            for primitive in self._reach.steps
            for name in cluster.names(primitive)
            if name in suspect.resources
        )
        resource = next(chain(reached, suspect.resources), "")
        return ConfirmedCause(suspect, remedy, resource, self._reach.path(resource))


def _excluding(remedy: Trial, part: Iterable[Suspect]) -> list[Suspect]:
    left_out = set(part)
    return [suspect for suspect in remedy if suspect not in left_out]
