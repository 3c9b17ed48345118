"""Converts an observation of a lab to a LiveState."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from ipaddress import ip_address
from typing import Literal

from labctl.api.watching import live_result as results
from labctl.base.text import Text
from labctl.bubble.faults.record import ActiveFault
from labctl.bubble.faults.registry import KINDS
from labctl.diagnose.checks.duplicates import duplicates
from labctl.diagnose.checks.failed_actions import FailureCauses
from labctl.diagnose.checks.partitions import Partition
from labctl.diagnose.checks.roster import Roster
from labctl.lab.status import lab_state, machine_state, member_state
from labctl.lab.status_result import FailedAction, LabState
from labctl.lab.watch.observer import WatchedLab
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import State
from labctl.nodes.facts import NodeFacts
from labctl.nodes.storage.base import NONE, PORT
from labctl.nodes.storage.saveconfig import stable_path
from labctl.pacemaker.corosync_status import Corosync
from labctl.pacemaker.status import Resource

MAX_FENCE_ACTIONS = 20
MIB = 1024 * 1024


def live_state(name: str, seen: WatchedLab) -> results.LiveState:
    """Convert an observation of the lab with this name to the state that the web page shows."""
    lab = seen.known.lab if seen.known else None
    clusters = [
        _live_cluster(roster, sides, seen, _cluster_name(roster, seen)) for roster, sides in seen.clusters
    ]
    nodes = [_live_node(node, seen) for node in lab.nodes] if lab else []
    return results.LiveState(
        lab=name,
        phase="running" if seen.running else "stopped" if seen.exists else "absent",
        busy=results.LockHolder(command=seen.holder.what, since=seen.holder.since) if seen.holder else None,
        health=_lab_health(seen),
        family=lab.family if lab else "",
        problem=seen.problem,
        intended_standby=sorted(seen.intended.standby),
        intended_maintenance=sorted(seen.intended.maintenance),
        snapshots=list(seen.snapshots),
        nodes=nodes,
        networks=_live_networks(lab, seen) if lab else [],
        has_cluster=lab is None or lab.cluster.enabled,
        clusters=clusters,
        storage=_live_storage(lab, seen) if lab and lab.storage.driver != NONE else None,
        faults=[_live_fault(fault) for fault in seen.faults],
    )


def _lab_health(seen: WatchedLab) -> LabState:
    """Return the lab's overall state, from its nodes' power, their reports and its clusters."""
    if seen.known is None:  # `up` has not stored a record of the lab
        return "absent"
    lab = seen.known.lab
    power_states = {_power_state(node, seen) for node in lab.nodes}
    return lab_state(lab, power_states, seen.reports, [roster for roster, _ in seen.clusters])


def _cluster_name(roster: Roster, seen: WatchedLab) -> str:
    """Return a cluster's name. If two clusters have the same, the name of its first node is added."""
    namesakes = [other for other, _ in seen.clusters if other.name == roster.name]
    return roster.name if len(namesakes) == 1 else f"{roster.name} ({roster.lab.nodes[0].name})"


def _power_state(node: NodeSpec, seen: WatchedLab) -> State:
    return machine_state(seen.machines, node.name) if seen.running else State.OFF


def _boot_delay(node: NodeSpec, seen: WatchedLab) -> Text | None:
    reason = seen.boot_delays.get(node.name)
    return Text("{node} is not running: {reason}.", node=node.name, reason=reason) if reason else None


def _live_node(node: NodeSpec, seen: WatchedLab) -> results.LiveNode:
    """Return a machine's current state: its power, its place in a cluster, and which daemons respond."""
    roster = next((cluster for cluster, _ in seen.clusters if cluster.entry(node.name)), None)
    entry = roster.entry(node.name) if roster else None
    report = seen.reports.get(node.name)  # None if the machine does not respond
    return results.LiveNode(
        name=node.name,
        hostname=node.hostname,
        mode=node.mode,
        role=node.role,
        power=_power_state(node, seen).value,
        boot_delay=_boot_delay(node, seen),
        responding=report is not None,
        addresses={nic.network: str(nic.address) for nic in node.interfaces},
        cluster=_cluster_name(roster, seen) if roster else None,
        member_name=entry.name if entry else None,
        member_kind=entry.kind if entry else None,
        corosync=report is not None and report.corosync is not None,
        pacemaker=report is not None and report.cluster is not None,  # it has reported a cluster status
    )


