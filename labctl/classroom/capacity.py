"""Checks whether the hosts have enough memory and disk space for more labs.

The allowances leave a margin for the course (docs/how-to/class.md, "Capacity").
"""

from __future__ import annotations

from collections.abc import Sequence

from labctl.api.lab import Lab
from labctl.api.up import describe
from labctl.base.errors import HostLacks
from labctl.base.text import Text
from labctl.classroom.record import ClassRecord

GIB = 1024**3
NODE_MEMORY, NODE_DISK = 0.35 * GIB, 0.25 * GIB
HOST_MEMORY, HOST_DISK = 1 * GIB, 3 * GIB  # the gateway or Incus, and the image


def nodes(record: ClassRecord) -> int:
    """Return the number of nodes in each of the class's labs. Raises BadFile, UsageError."""
    return len(describe(Lab(), record.lab).nodes)


def require_memory(count: int, per_lab: float, free: Sequence[int]) -> None:
    """Raise HostLacks unless `count` more labs fit into memory. free: the free bytes of each host."""
    _require_room(Text("memory"), count, per_lab, HOST_MEMORY, free)


def require_disk(count: int, per_lab: float, free: Sequence[int]) -> None:
    """Raise HostLacks unless `count` more labs fit on the disks. free: the free bytes of each host."""
    _require_room(Text("disk space"), count, per_lab, HOST_DISK, free)


def _require_room(resource: Text, count: int, per_lab: float, reserve: float, free: Sequence[int]) -> None:
    """Raise HostLacks unless `count` more labs fit on the hosts.

    resource: the name of what is measured, for the message.
    per_lab: the bytes that a lab needs.
    reserve: the bytes that each host keeps for itself.
    free: the free bytes of each host.
    """
    # Incus gives each host the same number of labs, whatever its size, so the smallest host sets the limit.
    labs_per_host = max(0, int((min(free, default=0) - reserve) // per_lab))
    max_labs = len(free) * labs_per_host
    if count > max_labs:
        raise HostLacks(
            Text(
                "Not enough {resource}: {count} more labs need {needed:.1f} GiB, but {free:.1f} GiB is"
                " free. That is enough for {most}.",
                resource=resource,
                count=count,
                needed=(count * per_lab + len(free) * reserve) / GIB,
                free=sum(free) / GIB,
                most=max_labs,
            ),
            fix=Text("divide the class among several hosts, or add --overcommit to start it anyway"),
            code="class.no_capacity",
        )
