"""Resources that run twice, according to the partitions of their cluster. Pure: no I/O."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from pydantic import Field

from labctl.base.host_names import short
from labctl.base.result_model import Result
from labctl.base.text import Joined, Text
from labctl.diagnose.checks.partitions import Partition, partitions
from labctl.diagnose.checks.resource_state import active_nodes_of
from labctl.diagnose.checks.roster import Roster
from labctl.nodes.facts import NodeFacts, ProbeFailure
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import PROMOTED
from labctl.pacemaker.status import Resource


class Duplicate(Result):
    """A resource that is active on several nodes, or a clone with more promoted instances than allowed."""

    resource: str
    nodes: list[str]
    promoted: bool = Field(description="Whether it is about the promoted role of a clone.")


def duplicates(roster: Roster, facts: Mapping[str, NodeFacts | ProbeFailure]) -> list[Duplicate]:
    """Find the resources that are active on several nodes, and the clones that are promoted too often.

    The result has Pacemaker's names for the nodes. A node on which Pacemaker does not answer is not counted.
    """
    facts_by_machine = {
        name: node_facts for name, node_facts in facts.items() if isinstance(node_facts, NodeFacts)
    }
    nodes_by_resource: dict[str, set[str]] = {}
    promoted_nodes_by_resource: dict[str, set[str]] = {}
    promoted_max_by_resource: dict[str, int] = {}
    memberships = {name: node_facts.membership for name, node_facts in facts_by_machine.items()}
    for partition in partitions(roster, memberships):
        for clone in facts_by_machine[partition.reference].clones:
            promoted_max_by_resource |= dict.fromkeys(clone.members, clone.most_promoted)
        for instance, node in _confirmed(list(_instances(roster, partition)), roster, facts_by_machine):
            if not partition.view.is_cloned(instance):
                nodes_by_resource.setdefault(instance.id, set()).add(node)
            elif instance.role in PROMOTED:
                promoted_nodes_by_resource.setdefault(primitive_of(instance.id), set()).add(node)

    found = []
    for name, nodes in nodes_by_resource.items():
        if len(nodes) > 1:
            found.append(Duplicate(resource=name, nodes=sorted(nodes), promoted=False))
    for name, nodes in promoted_nodes_by_resource.items():
        if name in promoted_max_by_resource and len(nodes) > promoted_max_by_resource[name]:
            found.append(Duplicate(resource=name, nodes=sorted(nodes), promoted=True))
    return found


def _instances(roster: Roster, partition: Partition) -> Iterator[tuple[Resource, str]]:
    """Yield each resource that runs in this partition, with its node.

    Nodes outside the partition are ignored, because its view of them is outdated. Failed resources are left
    out, and so are those that may be on two nodes without harm: fence devices, connections to remote nodes,
    and migrating resources.
    """
    partition_nodes = {roster.name_of(machine) for machine in partition.machines}
    partition_nodes |= {node.name for node in partition.view.nodes if node.remote and node.online}
    # The connection resource of a remote node has the node's name.
    connections = {node.name for node in partition.view.nodes if node.remote}
    for instance in partition.view.resources:
        is_harmless = instance.fences or instance.id in connections
        is_migrating = "Migrating" in (instance.role, instance.pending)
        if instance.runs and not (instance.failed or is_harmless or is_migrating):
            yield from ((instance, node) for node in instance.nodes if node in partition_nodes)


def _confirmed(
    instances: Sequence[tuple[Resource, str]], roster: Roster, facts: Mapping[str, NodeFacts]
) -> Iterator[tuple[Resource, str]]:
    """Of instances that one view has on several nodes, yield those that their own node reports, too.

    Without fencing, the DC keeps the history of a lost node. When the node returns, the status shows its
    former resources as started until it has joined (Pacemaker, do_dc_join_ack()).
    """
    node_counts = Counter((primitive_of(instance.id), instance.role) for instance, _ in instances)
    for instance, node in instances:
        name = primitive_of(instance.id)
        own_facts = facts.get(roster.machine_of(node) or "")
        own_view = own_facts.cluster if own_facts else None  # a remote node has none
        if (
            node_counts[name, instance.role] == 1
            or own_view is None
            or node in active_nodes_of(own_view, name)
        ):
            yield instance, node


def duplicates_warning(found: Sequence[Duplicate]) -> str:
    """Return one warning about all of these resources, or "" if there are none."""
    if not found:
        return ""
    names = [
        Text("{name} (promoted)", name=item.resource) if item.promoted else item.resource for item in found
    ]
    nodes = sorted({short(node) for item in found for node in item.nodes})
    return Text(
        "Running twice: {names}, on {nodes}. This can destroy data.",
        names=Joined(", ", names),
        nodes=", ".join(nodes),
    )
