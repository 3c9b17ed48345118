"""Traces the block requests that change some devices, in a private instance of the kernel's tracer.

See "Instances" in Documentation/trace/ftrace.rst of Linux, and "Event filtering" in events.rst. The event
block_rq_complete occurs when a request's data has been written, and before its issuer learns of that
(blk_update_request() in block/blk-mq.c).
"""

from __future__ import annotations

import contextlib
import os
import re
import socket
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import NamedTuple

from labctl.base.run import converse, finish
from labctl.host.namespaces import OWN_MOUNTS, unshare

HELPER_SECONDS = 20.0
EVENT = "events/block/block_rq_complete"
# The device's major and minor number, the operation, a command, the first sector and the number of sectors
# (include/trace/events/block.h).
EVENT_LINE = re.compile(rb"block_rq_complete: (\d+),(\d+) \w+ \(.*?\) (\d+) \+ (\d+) ")
MINOR_BITS = 20  # of a device number inside the kernel (include/linux/kdev_t.h)
# An instance outlives its creator, so a helper process owns it, and removes it when labctl ends for any
# reason. That fails as long as a killed labctl has its files open. The host need not have tracefs mounted.
HELPER = """
tracefs=/sys/kernel/tracing
[ -d $tracefs/instances ] || mount -t tracefs tracefs $tracefs || exit
cd $tracefs/instances || exit
[ ! -d "$1" ] || rmdir "$1"
mkdir "$1" || exit
trap '' HUP PIPE TERM
echo ready
read -r _
for _ in $(seq 100); do rmdir "$1" && exit; sleep 0.05; done
"""


class BlockWrite(NamedTuple):
    """A request that has written, zeroed or discarded sectors. device: as in os.stat_result.st_rdev."""

    device: int
    first_sector: int
    sectors: int


class BlockTrace:
    """The events of a tracing instance. Its methods raise OSError."""

    def __init__(self, instance: Path) -> None:
        self._instance = instance
        (instance / "options/overwrite").write_text("1")  # only in this mode is an overflow reported
        (instance / "tracing_on").write_text("1")
        self._events = (instance / "trace_pipe").open("rb", buffering=0)
        os.set_blocking(self._events.fileno(), False)

    def select(self, devices: Collection[int]) -> None:
        """Trace these devices from now on, and no others."""
        if devices:
            numbers = [os.major(device) << MINOR_BITS | os.minor(device) for device in devices]
            any_device = " || ".join(f"dev == {number}" for number in numbers)
            is_change = 'nr_sector > 0 && !(rwbs ~ "R*")'
            (self._instance / EVENT / "filter").write_text(f"({any_device}) && {is_change}")
        (self._instance / EVENT / "enable").write_text("1" if devices else "0")

    def read(self) -> list[BlockWrite] | None:
        """Return the writes since the last call, or None if the kernel reports that it has dropped some."""
        writes = []
        for line in (self._events.read() or b"").splitlines():
            event = EVENT_LINE.search(line)
            if event is None:  # such as "CPU:0 [LOST 12 EVENTS]"
                return None
            major, minor, first_sector, sectors = map(int, event.groups())
            writes.append(BlockWrite(os.makedev(major, minor), first_sector, sectors))
        return writes

    def close(self) -> None:
        self._events.close()


@contextlib.contextmanager
def block_trace(name: str) -> Iterator[BlockTrace]:
    """Create the tracing instance `name` for the block, in place of one that was left behind.

    Raises OSError, e.g. if the kernel has no tracefs or denies access to it.
    """
    our_end, helper_end = socket.socketpair()
    with our_end:
        with helper_end:
            helper = converse([*unshare(*OWN_MOUNTS), "sh", "-c", HELPER, "sh", name], helper_end.fileno())
        try:
            our_end.settimeout(HELPER_SECONDS)
            is_ready = bool(our_end.recv(64))
            if is_ready:
                instance = Path(f"/proc/{helper.pid}/cwd", name)
                with contextlib.closing(BlockTrace(instance)) as trace:
                    yield trace
        finally:
            our_end.close()
            errors = finish(helper, HELPER_SECONDS)
    if not is_ready:
        raise OSError(errors.strip().partition("\n")[0])
