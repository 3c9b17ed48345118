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

MAX_PARTS = 8  # a remedy with more causes is not reduced further, and only its first ones are confirmed
MAX_RUNS = 120  # per goal; checked between rounds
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
        """Prepare the search for one goal.

        scheduler: tells where the resources would run without some suspects.
        placements: its answers so far, by the set of removed suspects. Several searches can share them.
        """
        self._suspects, self._goal, self._scheduler, self._placements = suspects, goal, scheduler, placements
        # This is the answer with nothing removed.
        placements.setdefault(frozenset(), suspects.cluster.scheduled_placement)
        self._scheduler_runs = 0
        self._reach = Reach(suspects.cluster, map(primitive_of, goal.primitives))
        self.is_complete = True
        self.has_failed = False  # the scheduler gave no answer for a trial

    def causes(self) -> list[ConfirmedCause]:
        """Return the confirmed causes, nearest first; none if no remedy was found.

        A remedy is a set of suspects whose removal from the CIB reaches the goal. Ever larger sets of
        candidates are tried, until one contains a remedy.
        """
        for candidates in self._candidate_sets():
            removable = [suspect for suspect in candidates if not suspect.is_intended]
            remedy_by_cause = self._causes_among(removable)
            if remedy_by_cause:
                return [
                    self._confirmed_cause(suspect, remedy_by_cause[suspect])
                    for suspect in candidates
                    if suspect in remedy_by_cause and not _is_only_a_consequence(suspect, remedy_by_cause)
                ]
        return []

    def _candidate_sets(self) -> Iterator[list[Suspect]]:
        """Yield ever larger sets of suspects (possible causes) to remove from the CIB on trial.

        Small sets come first, because removing too much can create new obstacles. A set grows by more
        resources, and by the rank of the suspects: obstacles, then preferences, then links between resources.
        """
        suspects = self._suspects
        links = suspects.links
        node = self._goal.node
        reach = self._reach  # the resources whose suspects are tried; at first only those of the goal
        if self._goal.promoted:
            goal_primitives = reach.step_by_primitive.keys()
            reach.promoted.update(goal_primitives)  # so that obstacles to their promotion are tried, too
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
        """Yield the mandatory dependencies of a primitive.

        Those that only affect its promotion count if the goal, or a dependent resource, needs it promoted.
        """
        must_be_promoted = self._reach.promoted
        for step in self._suspects.links.primaries(primitive):
            is_relevant = primitive in must_be_promoted or not step.link.affects_only_promotion
            if step.link.is_needed and is_relevant:
                yield step

    def _unmet(self, steps: Iterable[DependencyStep]) -> Iterator[DependencyStep]:
        """Select the dependencies whose primary does not run in the required role."""
        cluster = self._suspects.cluster
        return (
            step
            for step in steps
            if not cluster.runs(step.primary, promoted=step.link.needs_promoted_primary)
        )

    def _reached_suspects(self, highest_rank: Rank) -> list[Suspect]:
        """List the suspects of the resources that the search includes so far, and the cluster-wide ones.

        They are sorted by rank: obstacles, then preferences, then links between resources.
        highest_rank: suspects of a later rank are left out.
        """
        suspects, reach = self._suspects, self._reach
        reached_primitives = reach.step_by_primitive.keys()
        # A suspect that only concerns promotion counts only for a resource that must be promoted.
        suspects_of_promoted = set(suspects.of(reach.promoted))
        resource_suspects = [
            suspect
            for suspect in suspects.of(reached_primitives)
            if not suspect.is_about_promotion or suspect in suspects_of_promoted
        ]
        distinct_suspects = dict.fromkeys([*resource_suspects, *suspects.general])
        selected = [suspect for suspect in distinct_suspects if suspect.rank <= highest_rank]
        selected.sort(key=lambda suspect: suspect.rank)
        links = [suspect for suspect in selected if suspect.rank is Rank.LINK]
        others = [suspect for suspect in selected if suspect.rank is not Rank.LINK]
        # The search prefers to blame earlier suspects. Of a chain of links, the one farthest from the goal's
        # resource is nearest to the real cause, so the links are reversed.
        return [*others, *reversed(links)]

    def _causes_among(self, candidates: list[Suspect]) -> dict[Suspect, Trial]:
        """Find the causes among these candidates, each with its remedy; none if removing them does not help.

        A remedy is a set of suspects whose removal reaches the goal. This first tries the suspects that apply
        everywhere, then those of one node at a time, and then all.
        """
        if self._scheduler_runs >= MAX_RUNS:
            return {}
        everywhere = [candidate for candidate in candidates if not candidate.nodes]
        if self._is_remedy(everywhere):
            return self._causes_in(everywhere)
        node_trials = self._trials_per_node(candidates)
        self._schedule(node_trials)  # in one batch; _is_remedy() then uses the stored answers
        node_remedies = list(filter(self._is_remedy, node_trials))
        if node_remedies:
            return self._causes_on_nodes(node_remedies)
        return self._causes_in(candidates) if self._is_remedy(candidates) else {}

    def _causes_on_nodes(self, node_remedies: list[list[Suspect]]) -> dict[Suspect, Trial]:
        """Find the causes on each node that could serve the goal, and merge them.

        node_remedies: for each such node, a remedy: the suspects whose removal reaches the goal there.
        Returns each cause with the suspects that must be removed together with it, itself included.
        """
        first_remedy, *other_remedies = node_remedies
        causes = self._causes_in(first_remedy)
        trials = []  # the other remedies, shortened, so that each must be tested again
        for remedy in other_remedies:
            # A suspect without nodes applies everywhere. If it was no cause on the first node, it is dropped.
            trial = [suspect for suspect in remedy if suspect.nodes or suspect in causes]
            has_new_suspect = any(suspect not in causes for suspect in trial)
            if has_new_suspect:
                trials.append(trial)
        self._schedule(trials)  # in one batch; _is_remedy() then uses the stored answers
        for trial in filter(self._is_remedy, trials):
            if self._scheduler_runs >= MAX_RUNS:
                self.is_complete = False
                break
            causes = self._causes_in(trial) | causes  # a known cause keeps its earlier remedy
        return causes

    def _trials_per_node(self, candidates: list[Suspect]) -> list[list[Suspect]]:
        """For each node that could serve the goal, list the candidates that apply there or everywhere."""
        nodes = self._suspects.cluster.nodes
        goal_node = self._goal.node  # empty if any node will do
        # A remote node also needs another node to run its connection. So if the goal names a remote node,
        # each trial has that node's candidates together with those of one more node.
        is_goal_on_cluster_node = bool(goal_node) and not nodes[goal_node].remote
        tried_nodes = [goal_node] if is_goal_on_cluster_node else list(nodes)
        trials = []
        for node in tried_nodes:
            trial = [
                candidate
                for candidate in candidates
                if not candidate.nodes or node in candidate.nodes or goal_node in candidate.nodes
            ]
            trials.append(trial)
        return trials

    def _causes_in(self, remedy: list[Suspect]) -> dict[Suspect, Trial]:
        """Find the causes in a remedy, i.e. in a set of suspects whose removal reaches the goal.

        The remedy is first reduced to the suspects that it needs. Such a suspect is a cause if removing only
        the others misses the goal. The result maps each cause to the reduced remedy.
        """
        reduced = self._reduced(remedy)
        tested = reduced[:MAX_PARTS]  # each test costs a run of the scheduler
        if len(tested) < len(reduced):
            self.is_complete = False
        trial_by_suspect = {suspect: _excluding(reduced, [suspect]) for suspect in tested}
        self._schedule(trial_by_suspect.values())  # in one batch; _reaches_goal() uses the stored answers
        causes: dict[Suspect, Trial] = {}
        for suspect, trial in trial_by_suspect.items():
            if self._reaches_goal(trial) is False:  # None means that the scheduler failed
                causes[suspect] = reduced
        return causes

    def _reduced(self, remedy: list[Suspect]) -> list[Suspect]:
        """Drop the suspects that a remedy does not need, by delta debugging (Zeller and Hildebrandt, 2002).

        A remedy is a set of suspects whose removal reaches the goal. It is cut into parts, and those without
        which it still works are dropped. If it needs every part, it is cut into smaller ones.
        """
        part_count = 2
        while True:
            size = len(remedy)
            part_count = size if size <= 4 else min(part_count, size)  # few suspects are tested one by one
            parts = _split_evenly(remedy, part_count)
            # Run the scheduler in one batch; _is_remedy() then uses the stored answers.
            self._schedule([_excluding(remedy, part) for part in parts])
            spare_parts = [part for part in parts if self._is_remedy(_excluding(remedy, part))]
            if spare_parts:
                # Drop all spare parts if the remedy still works then, and otherwise only the last one.
                without_all_spare = _excluding(remedy, chain(*spare_parts))
                remedy = (
                    without_all_spare
                    if self._is_remedy(without_all_spare)
                    else _excluding(remedy, spare_parts[-1])
                )
                part_count = max(2, part_count - len(spare_parts))
            elif part_count == size or part_count >= MAX_PARTS:
                return remedy  # every part is needed, and the parts cannot or may not get smaller
            else:
                part_count = min(2 * part_count, MAX_PARTS)

    def _is_remedy(self, trial: Trial) -> bool:
        return bool(self._reaches_goal(trial))

    def _reaches_goal(self, trial: Trial) -> bool | None:
        """Whether the goal is reached without a trial's suspects; None if the scheduler failed."""
        self._schedule([trial])
        placement = self._placements[frozenset(trial)]
        if placement is None:
            self.has_failed = True
            return None
        return self._goal.is_reached(placement)

    def _schedule(self, trials: Iterable[Trial]) -> None:
        """Run the scheduler in one batch for the trials that have no answer yet, and store the answers."""
        unanswered = {frozenset(trial): trial for trial in trials if frozenset(trial) not in self._placements}
        if unanswered:
            self._scheduler_runs += len(unanswered)
            answers = self._scheduler(list(unanswered.values()))
            self._placements.update(zip(unanswered.keys(), answers, strict=True))

    def _confirmed_cause(self, suspect: Suspect, remedy: Trial) -> ConfirmedCause:
        """Make a cause of a suspect, with the resource that it affects and the dependencies that lead there.

        Of several affected resources, the one nearest to the goal's resource is named.
        """
        cluster = self._suspects.cluster
        nearest_first = [
            name
            for primitive in self._reach.step_by_primitive
            for name in cluster.names_with_parents(primitive)
        ]
        affected = [name for name in nearest_first if name in suspect.resources]
        if affected:
            resource = affected[0]
        elif suspect.resources:
            resource = suspect.resources[0]  # no dependency leads to any of them
        else:
            resource = ""  # the suspect applies to all resources
        return ConfirmedCause(suspect, remedy, resource, self._reach.path(resource))


def _is_only_a_consequence(cause: Suspect, remedy_by_cause: dict[Suspect, Trial]) -> bool:
    """Whether a cause may merely follow from another cause, which has to be removed together with it.

    For example, a promotion score is missing on a node if a ban keeps the agent from running there.
    remedy_by_cause: each confirmed cause, with the suspects whose joint removal reaches the goal.
    """
    if not cause.may_be_consequence:
        return False
    joint_causes = [suspect for suspect in remedy_by_cause[cause] if suspect in remedy_by_cause]
    return any(not other.may_be_consequence for other in joint_causes)


def _split_evenly(suspects: list[Suspect], count: int) -> list[list[Suspect]]:
    """Cut a list into `count` consecutive parts, whose lengths differ by at most one."""
    size = len(suspects)
    parts = []
    for index in range(count):
        start, end = size * index // count, size * (index + 1) // count
        parts.append(suspects[start:end])
    return parts


def _excluding(remedy: Trial, part: Iterable[Suspect]) -> list[Suspect]:
    left_out = set(part)
    return [suspect for suspect in remedy if suspect not in left_out]
