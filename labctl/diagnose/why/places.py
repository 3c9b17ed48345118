"""What the configuration and the scores say about each node, without running the scheduler again."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property

from labctl.base.text import Joined, Text, listed
from labctl.diagnose.why.answer import AnswerLine, GoalFinding, NodeScore, reason
from labctl.diagnose.why.links import DependencyStep, Reach, describe_link
from labctl.diagnose.why.suspects import Suspects
from labctl.diagnose.why.suspects_constraints import describe
from labctl.diagnose.why.suspects_resources import promotion_score
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import INFINITY, score_text
from labctl.pacemaker.scheduler.simulation import Scores
from labctl.pacemaker.status import Resource

MOST_PREFERENCES = 6
Obstacle = tuple[str, str]  # code and clause


class Places:
    """Judges each node as a place for one resource.

    name: the primitive, group, clone or bundle that is explained. resource: the instance that represents it,
    whose scores are used.
    """

    def __init__(self, suspects: Suspects, scores: Scores, name: str, resource: Resource) -> None:
        self._suspects, self._cluster, self._resource = suspects, suspects.cluster, resource
        self._primitive = primitive_of(resource.id)
        self._scores = scores.get(self._primitive, {})
        cluster = suspects.cluster
        parts = cluster.members(name) or [name]
        self._now, self._after = cluster.now.any_nodes(parts), cluster.after.any_nodes(parts)
        self._top = cluster.top(self._primitive)
        # The nodes of a bundle run only that bundle's own primitive.
        foreign = {
            node for node, top in cluster.guests.items() if cluster.is_bundle(top) and top != self._top
        }
        self.nodes = [node for node in cluster.nodes if node not in foreign]
        self._own = [*suspects.general, *suspects.of([self._primitive])]

    def candidates(self, findings: Sequence[GoalFinding]) -> tuple[NodeScore, ...]:
        """Say for each node whether the resource can run there, with the node's score and its obstacles."""
        return tuple(self._candidate(node, findings) for node in self.nodes)

    def _candidate(self, node: str, findings: Sequence[GoalFinding]) -> NodeScore:
        text, obstacles = self._verdict(node, findings)
        return NodeScore(
            node=node,
            runs=node in self._now,
            score=score_text(self._scores[node]) if node in self._scores else None,
            codes=list(dict.fromkeys(code for code, _ in obstacles)),
            message=text,
            label=self._cluster.short(node),
        )

    def _verdict(self, node: str, findings: Sequence[GoalFinding]) -> tuple[str, list[Obstacle]]:
        """A clause that says whether the resource can run on a node, and the obstacles there."""
        if node in self._after and node in self._now:
            return Text("the resource is running on this node"), []
        if node in self._after:
            return Text("the scheduler starts the resource on this node"), []
        # The causes of stopped members say nothing about the running ones.
        goal_nodes = (node,) if self._after else ("", node)
        relevant = [
            finding for finding in findings if not finding.goal.promoted and finding.goal.node in goal_nodes
        ]
        causes = [(finding.goal, cause.suspect) for finding in relevant for cause in finding.causes]
        confirmed = [(cause.code, cause.text) for goal, cause in causes if goal.node or node in cause.nodes]
        obstacles = list(dict.fromkeys([*confirmed, *self.obstacles(node)]))
        clauses = [clause for _, clause in obstacles]
        everywhere = {cause.text for _, cause in causes if {*cause.nodes} >= {*self.nodes}}
        if clauses and not (self.nodes[1:] and everywhere.issuperset(clauses)):
            text: str = Joined("; ", clauses)
        elif causes:
            text = Text("same reason as above")
        elif any(finding.error for finding in relevant):
            text = Text("not examined")
        elif relevant or not self._after or self._scores.get(node, 0) < 0:
            text = Text("the scheduler does not use this node; the cause is unknown")
        else:
            text = Text("the resource could run on this node")
        return text, obstacles

    def obstacles(self, node: str) -> list[Obstacle]:
        """Why the resource cannot run on a node. A constraint only counts if the node's score agrees."""
        cluster, is_excluded = self._cluster, self._scores.get(node, -1) < 0
        reasons = [
            (suspect.code, suspect.text)
            for suspect in self._own
            if suspect.bars
            and node in suspect.nodes
            and (is_excluded or (not suspect.resources and suspect.code not in ("health", "node-score")))
        ]
        if is_excluded:
            reasons += self._by_primaries(node)
        if not self._after or (reasons and is_excluded):
            return reasons
        if cluster.properties.get("placement-strategy", "default") != "default":
            reasons += self._by_utilization(node)
        if len(self._after) >= cluster.number(self._top, "clone-max", default=INFINITY):
            reasons += [
                (suspect.code, suspect.text)
                for suspect in self._own
                if suspect.id == "clone-max" and not reasons
            ]
        return reasons or (list(self._by_role(node)) if is_excluded else [])

    def _by_utilization(self, node: str) -> Iterator[Obstacle]:
        """Yield each utilization attribute of which a node has too little left for a resource that runs."""
        configuration, resource = self._cluster.configuration, self._resource.id
        elements = configuration.resources()
        capacity = configuration.utilization(configuration.nodes().get(node))
        running = [other.id for other in self._cluster.view.resources if other.runs and node in other.nodes]
        loads = [configuration.utilization(elements.get(other)) for other in running if other != resource]
        for name, needed in configuration.utilization(elements.get(resource)).items():
            free = capacity.get(name, 0) - sum(load.get(name, 0) for load in loads)
            if needed > free:
                text = Text(
                    "utilization attribute {name}: the resource needs {needed}, but the node has only"
                    " {free} left",
                    name=name,
                    needed=needed,
                    free=max(0, free),
                )
                yield "room", text

    def _by_primaries(self, node: str) -> Iterator[Obstacle]:
        for step in filter(_is_together, self._suspects.links.primaries(self._primitive)):
            there = self._cluster.where(step.primary, promoted=step.link.promoted)
            is_guest = self._cluster.guests.get(node) == step.primary
            if step.link.score >= INFINITY and there and node not in there and not is_guest:
                link, where = describe_link(step.link, step.dependent, step.primary), self._names(there)
                yield "with", Text("{link}, which runs on {where}", link=link, where=where)

    def _by_role(self, node: str) -> Iterator[Obstacle]:
        """Yield at most one obstacle for a node that the scores exclude for no direct reason.

        The obstacle lies in the kind of the resource, or in another resource that must run with it.
        """
        cluster = self._cluster
        if cluster.nodes[node].remote and (self._resource.fences or cluster.is_connection(self._primitive)):
            yield "node-type", Text("the resource cannot run on a remote or guest node")
            return
        if self._resource.blocked or not self._resource.managed:
            yield "unmanaged", Text("the cluster does not move a resource that is unmanaged or blocked")
            return
        if cluster.is_bundle(self._top):
            yield "limit", Text("each replica of the bundle {name} has its own nodes", name=self._top)
            return
        if guest := cluster.guests.get(self._primitive):
            yield "with", Text("the connection to a guest node runs where {name} does", name=guest)
            return
        for suspect in self._suspects.of(name for name in self._dependents.steps if name != self._primitive):
            if suspect.bars and node in suspect.nodes:
                yield (
                    "dependent",
                    Text("a resource that must run with it cannot run here: {reason}", reason=suspect.text),
                )
                return

    @cached_property
    def _dependents(self) -> Reach:
        """The resource's primitive, and all that are colocated with it directly or through others."""
        reach = Reach(self._cluster, [self._primitive])
        reach.extend(lambda name: filter(_is_together, self._suspects.links.dependents(name)))
        return reach

    # -- why it runs where it does ------------------------------------------------------------------

    def preferences(self, places: Sequence[NodeScore]) -> list[AnswerLine]:
        cluster, mine = self._cluster, set(self._after)
        met, unmet = self._wishes(places)
        for step in filter(_is_together, self._suspects.links.primaries(self._primitive)):
            if mine.intersection(cluster.where(step.primary, promoted=step.link.promoted)):
                met.append(reason(describe_link(step.link, step.dependent, step.primary)))
        barred = {place.node for place in places if place.codes or self._scores.get(place.node, 0) < 0}
        able = [node for node in self.nodes if node in mine or node not in barred]
        stickiness = cluster.number(self._primitive, "resource-stickiness", default=0)
        if len(mine) == len(places):
            met = (
                [AnswerLine(Text("The resource is running on every node."))] if mine == set(self._now) else []
            )
        elif met:
            pass
        elif len(able) == len(mine):
            met = [AnswerLine(Text("No other node is currently allowed to run this resource."))]
        elif stickiness > 0 and mine <= set(self._now):
            met = [
                reason(Text("resource-stickiness={value} keeps it on its node", value=score_text(stickiness)))
            ]
        elif len({self._scores.get(node) for node in able}) > 1:
            met = [
                AnswerLine(Text("Of the nodes that can run the resource, this one has the highest score."))
            ]
        else:
            met = [
                AnswerLine(
                    Text(
                        "The nodes that can run the resource have the same score, so the cluster balances"
                        " resources across them."
                    )
                )
            ]
        return [*unmet[:MOST_PREFERENCES], *met[:MOST_PREFERENCES]]

    def _wishes(self, places: Sequence[NodeScore]) -> tuple[list[AnswerLine], list[AnswerLine]]:
        """The location preferences of all that runs with the resource: fulfilled ones, and its own others."""
        cluster, links, met, unmet = self._cluster, self._suspects.links, [], []

        def companions(name: str) -> Iterator[DependencyStep]:
            steps = filter(_is_together, (*links.primaries(name), *links.dependents(name)))
            return (step for step in steps if set(cluster.where(step.target)) == set(self._after))

        reach = Reach(cluster, [self._primitive])
        reach.extend(companions)
        aliases = cluster.names(self._primitive)
        names = {name for primitive in reach.steps for name in cluster.names(primitive)}
        fulfilled = [
            score
            for location in self._suspects.locations
            if location.is_certain and not location.role and set(aliases).intersection(location.resources)
            for node, score in location.scores.items()
            if node in self._after
        ]
        for location in self._suspects.locations:
            wanted = [node for node, score in location.scores.items() if score > 0]
            concerned = [name for name in location.resources if name in names]
            if location.role or not (location.is_certain and wanted and concerned):
                continue
            is_own = any(name in aliases for name in concerned)
            if here := [node for node in wanted if node in self._after]:
                text: str = describe(cluster, location, here)
                if not is_own:
                    text = Text(
                        "{preference}, and {other} runs with this resource",
                        preference=text,
                        other=concerned[0],
                    )
                met.append(reason(text))
            elif is_own and max(location.scores.values()) >= sum(fulfilled):  # or it has what it prefers
                barred = [place.message for place in places if place.node in wanted and place.codes]
                why = (
                    Joined("; ", dict.fromkeys(barred))
                    if len(barred) == len(wanted)
                    else Text("its total score there is not higher")
                )
                text = describe(cluster, location, wanted)
                unmet.append(
                    AnswerLine(
                        Text(
                            "Although {preference}, it does not run there: {reason}.",
                            preference=text,
                            reason=why,
                        )
                    )
                )
        return met, unmet

    def promotion(self, promoted: Sequence[str]) -> Iterator[AnswerLine]:
        """The scores and constraints that choose the promoted instances."""
        cluster = self._cluster
        scores = {node: promotion_score(cluster, self._top, node) for node in self._after}
        if known := [
            f"{cluster.short(node)}={score_text(value)}"
            for node, value in scores.items()
            if value is not None
        ]:
            yield AnswerLine(Text("The agent's promotion scores are {scores}.", scores=listed(known, 8)))
        for location in self._suspects.locations:
            if (
                location.role == "promoted"
                and location.is_certain
                and self._top in map(cluster.top, location.resources)
            ):
                here = [node for node, score in location.scores.items() if score > 0 and node in promoted]
                barred = [
                    node for node, score in location.scores.items() if score < 0 and node not in promoted
                ]
                yield from (reason(describe(cluster, location, nodes)) for nodes in (here, barred) if nodes)
        for step in self._suspects.links.primaries(self._primitive):
            link = step.link
            if (
                link.kind == "with"
                and link.to_promote
                and link.score > 0
                and set(promoted) & set(cluster.where(step.primary))
            ):
                yield reason(describe_link(link, step.dependent, step.primary))

    def _names(self, nodes: Sequence[str]) -> str:
        return listed([self._cluster.short(node) for node in nodes])


def _is_together(step: DependencyStep) -> bool:
    """Whether a link draws two resources to the same node."""
    link = step.link
    by_attribute = link.element is not None and "node-attribute" in link.element.attrib
    return (
        link.kind in ("with", "group", "container")
        and link.score > 0
        and not (link.to_promote or by_attribute)
    )
