"""The state of a lab's nodes, clusters and shared disks, derived from what the nodes report."""

from __future__ import annotations

from collections.abc import Container, Mapping, Sequence
from pathlib import PurePath

from labctl.diagnose.checks.duplicates import duplicates
from labctl.diagnose.checks.failed_actions import NOT_EXAMINED, FailureCauses
from labctl.diagnose.checks.partitions import partitions
from labctl.diagnose.checks.roster import Roster, memberships, roster_of, rosters
from labctl.lab.status_result import (
    CloneStatus,
    ClusterStatus,
    DiskStatus,
    FailedAction,
    LabState,
    LabStatus,
    MemberState,
    NodeStatus,
    NodeStatusWithRole,
    ResourceStatus,
    SessionStatus,
    StorageStatus,
    TargetStatus,
)
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import ObservedMachine, State
from labctl.nodes.facts import Facts, NodeFacts, StorageFacts
from labctl.nodes.storage.base import NONE, PORT
from labctl.nodes.storage.saveconfig import stable_path
from labctl.pacemaker.cib.clones import Clone, primitive_of
from labctl.pacemaker.cib.elements import PROMOTED, UNPROMOTED
from labctl.pacemaker.status import ClusterNode, ClusterView, Resource

GONE = frozenset({State.OFF, State.MISSING})  # nothing runs on such a machine


def lab_status(
    lab: LabSpec,
    machines: Mapping[str, ObservedMachine],
    facts: Facts,
    storage: StorageFacts | None = None,
    causes: Mapping[str, FailureCauses] = {},
) -> LabStatus:
    """Build the result of `status` from the machines' states and the nodes' facts.

    storage: None if the lab is not running.
    causes: the causes of failed actions, by each cluster's reference (the node whose status is used).
    """
    states = {node.name: machine_state(machines, node.name) for node in lab.nodes}
    powered_off = {name for name, state in states.items() if state in GONE}
    clusters = rosters(lab, facts)  # the nodes of each cluster that actually exists
    named_clusters = list(zip(_cluster_names(clusters), clusters, strict=True))

    def node_status(node: NodeSpec) -> NodeStatus:
        status = _node_status(node, states[node.name], facts, clusters)
        # The role and the cluster's name are shown only if they can differ between nodes.
        if lab.is_one_cluster and len(clusters) == 1:
            return status
        cluster = next((name for name, roster in named_clusters if roster.entry(node.name)), None)
        return NodeStatusWithRole(**dict(status), role=node.role, cluster_name=cluster)

    cluster_statuses = []
    for name, roster in named_clusters:
        cluster_causes = causes.get(roster.reference or "", {})
        cluster_statuses.append(_cluster_status(name, roster, facts, powered_off, cluster_causes))
    return LabStatus(
        lab=lab.name,
        mode=lab.nodes[0].mode,
        family=lab.family,
        state=lab_state(lab, set(states.values()), facts, clusters),
        nodes=[node_status(node) for node in lab.nodes],
        # `cluster` is always present, and `clusters` only if there are several.
        cluster=cluster_statuses[0] if cluster_statuses else _no_cluster(lab),
        clusters=cluster_statuses if len(cluster_statuses) > 1 else None,
        storage=storage_status(lab, storage, facts) if storage else StorageStatus(driver=None, disks=[]),
    )


def _cluster_names(clusters: Sequence[Roster]) -> list[str]:
    """Return the name to show for each cluster: that in the lab file, if it tells the clusters apart."""
    names_in_lab_file = [roster.lab.cluster.name for roster in clusters]
    has_duplicates = len(set(names_in_lab_file)) < len(names_in_lab_file)
    if has_duplicates:  # a user has built more clusters than the lab file names
        return [roster.name for roster in clusters]  # the names in corosync.conf
    return names_in_lab_file


def lab_state(lab: LabSpec, states: set[State], facts: Facts, clusters: Sequence[Roster]) -> LabState:
    """Summarise the lab's state in one word.

    absent: no machine exists.
    stopped: all machines are off or missing.
    nodes: all are on, but none is configured for a cluster.
    up: all are on and answer, and each cluster is one partition with quorum, a DC and all its nodes online.
    degraded: any other state.
    """
    if states == {State.MISSING}:
        return "absent"
    if states <= GONE:
        return "stopped"
    answers = _answering_nodes(lab, facts)
    if len(answers) < len(lab.nodes) or states != {State.ON}:
        return "degraded"
    if clusters and not any(answer.has_corosync_conf or answer.cluster for answer in answers):
        return "nodes"
    return "up" if all(_is_healthy(roster, facts) for roster in clusters) else "degraded"


def _answering_nodes(lab: LabSpec, facts: Facts) -> list[NodeFacts]:
    """Return the facts of the nodes that have answered."""
    return [answer for node in lab.nodes if isinstance(answer := facts.get(node.name), NodeFacts)]


