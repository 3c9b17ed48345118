"""The partitions of a cluster: the groups of nodes that share one view. Pure: no I/O."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from labctl.diagnose.checks.roster import Roster
from labctl.pacemaker.membership import Membership
from labctl.pacemaker.status import ClusterView, authoritative_node


@dataclass(frozen=True)
class Partition:
    """A group of nodes that are in contact with each other.

    machines: those of them that run Pacemaker.
    reference: the machine whose view this is, preferably the DC.
    """

    machines: tuple[str, ...]
    reference: str
    view: ClusterView


def partitions(roster: Roster, known: Mapping[str, Membership]) -> tuple[Partition, ...]:
    """Return the partitions in which Pacemaker runs, the authoritative one first.

    Two nodes are together if each has the other in its corosync membership. Their memberships need not be
    equal: after a change, one node reports a moment before the other.
    known: what each machine reports about its cluster's members.
    """
    node_id_by_machine = {member.machine: member.id for member in roster.members}
    # A view is the cluster's status as one machine sees it. It exists only if Pacemaker responds there.
    views = {
        machine: view for machine in node_id_by_machine if machine in known and (view := known[machine].view)
    }

    def sees(machine: str, other: str) -> bool:
        """Whether `machine` counts `other` as a member.

        corosync's membership decides. If that or the other's node id is unknown, Pacemaker's status does.
        """
        corosync = known[machine].corosync
        if corosync and corosync.members and node_id_by_machine[other]:
            return node_id_by_machine[other] in corosync.members
        return roster.name_of(other) in views[machine].online

    # Each round takes the remaining machine with the most reliable view (the reference), and all that are
    # together with it.
    found = []
    remaining = dict(views)
    while True:
        # The choice needs Pacemaker's node names. If the roster has none, the machine's name stands in.
        view_by_name = {roster.name_of(machine) or machine: view for machine, view in remaining.items()}
        reference_name = authoritative_node(view_by_name)
        if not reference_name:  # no machine remains
            break
        reference = roster.machine_of(reference_name) or reference_name
        together = [
            machine
            for machine in remaining
            if machine == reference or (sees(machine, reference) and sees(reference, machine))
        ]
        found.append(Partition(tuple(together), reference, views[reference]))
        remaining = {machine: view for machine, view in remaining.items() if machine not in together}
    return tuple(found)
