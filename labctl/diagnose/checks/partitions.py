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
    """The partitions in which Pacemaker runs, the authoritative one first. known: by machine.

    Two nodes are together if each has the other in its corosync membership. Their memberships need not be
    equal: after a change, one node reports a moment before the other.
    """
    ids = {member.machine: member.id for member in roster.members}
    views = {name: view for name in ids if name in known and (view := known[name].view)}

    def sees(machine: str, other: str) -> bool:
        """Whether one machine counts another as a member; according to corosync, or else to Pacemaker."""
        corosync = known[machine].corosync
        if corosync and corosync.members and ids[other]:
            return ids[other] in corosync.members
        return roster.name_of(other) in views[machine].online

    # Each round takes the most reliable of the remaining nodes, and all that are together with it.
    found, remaining = [], dict(views)
    while name := authoritative_node(
        {roster.name_of(machine) or machine: view for machine, view in remaining.items()}
    ):
        reference = roster.machine_of(name) or name
        together = [
            machine
            for machine in remaining
            if machine == reference or (sees(machine, reference) and sees(reference, machine))
        ]
        found.append(Partition(tuple(together), reference, views[reference]))
        remaining = {machine: view for machine, view in remaining.items() if machine not in together}
    return tuple(found)
