"""How far a service's outcome rests on agents: the doubts about it, and the conditions of a promotion."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace

from labctl.base.text import Text
from labctl.diagnose.audit.baseline import Baseline
from labctl.diagnose.audit.failures import Failures, is_last_failure
from labctl.diagnose.audit.partition import ROLE_CHANGES, ClusterSide, reason
from labctl.diagnose.why.links import Reach
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import INFINITY, score


class AgentInfluence:
    """needs: for each service, its primitives and those that it depends on."""

    def __init__(self, baseline: Baseline) -> None:
        self._baseline, cluster = baseline, baseline.cluster
        read: dict[str, set[str]] = {}
        for location in baseline.suspects.locations:
            for name in location.resources:
                read.setdefault(name, set()).update(location.attributes)
        for link in baseline.links.all:
            if link.element is not None and (attribute := link.element.get("node-attribute")):
                for name in link.dependents:
                    read.setdefault(name, set()).add(attribute)
        self.needs: dict[str, set[str]] = {}
        self._undescribed: dict[str, list[str]] = {}
        for service in baseline.services:
            reach = Reach(cluster, service.parts)
            reach.extend(baseline.links.primaries)
            self.needs[service.id] = set(reach.steps)
            names = (name for primitive in reach.steps for name in cluster.names(primitive))
            attributes = {attribute for name in names for attribute in read.get(name, ())}
            self._undescribed[service.id] = sorted(filter(baseline.is_undescribed, attributes))
        self._scaled_out = [
            name
            for name, behavior in baseline.agents.behaviors.items()
            if behavior.most_nodes and self._node_count(name) > behavior.most_nodes
        ]

    def _node_count(self, name: str) -> int:
        """The nodes that run a clone, or would if they were available."""
        baseline, cluster = self._baseline, self._baseline.cluster
        absent = {node.name for node in cluster.nodes.values() if node.standby or not node.online}
        count = len({*baseline.side.nodes(name), *(absent - self._banned(cluster.names(name)))})
        return min(count, cluster.number(cluster.top(name), "clone-max", default=count))

    def _banned(self, resources: Collection[str]) -> set[str]:
        return {
            node
            for location in self._baseline.suspects.locations
            if any(name in location.resources for name in resources)
            for node, value in location.scores.items()
            if value <= -INFINITY
        }

    def scale_out_doubts(self, service: str, side: ClusterSide) -> Iterator[Suspect]:
        """If the instances are not all replicas, the loss of any of them may stop the primary."""
        changed = {primitive_of(name) for action in ROLE_CHANGES for name, _ in side.finished.get(action, ())}
        for name in filter(self.needs[service].__contains__, self._scaled_out):
            if name in changed or set(side.nodes(name)) != set(self._baseline.side.nodes(name)):
                text = Text(
                    "{name} has more than {count} nodes (scale-out), and the audit does not know their roles",
                    name=name,
                    count=self._baseline.agents.behaviors[name].most_nodes,
                )
                yield _promotion_doubt(name, text)

    def doubts(self, service: str, side: ClusterSide) -> Iterator[Suspect]:
        """For a service that the failure affects."""
        if side.finished.keys() & ROLE_CHANGES:
            yield from map(by_agent, self._undescribed[service])
        for name, node in self._takeovers(service, side):
            if (name, node) in side.finished.get("start", ()):
                text = Text(
                    "the replica of {name} restarts without its primary, and may lack data", name=name
                )
                yield _promotion_doubt(name, text)

    def switchover_doubts(self, service: str, side: ClusterSide, failures: Failures) -> Iterator[Suspect]:
        """Pacemaker repeats a refused promotion, unless that failure bans the replica."""
        behaviors = self._baseline.agents.behaviors
        if not any(
            failure.instance
            and failure.target in behaviors
            and behaviors[failure.target].is_address
            and failure.nodes[0] not in side.fenced
            for failure in failures
        ):
            return
        for name, node in self._takeovers(service, side):
            if behaviors[name].switchover_needs_address and is_last_failure(self._baseline, name, node):
                text = Text(
                    "a replica of {name} that uses the failed address refuses its first promotion,"
                    " and migration-threshold allows no second",
                    name=name,
                )
                yield _promotion_doubt(name, text)

    def conditions(self, service: str, side: ClusterSide) -> Iterator[str]:
        promotions = self._baseline.agents.promotions
        return (promotions[name].condition for name, _ in self._takeovers(service, side))

    def other_replicas(self, service: str, side: ClusterSide, nodes: tuple[str, ...]) -> Iterator[str]:
        """Without real scores, any replica may be the one that is furthest ahead.

        A primary that is restarted may also have its score back before the replica is promoted.
        """
        baseline = self._baseline
        for name, chosen in self._takeovers(service, side):
            promotion = baseline.agents.promotions[name]
            if nodes == (chosen,) and promotion.rejoins and not (promotion.failed or promotion.survives_stop):
                yield from (node for node in side.nodes(name) if (name, node) in side.failed_primaries)
            if nodes != (chosen,) or baseline.agents.has_given_score(name):
                continue
            excluded = set(baseline.side.nodes(name, promoted=True))
            excluded |= self._banned([service, *baseline.cluster.names(name)])
            for node in side.nodes(name):
                if node not in excluded and score(side.cib.attribute(node, f"master-{name}")) > 0:
                    yield node

    def _takeovers(self, service: str, side: ClusterSide) -> Iterator[tuple[str, str]]:
        """The replicas that are promoted, if their agent has a condition for that."""
        for instance, node in side.finished.get("promote", ()):
            name = primitive_of(instance)
            promotion = self._baseline.agents.promotions.get(name)
            is_new = node not in self._baseline.side.nodes(name, promoted=True)
            if promotion and promotion.condition and is_new and name in self.needs[service]:
                yield name, node


def _promotion_doubt(primitive: str, text: Text) -> Suspect:
    return replace(reason("attribute", text), id=f"master-{primitive}", resources=(primitive,))


def by_agent(attribute: str) -> Suspect:
    text = Text("it depends on the node attribute {name}, which an unknown agent sets", name=attribute)
    return replace(reason("attribute", text), id=attribute)
