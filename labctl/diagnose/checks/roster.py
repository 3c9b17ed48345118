"""Which machine of the lab is which node of which cluster. Pure: no I/O.

The lab file describes machines; corosync and the CIB describe clusters. A node is matched to its machine by
address or node id, never by an expected name.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from ipaddress import ip_address
from typing import Literal

from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.facts import Facts, NodeFacts
from labctl.pacemaker.corosync_conf import NodelistEntry
from labctl.pacemaker.membership import Membership
from labctl.pacemaker.status import ClusterView, authoritative_node

Kind = Literal["member", "remote", "guest"]


@dataclass(frozen=True)
class ClusterMember:
    """A node of a cluster.

    name: as Pacemaker spells it.
    machine: the lab's name for it; "" if it is no machine of the lab.
    id, addresses: a member's entry in corosync's nodelist. A remote node has only its connection's address.
    """

    name: str
    machine: str
    kind: Kind = "member"
    id: int = 0
    addresses: tuple[str, ...] = ()


@dataclass(frozen=True)
class Roster:
    """The nodes of one cluster, matched to the lab's machines.

    lab: the view of the lab whose nodes are the machines of this cluster's corosync members.
    name: the cluster's name.
    found: a machine has this cluster's corosync.conf. Otherwise, the roster comes from the lab file.
    reference: the machine whose Pacemaker is most reliable; None if none responds.
    view: the cluster's status on that machine.
    """

    lab: LabSpec
    name: str
    entries: tuple[ClusterMember, ...]
    found: bool = False
    reference: str | None = None
    view: ClusterView | None = None

    @property
    def members(self) -> tuple[ClusterMember, ...]:
        """The nodes in corosync's nodelist."""
        return tuple(entry for entry in self.entries if entry.kind == "member")

    @property
    def machines(self) -> tuple[str, ...]:
        """The machines of all nodes, remote ones included."""
        return tuple(entry.machine for entry in self.entries if entry.machine)

    @property
    def is_as_described(self) -> bool:
        """Whether the cluster and its members have the names that `up` gives them."""
        described = {node.name: node.member_name for node in self.lab.nodes}
        return self.name == self.lab.cluster.name and all(
            member.name == described[member.machine] for member in self.members if member.machine
        )

    def entry(self, machine: str) -> ClusterMember | None:
        return next((entry for entry in self.entries if machine and entry.machine == machine), None)

    def name_of(self, machine: str) -> str | None:
        """Pacemaker's name for a machine; None if it is not in this cluster."""
        entry = self.entry(machine)
        return entry.name if entry else None

    def machine_of(self, name: str) -> str | None:
        """Return the machine of the node with this name, or None. As in Pacemaker, case is ignored."""
        for entry in self.entries:
            if entry.name.lower() == name.lower():
                return entry.machine or None
        return None


def rosters(lab: LabSpec, facts: Facts) -> tuple[Roster, ...]:
    """The lab's clusters according to the probe; see rosters_from()."""
    return rosters_from(lab, memberships(facts))


def memberships(facts: Facts) -> dict[str, Membership]:
    """Return what each machine that has answered knows about its cluster's members."""
    return {name: answer.membership for name, answer in facts.items() if isinstance(answer, NodeFacts)}


def rosters_from(lab: LabSpec, known: Mapping[str, Membership]) -> tuple[Roster, ...]:
    """Return the lab's clusters, in the order of their first machines.

    There is at least one, unless the lab file disables the cluster. A machine is in one cluster at most.
    known: what each machine that has answered reports about its cluster's members.
    """
    if not lab.cluster.enabled:
        return ()
    matcher = _Machines(lab, known)
    nodelists = {
        node.name: members
        for node in lab.nodes
        if node.name in known and (members := matcher.members(node.name, known[node.name]))
    }
    clusters = _credible_rosters(lab, nodelists, known)
    taken = {machine for roster in clusters for machine in roster.machines}
    # Remote nodes are added afterwards, so that they take no machine that is a member somewhere.
    for index, roster in enumerate(clusters):
        remotes = matcher.remotes(roster, taken)
        clusters[index] = replace(roster, entries=(*roster.entries, *remotes))
        taken.update(clusters[index].machines)
    # A cluster of the lab file whose machines are all unused is still expected.
    clusters += [
        _described_roster(cluster, known)
        for cluster in lab.clusters
        if taken.isdisjoint(node.name for node in cluster.nodes)
    ]
    lab_order = [node.name for node in lab.nodes]
    return tuple(sorted(clusters, key=lambda roster: lab_order.index(roster.lab.nodes[0].name)))


