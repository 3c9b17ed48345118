"""What a played scenario means for each service."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from labctl.base.text import Text, listed
from labctl.diagnose.audit.baseline import AuditedService, Baseline
from labctl.diagnose.audit.bmc import depends_on_bmc
from labctl.diagnose.audit.causes import DownCauses
from labctl.diagnose.audit.influence import AgentInfluence, by_agent
from labctl.diagnose.audit.partition import ClusterSide, Span, last_of, reason
from labctl.diagnose.audit.scenario import PlayedScenario, ScenarioEnding
from labctl.diagnose.audit.ties import equal_nodes
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.schema import CommandRunner

ServiceOutcome = Literal["at-risk", "down", "uncertain", "recovers", "unaffected"]
SURVIVED = ("recovers", "unaffected")


@dataclass(frozen=True)
class ServiceVerdict:
    """nodes: where it runs in the end; a promotable clone, where it is promoted.

    outage: of a recovery; None if another instance keeps running, or a timer is unknown.
    conditions: clauses; what a recovery requires.  alternatives: other nodes on which it may end.
    """

    service: str
    outcome: ServiceOutcome
    nodes: tuple[str, ...] = ()
    outage: Span | None = None
    causes: tuple[Suspect, ...] = ()
    conditions: tuple[str, ...] = ()
    alternatives: tuple[str, ...] = ()
    is_stopped: bool = False  # in every ending; it is uncertain if that may not last


class ScenarioJudge:
    def __init__(self, played: PlayedScenario, influence: AgentInfluence, runner: CommandRunner) -> None:
        self._played, self._baseline, self._influence = played, played.baseline, influence
        self._causes = DownCauses(played, runner)

    def verdict(self, service: AuditedService, earlier: ServiceVerdict | None = None) -> ServiceVerdict:
        """earlier: the verdict before a fix, which spares the search for causes. Raises LabError."""
        verdict = self.outcome(service)
        if verdict.outcome != "down":
            return verdict
        if earlier and earlier.is_stopped:
            return earlier
        causes, is_certain = self._causes.of(service, self._played.endings[0])
        return replace(verdict, outcome="down" if is_certain else "uncertain", causes=causes, is_stopped=True)

    def outcome(self, service: AuditedService) -> ServiceVerdict:
        """The verdict without the causes of `down`, which may yet make it uncertain."""
        verdict = self._in_all(service, self._played.endings)
        if self._played.other_endings and verdict.outcome not in ("at-risk", "uncertain"):
            other = self._in_all(service, self._played.other_endings)
            if other.outcome != verdict.outcome:
                unknown = self._baseline.agents.unknown
                names = sorted(unknown & self._influence.needs[service.id] or unknown)
                return _uncertain([verdict, other], [by_agent(f"master-{name}") for name in names])
            verdict = _either([verdict, other])
        return verdict

    def _in_all(self, service: AuditedService, endings: Sequence[ScenarioEnding]) -> ServiceVerdict:
        verdicts = [self._in_ending(service, ending) for ending in endings]
        if risky := [verdict for verdict in verdicts if verdict.outcome == "at-risk"]:
            return risky[0]
        doubts = [doubt for verdict in verdicts for doubt in verdict.causes]
        outcomes = {verdict.outcome for verdict in verdicts}
        if outcomes != {"down"}:
            doubts += [doubt for ending in endings for doubt in ending.doubts]
            if "down" in outcomes and not doubts:
                doubts.append(reason("race", Text("a random delay decides which side is fenced")))
        return _uncertain(verdicts, doubts) if doubts else _either(verdicts)

    def _in_ending(self, service: AuditedService, ending: ScenarioEnding) -> ServiceVerdict:
        """Unless it is at risk, the verdict's causes are doubts about it."""
        fenced = set(ending.sides[0].fenced) if len(ending.sides) > 1 else set()
        sides = [side for index, side in enumerate(ending.sides) if not index or side.members - fenced]
        if unexamined := [doubt for side in sides for doubt in side.doubts if doubt.code != "fencing"]:
            return ServiceVerdict(service.id, "uncertain", causes=tuple(unexamined))
        if risk := self._risk(service, ending.unfenced):
            return risk
        verdict = self._state(service, ending, sides)
        is_affected = verdict.outcome != "unaffected"
        doubts = [doubt for side in sides for doubt in side.doubts if is_affected]
        for side in sides:
            if names := sorted(side.unstable & self._influence.needs[service.id]):
                text = Text("the scheduler acts on {names} again in every transition", names=listed(names, 5))
                doubts.append(reason("unstable", text))
            if is_affected and (side.is_quorate or verdict.outcome != "down"):
                doubts += self._influence.doubts(service.id, side)
                doubts += self._influence.switchover_doubts(service.id, side, self._played.failures)
        if verdict.outcome != "down":
            doubts += self._influence.scale_out_doubts(service.id, sides[0])
        if verdict.outcome == "recovers":
            others = [
                *self._influence.other_replicas(service.id, sides[0], verdict.nodes),
                *equal_nodes(self._baseline, service, sides[0], verdict.nodes[0]),
            ]
            verdict = replace(
                verdict,
                conditions=tuple(dict.fromkeys(self._conditions(service, ending))),
                alternatives=tuple(node for node in dict.fromkeys(others) if node not in verdict.nodes),
            )
        return replace(verdict, causes=tuple(doubts)) if doubts else verdict

    def _conditions(self, service: AuditedService, ending: ScenarioEnding) -> Iterator[str]:
        yield from self._influence.conditions(service.id, ending.sides[0])
        if any(depends_on_bmc(self._baseline, node) for node in self._played.off & ending.sides[0].fenced):
            yield Text("the BMC still has power")
        for failure in self._played.failures:
            behavior = self._baseline.agents.behaviors.get(failure.target)
            if failure.kind == "start" and behavior and behavior.fatal_configuration:
                yield Text("the error is not in the configuration file, which would stop it on all nodes")
        if ending.is_random:
            yield Text("the random fencing delays differ")

    def _state(
        self, service: AuditedService, ending: ScenarioEnding, sides: Sequence[ClusterSide]
    ) -> ServiceVerdict:
        promoted, parts = bool(service.most_promoted), service.parts
        running = [ending.nodes(part) for part in parts]
        if self._baseline.cluster.is_bundle(service.id):
            running = [[node for nodes in running for node in nodes]]
        nodes = list(dict.fromkeys(node for hosts in running for node in hosts))
        if service.is_cloned:
            nodes = [node for node in nodes if all(node in hosts for hosts in running)]
        if promoted:
            nodes = [node for node in nodes if any(node in ending.nodes(p, promoted=True) for p in parts)]
        if not (nodes and all(running)):
            return ServiceVerdict(service.id, "down")
        events = [
            (node, end)
            for side in sides
            for operation in ("start", "promote")
            for (name, node), end in side.finished.get(operation, {}).items()
            if primitive_of(name) in parts and node in ending.nodes(primitive_of(name))
        ]
        if not events:
            return ServiceVerdict(service.id, "unaffected", tuple(nodes))
        if service.is_cloned and not set(nodes) <= {node for node, _ in events}:
            return ServiceVerdict(service.id, "recovers", tuple(nodes))
        outage = last_of(*(end for node, end in events if node in nodes))
        before = {node for part in parts for node in self._baseline.side.nodes(part, promoted=promoted)}
        if not before <= self._played.off or not before <= self._baseline.members:
            outage = outage._replace(least=0)  # it may have worked until it was stopped or fenced
        return ServiceVerdict(
            service.id, "recovers", tuple(nodes), outage if outage.most < math.inf else None
        )

    def _risk(self, service: AuditedService, sides: Sequence[ClusterSide]) -> ServiceVerdict | None:
        """One side starts or promotes it without waiting for the fencing of the other."""
        cluster, promoted = self._baseline.cluster, bool(service.most_promoted)
        # A remote node accepts one connection, and the services on it are judged by themselves.
        parts = [part for part in service.parts if not (part in cluster.nodes and cluster.nodes[part].remote)]
        if service.is_cloned and not promoted:
            is_unique = cluster.is_unique(service.id)
            parts = [
                instance.id
                for instance in cluster.view.resources
                if is_unique and service.id in instance.parents
            ]
        for part in parts if sides else ():
            before = self._baseline.side.nodes(part, promoted=promoted)
            active = [
                {node for node in before if self._host(node) in nodes}
                | set(side.nodes(part, promoted=promoted))
                for side, nodes in zip(sides, self._played.partitions, strict=True)
            ]
            nodes = tuple(sorted(active[0] | active[1]))
            # Both sides can run a guest node of the same name.
            count = len(nodes) + len(active[0] & active[1] & cluster.guests.keys())
            if all(active) and count > max(1, service.most_promoted):
                return ServiceVerdict(service.id, "at-risk", nodes, causes=(self._unprotected(part),))
        return None

    def _host(self, node: str) -> str:
        """The cluster node that a remote or guest node is connected to; any other node itself."""
        is_remote = self._baseline.cluster.nodes[node].remote
        return next(iter(self._baseline.side.nodes(node)), node) if is_remote else node

    def _unprotected(self, part: str) -> Suspect:
        name, setup = primitive_of(part), self._baseline.fencer.setup
        if not setup.enabled:
            return fencing_disabled(self._baseline)
        text = Text("{name} does not wait for fencing (meta-attribute requires)", name=name)
        return Suspect("requires", text, (), (name,), id="requires")


