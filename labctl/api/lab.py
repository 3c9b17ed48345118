"""The public handle of a lab. Each method imports its module on first use, which keeps start-up fast."""

from __future__ import annotations

from typing import TYPE_CHECKING

from labctl.api.handle import LabHandle

if TYPE_CHECKING:
    from labctl.api.power import PowerAction, PowerResult


class Lab(LabHandle):
    """A lab on this host."""

    # Nodes

    def power(self, action: PowerAction, node: str) -> PowerResult:
        """Switch a node "off" or "on", or "cycle" its power, as its BMC would."""
        from labctl.api.power import power

        return power(self, action, node)

    # Faults, snapshots and drills

    # Course
