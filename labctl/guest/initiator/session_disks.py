"""The disks of a session: qemu-storage-daemon, and for each LUN a loop device with its device nodes."""

from __future__ import annotations

import contextlib
import threading
from pathlib import Path
from typing import Any

from labctl.guest.initiator import disk_users, inventory, state
from labctl.guest.initiator.device_nodes import SharedDisk
from labctl.guest.initiator.loop_devices import Loop
from labctl.guest.initiator.qemu import QemuError, StorageDaemon
from labctl.guest.initiator.records import Record, portal_text

STALLED_AFTER = 10.0  # s without a completed write, after which a logout gives up on the dirty data


class SessionDisks:
    """The disks of the target that a node record names. Raises QemuError and NoLoopDevice."""

    def __init__(self, record: Record, initiator: str, folder: Path) -> None:
        self._target, self._initiator, self._folder = record["node.name"], initiator, folder
        self._portal = portal_text(record["node.conn[0].address"], record["node.conn[0].port"])
        self._chap: tuple[str, str] | None = None
        if record["node.session.auth.authmethod"] == "CHAP":
            self._chap = (record["node.session.auth.username"], record["node.session.auth.password"])
        self._daemon: StorageDaemon | None = None
        self._disks: dict[int, SharedDisk] = {}

    @property
    def chap(self) -> tuple[str, str] | None:
        return self._chap

    @property
    def portal(self) -> str:
        return self._portal

    @property
    def pid(self) -> int:
        """The daemon's process id; 0 if there is none."""
        return self._daemon.pid if self._daemon else 0

    def ended(self) -> int | None:
        """The daemon's exit code, 0 if there is no daemon, None while it is running."""
        return self._daemon.process.poll() if self._daemon else 0

    def numbers(self) -> set[int]:
        return set(self._disks)

    def names(self) -> str:
        return ", ".join(disk.name for _, disk in sorted(self._disks.items())) or "no disk"

    def describe(self) -> list[dict[str, Any]]:
        return [disk.describe() for _, disk in sorted(self._disks.items())]

    # -- attaching ----------------------------------------------------------------------------

    def attach(self, luns: list[inventory.DiscoveredLun]) -> None:
        """Start a daemon with these disks. Known disks keep their names."""
        self._daemon = StorageDaemon(self._folder)
        if self._chap:
            self._daemon.secret(self._chap[1])
        for lun in luns:
            self._add(self._daemon, lun)

    def _add(self, daemon: StorageDaemon, lun: inventory.DiscoveredLun) -> None:
        user = self._chap[0] if self._chap else ""
        file = daemon.add(
            lun.number, portal=self._portal, target=self._target, initiator=self._initiator, user=user
        )
        loop = Loop(file)
        disk = self._disks.get(lun.number)
        if disk is None:
            name = state.name_for(f"{self._target} {inventory.wwid(lun.identity) or f'lun {lun.number}'}")
            disk = self._disks[lun.number] = SharedDisk(lun, name, self._target, self._portal, loop)
        disk.loop = loop
        disk.make()

    def rescan(self, luns: list[inventory.DiscoveredLun]) -> list[str]:
        """Add new LUNs, remove missing and changed ones; a sentence for each that is in use and stays."""
        if self._daemon is None:
            raise QemuError("the session is being re-established")
        words = []
        now = {lun.number: lun for lun in luns}
        for number, disk in list(self._disks.items()):
            if now.get(number) == disk.lun:
                continue
            if disk_users.is_held(disk.path):
                what = "has changed" if number in now else "is gone"
                words.append(f"LUN {number} ({disk.name}) {what} but is in use; it stays as it is")
            else:
                self._drop(self._daemon, number)
        for number, lun in now.items():
            if number not in self._disks:
                self._add(self._daemon, lun)
        return words

    # -- attached -----------------------------------------------------------------------------

    def reattach(self) -> bool:
        """Give a new loop device to each disk that has lost its own; whether there was one."""
        lost = [disk for disk in self._disks.values() if self._daemon and not disk.loop.is_attached()]
        for disk in lost:
            disk.disable()
            disk.loop = Loop(disk.loop.file)
            disk.make()
        return bool(lost)

    def repartition(self, loops: set[int]) -> bool:
        """Update partitions after events of these loop devices; whether that changed a disk."""
        before = self.describe()
        for disk in self._disks.values():
            if disk.loop.number in loops and self._daemon:
                disk.make_partitions()
        return self.describe() != before

    def counters(self) -> dict[str, int]:
        """Requests and bytes since the disks were attached."""
        sums = [disk.loop.counters() for disk in self._disks.values()]
        reads, read, writes, written = (sum(counters[at] for counters in sums) for at in (0, 2, 4, 6))
        return {"reads": reads, "read": read * 512, "writes": writes, "written": written * 512}

    # -- detaching ----------------------------------------------------------------------------

    def detach(self) -> None:
        """End the daemon; the device nodes stay, without a device, until attach().

        Device nodes first: another process can get the loop device as soon as it is free. Whatever still
        has an old loop device open (a mount) gets errors from it, as after a lost session.
        """
        for disk in self._disks.values():
            disk.disable()
        for disk in self._disks.values():
            disk.loop.detach()
        if self._daemon is not None:
            self._daemon.end()
        self._daemon = None

    def _drop(self, daemon: StorageDaemon, number: int) -> None:
        disk = self._disks.pop(number)
        disk.unmake()
        disk.loop.flush()
        disk.loop.detach()
        daemon.remove(number)

    def end(self) -> bool:
        """Log out: remove the device nodes, so that nothing opens the disks again, write dirty data, and end.

        False if the target has stopped accepting the data; the rest is lost.
        """
        for disk in self._disks.values():
            disk.unmake()
        complete = self._daemon is None or self._flush()
        if not complete and self._daemon:
            self._daemon.process.kill()  # pending requests fail
        for disk in self._disks.values():
            disk.loop.detach()
        self._disks = {}
        if self._daemon is not None:
            self._daemon.end()
            self._daemon = None
        with contextlib.suppress(OSError):
            self._folder.rmdir()
        return complete

    def _flush(self) -> bool:
        """Write the dirty data, for as long as the target accepts some; whether all of it was written."""
        loops = [disk.loop for disk in self._disks.values()]

        def flush() -> None:
            for loop in loops:
                loop.flush()

        thread = threading.Thread(target=flush, daemon=True)  # it blocks while the target is unreachable
        thread.start()
        while True:
            written = self.counters()["written"]
            thread.join(STALLED_AFTER)
            if not thread.is_alive() or self.counters()["written"] == written:
                return not thread.is_alive()
