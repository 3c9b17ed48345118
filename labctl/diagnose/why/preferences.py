"""Why a running resource is on its nodes and not on others: preferences, colocations and stickiness."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from labctl.base.text import Joined, Text, listed
from labctl.diagnose.why.answer import AnswerLine, NodeScore, reason_line
from labctl.diagnose.why.links import DependencyStep, Reach, describe_link, is_colocation
from labctl.diagnose.why.suspects import Suspects
from labctl.diagnose.why.suspects_constraints import describe_location
from labctl.diagnose.why.suspects_resources import promotion_score
from labctl.pacemaker.cib.constraints import LocationScores
from labctl.pacemaker.cib.elements import score_text
from labctl.pacemaker.scheduler.simulation import Scores

MAX_PREFERENCES = 6


class NodePreferences:
    """Explains the scheduler's choice among the nodes that could run one resource.

    name: the primitive, group, clone or bundle that is explained. primitive: the one that represents it.
    """

    def __init__(self, suspects: Suspects, scores: Scores, name: str, primitive: str) -> None:
        """Collect the constraints, scores and nodes of one resource.

        name: the primitive, group, clone or bundle that is explained.  primitive: the one that represents it.
        """
        cluster = suspects.cluster
        self._cluster = cluster
        self._links, self._locations = suspects.links, suspects.locations
        self._primitive, self._top = primitive, cluster.outermost(primitive)
        self._scores = scores.get(primitive, {})
        parts = cluster.primitives_in(name) or [name]
        self._nodes_now = cluster.current_placement.any_nodes(parts)
        self._chosen_nodes = cluster.scheduled_placement.any_nodes(parts)  # after the scheduler's transition

    def placement_lines(self, places: Sequence[NodeScore]) -> list[AnswerLine]:
        """Name the location preferences that are not met, and then why the scheduler has chosen its nodes.

        places: one entry for each node that could be considered for the resource.
        """
        met_preferences, unmet_preferences = self._location_lines(places)
        chosen = set(self._chosen_nodes)
        uses_every_node = len(chosen) == len(places)
        if not uses_every_node:
            reasons = [*met_preferences, *self._colocation_lines()]
            if not reasons:
                reasons = [self._line_without_preference(places)]
        elif chosen == set(self._nodes_now):
            reasons = [AnswerLine(Text("The resource is running on every node."))]
        else:
            reasons = []  # it is about to run on every node, so there is no choice to explain
        return [*unmet_preferences[:MAX_PREFERENCES], *reasons[:MAX_PREFERENCES]]

    def _colocation_lines(self) -> Iterator[AnswerLine]:
        """Name each colocation whose primary runs on one of the resource's nodes."""
        for step in filter(is_colocation, self._links.primaries(self._primitive)):
            primary_nodes = self._cluster.scheduled_nodes(
                step.primary, promoted=step.link.needs_promoted_primary
            )
            if set(self._chosen_nodes).intersection(primary_nodes):
                yield reason_line(describe_link(step.link, step.dependent, step.primary))

    def _line_without_preference(self, places: Sequence[NodeScore]) -> AnswerLine:
        """Say why the resource is on its nodes when no constraint draws it there.

        places: one entry for each node; its `codes` are the obstacles on that node.
        """
        chosen = set(self._chosen_nodes)
        # A node is barred by an obstacle or a negative score, but a chosen node always counts as allowed.
        barred = {place.node for place in places if place.codes or self._scores.get(place.node, 0) < 0}
        allowed = [place.node for place in places if place.node in chosen or place.node not in barred]
        are_only_chosen_allowed = len(allowed) == len(chosen)
        if are_only_chosen_allowed:
            return AnswerLine(Text("No other node is currently allowed to run this resource."))
        stickiness = self._cluster.numeric_meta(self._primitive, "resource-stickiness", default=0)
        if stickiness > 0 and chosen <= set(self._nodes_now):
            value = score_text(stickiness)
            return reason_line(Text("resource-stickiness={value} keeps it on its node", value=value))
        distinct_scores = {self._scores.get(node) for node in allowed}
        if len(distinct_scores) > 1:
            return AnswerLine(Text("Of the nodes that can run the resource, this one has the highest score."))
        return AnswerLine(
            Text(
                "The nodes that can run the resource have the same score, so the cluster balances"
                " resources across them."
            )
        )

    def _location_lines(self, places: Sequence[NodeScore]) -> tuple[list[AnswerLine], list[AnswerLine]]:
        """Describe the location preferences that are met, and those that are not, in two lists.

        A preference is met if the scheduler has chosen one of its nodes. The met ones include those of the
        resources that are colocated with this one. places: the obstacles on each node.
        """
        names_with_parents = self._cluster.names_with_parents(self._primitive)
        colocated_names = self._colocated_names()  # including the resource's own
        score_of_chosen_nodes = self._location_score_of_chosen_nodes()
        met, unmet = [], []
        for location in self._locations:
            if location.role or not location.is_certain:
                continue  # it applies to only one role, or its rule could not be evaluated
            preferred_nodes = [node for node, score in location.scores.items() if score > 0]
            constrained_names = [name for name in location.resources if name in colocated_names]
            if not preferred_nodes or not constrained_names:
                continue
            is_for_this_resource = any(name in names_with_parents for name in constrained_names)
            if used_nodes := [node for node in preferred_nodes if node in self._chosen_nodes]:
                colocated_name = None if is_for_this_resource else constrained_names[0]
                met.append(self._met_line(location, used_nodes, colocated_name))
            # An unmet preference needs an explanation only if it is not weaker than those that are met.
            elif is_for_this_resource and max(location.scores.values()) >= score_of_chosen_nodes:
                unmet.append(self._unmet_line(location, preferred_nodes, places))
        return met, unmet

    def _met_line(self, location: LocationScores, nodes: list[str], colocated_name: str | None) -> AnswerLine:
        """Say that a location constraint prefers these nodes, which the scheduler has chosen.

        colocated_name: the colocated resource that has the constraint, or None if this resource has it.
        """
        text: str = describe_location(self._cluster, location, nodes)
        if colocated_name is not None:
            text = Text(
                "{preference}, and {other} runs with this resource", preference=text, other=colocated_name
            )
        return reason_line(text)

    def _colocated_names(self) -> set[str]:
        """Return the ids of the resource and of all that run with it because of colocations."""
        cluster, links = self._cluster, self._links

        def steps_to_same_nodes(name: str) -> Iterator[DependencyStep]:
            """Yield a primitive's colocations, in both directions, with resources on the chosen nodes."""
            steps = filter(is_colocation, (*links.primaries(name), *links.dependents(name)))
            return (
                step for step in steps if set(cluster.scheduled_nodes(step.target)) == set(self._chosen_nodes)
            )

        reach = Reach(cluster, [self._primitive])
        reach.extend(steps_to_same_nodes)
        return {
            name for primitive in reach.step_by_primitive for name in cluster.names_with_parents(primitive)
        }

    def _location_score_of_chosen_nodes(self) -> int:
        """Add up the scores that the resource's own location constraints give to the nodes that run it."""
        names_with_parents = set(self._cluster.names_with_parents(self._primitive))
        total = 0
        for location in self._locations:
            is_for_resource = not names_with_parents.isdisjoint(location.resources)
            if is_for_resource and location.is_certain and not location.role:
                total += sum(score for node, score in location.scores.items() if node in self._chosen_nodes)
        return total

    def _unmet_line(
        self, location: LocationScores, preferred: list[str], places: Sequence[NodeScore]
    ) -> AnswerLine:
        """Say why the resource runs on none of the nodes that a location constraint prefers.

        preferred: those nodes.  places: one entry for each node; its `codes` are the obstacles on that node.
        """
        obstacles = [place.message for place in places if place.node in preferred and place.codes]
        if len(obstacles) == len(preferred):  # each preferred node has an obstacle
            why: str = Joined("; ", dict.fromkeys(obstacles))
        else:
            why = Text("its total score there is not higher")
        preference = describe_location(self._cluster, location, preferred)
        return AnswerLine(
            Text("Although {preference}, it does not run there: {reason}.", preference=preference, reason=why)
        )

    def promotion_lines(self, promoted: Sequence[str]) -> Iterator[AnswerLine]:
        """Name the promotion scores and the constraints that make the scheduler promote on these nodes."""
        cluster = self._cluster
        score_by_node = {node: promotion_score(cluster, self._top, node) for node in self._chosen_nodes}
        known_scores = [
            f"{cluster.short_name(node)}={score_text(value)}"
            for node, value in score_by_node.items()
            if value is not None
        ]
        if known_scores:
            scores = listed(known_scores, most=8)
            yield AnswerLine(Text("The agent's promotion scores are {scores}.", scores=scores))
        yield from self._promoted_location_lines(promoted)
        for step in self._links.primaries(self._primitive):
            link = step.link
            draws_promoted_role = link.kind == "with" and link.affects_only_promotion and link.score > 0
            if draws_promoted_role and set(promoted) & set(cluster.scheduled_nodes(step.primary)):
                yield reason_line(describe_link(link, step.dependent, step.primary))

    def _promoted_location_lines(self, promoted: Sequence[str]) -> Iterator[AnswerLine]:
        """Name the location constraints that draw the promoted role to these nodes, or keep it off others."""
        cluster = self._cluster
        for location in self._locations:
            is_for_resource = self._top in map(cluster.outermost, location.resources)
            if location.role != "promoted" or not location.is_certain or not is_for_resource:
                continue
            scores = location.scores.items()
            preferred = [node for node, score in scores if score > 0 and node in promoted]
            avoided = [node for node, score in scores if score < 0 and node not in promoted]
            for nodes in (preferred, avoided):
                if nodes:
                    yield reason_line(describe_location(cluster, location, nodes))
