"""Finds the mistakes in a service that the scheduler can show without a failover."""

from __future__ import annotations

import copy
from collections.abc import Iterator, Sequence
from xml.etree import ElementTree as ET

from labctl.base.host_names import short
from labctl.base.text import Joined, Text
from labctl.base.threads import in_parallel
from labctl.course.checks.resource_names import PRIMITIVES, resource_of
from labctl.pacemaker.cib.configuration import CLONES, CibConfiguration
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.scheduler.simulation import live_cib, simulate
from labctl.pacemaker.scheduler.what_if import ban


def stranded_address_problem(runner: CommandRunner, address: str, node: str) -> str:
    """Ask the scheduler whether a service's IP address could run anywhere if `node` were lost.

    Returns the problem if it could not, or else "". Raises LabError.
    address: the id of the address's resource, which runs on `node`.
    """
    if simulate(runner, live_cib(runner), [f"--node-down={node}"]).where.get(address):
        return ""
    nowhere = Text("{resource} would run nowhere", resource=address)
    return Joined(": ", [Text("without {nodes}", nodes=short(node)), nowhere])


def untied_part_problems(
    runner: CommandRunner, cib: ET.Element, address: str, node: str, names: Sequence[str]
) -> Iterator[str]:
    """Yield a problem for each part of a service that its IP address does not follow. Raises LabError.

    A part is a resource that the service needs on the node that has the address, such as its web server.
    address: the id of the address's resource, which runs on `node`.
    names: the parts; by default the other members of the address's group.
    """
    parts = _group_of(cib, address) if not names else []
    for name in names:
        part = resource_of(cib, name, PRIMITIVES) or resource_of(cib, name)
        if part:
            parts.append(part)
        else:
            yield Text("the cluster has no resource {name}", name=name)
    nodes_by_part = in_parallel(lambda part: _nodes_without(runner, cib, address, part, node), parts)
    for part, nodes_without_part in zip(parts, nodes_by_part, strict=True):
        if nodes_without_part:
            yield Text(
                "if {part} cannot run on {node}, the address {resource} runs on {found} without it, and"
                " clients get no service",
                part=part,
                node=short(node),
                resource=address,
                found=", ".join(sorted(map(short, nodes_without_part))),
            )


def _nodes_without(
    runner: CommandRunner, cib: ET.Element, address: str, part: str, node: str
) -> frozenset[str]:
    """Simulate a ban of one part of a service from `node`, and return where the IP address runs without it.

    address, part: the ids of the two resources.
    """
    simulated_cib = copy.deepcopy(cib)
    banned_part = _clone_or_itself(cib, part)
    ban(simulated_cib, banned_part, node)
    placement = simulate(runner, simulated_cib).where
    nodes_of_part = placement.get(banned_part, frozenset())
    address_only = placement.get(address, frozenset()) - nodes_of_part
    if address_only and not nodes_of_part:
        # The part has stopped. If it stays stopped when the address is banned too, it has no other node to
        # run on. Then the address had no reason to move, and is not at fault.
        ban(simulated_cib, _clone_or_itself(cib, address), node)
        if not simulate(runner, simulated_cib).where.get(banned_part):
            return frozenset()
    return address_only


def _group_of(cib: ET.Element, resource: str) -> list[str]:
    """Return the other members of the resource's group."""
    configuration = CibConfiguration(cib)
    for owner in configuration.lineage(configuration.resources()[resource]):
        if owner.tag == "group":
            return [member for member in configuration.members(owner) if member != resource]
    return []


def _clone_or_itself(cib: ET.Element, resource: str) -> str:
    """Return the id of the resource's clone, or its own id if it is not cloned.

    A location constraint must name the clone, and not a resource in it (Pacemaker Explained, "Clones").
    """
    configuration = CibConfiguration(cib)
    outermost = configuration.lineage(configuration.resources()[resource])[-1]
    return outermost.get("id", "") if outermost.tag in CLONES else resource
