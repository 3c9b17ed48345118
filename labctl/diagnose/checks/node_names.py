"""Finds places in the configuration that name a node differently from the cluster. Pure: no I/O.

Pacemaker accepts any name there, and compares whole names without regard to case.
"""

from __future__ import annotations

from collections.abc import Container, Iterator
from xml.etree import ElementTree as ET

from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.constraints import named_nodes
from labctl.pacemaker.cib.policy import FenceSetup
from labctl.pacemaker.cib.status import node_records


def ineffective_constraints(cib: ET.Element, resources: Container[str] | None = None) -> Iterator[str]:
    """Report location constraints for a node name that the cluster lacks, such as a short name.

    resources: if given, only the constraints of these resources are examined.
    """
    configuration = CibConfiguration(cib)
    # Only the status section names the nodes of a bundle.
    names = (*configuration.nodes(), *configuration.remote_nodes(), *node_records(cib))
    known = {name.lower() for name in names}
    for constraint in configuration.constraints("rsc_location"):
        if resources is not None and constraint.get("rsc", "") not in resources:
            continue
        for name in named_nodes(constraint):
            if name.lower() not in known:
                yield Text(
                    "constraint {id} has no effect: the cluster has no node {name}; use the node's full name",
                    id=constraint.get("id"),
                    name=name,
                )


def misnaming_device(cib: FenceSetup, node: str) -> tuple[str, str] | None:
    """Find a fence device whose name for this node differs only in the domain, so that it cannot fence it.

    Returns the device's id and its name for the node, or None.
    """
    for device in cib.devices:
        for host in device.hosts:
            if host.lower() != node.lower() and short(host.lower()) == short(node.lower()):
                return device.id, host
    return None
