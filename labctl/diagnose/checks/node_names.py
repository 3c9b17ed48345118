"""Finds places in the configuration that name a node differently from the cluster. Pure: no I/O.

Pacemaker accepts any name there, and compares whole names without regard to case.
"""

from __future__ import annotations

from collections.abc import Collection

from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.pacemaker.cib.policy import ClusterPolicy, FenceSetup
from labctl.pacemaker.status import ClusterView


def misnamed_in_constraints(
    view: ClusterView, policy: ClusterPolicy, resources: Collection[str]
) -> list[str]:
    """A clause for each location constraint of the resources that misses its node by the domain."""
    names = [node.name for node in view.nodes]
    clauses = []
    for rule in policy.locations:
        if rule.resource in resources and not rule.conditional and (meant := _meant(rule.node, names)):
            text = Text(
                "location constraint {id} has no effect: it names {found}, but the cluster calls that node"
                " {node}",
                id=rule.id,
                found=rule.node,
                node=meant,
            )
            clauses.append(text)
    return clauses


def misnaming_device(cib: FenceSetup, node: str) -> tuple[str, str] | None:
    """A fence device that misses the node by the domain, and the name that it has for it."""
    for device in cib.devices:
        for host in device.hosts:
            if _meant(host, [node]):
                return device.id, host
    return None


def _meant(name: str, nodes: Collection[str]) -> str:
    """The node with the same host name in another or no domain; "" if the name is right or unrelated."""
    if name.lower() in map(str.lower, nodes):
        return ""
    return next((node for node in nodes if short(node.lower()) == short(name.lower())), "")
