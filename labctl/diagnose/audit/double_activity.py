"""Finds out whether a service can be active on both sides of a split."""

from __future__ import annotations

from labctl.base.text import Text
from labctl.diagnose.audit.simulation.baseline import AuditedService, Baseline
from labctl.diagnose.audit.simulation.partition import ClusterSide
from labctl.diagnose.audit.simulation.reasons import fencing_disabled
from labctl.diagnose.audit.simulation.scenario import PlayedScenario, ScenarioEnding
from labctl.diagnose.audit.verdicts import ServiceVerdict
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.quorum import Partition


def risk_verdict(
    played: PlayedScenario, ending: ScenarioEnding, service: AuditedService
) -> ServiceVerdict | None:
    """Return the verdict at-risk if a service can be active on both sides of a split; otherwise None.

    That happens if one side starts or promotes it before the other side is fenced.
    """
    sides_before_fencing = ending.unfenced
    if not sides_before_fencing:  # the scenario has no split
        return None
    baseline = played.baseline
    allowed_count = max(1, service.promoted_max)  # one instance, or promoted-max
    for part in _exclusive_parts(baseline, service):
        nodes_by_side = [
            _active_nodes(baseline, side, partition, part, promoted=service.is_promoted)
            for side, partition in zip(sides_before_fencing, played.partitions, strict=True)
        ]
        first_nodes, second_nodes = nodes_by_side  # a split has exactly two sides
        nodes = first_nodes | second_nodes
        # Each side can run its own copy of a guest node, so a guest on both sides counts twice.
        doubled_guests = first_nodes & second_nodes & baseline.cluster.guest_providers.keys()
        instance_count = len(nodes) + len(doubled_guests)
        if first_nodes and second_nodes and instance_count > allowed_count:
            cause = _missing_protection(baseline, part)
            return ServiceVerdict(service.id, "at-risk", tuple(sorted(nodes)), causes=(cause,))
    return None


def _exclusive_parts(baseline: Baseline, service: AuditedService) -> list[str]:
    """Return the parts of a service that must not be active on more nodes than configured."""
    cluster = baseline.cluster
    if service.is_cloned and not service.is_promoted:
        if not cluster.is_unique(service.id):
            return []  # an anonymous clone may run on any number of nodes
        # Each instance of a unique clone may run only once.
        return [instance.id for instance in cluster.view.resources if service.id in instance.parents]
    # The connection to a remote node cannot be active twice, because that node accepts only one.
    return [part for part in service.parts if not baseline.is_remote_node(part)]


def _active_nodes(
    baseline: Baseline, side: ClusterSide, partition: Partition, part: str, *, promoted: bool
) -> set[str]:
    """Return the nodes of one side on which a resource is active, before or after that side has reacted."""
    nodes_before = baseline.simulation.nodes(part, promoted=promoted)
    on_this_side = {node for node in nodes_before if _hosting_cluster_node(baseline, node) in partition}
    return on_this_side | set(side.nodes(part, promoted=promoted))


def _hosting_cluster_node(baseline: Baseline, node: str) -> str:
    """Return the cluster node that a remote or guest node is connected to; any other node itself."""
    if baseline.is_remote_node(node) and (hosts := baseline.simulation.nodes(node)):
        return hosts[0]
    return node


def _missing_protection(baseline: Baseline, part: str) -> Suspect:
    """Return the reason why a resource does not wait for fencing."""
    if not baseline.fencer.setup.enabled:
        return fencing_disabled(baseline.fencer.setup)
    name = primitive_of(part)
    text = Text("{name} does not wait for fencing (meta-attribute requires)", name=name)
    return Suspect("requires", text, edits=(), resources=(name,), id="requires")
