"""Plays a set of failures: derives quorum, decides which side fences, and lets each side settle."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from labctl.base.text import Text
from labctl.diagnose.audit.simulation.attributes import AgentAttributes
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import Failures
from labctl.diagnose.audit.simulation.injection import FailureInjector
from labctl.diagnose.audit.simulation.partition import ClusterSide
from labctl.diagnose.audit.simulation.reasons import FENCE_RACE, cause_without_edit
from labctl.diagnose.audit.simulation.settling import Steps, settle
from labctl.diagnose.why.suspect import Suspect

# The side that fences at least so much earlier than the other is assumed to win.
LEAD_SECONDS = 5.0


@dataclass
class ScenarioEnding:
    """One way in which a scenario can end.

    sides: the one that recovers services comes first.
    unfenced: both sides of a split before any fencing.
    doubts: why even the services that are left alone may not survive.
    is_random: a random fencing delay decides between this ending and another.
    """

    sides: list[ClusterSide]
    unfenced: Sequence[ClusterSide] = ()
    doubts: list[Suspect] = field(default_factory=list)
    is_random: bool = False

    @property
    def recovering_side(self) -> ClusterSide:
        return self.sides[0]

    def surviving_sides(self) -> list[ClusterSide]:
        """Return the partition that recovers the services, and the other one unless it was fenced whole."""
        if len(self.sides) < 2:
            return self.sides
        recovering_side, other_side = self.sides
        if other_side.members <= recovering_side.fenced:
            return [recovering_side]
        return self.sides

    def nodes(self, resource: str, *, promoted: bool = False) -> list[str]:
        """Return the nodes on which a resource works in the end, in any partition ("side") that survives."""
        fenced: set[str] = set()
        for side in self.sides:
            fenced |= side.fenced & side.cluster.nodes.keys()
        nodes: list[str] = []
        for side in self.sides:
            # Resources on remote nodes only count if a cluster node of their side survives.
            has_surviving_member = bool(side.members - fenced)
            if has_surviving_member:
                nodes += [node for node in side.nodes(resource, promoted=promoted) if node not in fenced]
        return list(dict.fromkeys(nodes))


class PlayedScenario:
    """The simulation of one set of failures. play() fills in its endings.

    powered_off: the nodes that lose power.
    partitions: the cluster nodes that remain, by side.
    other_endings: those with other promotion scores for unknown agents, if the failures concern one.
    """

    def __init__(self, baseline: Baseline, failures: Failures) -> None:
        """Divide the nodes that keep their power into the sides of a split, or into one side."""
        self.baseline = baseline
        self.failures = failures
        self.powered_off = frozenset(failure.target for failure in failures if failure.kind == "node")
        cut_off: set[str] = set()
        for failure in failures:
            if failure.kind == "split":
                cut_off.update(failure.nodes)
        alive = baseline.members - self.powered_off
        self.partitions = [nodes for nodes in (alive - cut_off, alive & cut_off) if nodes]
        self.endings: list[ScenarioEnding] = []
        self.other_endings: list[ScenarioEnding] = []  # with a second guess of unknown promotion scores

    @property
    def is_even_split(self) -> bool:
        """Whether the cluster splits into halves, and neither has quorum."""
        has_quorate_side = any(side.is_quorate for side in _all_sides(self.endings))
        return self.baseline.quorum.is_even_split(self.partitions) and not has_quorate_side

    @property
    def loses_quorum(self) -> bool:
        """Whether any side has no quorum in the end."""
        return any(not side.is_quorate for side in _all_sides(self.endings))

    @property
    def fenced(self) -> set[str]:
        """The nodes that are fenced in any ending."""
        nodes: set[str] = set()
        for side in _all_sides(self.endings):
            nodes |= side.fenced
        return nodes

    def play(self) -> Steps[None]:
        """Simulate the failures, and store the ways in which they can end.

        The promotion scores of agents without a description are guesses. If they may matter, the simulation
        is repeated with a second guess.
        """
        agents = self.baseline.agents
        self.endings = yield from self._find_endings(agents)
        if self._concerns_unknown_agent():
            self.other_endings = yield from self._find_endings(agents.with_other_scores())

    def _concerns_unknown_agent(self) -> bool:
        """Tell whether a failure can affect a promotable resource whose agent the audit does not know.

        Resources are "linked" if constraints or groups connect them.
        """
        linked_to_unknown = self.baseline.linked(self.baseline.agents.unknown)
        if not linked_to_unknown:
            return False
        for failure in self.failures:
            # A failed monitor or start only affects linked resources. Any other failure can affect all of
            # them; even a failed stop, because it may get its node fenced.
            may_affect_any_resource = failure.kind not in ("monitor", "start")
            if may_affect_any_resource or failure.target in linked_to_unknown:
                return True
        return False

    def _find_endings(self, agents: AgentAttributes) -> Steps[list[ScenarioEnding]]:
        """Simulate the failures once for each possible result of the quorum vote, and return the endings.

        An ending is a final state of the partitions ("sides"). Its doubts say why it is not certain.
        """
        injector = FailureInjector(self.baseline, self.failures, agents)
        quorum_outcomes = self._quorum_outcomes(device_works=injector.quorum_device_works)
        endings: list[ScenarioEnding] = []
        for quorum_by_side in quorum_outcomes:
            if len(self.partitions) == 2:
                endings += yield from self._play_split(injector, quorum_by_side)
            else:  # there is one side, or none if all nodes have lost power
                sides = [injector.side(nodes, is_quorate=quorum_by_side[0]) for nodes in self.partitions]
                for side in sides:
                    yield from self._settle(side)
                endings.append(ScenarioEnding(sides))
        doubts = self._sbd_doubts(endings)
        if len(quorum_outcomes) > 1:
            text = Text("the quorum device's heuristics or tie breaker decide which side keeps quorum")
            doubts.insert(0, cause_without_edit("race", text))
        for ending in endings:
            ending.doubts += doubts
        return endings

    def _quorum_outcomes(self, *, device_works: bool) -> list[tuple[bool, ...]]:
        """Return the possible outcomes of the vote. Each says for every partition whether it has quorum."""
        baseline = self.baseline
        membership_changes = self.partitions != [baseline.members]
        votes_change = membership_changes or not device_works
        if baseline.simulation.is_quorate and votes_change:
            return baseline.quorum.outcomes(self.partitions, baseline.members, device_works=device_works)
        # Either no vote is lost, or the cluster had no quorum to lose.
        unchanged = tuple(baseline.simulation.is_quorate for _ in self.partitions)
        return [unchanged]

    def _play_split(
        self, injector: FailureInjector, has_quorum: Sequence[bool]
    ) -> Steps[list[ScenarioEnding]]:
        """Simulate a split into two sides, and return an ending for each side that may fence the other first.

        has_quorum: for each of the two partitions, whether it has quorum.
        """
        unfenced = yield from self._settle_without_fencing(injector, has_quorum)
        # These lists hold indexes of partitions; the other side of `index` is `1 - index`.
        attackers = [index for index, side in enumerate(unfenced) if side.planned_fencing]
        if not attackers:
            # An ending lists the side that recovers the services first.
            quorate_first = sorted(unfenced, key=lambda side: not side.is_quorate)
            return [ScenarioEnding(sides=quorate_first, unfenced=unfenced)]
        sure_winners = [index for index in attackers if _fences_first(unfenced[index], unfenced[1 - index])]
        is_race = not sure_winners
        possible_winners = attackers if is_race else sure_winners
        endings = []
        for index in possible_winners:
            # The winner's side is simulated again from the start, and this time it may fence.
            winner = injector.side(self.partitions[index], is_quorate=has_quorum[index])
            loser = unfenced[1 - index]
            yield from self._settle(winner)
            ending = ScenarioEnding(sides=[winner, loser], unfenced=unfenced)
            surviving_losers = loser.members - winner.fenced
            loser_can_strike_back = bool(loser.planned_fencing and surviving_losers)
            if is_race and _has_random_lead(unfenced):  # pcmk_delay_max picks one winner
                ending.is_random = True
            elif is_race or loser_can_strike_back:  # both sides may be fenced
                ending.doubts.append(FENCE_RACE)
            endings.append(ending)
        return endings

    def _settle_without_fencing(
        self, injector: FailureInjector, has_quorum: Sequence[bool]
    ) -> Steps[list[ClusterSide]]:
        """Simulate both sides of a split up to the point at which they would fence each other.

        The result shows which fencing each side plans, and which resources can be active on both sides.
        has_quorum: for each of the two partitions, whether it has quorum.
        """
        sides = []
        for index, nodes in enumerate(self.partitions):
            side = injector.side(nodes, is_quorate=has_quorum[index])
            other_partition = self.partitions[1 - index]
            side.spared = other_partition  # the fencing of these nodes is planned, but not carried out
            yield from self._settle(side)
            sides.append(side)
        return sides

    def _settle(self, side: ClusterSide) -> Steps[None]:
        """Run the scheduler on one partition until it is idle, or until diskless SBD resets its nodes.

        Diskless SBD resets the nodes that have had quorum and lose it (compute_status() in sbd-pacemaker.c).
        """
        had_quorum = self.baseline.simulation.is_quorate
        sbd_enforces_quorum = self.baseline.fencer.is_diskless and had_quorum
        is_reset_at_once = sbd_enforces_quorum and not side.is_quorate
        if not is_reset_at_once:
            yield from settle(side)
        # Quorum is tested again, because the partition may have lost it while it settled.
        if sbd_enforces_quorum and not side.is_quorate:
            side.fenced |= side.members
            side.members = frozenset()

    def _sbd_doubts(self, endings: Sequence[ScenarioEnding]) -> list[Suspect]:
        """Return a doubt if one of two nodes is lost, and they rely on SBD without a disk."""
        baseline = self.baseline
        loses_a_node = any(side.members != baseline.members for side in _all_sides(endings))
        if loses_a_node and baseline.fencer.is_diskless and baseline.quorum.is_two_node:
            text = Text("with two_node and no disk, SBD may also reset the node that remains")
            return [cause_without_edit("fencing", text)]
        return []


def _all_sides(endings: Sequence[ScenarioEnding]) -> list[ClusterSide]:
    return [side for ending in endings for side in ending.sides]


def _has_random_lead(sides: Sequence[ClusterSide]) -> bool:
    """Tell whether a split is between two single nodes, and pcmk_delay_max lets one of them fence first."""
    if any(len(side.members) != 1 for side in sides):
        return False
    for side in sides:
        for attempt in side.planned_fencing.values():
            random_delay_range = attempt.latest - attempt.earliest
            if random_delay_range >= LEAD_SECONDS:
                return True
    return False


def _fences_first(side: ClusterSide, other: ClusterSide) -> bool:
    """Tell whether `side` certainly fences the other side of a split before it can be fenced itself."""
    if not other.planned_fencing:
        return True
    latest_own_fencing = max(attempt.latest for attempt in side.planned_fencing.values())
    earliest_other_fencing = min(attempt.earliest for attempt in other.planned_fencing.values())
    return latest_own_fencing + LEAD_SECONDS <= earliest_other_fencing