def _is_healthy(roster: Roster, facts: Facts) -> bool:
    """Whether a cluster is one partition with quorum and a DC, and all its nodes are online.

    roster: the cluster's nodes (`entries`) and its crm_mon status (`view`). Its `lab.nodes` are the corosync
    members, on all of which Pacemaker must answer. Guest nodes are not required, because they are resources.
    """
    view = roster.view
    with_pacemaker = [answer for answer in _answering_nodes(roster.lab, facts) if answer.cluster]
    if view is None or len(with_pacemaker) < len(roster.lab.nodes):
        return False
    are_all_online = all(entry.name in view.healthy for entry in roster.entries if entry.kind != "guest")
    if not (view.quorate and view.dc and are_all_online):
        return False
    return len(partitions(roster, memberships(facts))) == 1


def machine_state(machines: Mapping[str, ObservedMachine], name: str) -> State:
    """A machine's state; MISSING when the engine does not know it."""
    return machines[name].state if name in machines else State.MISSING


def _node_status(node: NodeSpec, state: State, facts: Facts, clusters: Sequence[Roster]) -> NodeStatus:
    """Build one node's status: its power state, its addresses and its state in its cluster.

    clusters: one roster per cluster, with its nodes (entries) and its crm_mon status (`view`). A roster is
    `found` if it comes from a node's corosync.conf; otherwise it only repeats the lab file.
    """
    roster = roster_of(clusters, node.name)
    entry = roster.entry(node.name) if roster and roster.found else None
    membership: MemberState | None = None  # stays None if no Pacemaker reports on the node
    if roster and entry and roster.view:
        member = next((member for member in roster.view.nodes if member.name == entry.name), None)
        is_powered_off = state in GONE  # the cluster may not have noticed that yet
        membership = "offline" if member is None or is_powered_off else member_state(member)
    elif node.is_member and roster is None and any(cluster.view for cluster in clusters):
        membership = "offline"  # the node was removed from its cluster
    return NodeStatus(
        name=node.name,
        hostname=node.hostname,
        state=state.value,
        addresses={interface.network: str(interface.address) for interface in node.interfaces},
        addresses_set=_addresses_set(node, state, facts),
        cluster=membership,
        member_name=entry.name if entry else None,
        system=node.base_image or node.family,
        member_kind=entry.kind if entry else None,
    )


def _addresses_set(node: NodeSpec, state: State, facts: Facts) -> dict[str, bool | None]:
    """Return, by network, whether the node has its assigned address; None if that is unknown."""
    answer = facts.get(node.name)
    if state in GONE:  # the machine is off or missing
        return {interface.network: False for interface in node.interfaces}
    if state is not State.ON or not isinstance(answer, NodeFacts):  # it is frozen, or has not answered
        return {interface.network: None for interface in node.interfaces}
    is_set: dict[str, bool | None] = {}
    for interface in node.interfaces:
        nic = answer.nics.get(interface.name)
        addresses = {address.partition("/")[0] for address in nic.addresses} if nic else set()
        is_set[interface.network] = str(interface.address) in addresses
    return is_set


def member_state(node: ClusterNode) -> MemberState:
    """Return the most severe of a cluster node's states: the first one below that applies."""
    states: dict[MemberState, bool] = {
        "unclean": node.unclean,
        "offline": not node.online,
        "pending": node.pending,
        "maintenance": node.maintenance,
        "standby": node.standby,
    }
    return next((state for state, applies in states.items() if applies), "online")


def _cluster_status(
    name: str, roster: Roster, facts: Facts, gone: Container[str], causes: FailureCauses = NOT_EXAMINED
) -> ClusterStatus:
    """Build one cluster's status.

    roster: the cluster's nodes (`entries`) and its crm_mon status (`view`; None if no Pacemaker answers).
    gone: the machines that are off. They are shown as offline even if the cluster has not noticed yet.
    """
    view = roster.view
    powered_off_members = {entry.name for entry in roster.entries if entry.machine in gone}
    online = [node for node in view.online if node not in powered_off_members] if view else []
    resources = view.resources if view else ()
    failures = view.failures if view else ()
    member_facts = _answering_nodes(roster.lab, facts)
    is_configured = None  # unknown if no member answers
    if member_facts:
        is_configured = any(member.has_corosync_conf or member.cluster for member in member_facts)
    return ClusterStatus(
        name=name,
        quorate=view.quorate if view else False,
        dc=(view.dc or None) if view else None,
        online=online,
        offline=[entry.name for entry in roster.entries if entry.name not in online],
        fencing="enabled" if view and view.stonith else "disabled",
        maintenance=bool(view and view.maintenance),
        resources=[_resource_status(resource, powered_off_members) for resource in resources],
        clones=clone_statuses(view, facts, powered_off_members),
        duplicates=duplicates(roster, facts),
        failures=[FailedAction.of(failure, failure.node, causes, roster.lab.name) for failure in failures],
        configured=is_configured,
        found=_running_cluster_name(member_facts),  # may differ from `name`
    )


