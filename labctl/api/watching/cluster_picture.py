"""A cluster as its partitions see it, with the lab's node names in place of Pacemaker's."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from ipaddress import ip_address
from typing import Literal

from pydantic import Field, field_validator

from labctl.api.common.result import Result
from labctl.diagnose.checks.duplicates import Duplicate, duplicates
from labctl.diagnose.checks.failed_actions import NOT_EXAMINED, FailureCauses
from labctl.diagnose.checks.listening import unreachable_servers
from labctl.diagnose.checks.partitions import Partition
from labctl.diagnose.checks.resource_state import changing_resources, unpromoted_clones
from labctl.diagnose.checks.roster import Roster
from labctl.lab.status import member_state
from labctl.lab.status_result import FailedAction, ResourceStatus
from labctl.labfile.model import LabSpec
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.cib.policy import ClusterPolicy
from labctl.pacemaker.corosync_status import Corosync
from labctl.pacemaker.status import Resource

MAX_FENCE_ACTIONS = 20
IS_ONLINE = ("online", "standby", "maintenance")  # states of a member
SidePhase = Literal["forming", "newcomer", "formed"]


class Link(Result):
    """A corosync link."""

    number: int
    network: str | None
    down: list[tuple[str, str]] = Field(description="Pairs of a node and a peer that it cannot reach.")


class Votes(Result):
    total: int
    expected: int
    needed: int
    device: bool = Field(description="Whether a quorum device is configured.")


class LiveResource(ResourceStatus):
    """A primitive, or one instance of a clone."""

    group: str | None
    clone: str | None
    pending: str
    fence_device: bool


class FenceAction(Result):
    target: str
    action: str
    status: str
    by: str
    at: float


class Side(Result):
    """The view of one partition, which may be wrong about the nodes outside it."""

    observers: list[str]
    quorate: bool
    votes: Votes | None
    dc: str | None
    fencing_enabled: bool
    maintenance: bool
    nodes: dict[str, str]
    resources: list[LiveResource]
    failures: list[FailedAction]
    fencing: list[FenceAction]
    tickets: list[str]
    phase: SidePhase = Field(default="formed", description="Its cluster derives it from all sides.")
    changing: list[str] = Field(default=[], description="The services that are down until an action ends.")
    unpromoted: list[str] = Field(default=[], description="The clones that lack their promoted instance.")


class LiveCluster(Result):
    name: str
    configured: bool
    nodes: list[str]
    links: list[Link]
    sides: list[Side] = Field(description="The partitions that run Pacemaker, the authoritative one first.")
    duplicates: list[Duplicate] = Field(default=[], description="The resources that run twice.")
    unreachable: list[str] = Field(default=[], description="The servers that listen on other addresses.")
    services: dict[str, list[str]] = Field(default={}, description="The resources behind each IP address.")

    @field_validator("sides")
    @classmethod
    def _with_phases(cls, sides: list[Side]) -> list[Side]:
        return [side.model_copy(update={"phase": _phase(side, sides)}) for side in sides]


def _phase(side: Side, sides: Sequence[Side]) -> SidePhase:
    """Tell whether a side works as a cluster, or only appears as a side of its own for a moment."""
    if not side.dc and not any(state in IS_ONLINE for state in side.nodes.values()):
        return "forming"  # its Pacemaker has just started
    # A new member can report the cluster's DC before the others have reported that it has joined.
    others = [other for other in sides if other is not side and other.dc == side.dc]
    return "newcomer" if any(other.nodes.keys().isdisjoint(side.observers) for other in others) else "formed"


def cluster_name(roster: Roster, clusters: Sequence[Roster]) -> str:
    """Return a cluster's name. If two clusters have the same, the name of its first node is added."""
    namesakes = [other for other in clusters if other.name == roster.name]
    return roster.name if len(namesakes) == 1 else f"{roster.name} ({roster.lab.nodes[0].name})"


def live_cluster(
    name: str,
    roster: Roster,
    sides: Sequence[Partition],
    reports: Mapping[str, NodeFacts],
    causes: FailureCauses = NOT_EXAMINED,
) -> LiveCluster:
    """Return a cluster's current state.

    sides: the cluster's partitions, of which there are several in a split brain.
    reports: the facts of the nodes that respond.
    """
    return LiveCluster(
        name=name,
        configured=roster.found,  # a machine has its corosync.conf
        nodes=list(roster.machines),
        links=_corosync_links(roster, reports),
        sides=[_live_partition(roster, side, reports[side.reference], causes) for side in sides],
        duplicates=[
            duplicate.model_copy(
                update={"nodes": [roster.machine_of(node) or node for node in duplicate.nodes]}
            )
            for duplicate in duplicates(roster, reports)
        ],
        unreachable=[server.resource for server in unreachable_servers(roster, reports)],
        services={
            address.ip: sorted(address.companions)
            for side in sides
            for address in reports[side.reference].addresses
        },
    )


