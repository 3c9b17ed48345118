"""The states of a lab that somebody has prepared on purpose. They are neither problems nor reasons."""

from __future__ import annotations

from dataclasses import dataclass

from labctl.diagnose.checks.roster import Roster


@dataclass(frozen=True)
class Intent:
    """The machines that are meant to be in standby, and in maintenance."""

    standby: frozenset[str] = frozenset()
    maintenance: frozenset[str] = frozenset()

    def standby_nodes(self, roster: Roster) -> frozenset[str]:
        """Those in standby, by their names in a cluster."""
        return frozenset(entry.name for entry in roster.entries if entry.machine in self.standby)


NO_INTENT = Intent()
