"""The states of a lab that somebody has prepared on purpose. They are neither problems nor reasons."""

from __future__ import annotations

from dataclasses import dataclass, replace

from labctl.diagnose.checks.roster import Roster
from labctl.pacemaker.status import ClusterNode


@dataclass(frozen=True)
class Intent:
    """The machines that are meant to be in standby, and in maintenance."""

    standby: frozenset[str] = frozenset()
    maintenance: frozenset[str] = frozenset()

    def standby_nodes(self, roster: Roster) -> frozenset[str]:
        """Return the cluster's names for the machines that are meant to be in standby."""
        return frozenset(entry.name for entry in roster.entries if entry.machine in self.standby)

    def without_intended_states(self, roster: Roster, node: ClusterNode) -> ClusterNode:
        """Return the node's state without the standby or maintenance that is intended for it.

        A standby that a failure has caused is never intended.
        """
        machine = roster.machine_of(node.name)
        if machine in self.standby and not node.failed_there:
            node = replace(node, standby=False)
        if machine in self.maintenance:
            node = replace(node, maintenance=False)
        return node


NO_INTENT = Intent()
