"""What the configuration and the scores say about each node, without running the scheduler again."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property

from labctl.base.text import Joined, Text, listed
from labctl.diagnose.why.answer import GoalFinding, NodeScore
from labctl.diagnose.why.links import Reach, describe_link, is_colocation
from labctl.diagnose.why.suspects import Suspects
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import INFINITY, score_text
from labctl.pacemaker.scheduler.simulation import Scores
from labctl.pacemaker.status import Resource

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
        of_other_bundles = {
            node for node, top in cluster.guests.items() if cluster.is_bundle(top) and top != self._top
        }
        self.nodes = [node for node in cluster.nodes if node not in of_other_bundles]
        self._relevant_suspects = [*suspects.general, *suspects.of([self._primitive])]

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
        """Return a clause that says whether the resource can run on a node, and the obstacles there."""
        if node in self._after and node in self._now:
            return Text("the resource is running on this node"), []
        if node in self._after:
            return Text("the scheduler starts the resource on this node"), []
        # A goal without a node is about stopped members, whose causes say nothing about running ones.
        goal_nodes = (node,) if self._after else ("", node)
        relevant = [
            finding for finding in findings if not finding.goal.promoted and finding.goal.node in goal_nodes
        ]
        causes = [(finding.goal, cause.suspect) for finding in relevant for cause in finding.causes]
        confirmed = [(cause.code, cause.text) for goal, cause in causes if goal.node or node in cause.nodes]
        obstacles = list(dict.fromkeys([*confirmed, *self.obstacles(node)]))
        clauses = [clause for _, clause in obstacles]
        # The answer has already named the causes that apply to all nodes, so they are not repeated for each.
        on_all_nodes = {cause.text for _, cause in causes if set(cause.nodes) >= set(self.nodes)}
        is_repetition = len(self.nodes) > 1 and on_all_nodes.issuperset(clauses)
        if clauses and not is_repetition:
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
        """List why the resource cannot run on a node, as far as the configuration and the scores show it."""
        cluster = self._cluster
        is_excluded = self._scores.get(node, -1) < 0  # the scheduler gave the node a negative score, or none
        reasons = self._barring_suspects(node, is_excluded=is_excluded)
        if is_excluded:
            reasons += self._colocation_obstacles(node)
        if not self._after or (reasons and is_excluded):
            return reasons
        # The resource runs elsewhere. The node may lack capacity, or no further instance may be allowed.
        if cluster.properties.get("placement-strategy", "default") != "default":
            reasons += self._utilization_obstacles(node)
        has_all_instances = len(self._after) >= cluster.number(self._top, "clone-max", default=INFINITY)
        if has_all_instances and not reasons:
            limits = (suspect for suspect in self._relevant_suspects if suspect.id == "clone-max")
            reasons = [(limit.code, limit.text) for limit in limits]
        if is_excluded and not reasons:
            reasons = list(self._indirect_obstacles(node))
        return reasons

    def _barring_suspects(self, node: str, *, is_excluded: bool) -> list[Obstacle]:
        """List the suspects that keep the resource off a node, e.g. a ban or standby.

        One that acts through the node's score counts only if that score excludes the node.
        """
        obstacles = []
        for suspect in self._relevant_suspects:
            acts_through_score = bool(suspect.resources) or suspect.code in ("health", "node-score")
            if suspect.bars and node in suspect.nodes and (is_excluded or not acts_through_score):
                obstacles.append((suspect.code, suspect.text))
        return obstacles

    def _utilization_obstacles(self, node: str) -> Iterator[Obstacle]:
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

    def _colocation_obstacles(self, node: str) -> Iterator[Obstacle]:
        """Yield each mandatory colocation with a resource that runs on other nodes than this one."""
        cluster = self._cluster
        for step in filter(is_colocation, self._suspects.links.primaries(self._primitive)):
            primary_nodes = cluster.where(step.primary, promoted=step.link.promoted)
            runs_elsewhere = bool(primary_nodes) and node not in primary_nodes
            provides_node = cluster.guests.get(node) == step.primary
            if step.link.score >= INFINITY and runs_elsewhere and not provides_node:
                link = describe_link(step.link, step.dependent, step.primary)
                where = listed([cluster.short(name) for name in primary_nodes])
                yield "with", Text("{link}, which runs on {where}", link=link, where=where)

    def _indirect_obstacles(self, node: str) -> Iterator[Obstacle]:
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
        dependents = [name for name in self._colocated_dependents.steps if name != self._primitive]
        for suspect in self._suspects.of(dependents):
            if suspect.bars and node in suspect.nodes:
                yield (
                    "dependent",
                    Text("a resource that must run with it cannot run here: {reason}", reason=suspect.text),
                )
                return

    @cached_property
    def _colocated_dependents(self) -> Reach:
        """The resource's primitive, and all that are colocated with it directly or through others."""
        reach = Reach(self._cluster, [self._primitive])
        reach.extend(lambda name: filter(is_colocation, self._suspects.links.dependents(name)))
        return reach
