"""Checks that the cluster can run resources, so that its own problems are not blamed on the agent."""

from __future__ import annotations

from labctl.checks.result import in_node
from labctl.description.model import Lab
from labctl.errors import ActionFailed
from labctl.paths import for_lab, lab_flag
from labctl.probe.facts import ClusterView
from labctl.text import Text

MIN_NODES = 2  # the test moves the resource


def eligible_nodes(view: ClusterView) -> frozenset[str]:
    """Return the members that are allowed to run resources."""
    return view.healthy - {node.name for node in view.nodes if node.standby or node.maintenance}


def require_usable(view: ClusterView | None, lab: Lab) -> ClusterView:
    """Return the view if the cluster can run the test. Raises ActionFailed."""
    flag = lab_flag(lab.name)
    if view is None:
        raise ActionFailed(
            Text("The cluster has no quorum or does not respond."),
            fix=f"labctl up{flag}",
            code="agent.no_quorum",
        )
    for name, is_set in (("maintenance-mode", view.maintenance), ("stop-all-resources", view.stops_all)):
        if is_set:
            off = in_node(lab.nodes[0].name, "pcs", "property", "set", f"{name}=false")
            raise ActionFailed(
                Text("The cluster cannot start resources because the property {name} is set.", name=name),
                fix=for_lab(lab.name, off),
                code="agent.cluster_unmanaged",
            )
    if len(eligible_nodes(view)) < MIN_NODES:
        raise ActionFailed(
            Text(
                "The test requires {count} online nodes that are not in standby or maintenance mode.",
                count=MIN_NODES,
            ),
            fix=f"labctl validate{flag}",
            code="agent.too_few_nodes",
        )
    return view
