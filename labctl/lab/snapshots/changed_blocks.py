"""Tracks which parts of the node disks and shared disks change while a snapshot copies them.

An image that has a loop device is written only through it, and their sectors are the same. Whenever the
trace of that device may be incomplete, the whole image counts as changed (docs/adr/0012-snapshots.md).
"""

from __future__ import annotations

import contextlib
import os
import threading
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from labctl.base import files
from labctl.base.threads import ThreadPool
from labctl.guest.initiator import loop_devices
from labctl.lab.snapshots.block_trace import BlockTrace, block_trace
from labctl.lab.snapshots.entries import ByteRange

SECTOR_BYTES = 512
POLL_SECONDS = 0.05  # the kernel's buffer holds about 25,000 events per CPU
# Columns of a block device's file `stat` (Documentation/block/stat.rst of Linux).
WRITTEN_SECTORS, DISCARDED_SECTORS = 6, 13


@dataclass
class TrackedLoop:
    """The loop device of an image, and the writes to it.

    sequence: the device's diskseq, which changes with its file (Documentation/ABI/stable/sysfs-block).
    known_sectors: the device's count of changed sectors, as far as the trace accounts for it.
    ranges: the writes that have not been taken yet.
    """

    device: int
    sequence: str
    known_sectors: int = 0
    ranges: set[ByteRange] = field(default_factory=set)


class ChangedBlocks:
    """The changes of some images since this object was created. Its methods raise OSError."""

    def __init__(self, trace: BlockTrace, images: Sequence[Path]) -> None:
        self._trace, self._images = trace, images
        self._lock = threading.Lock()
        self._loops: dict[Path, TrackedLoop] = {}
        self._has_overflowed = False
        self._start()

    def take(self) -> dict[Path, list[ByteRange]]:
        """Return the sorted ranges of each image that have changed since the last call.

        An image that has had no loop device at either call is omitted, because nothing is known about it.
        """
        with self._lock:
            # The kernel counts a write after it has traced it, so the counters are read first.
            counted = {image: _changed_sectors(loop.device) for image, loop in self._loops.items()}
            self._read_trace()
            changed = {}
            for image, loop in self._loops.items():
                # A node or a target that has lost its power gets a new loop device when it boots.
                is_attached = _sequence(loop.device) == loop.sequence
                if is_attached and not self._has_overflowed and loop.known_sectors >= counted[image]:
                    changed[image] = _merged(loop.ranges)
                    loop.ranges.clear()
            lost = self._loops.keys() - changed.keys()
            if len(changed) < len(self._images):
                self._loops = {image: self._loops[image] for image in changed}
                self._has_overflowed = False
                self._start()
            for image in lost | (self._loops.keys() - changed.keys()):
                changed[image] = [ByteRange(0, image.stat().st_size)]
            return changed

    def follow(self, stop: threading.Event) -> None:
        """Keep the kernel's buffer from overflowing, until the event is set."""
        while not stop.wait(POLL_SECONDS):
            with self._lock:
                self._read_trace()

    def _start(self) -> None:
        """Start to track the images that have a loop device, and are not tracked yet."""
        new_loops = {}
        for image in self._images:
            if image not in self._loops and (loop := _loop_of(image)):
                new_loops[image] = loop
        if not new_loops:
            return
        self._trace.select([loop.device for loop in (self._loops | new_loops).values()])
        self._read_trace()  # skips the earlier writes of the new loops, which their counters include
        for loop in new_loops.values():
            loop.known_sectors = _changed_sectors(loop.device)
        self._loops |= new_loops

    def _read_trace(self) -> None:
        writes = self._trace.read()
        if writes is None:
            self._has_overflowed = True
            return
        loops = {loop.device: loop for loop in self._loops.values()}
        for device, first_sector, sectors in writes:
            if loop := loops.get(device):
                loop.known_sectors += sectors
                loop.ranges.add(
                    ByteRange(first_sector * SECTOR_BYTES, (first_sector + sectors) * SECTOR_BYTES)
                )


@contextlib.contextmanager
def tracking(name: str, images: Sequence[Path]) -> Iterator[ChangedBlocks]:
    """Track the changes of the images during the block. Raises OSError if the host cannot do that.

    name: of the tracing instance; nothing else on the host may use it meanwhile.
    """
    stop = threading.Event()
    with block_trace(name) as trace, ThreadPool(1) as pool:
        changed_blocks = ChangedBlocks(trace, images)
        try:
            pool.submit(changed_blocks.follow, stop)
            yield changed_blocks
        finally:
            stop.set()


def _loop_of(image: Path) -> TrackedLoop | None:
    """Return an image's loop device. None if it has none, or Linux is older than 5.15 and has no diskseq."""
    opened = loop_devices.open_attached(image)
    if opened is None:
        return None
    with opened:  # only briefly, because a node cannot boot while its previous loop device is open
        device = os.fstat(opened.fileno()).st_rdev
        sequence = _sequence(device)
    return TrackedLoop(device, sequence) if sequence else None


def _sequence(device: int) -> str:
    return _attribute(device, "diskseq")


def _changed_sectors(device: int) -> int:
    """Return how many sectors the device has written or discarded; 0 if it no longer exists."""
    columns = _attribute(device, "stat").split()
    return int(columns[WRITTEN_SECTORS]) + int(columns[DISCARDED_SECTORS]) if columns else 0


def _attribute(device: int, name: str) -> str:
    return files.read(Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}", name))


def _merged(ranges: set[ByteRange]) -> list[ByteRange]:
    """Sort the ranges, and join those that touch or overlap."""
    merged: list[ByteRange] = []
    for current in sorted(ranges):
        if merged and current.start <= merged[-1].end:
            merged[-1] = ByteRange(merged[-1].start, max(merged[-1].end, current.end))
        else:
            merged.append(current)
    return merged
