"""Whether a cluster can test a resource agent: what it refuses to run is not the agent's fault."""

from __future__ import annotations

from labctl.checks.result import in_node
from labctl.description.model import Lab
from labctl.errors import ActionFailed
from labctl.paths import for_lab, lab_flag
from labctl.probe.facts import ClusterView
from labctl.text import Text

MIN_NODES = 2  # nodes: the resource is moved


def eligible_nodes(view: ClusterView) -> frozenset[str]:
    """The members that may run resources."""
    return view.healthy - {node.name for node in view.nodes if node.standby or node.maintenance}


def require_usable(view: ClusterView | None, lab: Lab) -> ClusterView:
    """The same view. Raises ActionFailed, with the command that makes the cluster fit."""
    flag = lab_flag(lab.name)
    if view is None:
        raise ActionFailed(Text("No node with quorum answers."), fix=f"labctl up{flag}")
    for name, is_set in (("maintenance-mode", view.maintenance), ("stop-all-resources", view.stops_all)):
        if is_set:
            off = in_node(lab.nodes[0].name, "pcs", "property", "set", f"{name}=false")
            raise ActionFailed(
                Text("The cluster starts nothing: its property {name} is set.", name=name),
                fix=for_lab(lab.name, off),
            )
    if len(eligible_nodes(view)) < MIN_NODES:
        raise ActionFailed(
            Text("The test needs {count} nodes that may run resources.", count=MIN_NODES),
            fix=f"labctl validate{flag}",
        )
    return view
