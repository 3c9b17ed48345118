"""Checks that the cluster can run resources, so that its own problems are not blamed on the agent."""

from __future__ import annotations

import contextlib

from labctl.base.errors import ActionFailed, LabError
from labctl.base.paths import for_lab, lab_flag
from labctl.base.text import Text
from labctl.diagnose.checks.result import in_node
from labctl.labfile.model import LabSpec
from labctl.nodes.cluster.query import ClusterQuery
from labctl.nodes.engine.base import Engine
from labctl.pacemaker.status import ClusterView
from labctl.trials.agents.environment import AgentTestEnvironment, AgentTestNode
from labctl.trials.agents.observation import QUERY_SECONDS, observe

MIN_NODES = 2  # the test moves the resource


def eligible_nodes(view: ClusterView) -> frozenset[str]:
    """Return the members that are allowed to run resources."""
    return view.healthy - {node.name for node in view.nodes if node.standby or node.maintenance}


def find_site(engine: Engine, lab: LabSpec) -> AgentTestEnvironment:
    """Return the nodes that can run the test, by the names that the cluster uses. Raises ActionFailed."""
    flag = lab_flag(lab.name)
    names = [node.name for node in lab.nodes]
    found = observe(ClusterQuery(engine, names))
    if found is None:
        raise ActionFailed(
            Text("The cluster has no quorum or does not respond."),
            fix=f"labctl up{flag}",
            code="agent.no_quorum",
        )
    view = found.view
    for name, is_set in (("maintenance-mode", view.maintenance), ("stop-all-resources", view.stops_all)):
        if is_set:
            off = in_node(lab.nodes[0].name, "pcs", "property", "set", f"{name}=false")
            raise ActionFailed(
                Text("The cluster cannot start resources because the property {name} is set.", name=name),
                fix=for_lab(lab.name, off),
                code="agent.cluster_unmanaged",
            )
    eligible = eligible_nodes(view)
    hosts = tuple(host for name in names if (host := _host(engine, name)) and host.uname in eligible)
    if len(hosts) < MIN_NODES:
        raise ActionFailed(
            Text(
                "The test requires {count} online nodes that are not in standby or maintenance mode.",
                count=MIN_NODES,
            ),
            fix=f"labctl validate{flag}",
            code="agent.too_few_nodes",
        )
    return AgentTestEnvironment(
        hosts, tuple(node.name for node in view.nodes), found.cib.get("crm_feature_set", "")
    )


def _host(engine: Engine, name: str) -> AgentTestNode | None:
    """None if the machine is off or not in a cluster."""
    script = "crm_node --name && crm_node --cluster-id"
    with contextlib.suppress(LabError, ValueError):
        uname, number = engine.node(name).run(["sh", "-c", script], timeout=QUERY_SECONDS).stdout.split()
        return AgentTestNode(name, uname, number)
    return None
