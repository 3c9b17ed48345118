"""Plays the part of the agents: sets their node attributes when an instance changes its state."""

from __future__ import annotations

import copy
from collections.abc import Collection, Mapping
from dataclasses import replace

from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.pacemaker.agents.behavior import AgentBehavior, AgentPromotion, typical_promotions
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import score
from labctl.pacemaker.scheduler.history import SimulatedCib

NO_DESCRIPTION = AgentBehavior()


class AgentAttributes:
    """The node attributes and promotion scores that the agents of a cluster set.

    cluster: as the file has it. Its values take precedence over the descriptions.
    setters: for each described attribute, the primitives that set it.
    unknown: the promotable primitives whose agent has no description, and gets typical scores.
    """

    def __init__(self, cluster: ExplainedCluster, behaviors: Mapping[str, AgentBehavior]) -> None:
        """Index the agents' descriptions by the promotion scores and node attributes that they set.

        behaviors: the description of the agent of each primitive, by the primitive's id.
        """
        self._cluster = cluster
        self.behaviors = behaviors
        self.promotions: dict[str, AgentPromotion] = {}
        self.setters: dict[str, set[str]] = {}  # the primitives that set each node attribute
        for name, behavior in behaviors.items():
            if behavior.promotion:
                self.promotions[name] = self._with_scores_from_input(name, behavior.promotion)
            for attribute in behavior.all_attributes:
                self.setters.setdefault(attribute, set()).add(name)
        # A promotable primitive whose agent is unknown has typical scores instead of described ones.
        self.unknown = {name for name, promotion in self.promotions.items() if promotion.is_typical}
        # An agent in a bundle may set its attributes on the container's host, so the simulation does not
        # update them.
        self._bundled = {name for name in behaviors if cluster.is_bundle(cluster.outermost(name))}

    def behavior(self, name: str) -> AgentBehavior:
        """Return what a resource's agent does; nothing special if it is not a configured primitive."""
        return self.behaviors.get(name, NO_DESCRIPTION)

    def with_other_scores(self) -> AgentAttributes:
        """Return a copy in which the agents without a description get different promotion scores.

        Their scores are guesses. With a second guess, the audit can see whether a result depends on them.
        """
        variant = copy.copy(self)
        variant.promotions = dict(self.promotions)
        for name in self.unknown:
            _, second_guess = typical_promotions(name)
            variant.promotions[name] = self._with_scores_from_input(name, second_guess)
        return variant

    def has_given_score(self, name: str) -> bool:
        """Tell whether the file has a promotion score for a primitive on any node."""
        return self._is_set_in_input(f"master-{name}")

    def preset_bundles(self, cib: SimulatedCib) -> None:
        """Set the attributes of the agents in bundles on all nodes, as if the agents had started there.

        An attribute that the audited CIB already has on any node is left alone.
        """
        for name in sorted(self._bundled):
            for attribute, values in self.behaviors[name].all_attributes.items():
                if self._is_set_in_input(attribute):
                    continue
                for node in self._cluster.nodes:
                    cib.set_attribute(node, attribute, values.started)

    def fail_primary(self, cib: SimulatedCib, name: str, node: str) -> None:
        """Set the promotion score of a primary whose monitor has failed, if its agent has one for that."""
        promotion = self.promotions.get(name)
        if promotion and promotion.failed and name not in self._bundled:
            cib.set_attribute(node, promotion.attribute, promotion.failed)

    def follow(
        self, cib: SimulatedCib, operation: str, resource: str, node: str, *, is_failed_primary: bool
    ) -> bool:
        """Set the node attributes and the promotion score that an agent sets in a successful operation.

        is_failed_primary: the instance was promoted when the simulated failure hit it.
        Return whether the scheduler must choose the primary again because of the new score. That is so if a
        stop changes the score, or if a failed primary restarts with a special score.
        """
        name = primitive_of(resource)
        if name not in self.behaviors or name in self._bundled:
            return False
        promotion = self.promotions.get(name)  # None unless the resource is promotable
        restarts_failed_primary = operation == "start" and is_failed_primary
        if promotion and restarts_failed_primary and not promotion.rejoins:
            return False  # it cannot rejoin without an operator, and its agent sets nothing until then
        self._set_attributes(cib, operation, name, node)
        if promotion is None:
            return False
        score_after_restart = promotion.restarted  # empty if it is the usual score of a replica
        if restarts_failed_primary and score_after_restart:
            cib.set_attribute(node, promotion.attribute, score_after_restart)
            return True
        return self._set_usual_score(cib, operation, resource, node, promotion)

    def _set_usual_score(
        self, cib: SimulatedCib, operation: str, resource: str, node: str, promotion: AgentPromotion
    ) -> bool:
        """Set an instance's promotion score after an operation. Return whether a stop has changed it."""
        if operation == "stop":
            return self._withdraw_score(cib, resource, node, promotion)
        if operation == "start":
            self._set_replica_score(cib, resource, node, promotion)
        elif operation == "promote":
            self._set_primary_score(cib, resource, node, promotion)
        return False

    def _set_attributes(self, cib: SimulatedCib, operation: str, name: str, node: str) -> None:
        """Set the node attributes that a primitive's agent sets in an operation, except promotion scores."""
        for attribute, values in self.behaviors[name].attributes.items():
            if operation == "stop":
                cib.set_attribute(node, attribute, values.stopped)
            elif operation == "promote":
                cib.set_attribute(node, attribute, values.promoted)
            elif operation in ("start", "demote"):
                # If the node runs a replica in the audited CIB, its real value is better than a typical one.
                had_replica = node in self._replica_nodes(name)
                real_values = self._values_in_input(attribute, [node]) if had_replica else []
                cib.set_attribute(node, attribute, real_values[0] if real_values else values.started)

    def _withdraw_score(self, cib: SimulatedCib, resource: str, node: str, promotion: AgentPromotion) -> bool:
        """Set the promotion score of an instance that has stopped. Return whether the score has changed."""
        if promotion.survives_stop:
            return False
        attribute = f"master-{resource}"
        previous = cib.attribute(node, attribute)
        cib.set_attribute(node, attribute, promotion.scores.stopped)
        return previous != promotion.scores.stopped

    def _set_replica_score(
        self, cib: SimulatedCib, resource: str, node: str, promotion: AgentPromotion
    ) -> None:
        """Give an instance that has started a promotion score, unless it still has one."""
        attribute = f"master-{resource}"
        still_has_score = cib.attribute(node, attribute) not in ("", promotion.scores.stopped)
        if still_has_score:
            return
        # Prefer the node's real score in the audited CIB to a typical one. The score of a former primary
        # is only reused if the agent keeps it across a stop.
        was_primary = node in self._cluster.current_placement.nodes(primitive_of(resource), promoted=True)
        may_reuse_score = promotion.survives_stop or not was_primary
        real_scores = self._values_in_input(attribute, [node]) if may_reuse_score else []
        cib.set_attribute(node, attribute, real_scores[0] if real_scores else promotion.scores.started)

    def _set_primary_score(
        self, cib: SimulatedCib, resource: str, node: str, promotion: AgentPromotion
    ) -> None:
        """Give a newly promoted instance the promotion score of a primary, unless it has a higher one.

        If the clone allows only one primary, the former primary falls back to the score of a replica.
        """
        attribute = f"master-{resource}"
        primary_score = promotion.scores.promoted
        replica_score = promotion.scores.started
        previous_score = cib.attribute(node, attribute)
        if self._cluster.promoted_max(primitive_of(resource)) == 1:
            for cluster_node in self._cluster.nodes:
                if cib.attribute(cluster_node, attribute) == primary_score:
                    cib.set_attribute(cluster_node, attribute, replica_score)
        cib.set_attribute(node, attribute, max(primary_score, previous_score, key=score))

    # -- the values in the file ---------------------------------------------------------------------

    def _replica_nodes(self, name: str) -> list[str]:
        """Return the nodes on which the file has a primitive running, but not promoted."""
        placement = self._cluster.current_placement
        return [node for node in placement.nodes(name) if node not in placement.nodes(name, promoted=True)]

    def _values_in_input(self, attribute: str, nodes: Collection[str]) -> list[str]:
        """Return the values of a node attribute in the audited CIB, for those of the nodes that have it."""
        cluster = self._cluster
        return [
            cluster.attributes(node)[attribute]
            for node in nodes
            if node in cluster.nodes and attribute in cluster.attributes(node)
        ]

    def _is_set_in_input(self, attribute: str) -> bool:
        """Tell whether the file has a value for an attribute on any node."""
        return any(self._values_in_input(attribute, self._cluster.nodes))

    def _with_scores_from_input(self, name: str, promotion: AgentPromotion) -> AgentPromotion:
        """Return an agent's description of promotion, with the real scores of the audited CIB if it has any.

        The primary and the replicas each get the highest score that a node has in that role. In the
        description, `scores.promoted` is the primary's score, and `scores.started` is that of a replica.
        name: the id of the agent's primitive.
        """
        described_scores = promotion.scores
        primary_nodes = self._cluster.current_placement.nodes(name, promoted=True)
        primary_score = self._best_score(promotion.attribute, primary_nodes) or described_scores.promoted
        replica_score = self._best_score(promotion.attribute, self._replica_nodes(name))
        if not replica_score:
            # Use the described score, but do not let a replica outrank the primary.
            replica_score = min(described_scores.started, primary_score, key=score)
        scores = described_scores._replace(started=replica_score, promoted=primary_score)
        return replace(promotion, scores=scores)

    def _best_score(self, attribute: str, nodes: Collection[str]) -> str:
        """Return the highest positive value of an attribute on these nodes; empty if there is none."""
        positive = [value for value in self._values_in_input(attribute, nodes) if score(value) > 0]
        return max(positive, key=score, default="")
