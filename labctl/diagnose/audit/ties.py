"""The nodes between which only the number of their resources decides.

Pacemaker Explained, "Utilization and Placement Strategy". Sticky resources stay where they once started, so
without a status that number is unknown.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable

from labctl.diagnose.audit.simulation.baseline import AuditedService, Baseline
from labctl.diagnose.audit.simulation.partition import ClusterSide
from labctl.pacemaker.cib.constraints import LocationScores
from labctl.pacemaker.cib.elements import INFINITY, is_true


def equal_nodes(baseline: Baseline, service: AuditedService, side: ClusterSide, chosen: str) -> list[str]:
    """Return the other nodes that suit a moved service as well as the node that the scheduler has chosen.

    Between equal nodes, Pacemaker takes the one with the fewest resources. Sticky resources stay where they
    once started, so without the cluster's status that number is unknown, and any equal node is possible.
    The same holds in an excerpt, which lacks the other services.
    side: the simulated state after the failure. The baseline is the state before it.
    """
    is_load_unknown = baseline.is_excerpt or (baseline.has_stickiness and not baseline.has_status)
    if not is_load_unknown:
        return []
    if baseline.has_placement_strategy or service.is_cloned:
        return []  # merits() below covers neither utilization nor a service that runs on several nodes
    home = baseline.nodes_of_service(service)
    if chosen in home:  # the service has not moved
        return []
    linked = baseline.linked([service.id])
    moved_along = {
        name for name in linked if baseline.simulation.nodes(name) == home and side.nodes(name) == (chosen,)
    }
    locations = _locations_of(baseline, moved_along)
    # The linked resources that did not move along may attract or repel the service.
    anchors = sorted(linked - moved_along)

    def merits(node: str) -> dict[str, object]:
        """Collect everything but the load that makes a node more or less suitable for the service."""
        state = baseline.cluster.nodes[node]
        return {
            "is unavailable": state.standby or state.maintenance,
            "has a failed instance": any((name, node) in side.dead for name in linked),
            "location score": _total_score(baseline, locations, node),
            "running anchors": [name for name in anchors if node in side.nodes(name)],
            "promoted anchors": [name for name in anchors if node in side.nodes(name, promoted=True)],
        }

    candidates = sorted(side.members - {chosen, *home})
    return [node for node in candidates if merits(node) == merits(chosen)]


def _total_score(baseline: Baseline, locations: Iterable[LocationScores], node: str) -> int:
    """Add up a node's scores. A ban outweighs all others, and an opt-in cluster bans a node without any."""
    scores = [location.scores[node] for location in locations if node in location.scores]
    is_opt_in = not is_true(baseline.cluster.properties.get("symmetric-cluster", "true"))
    if -INFINITY in scores or (is_opt_in and not scores):
        return -INFINITY
    return min(sum(scores), INFINITY)


def _locations_of(baseline: Baseline, primitives: Collection[str]) -> list[LocationScores]:
    """Return the location constraints of these primitives, and of the groups and clones around them."""
    names: set[str] = set()
    for primitive in primitives:
        names.update(baseline.cluster.names_with_parents(primitive))
    return [location for location in baseline.suspects.locations if names.intersection(location.resources)]
