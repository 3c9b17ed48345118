"""Converts an observation of a lab to a LiveState."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from ipaddress import ip_address
from typing import Literal

from labctl.api.watching import live_result as results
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


def live_state(name: str, seen: WatchedLab) -> results.LiveState:
    """Convert an observation of the lab with this name to the state that the web page shows."""
    lab = seen.known.lab if seen.known else None
    clusters = [_cluster(roster, sides, seen, _cluster_name(roster, seen)) for roster, sides in seen.clusters]
    nodes = [_node(node, seen) for node in lab.nodes] if lab else []
    return results.LiveState(
        lab=name,
        phase="running" if seen.running else "stopped" if seen.exists else "absent",
        busy=seen.holder and results.LockHolder(command=seen.holder.what, since=seen.holder.since),
        health=_health(seen),
        family=lab.family if lab else "",
        problem=seen.problem,
        intended_standby=sorted(seen.intended.standby),
        intended_maintenance=sorted(seen.intended.maintenance),
        snapshots=list(seen.snapshots),
        nodes=nodes,
        networks=_networks(lab, seen) if lab else [],
        has_cluster=lab is None or lab.cluster.enabled,
        clusters=clusters,
        storage=_storage(lab, seen) if lab and lab.storage.driver != NONE else None,
        faults=[_fault(fault) for fault in seen.faults],
    )


def _health(seen: WatchedLab) -> LabState:
    if seen.known is None:
        return "absent"
    lab = seen.known.lab
    states = {_power(node, seen) for node in lab.nodes}
    return lab_state(lab, states, seen.reports, [roster for roster, _ in seen.clusters])


def _cluster_name(roster: Roster, seen: WatchedLab) -> str:
    """Return a cluster's name. If two clusters have the same, the name of its first node is added."""
    namesakes = [other for other, _ in seen.clusters if other.name == roster.name]
    return roster.name if len(namesakes) == 1 else f"{roster.name} ({roster.lab.nodes[0].name})"


def _power(node: NodeSpec, seen: WatchedLab) -> State:
    return machine_state(seen.machines, node.name) if seen.running else State.OFF


def _node(node: NodeSpec, seen: WatchedLab) -> results.LiveNode:
    roster = next((cluster for cluster, _ in seen.clusters if cluster.entry(node.name)), None)
    entry, report = roster and roster.entry(node.name), seen.reports.get(node.name)
    return results.LiveNode(
        name=node.name,
        hostname=node.hostname,
        mode=node.mode,
        role=node.role,
        power=_power(node, seen).value,
        responding=report is not None,
        addresses={nic.network: str(nic.address) for nic in node.interfaces},
        cluster=_cluster_name(roster, seen) if roster else None,
        member_name=entry.name if entry else None,
        member_kind=entry.kind if entry else None,
        corosync=bool(report and report.membership.corosync),
        pacemaker=bool(report and report.membership.view),
    )


def _networks(lab: LabSpec, seen: WatchedLab) -> list[results.LiveNetwork]:
    """List the lab's networks, each with the state of every node's interface in it."""

    def state(node: NodeSpec, interface: str) -> Literal["up", "down", "unknown"]:
        if report := seen.reports.get(node.name):
            nic = report.nics.get(interface)
            return "up" if nic and nic.carrier and nic.addresses else "down"
        return "unknown" if _power(node, seen) in (State.ON, State.FROZEN) else "down"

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


def _cluster(roster: Roster, sides: Sequence[Partition], seen: WatchedLab, name: str) -> results.LiveCluster:
    causes = seen.failure_causes.get(roster.name, {})
    return results.LiveCluster(
        name=name,
        configured=roster.found,
        nodes=list(roster.machines),
        links=_links(roster, seen.reports),
        sides=[_side(roster, side, seen.reports[side.reference], causes) for side in sides],
        duplicates=[
            found.model_copy(update={"nodes": [roster.machine_of(node) or node for node in found.nodes]})
            for found in duplicates(roster, seen.reports)
        ],
    )


def _links(roster: Roster, reports: Mapping[str, NodeFacts]) -> list[results.Link]:
    """Return corosync's links. Each lists the pairs of a machine and a peer that it cannot reach there."""
    machines = {entry.id: entry.machine or entry.name for entry in roster.members}
    networks: dict[int, str | None] = {}
    down: dict[int, list[tuple[str, str]]] = {}
    for name in roster.machines:
        membership = reports[name].membership if name in reports else None
        if membership is None or membership.corosync is None:
            continue
        for link in membership.corosync.links:
            address = membership.hosts.get(link.address.lower(), link.address)
            networks[link.number] = networks.get(link.number) or _network_of(roster.lab, address)
            lost = [peer for peer, state in link.peers.items() if state == "disconnected"]
            down.setdefault(link.number, []).extend((name, machines.get(peer, str(peer))) for peer in lost)
    return [
        results.Link(number=number, network=networks[number], down=down[number])
        for number in sorted(networks)
    ]


def _network_of(lab: LabSpec, address: str) -> str | None:
    try:
        return next((network.name for network in lab.networks if ip_address(address) in network.subnet), None)
    except ValueError:
        return None


def _side(roster: Roster, side: Partition, report: NodeFacts, causes: FailureCauses) -> results.Side:
    """Convert one partition's view of the cluster, with the lab's node names in place of Pacemaker's.

    report: the facts of the node whose view counts for this partition.
    """

    def machine(name: str) -> str:
        return roster.machine_of(name) or name

    def resource(instance: Resource) -> results.LiveResource:
        return results.LiveResource(
            **{key: getattr(instance, key) for key in ("id", "agent", "role", "pending")},
            **{key: getattr(instance, key) for key in ("managed", "failed", "disabled", "blocked")},
            nodes=[machine(name) for name in instance.nodes],
            group=next((name for name in instance.parents if name in side.view.groups), None),
            clone=next((name for name in instance.parents if name not in side.view.groups), None),
            fence_device=instance.fences,
        )

    view, corosync = side.view, report.membership.corosync
    # Pending actions are sorted last, so that the limit drops only old, completed ones.
    fencings = sorted(view.fencings, key=lambda event: (event.status == "pending", event.at))
    return results.Side(
        observers=list(side.machines),
        # Without a DC, crm_mon reports no quorum, whatever corosync says.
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


def _storage(lab: LabSpec, seen: WatchedLab) -> results.LiveStorage:
    """Return the state of the target, and for each shared disk, the nodes that see it and their mounts."""
    disks = []
    for disk in lab.storage.disks:
        path = stable_path(lab, disk.name)
        found = {
            name: report.disk_mounts[path]
            for name, report in seen.reports.items()
            if path in report.disk_mounts
        }
        nodes = [node.name for node in lab.nodes if node.name in found]
        mounts = {name: found[name] for name in nodes if found[name]}
        disks.append(results.LiveDisk(name=disk.name, size=disk.size << 20, nodes=nodes, mounts=mounts))
    return results.LiveStorage(
        driver=lab.storage.driver,
        target=seen.target.value if seen.running else "off",
        portal=f"{lab.storage.address}:{PORT}",
        disks=disks,
    )


def _fault(active: ActiveFault) -> results.LiveFault:
    """Convert an active fault.

    It gets its end time instead of a countdown, which would change all the time.
    """
    until = active.fault.seconds and active.since + active.fault.seconds
    kind = KINDS.get(active.fault.kind)
    changes = {"seconds_left": None, "until": until, "breaks": kind.breaks if kind else None}
    return results.LiveFault.of(active).model_copy(update=changes)
