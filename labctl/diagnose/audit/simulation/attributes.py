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
        self._cluster = cluster
        self.behaviors = behaviors
        self.promotions: dict[str, AgentPromotion] = {}
        self.setters: dict[str, set[str]] = {}
        for name, behavior in behaviors.items():
            if behavior.promotion:
                self.promotions[name] = self._with_given_scores(name, behavior.promotion)
            for attribute in behavior.all_attributes:
                self.setters.setdefault(attribute, set()).add(name)
        self.unknown = {name for name, promotion in self.promotions.items() if promotion.is_typical}
        # Their attributes may belong to the container's host, and are left as they are.
        self._bundled = {name for name in behaviors if cluster.is_bundle(cluster.top(name))}

    def behavior(self, name: str) -> AgentBehavior:
        """Return what a resource's agent does; nothing special if it is not a configured primitive."""
        return self.behaviors.get(name, NO_DESCRIPTION)

    def with_other_scores(self) -> AgentAttributes:
        """Return a copy in which the unknown agents have the second set of typical scores."""
        other = copy.copy(self)
        other.promotions = dict(self.promotions)
        for name in self.unknown:
            _, second_set = typical_promotions(name)
            other.promotions[name] = self._with_given_scores(name, second_set)
        return other

    def has_given_score(self, name: str) -> bool:
        """Tell whether the file has a promotion score for a primitive on any node."""
        return self._is_given(f"master-{name}")

    def preset_bundles(self, cib: SimulatedCib) -> None:
        """Give all nodes the attributes of the agents in bundles, unless the file has values for them."""
        for name in sorted(self._bundled):
            for attribute, values in self.behaviors[name].all_attributes.items():
                if self._is_given(attribute):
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
        """Set the attributes that an agent sets in a successful operation.

        is_failed_primary: the instance was promoted when the scenario made it fail.
        Return whether a new score can change the planned promotion.
        """
        name = primitive_of(resource)
        if name not in self.behaviors or name in self._bundled:
            return False
        promotion = self.promotions.get(name)
        restarts_primary = operation == "start" and is_failed_primary
        if promotion and restarts_primary and not promotion.rejoins:
            return False  # it gets no attributes or score until an operator has repaired it
        self._set_attributes(cib, operation, name, node)
        if promotion is None:
            return False
        if restarts_primary and promotion.restarted:
            cib.set_attribute(node, promotion.attribute, promotion.restarted)
            return True
        if operation == "stop":
            return self._withdraw_score(cib, resource, node, promotion)
        if operation == "start":
            self._set_replica_score(cib, resource, node, promotion)
        elif operation == "promote":
            self._set_primary_score(cib, resource, node, promotion)
        return False

    def _set_attributes(self, cib: SimulatedCib, operation: str, name: str, node: str) -> None:
        """Set the attributes other than the promotion score to their values after an operation."""
        for attribute, values in self.behaviors[name].attributes.items():
            if operation == "stop":
                cib.set_attribute(node, attribute, values.stopped)
            elif operation == "promote":
                cib.set_attribute(node, attribute, values.promoted)
            elif operation in ("start", "demote"):
                # A node that had a replica gets the value back that it has in the file.
                in_file = self._given(attribute, [node]) if node in self._replica_nodes(name) else []
                cib.set_attribute(node, attribute, in_file[0] if in_file else values.started)

    def _withdraw_score(self, cib: SimulatedCib, resource: str, node: str, promotion: AgentPromotion) -> bool:
        """Set the promotion score of an instance that has stopped. Return whether it has changed."""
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
        if cib.attribute(node, attribute) not in ("", promotion.scores.stopped):
            return
        # The node's score in the file applies again, unless it was that of the primary and a stop resets it.
        was_primary = node in self._cluster.now.nodes(primitive_of(resource), promoted=True)
        file_applies = promotion.survives_stop or not was_primary
        in_file = self._given(attribute, [node]) if file_applies else []
        cib.set_attribute(node, attribute, in_file[0] if in_file else promotion.scores.started)

    def _set_primary_score(
        self, cib: SimulatedCib, resource: str, node: str, promotion: AgentPromotion
    ) -> None:
        """Raise the score of an instance that was promoted. A former single primary gets a replica's."""
        attribute, scores = f"master-{resource}", promotion.scores
        previous = cib.attribute(node, attribute)
        if self._cluster.most_promoted(primitive_of(resource)) == 1:
            for other in self._cluster.nodes:
                if cib.attribute(other, attribute) == scores.promoted:
                    cib.set_attribute(other, attribute, scores.started)
        cib.set_attribute(node, attribute, max(scores.promoted, previous, key=score))

    # -- the values in the file ---------------------------------------------------------------------

    def _replica_nodes(self, name: str) -> list[str]:
        """Return the nodes on which the file has a primitive running, but not promoted."""
        placement = self._cluster.now
        return [node for node in placement.nodes(name) if node not in placement.nodes(name, promoted=True)]

    def _given(self, attribute: str, nodes: Collection[str]) -> list[str]:
        """Return the values that the file has for an attribute on these nodes."""
        cluster = self._cluster
        return [
            cluster.attributes(node)[attribute]
            for node in nodes
            if node in cluster.nodes and attribute in cluster.attributes(node)
        ]

    def _is_given(self, attribute: str) -> bool:
        """Tell whether the file has a value for an attribute on any node."""
        return any(self._given(attribute, self._cluster.nodes))

    def _with_given_scores(self, name: str, promotion: AgentPromotion) -> AgentPromotion:
        """Replace the described scores of the primary and of a replica with the best ones in the file."""
        attribute, described = promotion.attribute, promotion.scores
        primary_nodes = self._cluster.now.nodes(name, promoted=True)
        promoted = self._best_score(attribute, primary_nodes) or described.promoted
        started = self._best_score(attribute, self._replica_nodes(name))
        if not started:
            started = min(described.started, promoted, key=score)  # a replica must not outrank the primary
        return replace(promotion, scores=described._replace(started=started, promoted=promoted))

    def _best_score(self, attribute: str, nodes: Collection[str]) -> str:
        """Return the highest positive value of an attribute on these nodes; empty if there is none."""
        positive = [value for value in self._given(attribute, nodes) if score(value) > 0]
        return max(positive, key=score, default="")