def _corosync_links(roster: Roster, reports: Mapping[str, NodeFacts]) -> list[Link]:
    """Return corosync's links. Each lists the pairs of a machine and a peer that it cannot reach there."""
    machine_by_id = {entry.id: entry.machine or entry.name for entry in roster.members}
    network_by_link: dict[int, str | None] = {}
    down_pairs_by_link: dict[int, list[tuple[str, str]]] = {}
    for machine in roster.machines:
        membership = reports[machine].membership if machine in reports else None
        if membership is None or membership.corosync is None:
            continue
        for link in membership.corosync.links:
            address = membership.hosts.get(link.address.lower(), link.address)  # resolves a host name
            network_by_link[link.number] = network_by_link.get(link.number) or _network_of(
                roster.lab, address
            )
            lost_ids = [peer_id for peer_id, state in link.peers.items() if state == "disconnected"]
            pairs = [(machine, machine_by_id.get(peer_id, str(peer_id))) for peer_id in lost_ids]
            down_pairs_by_link.setdefault(link.number, []).extend(pairs)
    return [
        Link(number=number, network=network_by_link[number], down=down_pairs_by_link[number])
        for number in sorted(network_by_link)
    ]


def _network_of(lab: LabSpec, address: str) -> str | None:
    """Return the name of the lab's network that has this IP address; None for any other address or text."""
    try:
        return next((network.name for network in lab.networks if ip_address(address) in network.subnet), None)
    except ValueError:
        return None


def _live_partition(roster: Roster, side: Partition, report: NodeFacts, causes: FailureCauses) -> Side:
    """Convert one partition's view of the cluster, with the lab's node names in place of Pacemaker's.

    report: the facts of the node whose view counts for this partition.
    """

    def machine(name: str) -> str:
        return roster.machine_of(name) or name

    def resource(instance: Resource) -> LiveResource:
        """Convert a resource instance. Each of its parents is either a group or a clone."""
        return LiveResource(
            id=instance.id,
            agent=instance.agent,
            role=instance.role,
            pending=instance.pending,
            managed=instance.managed,
            failed=instance.failed,
            disabled=instance.disabled,
            blocked=instance.blocked,
            nodes=[machine(name) for name in instance.nodes],
            group=next((name for name in instance.parents if name in side.view.groups), None),
            clone=next((name for name in instance.parents if name not in side.view.groups), None),
            fence_device=instance.fences,
        )

    view = side.view
    corosync = report.membership.corosync
    # Pending actions are sorted last, so that the limit drops only old, completed ones.
    fencings = sorted(view.fencings, key=lambda event: (event.status == "pending", event.at))
    return Side(
        observers=list(side.machines),
        # corosync's answer is preferred, because crm_mon reports no quorum as long as there is no DC.
        quorate=corosync.quorate if corosync and corosync.quorate is not None else view.quorate,
        votes=_votes(corosync) if corosync else None,
        dc=machine(view.dc) or None,
        fencing_enabled=bool(view.stonith),
        maintenance=view.maintenance,
        nodes={machine(node.name): member_state(node) for node in view.nodes},
        resources=[resource(instance) for instance in view.resources],
        failures=[
            FailedAction.of(failure, machine(failure.node), causes, roster.lab.name)
            for failure in view.failures
        ],
        fencing=[
            FenceAction(
                target=machine(event.target),
                action=event.action,
                status=event.status,
                by=machine(event.by),
                at=event.at,
            )
            for event in fencings[-MAX_FENCE_ACTIONS:]
        ],
        tickets=sorted(view.tickets),
        changing=[instance.id for instance in changing_resources(view)],
        # Without a policy, this includes a clone that lacks its ticket, as `resources` does.
        unpromoted=[clone.id for clone in unpromoted_clones(view, ClusterPolicy())],
    )


def _votes(corosync: Corosync) -> Votes:
    return Votes(
        total=corosync.total_votes,
        expected=corosync.expected_votes,
        needed=corosync.needed,
        device=bool(corosync.device),
    )
