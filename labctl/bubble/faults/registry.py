"""All fault kinds, by name."""

from __future__ import annotations

from collections.abc import Mapping

from labctl.base.errors import unknown
from labctl.base.text import Text
from labctl.bubble.faults.base import FaultType
from labctl.bubble.faults.daemons import HangDaemon, KillDaemon
from labctl.bubble.faults.disks import DiskGone, TargetGone
from labctl.bubble.faults.machines import BmcGone, Crash, Freeze, PowerOff
from labctl.bubble.faults.network import Cut, Delay, Loss, Rate
from labctl.bubble.faults.operating_system import Clock, FullDisk

ALL: tuple[FaultType, ...] = (
    PowerOff(), Crash(), Freeze(), KillDaemon(), HangDaemon(), FullDisk(), Clock(),
    Cut(), Loss(), Rate(), Delay(), DiskGone(), TargetGone(), BmcGone(),
)  # fmt: skip
KINDS: Mapping[str, FaultType] = {kind.name: kind for kind in ALL}


def kind_of(name: str) -> FaultType:
    """Look up a fault kind. Raises UsageError."""
    if name not in KINDS:
        raise unknown(Text("fault kind"), name, KINDS, fix="labctl fault list", code="fault.unknown_kind")
    return KINDS[name]
