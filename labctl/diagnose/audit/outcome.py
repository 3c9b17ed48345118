"""What a played scenario means for each service."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import chain, product

from labctl.base.text import Text, listed
from labctl.diagnose.audit.bmc import depends_on_bmc
from labctl.diagnose.audit.double_activity import risk_verdict
from labctl.diagnose.audit.influence import AgentInfluence
from labctl.diagnose.audit.outage_causes import DownCauses
from labctl.diagnose.audit.shared_data import lock_blockers, lost_lock_holders
from labctl.diagnose.audit.simulation.baseline import AuditedService
from labctl.diagnose.audit.simulation.reasons import cause_without_edit, unknown_attribute_doubt
from labctl.diagnose.audit.simulation.scenario import PlayedScenario, ScenarioEnding
from labctl.diagnose.audit.simulation.timing import Span, last_of
from labctl.diagnose.audit.ties import equal_nodes
from labctl.diagnose.audit.verdicts import ServiceVerdict
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.schema import CommandRunner


class ScenarioJudge:
    """Derives the verdict on each service from the endings of one scenario."""

    def __init__(self, played: PlayedScenario, influence: AgentInfluence, runner: CommandRunner) -> None:
        self._played = played
        self._baseline = played.baseline
        self._influence = influence
        self._causes = DownCauses(played, runner)

    def verdict(self, service: AuditedService, earlier: ServiceVerdict | None = None) -> ServiceVerdict:
        """Judge a service in this scenario, and search for the causes if it stays down. Raises LabError.

        earlier: the service's verdict before a fix, if that was "down". If the service is still down, that
        verdict is reused, which saves the search.
        """
        verdict = self.outcome(service)
        if verdict.outcome != "down":
            return verdict
        if earlier:
            return earlier
        causes, is_certain = self._causes.explain(service)
        if doubts := self._influence.score_doubts(service.id, causes):
            return replace(verdict, outcome="uncertain", causes=(*causes, *doubts))
        return replace(verdict, outcome="down" if is_certain else "uncertain", causes=causes)

    def outcome(self, service: AuditedService) -> ServiceVerdict:
        """Judge a service in this scenario, without the slow search for the causes of an outage.

        The result "down" is therefore preliminary: verdict() may still find it to be "uncertain".
        """
        verdict = self._in_all_endings(service, self._played.endings)
        # The promotion scores of unknown agents are guesses. If they matter, the scenario was simulated again
        # with a second guess, and a definite outcome must be the same both times.
        second_endings = self._played.other_endings
        if not second_endings or verdict.outcome in ("at-risk", "uncertain"):
            return verdict
        second_verdict = self._in_all_endings(service, second_endings)
        if second_verdict.outcome == verdict.outcome:
            return _merged_verdict([verdict, second_verdict])
        return _uncertain_verdict([verdict, second_verdict], self._unknown_score_doubts(service))

    def _unknown_score_doubts(self, service: AuditedService) -> list[Suspect]:
        """Blame the scores of the unknown agents that a service needs; of all, if it needs none."""
        unknown = self._baseline.agents.unknown
        needed = unknown & self._influence.needs[service.id]
        return [unknown_attribute_doubt(f"master-{name}") for name in sorted(needed or unknown)]

    def _in_all_endings(self, service: AuditedService, endings: Sequence[ScenarioEnding]) -> ServiceVerdict:
        """Judge a service in each way in which the scenario can end, and combine the verdicts.

        The result is "at-risk" if any verdict is. Otherwise it is "uncertain" if there is any doubt.
        """
        verdicts = [self._in_ending(service, ending) for ending in endings]
        doubts: list[Suspect] = []
        for verdict in verdicts:
            if verdict.outcome == "at-risk":
                return verdict
            doubts += verdict.causes  # at this stage, the causes of any other outcome are doubts about it
        outcomes = {verdict.outcome for verdict in verdicts}
        is_always_down = outcomes == {"down"}
        if not is_always_down:
            # An ending's own doubts, e.g. a fence race, only matter for a service that might survive.
            for ending in endings:
                doubts += ending.doubts
            if "down" in outcomes and not doubts:  # it is down in some endings, and nothing else says why
                doubts.append(cause_without_edit("race", Text("a random delay decides which side is fenced")))
        if doubts:
            return _uncertain_verdict(verdicts, doubts)
        return _merged_verdict(verdicts)

    def _in_ending(self, service: AuditedService, ending: ScenarioEnding) -> ServiceVerdict:
        """Judge one service in one of the ways in which the scenario can end.

        For the outcome "at-risk", the verdict's `causes` say why the service can run twice. For any other,
        they are doubts: reasons why the real cluster may behave differently from the simulation.
        """
        # A doubt about a surviving partition ("side") makes every service uncertain. The exception is a doubt
        # about fencing: _doubts() adds that only for the services that wait for fencing.
        general_doubts = []
        for side in ending.surviving_sides():
            general_doubts += [doubt for doubt in side.doubts if doubt.code != "fencing"]
        if general_doubts:
            return ServiceVerdict(service.id, "uncertain", causes=tuple(general_doubts))
        if risk := risk_verdict(self._played, ending, service):
            return risk
        verdict = self._final_state(service, ending)
        if doubts := tuple(self._doubts(verdict, ending)):
            verdict = replace(verdict, causes=doubts)
        if verdict.outcome == "recovers":
            conditions = tuple(dict.fromkeys(self._conditions(service, ending)))
            alternatives = self._alternatives(service, ending, verdict.nodes)
            verdict = replace(verdict, conditions=conditions, alternatives=alternatives)
        return verdict

    def _doubts(self, verdict: ServiceVerdict, ending: ScenarioEnding) -> Iterator[Suspect]:
        """Yield the reasons why a service may end differently on the real cluster than in the simulation."""
        influence = self._influence  # knows how the real agents can change an outcome
        service = verdict.service
        sides = ending.surviving_sides()  # the partitions that are left
        is_affected = verdict.outcome != "unaffected"
        is_down = verdict.outcome == "down"
        # A recovery waits for fencing, and so do the cluster-wide locks of a lost node.
        waits_for_fencing = is_affected or bool(lost_lock_holders(self._played, ending, service))
        if waits_for_fencing:
            for side in sides:
                yield from side.doubts  # these include the doubts about fencing
        for side in sides:
            needed_primitives = influence.needs[service]
            if unstable := sorted(side.unstable & needed_primitives):  # these never come to rest
                text = Text("the scheduler acts on {names} again in every transition", names=listed(unstable))
                yield cause_without_edit("unstable", text)
            # The real agents may behave differently, but none can restore a service without quorum.
            is_down_without_quorum = is_down and not side.is_quorate
            if is_affected and not is_down_without_quorum:
                yield from influence.doubts(service, side)
                yield from influence.switchover_doubts(service, side, self._played.failures)
        # If a clone's instances are not all replicas (scale-out), even a service that seems unaffected may
        # depend on a lost instance.
        if not is_down:
            yield from influence.scale_out_doubts(service, ending.recovering_side)

    def _alternatives(
        self, service: AuditedService, ending: ScenarioEnding, nodes: tuple[str, ...]
    ) -> tuple[str, ...]:
        """Return the nodes on which a service may recover instead of the predicted `nodes`.

        Another replica may be promoted, or the scheduler may choose another node with the same scores.
        """
        side = ending.recovering_side
        candidates = [
            *self._influence.other_replicas(service.id, side, nodes),
            *equal_nodes(self._baseline, service, side, nodes[0]),
        ]
        return tuple(node for node in dict.fromkeys(candidates) if node not in nodes)

    def _conditions(self, service: AuditedService, ending: ScenarioEnding) -> Iterator[str]:
        """Yield a clause for each thing that the recovery of a service requires."""
        baseline = self._baseline
        side = ending.recovering_side
        yield from self._influence.conditions(service.id, side)
        fenced_without_power = self._played.powered_off & side.fenced
        if any(depends_on_bmc(baseline, node) for node in fenced_without_power):
            yield Text("the BMC still has power")
        for failure in self._played.failures:
            # Some agents report a wrong configuration file as "not configured", which is fatal on all nodes.
            if failure.kind == "start" and baseline.agents.behavior(failure.target).fatal_configuration:
                yield Text("the error is not in the configuration file, which would stop it on all nodes")
        if ending.is_random:
            yield Text("the random fencing delays differ")

    def _final_state(self, service: AuditedService, ending: ScenarioEnding) -> ServiceVerdict:
        """Tell whether a service is down, unaffected or recovered in an ending, and where it runs."""
        nodes = self._serving_nodes(service, ending)
        if not nodes or lock_blockers(self._played, ending, service.id):
            return ServiceVerdict(service.id, "down")
        start_times = _start_times(service, ending)
        if not start_times:  # nothing had to be started or promoted
            return ServiceVerdict(service.id, "unaffected", nodes)
        has_undisturbed_instance = service.is_cloned and any(node not in start_times for node in nodes)
        if has_undisturbed_instance:  # there is no outage
            return ServiceVerdict(service.id, "recovers", nodes)
        # Times are counted from the failure, so the time of the last start is the length of the outage.
        outage = last_of(*(start_times[node] for node in nodes if node in start_times))
        if not self._loses_power(service):
            # The service may have kept working until it was stopped or fenced, so there is no lower bound.
            outage = outage._replace(least=0)
        are_timers_known = outage.most < math.inf
        return ServiceVerdict(service.id, "recovers", nodes, outage if are_timers_known else None)

    def _serving_nodes(self, service: AuditedService, ending: ScenarioEnding) -> tuple[str, ...]:
        """Return the nodes that provide a service at the end of the scenario; none if it does not work."""
        nodes_by_part = [ending.nodes(part) for part in service.parts]
        nodes = list(dict.fromkeys(chain.from_iterable(nodes_by_part)))
        needs_all_parts = not self._baseline.cluster.is_bundle(service.id)  # of a bundle, any part is enough
        if needs_all_parts:
            if not all(nodes_by_part):
                return ()
            if service.is_cloned:  # an instance needs all parts on its node
                for part_nodes in nodes_by_part:
                    nodes = [node for node in nodes if node in part_nodes]
        if service.is_promoted:  # then only a promoted instance provides the service
            promoted_nodes = set()
            for part in service.parts:
                promoted_nodes.update(ending.nodes(part, promoted=True))
            nodes = [node for node in nodes if node in promoted_nodes]
        return tuple(nodes)

    def _loses_power(self, service: AuditedService) -> bool:
        """Tell whether a service ran only on cluster nodes that lose power, so that it fails at once."""
        baseline = self._baseline
        powerless_members = self._played.powered_off & baseline.members
        for part in service.parts:
            nodes = baseline.simulation.nodes(part, promoted=service.is_promoted)
            if not powerless_members.issuperset(nodes):
                return False
        return True


def _start_times(service: AuditedService, ending: ScenarioEnding) -> dict[str, Span]:
    """Return, by node, when the recovery last started or promoted a part of the service there.

    A start only counts if the part still runs on that node in the end.
    """
    times: dict[str, Span] = {}
    for side, operation in product(ending.surviving_sides(), ("start", "promote")):
        for (instance, node), end in side.finished.get(operation, {}).items():
            part = primitive_of(instance)
            if part in service.parts and node in ending.nodes(part):
                times[node] = last_of(end, times.get(node, end))
    return times


def _uncertain_verdict(verdicts: Sequence[ServiceVerdict], doubts: Sequence[Suspect]) -> ServiceVerdict:
    """Combine the possible verdicts on a service into `uncertain`, with all their nodes and these doubts."""
    nodes = dict.fromkeys(chain.from_iterable(verdict.nodes for verdict in verdicts))
    doubts_by_text = {doubt.text: doubt for doubt in doubts}
    return ServiceVerdict(
        verdicts[0].service, "uncertain", tuple(nodes), causes=tuple(doubts_by_text.values())
    )


def _merged_verdict(verdicts: Sequence[ServiceVerdict]) -> ServiceVerdict:
    """Combine the verdicts on a service from the possible endings of a scenario into one.

    The result is based on the first recovery, or else on the first verdict. The other nodes become its
    alternatives, and its outage ranges from the shortest to the longest of all.
    """
    if len(verdicts) == 1:
        return verdicts[0]
    recoveries = [verdict for verdict in verdicts if verdict.outcome == "recovers"]
    main_verdict = recoveries[0] if recoveries else verdicts[0]
    all_nodes: list[str] = []
    for verdict in verdicts:
        all_nodes += [*verdict.nodes, *verdict.alternatives]
    alternatives = tuple(node for node in dict.fromkeys(all_nodes) if node not in main_verdict.nodes)
    outage = None
    if outages := [verdict.outage for verdict in verdicts if verdict.outage]:
        longest = last_of(*outages)  # has the maximum of each bound
        outage = longest._replace(least=min(span.least for span in outages))
    return replace(main_verdict, outage=outage, alternatives=alternatives)