def _live_networks(lab: LabSpec, seen: WatchedLab) -> list[results.LiveNetwork]:
    """List the lab's networks, each with the state of every node's interface in it."""

    def state(node: NodeSpec, interface: str) -> Literal["up", "down", "unknown"]:
        """Return an interface's state. It is unknown if the node has power, but has sent no report."""
        if report := seen.reports.get(node.name):
            nic = report.nics.get(interface)
            return "up" if nic and nic.carrier and nic.addresses else "down"
        return "unknown" if _power_state(node, seen) in (State.ON, State.FROZEN) else "down"

    return [
        results.LiveNetwork(
            name=network.name,
            subnet=str(network.subnet),
            interfaces={
                node.name: state(node, nic.name)
                for node in lab.nodes
                for nic in node.interfaces
                if nic.network == network.name
            },
        )
        for network in lab.networks
    ]


def _live_cluster(
    roster: Roster, sides: Sequence[Partition], seen: WatchedLab, name: str
) -> results.LiveCluster:
    """Return a cluster's current state, with the lab's node names in place of Pacemaker's.

    sides: the cluster's partitions, of which there are several in a split brain.
    name: the name under which the cluster is shown.
    """
    causes = seen.failure_causes.get(roster.name, {})
    return results.LiveCluster(
        name=name,
        configured=roster.found,  # a machine has its corosync.conf
        nodes=list(roster.machines),
        links=_corosync_links(roster, seen.reports),
        sides=[_live_partition(roster, side, seen.reports[side.reference], causes) for side in sides],
        duplicates=[
            duplicate.model_copy(
                update={"nodes": [roster.machine_of(node) or node for node in duplicate.nodes]}
            )
            for duplicate in duplicates(roster, seen.reports)
        ],
    )


def _corosync_links(roster: Roster, reports: Mapping[str, NodeFacts]) -> list[results.Link]:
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
        results.Link(number=number, network=network_by_link[number], down=down_pairs_by_link[number])
        for number in sorted(network_by_link)
    ]


def _network_of(lab: LabSpec, address: str) -> str | None:
    """Return the name of the lab's network that has this IP address; None for any other address or text."""
    try:
        return next((network.name for network in lab.networks if ip_address(address) in network.subnet), None)
    except ValueError:
        return None


def _live_partition(
    roster: Roster, side: Partition, report: NodeFacts, causes: FailureCauses
) -> results.Side:
    """Convert one partition's view of the cluster, with the lab's node names in place of Pacemaker's.

    report: the facts of the node whose view counts for this partition.
    """

    def machine(name: str) -> str:
        return roster.machine_of(name) or name

    def resource(instance: Resource) -> results.LiveResource:
        """Convert a resource instance. Each of its parents is either a group or a clone."""
        return results.LiveResource(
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
    return results.Side(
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
            results.FenceAction(
                target=machine(event.target),
                action=event.action,
                status=event.status,
                by=machine(event.by),
                at=event.at,
            )
            for event in fencings[-MAX_FENCE_ACTIONS:]
        ],
        tickets=sorted(view.tickets),
    )


def _votes(corosync: Corosync) -> results.Votes:
    return results.Votes(
        total=corosync.total_votes,
        expected=corosync.expected_votes,
        needed=corosync.needed,
        device=bool(corosync.device),
    )


def _live_storage(lab: LabSpec, seen: WatchedLab) -> results.LiveStorage:
    """Return the iSCSI target's state, and for each shared disk, the nodes that see it and their mounts."""
    disks = []
    for disk in lab.storage.disks:
        path = stable_path(lab, disk.name)
        mount_points_by_node = {
            name: report.disk_mounts[path]
            for name, report in seen.reports.items()
            if path in report.disk_mounts
        }
        nodes = [node.name for node in lab.nodes if node.name in mount_points_by_node]
        mounts = {name: mount_points_by_node[name] for name in nodes if mount_points_by_node[name]}
        disks.append(results.LiveDisk(name=disk.name, size=disk.size * MIB, nodes=nodes, mounts=mounts))
    return results.LiveStorage(
        driver=lab.storage.driver,
        target=seen.target.value if seen.running else "off",
        portal=f"{lab.storage.address}:{PORT}",
        disks=disks,
    )


def _live_fault(active: ActiveFault) -> results.LiveFault:
    """Convert an active fault for the web page.

    The result has the fault's end time instead of a countdown, which would change all the time.
    """
    duration = active.fault.seconds  # None if the fault stays until it is healed
    until = active.since + duration if duration is not None else None
    kind = KINDS.get(active.fault.kind)
    changes = {"seconds_left": None, "until": until, "breaks": kind.breaks if kind else None}
    return results.LiveFault.of(active).model_copy(update=changes)
