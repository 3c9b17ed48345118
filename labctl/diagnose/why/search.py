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
        found = (placement.nodes(name, promoted=self.promoted) for name in self.primitives)
        return all(self.node in nodes if self.node else len(nodes) >= self.count for nodes in found)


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
        """The causes, nearest first; empty if no remedy was found."""
        for candidates in self._circles():
            if found := self._among([suspect for suspect in candidates if not suspect.is_intended]):
                break
        else:
            return []
        named = {
            suspect: remedy
            for suspect, remedy in found.items()
            if not suspect.follows or all(other.follows or other not in found for other in remedy)
        }
        return [self._cause(suspect, named[suspect]) for suspect in candidates if suspect in named]

    def _circles(self) -> Iterator[list[Suspect]]:
        """Ever larger sets of candidates. Small ones come first: removing too much can create obstacles."""
        suspects, reach = self._suspects, self._reach
        cluster, links = suspects.cluster, suspects.links
        if self._goal.promoted:
            reach.promoted.update(reach.steps)

        def needs(name: str) -> Iterator[DependencyStep]:
            steps = (step for step in links.primaries(name) if step.link.is_needed)
            return (step for step in steps if name in reach.promoted or not step.link.to_promote)

        def unmet(steps: Iterable[DependencyStep]) -> Iterator[DependencyStep]:
            return (step for step in steps if not cluster.runs(step.primary, promoted=step.link.promoted))

        def candidates(rank: Rank) -> list[Suspect]:
            promoted = set(suspects.of(reach.promoted))
            specific = [
                suspect
                for suspect in suspects.of(reach.steps)
                if not suspect.promotion or suspect in promoted
            ]
            found = dict.fromkeys([*specific, *suspects.general])
            # The last ones are dropped first, and the farthest link is the nearest to the cause.
            ranked = [
                [suspect for suspect in found if suspect.rank == level] for level in Rank if level <= rank
            ]
            return [*chain(*ranked[: Rank.LINK]), *reversed([*chain(*ranked[Rank.LINK :])])]

        reach.extend(lambda name: unmet(needs(name)))
        yield candidates(Rank.OBSTACLE)
        reach.extend(lambda name: chain(needs(name), unmet(links.providers(name, self._goal.node))))
        yield candidates(Rank.OBSTACLE)
        yield candidates(Rank.PREFERENCE)
        reach.extend(
            lambda name: chain(
                links.primaries(name), links.dependents(name), links.providers(name, self._goal.node)
            )
        )
        yield from map(candidates, Rank)
        yield [suspect for suspect in suspects.all if suspect.rank is Rank.OBSTACLE]
        yield sorted(suspects.all, key=lambda suspect: suspect.rank)

    def _among(self, candidates: list[Suspect]) -> dict[Suspect, Trial]:
        """Causes that apply everywhere; else those of each node; else those of several nodes together."""
        if self._runs >= MOST_RUNS:
            return {}
        everywhere = [candidate for candidate in candidates if not candidate.nodes]
        if self._works(everywhere):
            return self._confirmed(everywhere)
        nodes, wanted = self._suspects.cluster.nodes, self._goal.node
        # A remote node also needs a cluster node for its connection.
        others = [wanted] if wanted and not nodes[wanted].remote else nodes
        trials = [
            [
                candidate
                for candidate in candidates
                if not candidate.nodes or node in candidate.nodes or wanted in candidate.nodes
            ]
            for node in others
        ]
        self._ask(trials)
        trials = list(filter(self._works, trials))
        if not trials:
            return self._confirmed(candidates) if self._works(candidates) else {}
        found = self._confirmed(trials[0])
        # What the first node did not need is rarely needed for the others.
        trials = [[suspect for suspect in trial if suspect.nodes or suspect in found] for trial in trials[1:]]
        trials = [trial for trial in trials if not found.keys() >= set(trial)]
        self._ask(trials)
        for trial in filter(self._works, trials):
            if self._runs >= MOST_RUNS:
                self.is_complete = False
                break
            found = self._confirmed(trial) | found
        return found

    def _confirmed(self, remedy: list[Suspect]) -> dict[Suspect, Trial]:
        """Reduce a remedy by delta debugging (Zeller and Hildebrandt, 2002), and return its causes."""
        count = 2
        while True:
            count = len(remedy) if len(remedy) <= 4 else min(count, len(remedy))
            parts = [remedy[len(remedy) * n // count : len(remedy) * (n + 1) // count] for n in range(count)]
            self._ask([_less(remedy, part) for part in parts])
            spare = [part for part in parts if self._works(_less(remedy, part))]
            if spare:
                smallest = _less(remedy, chain(*spare))
                remedy = smallest if self._works(smallest) else _less(remedy, spare[-1])
                count = max(2, count - len(spare))
            elif count == len(remedy) or count >= MOST_PARTS:
                break
            else:
                count = min(2 * count, MOST_PARTS)
        tested = remedy[:MOST_PARTS]
        self.is_complete &= tested == remedy
        self._ask([_less(remedy, [suspect]) for suspect in tested])
        return {suspect: remedy for suspect in tested if self._verdict(_less(remedy, [suspect])) is False}

    def _works(self, trial: Trial) -> bool:
        return bool(self._verdict(trial))

    def _verdict(self, trial: Trial) -> bool | None:
        """Whether the goal is reached without a trial's suspects; None if the scheduler failed."""
        self._ask([trial])
        placement = self._placements[frozenset(trial)]
        self.has_failed |= placement is None
        return None if placement is None else self._goal.is_reached(placement)

    def _ask(self, trials: Iterable[Trial]) -> None:
        """Run the scheduler in one batch for the trials that have no answer yet, and store the answers."""
        new = {frozenset(trial): trial for trial in trials if frozenset(trial) not in self._placements}
        if new:
            self._runs += len(new)
            self._placements.update(zip(new, self._scheduler(list(new.values())), strict=True))

    def _cause(self, suspect: Suspect, remedy: Trial) -> ConfirmedCause:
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


def _less(remedy: Trial, part: Iterable[Suspect]) -> list[Suspect]:
    left_out = set(part)
    return [suspect for suspect in remedy if suspect not in left_out]