def _running_cluster_name(members: Sequence[NodeFacts]) -> str | None:
    """Return the cluster's name as the members' corosync reports it, or else their Pacemaker; or None."""
    for member in members:
        if member.corosync and member.corosync.cluster_name:
            return member.corosync.cluster_name
    for member in members:
        # `fencing` is read from the CIB, which also has the property cluster-name.
        if member.cluster and member.fencing and member.fencing.cluster_name:
            return member.fencing.cluster_name
    return None


def _no_cluster(lab: LabSpec) -> ClusterStatus:
    """Return an empty status for a lab without a cluster, so that scripts find the same keys in every lab."""
    empty = _cluster_status(lab.cluster.name, Roster(lab, lab.cluster.name, entries=()), {}, gone=())
    return empty.model_copy(update={"enabled": False, "configured": False})


def _resource_status(resource: Resource, dead: Container[str]) -> ResourceStatus:
    """Build a resource's status. It is shown as stopped if all its nodes are `dead`, that is, powered off."""
    nodes = [node for node in resource.nodes if node not in dead]
    has_lost_all_nodes = bool(resource.nodes) and not nodes
    return ResourceStatus(
        id=resource.id,
        agent=resource.agent,
        role="Stopped" if has_lost_all_nodes else resource.role,
        nodes=nodes,
        managed=resource.managed,
        failed=resource.failed,
        disabled=resource.disabled,
        blocked=resource.blocked,
    )


def clone_statuses(view: ClusterView | None, facts: Facts, dead: Container[str]) -> list[CloneStatus]:
    """Build the status of each clone resource in `view`, a cluster's status from crm_mon.

    The clones' definitions come from the CIB of the node that reported that status.
    dead: nodes that are off.
    """
    for answer in facts.values():
        if view and isinstance(answer, NodeFacts) and answer.cluster == view:
            return [_clone_status(clone, view, dead) for clone in answer.clones]
    return []


def _clone_status(clone: Clone, view: ClusterView, dead: Container[str]) -> CloneStatus:
    """Build a clone's status. An instance of a cloned group has the role of the member that starts last.

    view: the cluster's status from crm_mon.  dead: nodes that are off; their instances are omitted.
    """
    roles: list[tuple[str, str]] = []  # the node and the role of each working instance
    for instance in view.resources:
        is_last_member = primitive_of(instance.id) == clone.members[-1]
        if is_last_member and instance.runs and not instance.failed:
            roles += [(node, instance.role) for node in instance.nodes if node not in dead]
    roles.sort()
    return CloneStatus(
        id=clone.id,
        resources=list(clone.members),
        promotable=clone.promotable,
        max=len(view.nodes) if clone.most is None else clone.most,  # clone-max defaults to the node count
        promoted_max=clone.most_promoted if clone.promotable else None,
        running=[node for node, role in roles if role not in ("Starting", "Stopping")],
        promoted=[node for node, role in roles if role in PROMOTED],
        unpromoted=[node for node, role in roles if role in UNPROMOTED],
    )


def storage_status(lab: LabSpec, storage: StorageFacts, facts: Facts) -> StorageStatus:
    """Build the status of the iSCSI target, the members' sessions and the shared disks."""
    if storage.driver == NONE:
        return StorageStatus(driver=None, reason=storage.reason, disks=[])
    logged_in_initiators = {name for name, _ in storage.target.sessions}
    # Disks are matched by WWN, because a VM's kernel names them in the order of discovery: its sdb may be the
    # lab's sdd.
    wwns = {disk.name: PurePath(stable_path(lab, disk.name)).name for disk in lab.storage.disks}
    return StorageStatus(
        driver=storage.driver,
        reason=storage.reason,
        target=TargetStatus(
            iqn=lab.storage.target, portal=f"{lab.storage.address}:{PORT}", answers=not storage.target.trouble
        ),
        sessions=[
            SessionStatus(
                node=node.name, initiator=node.initiator, logged_in=node.initiator in logged_in_initiators
            )
            for node in lab.members
        ],
        disks=[
            DiskStatus(
                name=disk.name,
                size=disk.size * 1024 * 1024,  # from MiB to bytes
                served=disk.name in (storage.target.luns or {}),
                wwn=wwns[disk.name],
                nodes=_members_with_disk(lab, facts, wwns[disk.name]),
            )
            for disk in lab.storage.disks
        ],
    )


def _members_with_disk(lab: LabSpec, facts: Facts, wwn: str) -> list[str]:
    """Return the names of the members that see the disk with this WWN."""
    names = []
    for node in lab.members:
        answer = facts.get(node.name)
        if isinstance(answer, NodeFacts) and any(device.wwn == wwn for device in answer.disks.values()):
            names.append(node.name)
    return names
