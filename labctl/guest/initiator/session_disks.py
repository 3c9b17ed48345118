"""The disks of a session: qemu-storage-daemon, and for each LUN a loop device with its device nodes."""

from __future__ import annotations

import contextlib
from collections.abc import Collection
from pathlib import Path
from typing import Any

from labctl.guest.initiator import disk_users, inventory, state
from labctl.guest.initiator.device_nodes import SharedDisk
from labctl.guest.initiator.events import Closings, Flusher
from labctl.guest.initiator.loop_devices import Loop
from labctl.guest.initiator.qemu import QemuError, StorageDaemon
from labctl.guest.initiator.records import Record, portal_text

FLUSH_WITHIN = 10.0  # s that a logout waits for dirty data to be written


class SessionDisks:
    """The disks of the target that a node record names. Raises QemuError and NoLoopDevice."""

    def __init__(self, record: Record, initiator: str, folder: Path) -> None:
        self._target, self._initiator, self._folder = record["node.name"], initiator, folder
        self._portal = portal_text(record["node.conn[0].address"], record["node.conn[0].port"])
        self._chap: tuple[str, str] | None = None
        if record["node.session.auth.authmethod"] == "CHAP":
            self._chap = (record["node.session.auth.username"], record["node.session.auth.password"])
        self._flusher = Flusher()
        self._daemon: StorageDaemon | None = None
        self._disks: dict[int, SharedDisk] = {}
        self.closings = Closings()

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
        self.closings.watch(disk.path)

    def rescan(self, luns: list[inventory.DiscoveredLun]) -> list[str]:
        """Add new LUNs, remove missing and changed ones; a sentence for each that is in use and stays."""
        if self._daemon is None:
            raise QemuError("the session is being re-established")
        words = []
        now = {lun.number: lun for lun in luns}
        for number, disk in list(self._disks.items()):
            if now.get(number) == disk.lun:
                continue
            if disk.loop.in_use():
                what = "has changed" if number in now else "is gone"
                words.append(f"LUN {number} ({disk.name}) {what} but is in use; it stays as it is")
            else:
                self._drop(self._daemon, number)
        for number, lun in now.items():
            if number not in self._disks:
                self._add(self._daemon, lun)
        return words

    # -- attached -----------------------------------------------------------------------------

    def closed(self) -> None:
        """React to programs that have closed a disk."""
        closed, written = self.closings.names()
        self._release_caches([disk for disk in self._disks.values() if disk.name in closed], written)

    def mounts_changed(self) -> None:
        """React to a change of the mount table, because an unmount closes a disk too."""
        self._release_caches(self._disks.values(), written=())

    def _release_caches(self, disks: Collection[SharedDisk], written: Collection[str]) -> None:
        """Do what the kernel does at a disk's last close, which never occurs while the session has it open.

        written: the disks that a writer has closed. Its data is written even if another program has the disk
        open, because that one may have opened it only after the close.
        """
        mounted = disk_users.mounted_devices()
        unmounted = [disk for disk in disks if disk.loop.device not in mounted]
        open_files = disk_users.open_files() if unmounted else set()
        for disk in unmounted:
            if disk.name in written or str(disk.path) not in open_files:
                self._flusher.submit(disk.loop.release_cache)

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

        Device nodes first: another process can get the loop device as soon as it is closed. Whatever still
        has an old loop device open (a mount) gets errors from it, as after a lost session.
        """
        for disk in self._disks.values():
            disk.disable()
        for disk in self._disks.values():
            disk.loop.close()
        if self._daemon is not None:
            self._daemon.end()
        self._daemon = None

    def _drop(self, daemon: StorageDaemon, number: int) -> None:
        disk = self._disks.pop(number)
        disk.unmake()
        disk.loop.flush()
        disk.loop.close()
        daemon.remove(number)

    def end(self) -> bool:
        """Log out: remove the device nodes, so that nothing opens the disks again, write dirty data, and end.

        False if the target did not accept all data in time; the rest is lost.
        """
        for disk in self._disks.values():
            disk.unmake()
            if self._daemon:
                self._flusher.submit(disk.loop.flush)
        complete = self._flusher.finish(FLUSH_WITHIN)
        if not complete and self._daemon:
            self._daemon.process.kill()  # pending requests fail
        for disk in self._disks.values():
            disk.loop.close()
        self._disks = {}
        if self._daemon is not None:
            self._daemon.end()
            self._daemon = None
        with contextlib.suppress(OSError):
            self._folder.rmdir()
        return complete
