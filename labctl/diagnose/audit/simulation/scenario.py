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
from labctl.diagnose.audit.simulation.reasons import FENCE_RACE, reason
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
        """Return the recovering side, and the other side unless all its nodes were fenced."""
        if len(self.sides) < 2:
            return self.sides
        recovering_side, other_side = self.sides
        if other_side.members <= recovering_side.fenced:
            return [recovering_side]
        return self.sides

    def nodes(self, resource: str, *, promoted: bool = False) -> list[str]:
        """Return the nodes on which a resource works in the end, on any side that was not fenced."""
        fenced: set[str] = set()
        for side in self.sides:
            fenced |= side.fenced & side.cluster.nodes.keys()
        nodes: list[str] = []
        for side in self.sides:
            if side.members - fenced:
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
        self.baseline, self.failures = baseline, failures
        self.powered_off = frozenset(failure.target for failure in failures if failure.kind == "node")
        cut_off: set[str] = set()
        for failure in failures:
            if failure.kind == "split":
                cut_off.update(failure.nodes)
        alive = baseline.members - self.powered_off
        self.partitions = [nodes for nodes in (alive - cut_off, alive & cut_off) if nodes]
        self.endings: list[ScenarioEnding] = []
        self.other_endings: list[ScenarioEnding] = []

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
        """Find the endings. If an unknown agent may matter, find them again with other scores for it."""
        agents = self.baseline.agents
        self.endings = yield from self._find_endings(agents)
        if self._concerns_unknown_agent():
            self.other_endings = yield from self._find_endings(agents.with_other_scores())

    def _concerns_unknown_agent(self) -> bool:
        """Tell whether a failure can affect a resource that is linked with an unknown promotable agent."""
        linked = self.baseline.linked(self.baseline.agents.unknown)
        if not linked:
            return False
        for failure in self.failures:
            may_affect_any_resource = failure.kind not in ("monitor", "start")  # a stop may fence its node
            if may_affect_any_resource or failure.target in linked:
                return True
        return False

    def _find_endings(self, agents: AgentAttributes) -> Steps[list[ScenarioEnding]]:
        """Simulate the failures once for each way in which the sides can get quorum."""
        injector = FailureInjector(self.baseline, self.failures, agents)
        quorum_outcomes = self._quorum_outcomes(device_works=injector.quorum_device_works)
        endings: list[ScenarioEnding] = []
        for has_quorum in quorum_outcomes:
            if len(self.partitions) == 2:
                endings += yield from self._play_split(injector, has_quorum)
                continue
            # There is one side, or none if all nodes have lost power.
            sides = [injector.side(nodes, is_quorate=has_quorum[0]) for nodes in self.partitions]
            for side in sides:
                yield from self._settle(side)
            endings.append(ScenarioEnding(sides))
        doubts = self._sbd_doubts(endings)
        if len(quorum_outcomes) > 1:
            text = Text("the quorum device's heuristics or tie breaker decide which side keeps quorum")
            doubts.insert(0, reason("race", text))
        for ending in endings:
            ending.doubts += doubts
        return endings

    def _quorum_outcomes(self, *, device_works: bool) -> list[tuple[bool, ...]]:
        """Return the possible outcomes of the vote. Each says for every partition whether it has quorum."""
        baseline = self.baseline
        votes_change = self.partitions != [baseline.members] or not device_works
        if baseline.side.is_quorate and votes_change:
            return baseline.quorum.outcomes(self.partitions, baseline.members, device_works=device_works)
        unchanged = tuple(baseline.side.is_quorate for _ in self.partitions)
        return [unchanged]

    def _play_split(
        self, injector: FailureInjector, has_quorum: Sequence[bool]
    ) -> Steps[list[ScenarioEnding]]:
        """Simulate a split, and return an ending for each side that may fence the other first.

        Both sides first settle without fencing each other, which shows what can be active twice.
        """
        unfenced = []
        for index, nodes in enumerate(self.partitions):
            side = injector.side(nodes, is_quorate=has_quorum[index])
            side.spared = self.partitions[1 - index]
            yield from self._settle(side)
            unfenced.append(side)
        # These lists hold indexes of partitions; the other side of `index` is `1 - index`.
        attackers = [index for index, side in enumerate(unfenced) if side.planned_fencing]
        if not attackers:
            quorate_first = sorted(unfenced, key=lambda side: not side.is_quorate)
            return [ScenarioEnding(quorate_first, unfenced)]
        sure_winners = [index for index in attackers if _fences_first(unfenced[index], unfenced[1 - index])]
        is_race = not sure_winners
        endings = []
        for index in attackers if is_race else sure_winners:
            # The winner's side is played again from the start, and this time it may fence.
            winner = injector.side(self.partitions[index], is_quorate=has_quorum[index])
            loser = unfenced[1 - index]
            yield from self._settle(winner)
            ending = ScenarioEnding([winner, loser], unfenced)
            loser_can_strike_back = bool(loser.planned_fencing and loser.members - winner.fenced)
            if is_race and _has_random_lead(unfenced):
                ending.is_random = True
            elif is_race or loser_can_strike_back:
                ending.doubts.append(FENCE_RACE)
            endings.append(ending)
        return endings

    def _settle(self, side: ClusterSide) -> Steps[None]:
        """Let a side come to rest. SBD without a disk resets its nodes instead if they lose quorum.

        See compute_status() in sbd's sbd-pacemaker.c.
        """
        resets_without_quorum = self.baseline.fencer.is_diskless and self.baseline.side.is_quorate
        if side.is_quorate or not resets_without_quorum:
            yield from settle(side)
        if resets_without_quorum and not side.is_quorate:  # it may have lost quorum while it settled
            side.fenced |= side.members
            side.members = frozenset()

    def _sbd_doubts(self, endings: Sequence[ScenarioEnding]) -> list[Suspect]:
        """Return a doubt if one of two nodes is lost, and they rely on SBD without a disk."""
        baseline = self.baseline
        loses_a_node = any(side.members != baseline.members for side in _all_sides(endings))
        if loses_a_node and baseline.fencer.is_diskless and baseline.quorum.is_two_node:
            text = Text("with two_node and no disk, SBD may also reset the node that remains")
            return [reason("fencing", text)]
        return []


def _all_sides(endings: Sequence[ScenarioEnding]) -> list[ClusterSide]:
    return [side for ending in endings for side in ending.sides]


def _has_random_lead(sides: Sequence[ClusterSide]) -> bool:
    """Tell whether a split is between two single nodes, and pcmk_delay_max lets one of them fence first."""
    if any(len(side.members) != 1 for side in sides):
        return False
    for side in sides:
        for attempt in side.planned_fencing.values():
            if attempt.latest - attempt.earliest >= LEAD_SECONDS:
                return True
    return False


def _fences_first(side: ClusterSide, other: ClusterSide) -> bool:
    """Tell whether one side of a split has certainly fenced the other before that can fence it."""
    if not other.planned_fencing:
        return True
    finishes = max(attempt.latest for attempt in side.planned_fencing.values())
    other_begins = min(attempt.earliest for attempt in other.planned_fencing.values())
    return finishes + LEAD_SECONDS <= other_begins