def _credible_rosters(
    lab: LabSpec, nodelists: Mapping[str, tuple[ClusterMember, ...]], known: Mapping[str, Membership]
) -> list[Roster]:
    """Return a roster for each nodelist that shares no machine with a more credible one that was accepted.

    Nodelists can disagree, because a node that was removed while it was off keeps the old one. A nodelist
    with quorum counts first, then one of a running Pacemaker, then the one that most machines have.
    nodelists, known: by machine, its nodelist and all that it reports about its cluster.
    """
    listed_machines = {
        machine: {member.machine for member in members if member.machine}
        for machine, members in nodelists.items()
    }

    def rank(machine: str) -> tuple[bool, bool, int]:
        """Return the credibility of this machine's nodelist, as a sort key."""
        view = known[machine].view
        runs_pacemaker = view is not None
        has_quorum = view is not None and view.quorate
        agreeing_count = list(listed_machines.values()).count(listed_machines[machine])
        return has_quorum, runs_pacemaker, agreeing_count

    clusters: list[Roster] = []
    taken: set[str] = set()
    for machine in sorted(nodelists, key=rank, reverse=True):
        if taken.isdisjoint(listed_machines[machine]):
            taken |= listed_machines[machine]
            clusters.append(_found_roster(lab, known[machine].cluster_name, nodelists[machine], known))
    return clusters


def roster_of(clusters: Iterable[Roster], machine: str) -> Roster | None:
    """The cluster that a machine is in, as a member or as a remote node."""
    return next((roster for roster in clusters if roster.entry(machine)), None)


def find_machine(lab: LabSpec, clusters: Iterable[Roster], name: str) -> NodeSpec | None:
    """The machine that a user means: by a name from the lab file, else by its name in a cluster."""
    for node in lab.nodes:
        if name in (node.name, node.hostname, *node.aliases):
            return node
    return next((lab.node(machine) for roster in clusters if (machine := roster.machine_of(name))), None)


def _found_roster(
    lab: LabSpec, name: str, members: tuple[ClusterMember, ...], known: Mapping[str, Membership]
) -> Roster:
    """Return the roster of the cluster `name`, whose corosync.conf was found on the machines.

    known: what each machine reports about its cluster's members.
    """
    member_machines = {member.machine for member in members}
    nodes = [node for node in lab.nodes if node.name in member_machines]
    # If the lab file puts the first machine in no cluster, its first cluster serves as the description.
    cluster_spec = lab.cluster_of(nodes[0]) if nodes[0].is_member else lab.clusters[0]
    if tuple(nodes) != cluster_spec.nodes:
        # The user has built the cluster from other machines than the lab file says. So the roster gets a
        # copy of the cluster's description in which those machines are the members.
        cluster_in_lab_file = cluster_spec.nodes[0].cluster
        as_member = {"role": "member", "cluster": cluster_in_lab_file}
        cluster_spec = cluster_spec.model_copy(
            update={"nodes": tuple(node.model_copy(update=as_member) for node in nodes)}
        )
    return _with_reference(Roster(cluster_spec, name, members, found=True), known)


def _described_roster(cluster: LabSpec, known: Mapping[str, Membership]) -> Roster:
    """Return the roster of a cluster that only the lab file describes, since no machine has its nodelist."""
    members = tuple(ClusterMember(node.member_name, node.name) for node in cluster.nodes)
    roster = _with_reference(Roster(cluster, cluster.cluster.name, members), known)
    return replace(roster, entries=(*members, *_described_remotes(cluster, taken=())))


def _described_remotes(cluster: LabSpec, taken: Iterable[str]) -> Iterator[ClusterMember]:
    """Yield the remote nodes that the lab file gives this cluster, except the machines in `taken`."""
    return (
        ClusterMember(node.member_name, node.name, "remote")
        for node in cluster.remotes
        if node.name not in taken
    )