def fencing_disabled(baseline: Baseline) -> Suspect:
    return Suspect("fencing-disabled", Text("fencing is disabled"), (), id=baseline.fencer.setup.switch)


def _uncertain(verdicts: Sequence[ServiceVerdict], doubts: Sequence[Suspect]) -> ServiceVerdict:
    nodes = tuple(dict.fromkeys(node for verdict in verdicts for node in verdict.nodes))
    distinct = tuple({doubt.text: doubt for doubt in doubts}.values())
    return ServiceVerdict(verdicts[0].service, "uncertain", nodes, causes=distinct)


def _either(verdicts: Sequence[ServiceVerdict]) -> ServiceVerdict:
    """Of several possible endings the one with an interruption, and the nodes of the others."""
    if len(verdicts) == 1:
        return verdicts[0]
    worst = next((verdict for verdict in verdicts if verdict.outcome == "recovers"), verdicts[0])
    nodes = dict.fromkeys(node for verdict in verdicts for node in (*verdict.nodes, *verdict.alternatives))
    spans = [verdict.outage for verdict in verdicts if verdict.outage]
    outage = last_of(*spans)._replace(least=min(span.least for span in spans)) if spans else None
    return replace(
        worst, outage=outage, alternatives=tuple(node for node in nodes if node not in worst.nodes)
    )
