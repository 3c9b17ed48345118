"""What the configuration and the scores say about each node, without running the scheduler again."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property

from labctl.base.text import Joined, Text, listed
from labctl.diagnose.why.answer import GoalFinding, NodeScore
from labctl.diagnose.why.links import Reach, describe_link, is_colocation
from labctl.diagnose.why.search import Goal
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
        """Collect what is needed to judge each node as a place for one resource.

        name: the primitive, group, clone or bundle that is explained.  resource: the instance that represents
        it, whose scores are used.
        """
        cluster = suspects.cluster
        self._suspects, self._cluster, self._resource = suspects, cluster, resource
        self._primitive = primitive_of(resource.id)
        self._scores = scores.get(self._primitive, {})
        parts = cluster.primitives_in(name) or [name]
        self._nodes_now = cluster.current_placement.any_nodes(parts)
        self._nodes_after = cluster.scheduled_placement.any_nodes(parts)  # after the scheduler's transition
        self._top = cluster.outermost(self._primitive)
        # The nodes of a bundle run only that bundle's own primitive.
        nodes_of_other_bundles = {
            node
            for node, provider in cluster.guest_providers.items()
            if cluster.is_bundle(provider) and provider != self._top
        }
        self.nodes = [node for node in cluster.nodes if node not in nodes_of_other_bundles]
        self._relevant_suspects = [*suspects.general, *suspects.of([self._primitive])]

    def candidates(self, findings: Sequence[GoalFinding]) -> tuple[NodeScore, ...]:
        """Say for each node whether the resource can run there, with the node's score and its obstacles."""
        return tuple(self._candidate(node, findings) for node in self.nodes)

    def _candidate(self, node: str, findings: Sequence[GoalFinding]) -> NodeScore:
        """Make the entry for one node: whether the resource runs there, its score, and the obstacles."""
        text, obstacles = self._clause_and_obstacles(node, findings)
        return NodeScore(
            node=node,
            runs=node in self._nodes_now,
            score=score_text(self._scores[node]) if node in self._scores else None,
            codes=list(dict.fromkeys(code for code, _ in obstacles)),
            message=text,
            label=self._cluster.short_name(node),
        )

    def _clause_and_obstacles(self, node: str, findings: Sequence[GoalFinding]) -> tuple[str, list[Obstacle]]:
        """Return a clause that says whether the resource can run on a node, and the obstacles there.

        findings: the causes that the scheduler has confirmed, for each goal (e.g. "runs on node1") that the
        resource misses. The user sees these causes above the list of nodes.
        """
        if node in self._nodes_after and node in self._nodes_now:
            return Text("the resource is running on this node"), []
        if node in self._nodes_after:
            return Text("the scheduler starts the resource on this node"), []

        relevant_findings = [finding for finding in findings if self._concerns_node(finding.goal, node)]
        causes = [(finding.goal, cause.suspect) for finding in relevant_findings for cause in finding.causes]
        # A cause applies here if its goal is about this very node, or if the cause itself names the node.
        confirmed_obstacles = [
            (suspect.code, suspect.text) for goal, suspect in causes if goal.node or node in suspect.nodes
        ]
        obstacles = list(dict.fromkeys([*confirmed_obstacles, *self.obstacles(node)]))
        return self._why_not_here(node, obstacles, relevant_findings), obstacles

    def _why_not_here(self, node: str, obstacles: Sequence[Obstacle], findings: Sequence[GoalFinding]) -> str:
        """Return the clause for a node on which the scheduler does not place the resource.

        findings: the missed goals that concern this node, with their confirmed causes.
        """
        clauses = [clause for _, clause in obstacles]
        causes = [cause.suspect for finding in findings for cause in finding.causes]
        # A cause that applies to all nodes is shown above the list of nodes, and not repeated for each.
        clauses_for_all_nodes = {cause.text for cause in causes if set(cause.nodes) >= set(self.nodes)}
        is_repetition = len(self.nodes) > 1 and clauses_for_all_nodes.issuperset(clauses)
        if clauses and not is_repetition:
            return Joined("; ", clauses)
        if causes:
            return Text("same reason as above")
        if any(finding.error for finding in findings):
            return Text("not examined")
        misses_goal = bool(findings)
        runs_nowhere = not self._nodes_after
        has_negative_score = self._scores.get(node, 0) < 0
        if misses_goal or runs_nowhere or has_negative_score:
            return Text("the scheduler does not use this node; the cause is unknown")
        return Text("the resource could run on this node")

    def _concerns_node(self, goal: Goal, node: str) -> bool:
        """Whether the causes of a missed goal (a wanted state) say why the resource is not on this node."""
        if goal.promoted:
            return False  # the causes only say why the resource is not promoted
        # The goal "run anywhere" concerns every node, unless some parts of the resource run. Its causes are
        # then about the other parts.
        is_any_node_wanted = not goal.node
        is_stopped_everywhere = not self._nodes_after
        return goal.node == node or (is_any_node_wanted and is_stopped_everywhere)

    def obstacles(self, node: str) -> list[Obstacle]:
        """List why the resource cannot run on a node, as far as the configuration and the scores show it."""
        is_excluded = self._scores.get(node, -1) < 0  # the scheduler gave the node a negative score, or none
        obstacles = self._barring_suspects(node, is_excluded=is_excluded)  # e.g. a ban or standby
        if is_excluded:
            obstacles += self._colocation_obstacles(node)
            if obstacles:  # they explain the score
                return obstacles
        is_placed_anywhere = bool(self._nodes_after)  # by the scheduler's next transition
        if not is_placed_anywhere:  # the search for causes explains this case, also by utilization
            return obstacles
        if self._cluster.properties.get("placement-strategy", "default") != "default":
            obstacles += self._utilization_obstacles(node)
        # The remaining explanations are fallbacks, each used only if nothing has been found so far.
        if not obstacles:
            obstacles = self._clone_max_obstacles()
        if not obstacles and is_excluded:
            obstacles = list(self._indirect_obstacles(node))
        return obstacles

    def _clone_max_obstacles(self) -> list[Obstacle]:
        """List the option clone-max as an obstacle, if all the instances that it allows are placed."""
        clone_max = self._cluster.numeric_meta(self._top, "clone-max", default=INFINITY)
        if len(self._nodes_after) < clone_max:
            return []
        limits = (suspect for suspect in self._relevant_suspects if suspect.id == "clone-max")
        return [(limit.code, limit.text) for limit in limits]

    def _barring_suspects(self, node: str, *, is_excluded: bool) -> list[Obstacle]:
        """List the suspects that keep the resource off a node, e.g. a ban or standby.

        is_excluded: the scheduler has given the node a negative score, or none. A suspect that only lowers
        the score, as a ban does, counts only then, because other scores can outweigh it.
        """
        obstacles = []
        for suspect in self._relevant_suspects:
            is_resource_specific = bool(suspect.resources)  # e.g. a ban or a failure, unlike a node's standby
            acts_through_score = is_resource_specific or suspect.code in ("health", "node-score")
            if suspect.keeps_off_nodes and node in suspect.nodes and (is_excluded or not acts_through_score):
                obstacles.append((suspect.code, suspect.text))
        return obstacles

    def _utilization_obstacles(self, node: str) -> Iterator[Obstacle]:
        """Yield an obstacle for each utilization attribute of which the node has less left than is needed."""
        configuration = self._cluster.configuration
        resource = self._resource.id
        elements = configuration.resources()
        capacity = configuration.utilization(configuration.nodes().get(node))
        running_on_node = [
            other.id for other in self._cluster.view.resources if other.runs and node in other.nodes
        ]
        other_loads = [
            configuration.utilization(elements.get(other)) for other in running_on_node if other != resource
        ]
        for name, needed in configuration.utilization(elements.get(resource)).items():
            free = capacity.get(name, 0) - sum(load.get(name, 0) for load in other_loads)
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
        """Yield an obstacle for each mandatory colocation with a resource that runs only on other nodes."""
        cluster = self._cluster
        for step in filter(is_colocation, self._suspects.links.primaries(self._primitive)):
            primary_nodes = cluster.scheduled_nodes(step.primary, promoted=step.link.needs_promoted_primary)
            runs_elsewhere = bool(primary_nodes) and node not in primary_nodes
            # A guest node is no obstacle to a colocation with the resource that provides this very guest.
            provides_node = cluster.guest_providers.get(node) == step.primary
            if step.link.score >= INFINITY and runs_elsewhere and not provides_node:
                link = describe_link(step.link, step.dependent, step.primary)
                where = listed([cluster.short_name(name) for name in primary_nodes])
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
        # The connection resource of a guest node has that node's name.
        if provider := cluster.guest_providers.get(self._primitive):
            yield "with", Text("the connection to a guest node runs where {name} does", name=provider)
            return
        colocated_primitives = self._colocated_dependents.step_by_primitive.keys()
        dependents = [name for name in colocated_primitives if name != self._primitive]
        for suspect in self._suspects.of(dependents):
            if suspect.keeps_off_nodes and node in suspect.nodes:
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