def _with_reference(roster: Roster, known: Mapping[str, Membership]) -> Roster:
    """Return the roster with its reference machine and that machine's view, if Pacemaker responds on any."""
    views = {
        member.name: view
        for member in roster.members
        if member.machine in known and (view := known[member.machine].view)
    }
    name = authoritative_node(views)
    return roster if name is None else replace(roster, reference=roster.machine_of(name), view=views[name])


class _Machines:
    """Finds machines by address and by node id."""

    def __init__(self, lab: LabSpec, known: Mapping[str, Membership]) -> None:
        """Index the machines by address and by name. known: what each machine reports about itself."""
        self._lab = lab
        self._known = known
        self._by_address = {
            address: name for name, membership in known.items() for address in membership.addresses
        }
        # An address from the lab file takes precedence over one that a machine reports.
        self._by_address |= {str(nic.address): node.name for node in lab.nodes for nic in node.interfaces}
        self._by_name = {
            name.lower(): node.name
            for node in lab.nodes
            for name in (node.hostname, node.name, *node.aliases)
        }

    def at(self, address: str, membership: Membership) -> str:
        """The machine at an address or host name, as one machine resolves it; "" if there is none."""
        name = address.lower()
        return self._by_address.get(membership.hosts.get(name, name)) or self._by_name.get(name, "")

    def members(self, machine: str, membership: Membership) -> tuple[ClusterMember, ...]:
        """Return the nodelist of one machine's corosync.conf, with each entry matched to a machine.

        The result is empty if that nodelist lacks the machine itself.
        membership: what `machine` has reported.
        """
        pacemaker_name_by_id = {
            node.id: node.name for node in (membership.view.nodes if membership.view else ()) if node.name
        }
        members = []
        for listed in membership.nodelist:
            listed_machine = self._machine_running(listed) or self._machine_addressed_by(listed, membership)
            name = pacemaker_name_by_id.get(str(listed.id)) or self._node_name(listed, listed_machine)
            members.append(ClusterMember(name, listed_machine, "member", listed.id, listed.addresses))
        lists_itself = any(member.machine == machine for member in members)
        return tuple(members) if lists_itself else ()

    def _machine_addressed_by(self, listed: NodelistEntry, membership: Membership) -> str:
        """Return the first machine at an entry's addresses, or at its name if it has none, or else ""."""
        for address in listed.addresses or (listed.name,):
            if machine := self.at(address, membership):
                return machine
        return ""

    def _machine_running(self, listed: NodelistEntry) -> str:
        """Return the machine whose corosync runs as this node, or "".

        The name and the addresses are compared, because other clusters use the same node ids.
        """
        for machine, membership in self._known.items():
            corosync = membership.corosync
            if corosync is None:
                continue
            local_entry = corosync.nodelist.get(corosync.id)
            if local_entry == (listed.name, listed.addresses):
                return machine
        return ""

    def _node_name(self, listed: NodelistEntry, machine: str) -> str:
        """Return the name that Pacemaker would give to an entry of the nodelist.

        It is the entry's name or first address, unless that is an IP address (lib/cluster/corosync.c,
        pcmk__corosync_name), and otherwise the machine's host name.
        """
        candidates = [name for name in (listed.name, *listed.addresses[:1]) if name]
        for candidate in candidates:
            if not _is_address(candidate):
                return candidate
        if machine:
            return self._lab.node(machine).hostname
        # The entry is no machine of the lab, so its host name is unknown.
        return candidates[0] if candidates else str(listed.id)

    def remotes(self, roster: Roster, taken: set[str]) -> list[ClusterMember]:
        """Return a cluster's remote and guest nodes, or those of the lab file if no CIB can be read.

        taken: the machines that belong to a cluster already.
        """
        if roster.reference is None:
            return list(_described_remotes(roster.lab, taken))
        membership = self._known[roster.reference]
        remotes = []
        for connection in membership.connections:
            machine = self.at(connection.address, membership)
            kind: Kind = "guest" if connection.guest else "remote"
            if machine in taken:
                machine = ""  # the node is still listed, but without a machine
            remotes.append(ClusterMember(connection.name, machine, kind, addresses=(connection.address,)))
        return remotes


def _is_address(text: str) -> bool:
    try:
        ip_address(text)
    except ValueError:
        return False
    return True
