"""What a played scenario means for each service."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from labctl.base.text import Text, listed
from labctl.diagnose.audit.baseline import AuditedService, Baseline
from labctl.diagnose.audit.causes import DownCauses
from labctl.diagnose.audit.partition import ClusterSide, Span, last_of, reason
from labctl.diagnose.audit.scenario import Ending, PlayedScenario
from labctl.diagnose.why.links import Reach
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.schema import CommandRunner

ServiceOutcome = Literal["at-risk", "down", "uncertain", "recovers", "unaffected"]
ROLE_CHANGES = ("start", "stop", "promote", "demote")


@dataclass(frozen=True)
class ServiceVerdict:
    """nodes: where it runs in the end; a promotable clone, where it is promoted.

    outage: of a recovery; None if another instance keeps running, or a timer is unknown.
    """

    service: str
    outcome: ServiceOutcome
    nodes: tuple[str, ...] = ()
    outage: Span | None = None
    causes: tuple[Suspect, ...] = ()


class AgentInfluence:
    """The node attributes that place a service, and the primitives whose agents may set them."""

    def __init__(self, baseline: Baseline) -> None:
        self._baseline, cluster = baseline, baseline.cluster
        self._read: dict[str, set[str]] = {}
        for location in cluster.locations():
            for name in location.resources:
                self._read.setdefault(name, set()).update(location.attributes)
        for link in baseline.links.all:
            if link.element is not None and (attribute := link.element.get("node-attribute")):
                for name in link.dependents:
                    self._read.setdefault(name, set()).add(attribute)
        self.needs: dict[str, set[str]] = {}
        self.needs_promoted: dict[str, set[str]] = {}
        self.setters: dict[str, dict[str, set[str]]] = {}
        for service in baseline.services:
            reach = Reach(cluster, service.parts)
            reach.extend(baseline.links.primaries)
            self.needs[service.id], self.needs_promoted[service.id] = set(reach.steps), reach.promoted
            read = {
                attribute
                for primitive in reach.steps
                for name in cluster.names(primitive)
                for attribute in self._read.get(name, ())
            }
            self.setters[service.id] = {
                attribute: {baseline.setters[attribute]}
                if attribute in baseline.setters
                else set(cluster.parents)
                for attribute in sorted(filter(baseline.is_set_by_agent, read))
            }

    def doubts(self, service: str, side: ClusterSide, *, is_affected: bool) -> Iterator[Suspect]:
        """The scheduler was given the attributes as they were before the failure."""
        used = {
            node
            for name in self.needs[service] - {*self._baseline.setters.values()}
            for node in self._home(name)
        }
        changed = {
            primitive_of(name)
            for operation in ROLE_CHANGES
            for name, node in side.finished.get(operation, ())
            if is_affected or node in used
        }
        for attribute, setters in self.setters[service].items():
            # Any agent may set an unknown attribute, which is taken to matter only for a recovery.
            if changed & setters and (is_affected or attribute in self._baseline.setters):
                yield _by_agent(attribute)
        # An agent withdraws its score when it stops, so a service that follows the promoted role may move.
        relevant = self.needs[service] if is_affected else self.needs_promoted[service]
        for name in () if is_affected else sorted(relevant & side.retried):
            if not set(self._home(name)) <= set(side.nodes(name, promoted=True)):
                yield _by_agent(f"master-{name}")
        for instance in side.finished.get("promote", ()):
            name = primitive_of(instance[0])
            is_new = instance in side.finished.get("start", ()) or instance in side.finished.get("demote", ())
            if name in relevant and (is_new or not self._baseline.has_status):
                yield _by_agent(f"master-{name}")

    def _home(self, primitive: str) -> tuple[str, ...]:
        side = self._baseline.side
        return side.nodes(primitive, promoted=True) or side.nodes(primitive)


class ScenarioJudge:
    def __init__(self, played: PlayedScenario, influence: AgentInfluence, runner: CommandRunner) -> None:
        self._played, self._baseline, self._influence = played, played.baseline, influence
        self._causes = DownCauses(played, runner)

    def verdict(self, service: AuditedService) -> ServiceVerdict:
        """Raises LabError if the scheduler cannot be run."""
        endings = self._played.endings
        verdicts = [self._in_ending(service, ending) for ending in endings]
        if risky := [verdict for verdict in verdicts if verdict.outcome == "at-risk"]:
            return risky[0]
        first = verdicts[0]
        doubts = [doubt for verdict in verdicts for doubt in verdict.causes]
        if any(verdict.outcome != "down" for verdict in verdicts):
            doubts += [doubt for ending in endings for doubt in ending.doubts]
        if doubts:
            nodes = tuple(dict.fromkeys(node for verdict in verdicts for node in verdict.nodes))
            distinct = tuple({doubt.text: doubt for doubt in doubts}.values())
            return ServiceVerdict(service.id, "uncertain", nodes, causes=distinct)
        if first.outcome != "down":
            return first
        causes, is_certain = self._causes.of(service, endings[0])
        return replace(first, outcome="down" if is_certain else "uncertain", causes=causes)

    def _in_ending(self, service: AuditedService, ending: Ending) -> ServiceVerdict:
        """Unless it is at risk, the verdict's causes are doubts about it."""
        fenced = set(ending.sides[0].fenced) if ending.sides[1:] else set()
        sides = [side for index, side in enumerate(ending.sides) if not index or side.members - fenced]
        if unexamined := [doubt for side in sides for doubt in side.doubts if doubt.code != "fencing"]:
            return ServiceVerdict(service.id, "uncertain", causes=tuple(unexamined))
        if risk := self._risk(service, ending.unfenced):
            return risk
        verdict = self._state(service, ending, sides)
        is_affected = verdict.outcome != "unaffected"
        doubts = [doubt for side in sides for doubt in side.doubts if is_affected]
        for side in sides:
            if names := sorted(side.restless & self._influence.needs[service.id]):
                text = Text("the scheduler acts on {names} again in every transition", names=listed(names, 5))
                doubts.append(reason("unstable", text))
            if side.is_quorate or verdict.outcome != "down":
                doubts += self._influence.doubts(service.id, side, is_affected=is_affected)
        return replace(verdict, causes=tuple(doubts))

    def _state(self, service: AuditedService, ending: Ending, sides: Sequence[ClusterSide]) -> ServiceVerdict:
        promoted, parts = bool(service.most_promoted), service.parts
        running = [ending.nodes(part) for part in parts]
        if self._baseline.cluster.is_bundle(service.id):
            running = [[node for nodes in running for node in nodes]]
        nodes = list(dict.fromkeys(node for own in running for node in own))
        if service.is_cloned:
            nodes = [node for node in nodes if all(node in own for own in running)]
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
            outage = Span(0, outage.most)  # it may have worked until it was stopped or fenced
        return ServiceVerdict(
            service.id, "recovers", tuple(nodes), outage if outage.most < math.inf else None
        )

    def _risk(self, service: AuditedService, sides: Sequence[ClusterSide]) -> ServiceVerdict | None:
        """One side starts or promotes it without waiting for the fencing of the other."""
        cluster, promoted = self._baseline.cluster, bool(service.most_promoted)
        parts: Sequence[str] = service.parts
        if service.is_cloned and not promoted:
            is_unique = cluster.is_unique(service.id)
            parts = [own.id for own in cluster.view.resources if is_unique and service.id in own.parents]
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
            argv = ("pcs", "property", "set", f"{setup.switch}=true")
            return Suspect("fencing-disabled", Text("fencing is disabled"), (), id=setup.switch, argv=argv)
        text = Text("{name} does not wait for fencing (meta-attribute requires)", name=name)
        command = ("pcs", "resource", "meta", name, "requires=fencing")
        return Suspect("requires", text, (), (name,), id="requires", argv=command)


def _by_agent(attribute: str) -> Suspect:
    text = Text("it depends on the node attribute {name}, which an agent sets", name=attribute)
    return replace(reason("attribute", text), id=attribute)
