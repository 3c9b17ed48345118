"""Device nodes and links of a session's disks: /dev/sdX, partitions, by-id and by-path links.

Nodes have no udev that would make them. Link names follow 60-persistent-storage.rules of systemd.
"""

from __future__ import annotations

import contextlib
import os
import stat
from pathlib import Path
from typing import Any

from labctl.guest.initiator.inventory import DiscoveredLun, wwid
from labctl.guest.initiator.loop_devices import Loop

DEV = Path("/dev")
DISK_GROUP = 6  # "disk" of Debian and of CentOS
# No block device has major 0 (admin-guide/devices.txt of Linux). An unused loop number would not do: opening
# it creates that device, which the kernel then hands to the next session of any lab.
NOWHERE = os.makedev(0, 1)


class SharedDisk:
    """One LUN as the node sees it. name: sdb, sdc, …"""

    def __init__(self, lun: DiscoveredLun, name: str, target: str, portal: str, loop: Loop) -> None:
        self.lun, self.name, self.loop = lun, name, loop
        self._links = link_names(lun, target, portal)
        self._made: dict[Path, str] = {}  # links, with where they point
        self._parts: dict[int, int] = {}

    @property
    def path(self) -> Path:
        return DEV / self.name

    def make(self) -> None:
        """Make device nodes and links, replacing any of the same names."""
        _make_node(self.path, self.loop.device)
        self._link("", self.name)
        self.make_partitions()

    def make_partitions(self) -> None:
        """Update the partitions' nodes and links to the partition table that the kernel has read."""
        there = self.loop.partitions()
        for number in set(self._parts) - set(there):
            self._unmake_partition(number)
        for number, device in there.items():
            if self._parts.get(number) != device:
                _make_node(DEV / f"{self.name}{number}", device)
                self._link(f"-part{number}", f"{self.name}{number}")
        self._parts = there

    def disable(self) -> None:
        """Point the nodes at no device, so that opening them fails (ENXIO).

        They are not removed: a program that writes to /dev/sdb would then create a plain file.
        """
        for name in [self.name, *(f"{self.name}{number}" for number in self._parts)]:
            _make_node(DEV / name, NOWHERE)
        self._parts = dict.fromkeys(self._parts, NOWHERE)

    def unmake(self) -> None:
        """Remove all nodes and links, except links that something else has replaced."""
        for number in list(self._parts):
            self._unmake_partition(number)
        for path in list(self._made):
            self._unlink(path)
        with contextlib.suppress(OSError):
            if self.path.stat().st_rdev in (self.loop.device, NOWHERE):
                self.path.unlink()

    def describe(self) -> dict[str, Any]:
        """The disk as it is in the session's state file, for labctl's probe and for clear()."""
        names = [name for name in self._links if name.startswith("by-id/wwn-")]
        return {
            "lun": self.lun.number,
            "name": self.name,
            "size": self.lun.size,
            "wwn": names[0][6:] if names else "",
            "serial": wwid(self.lun.identity) or self.lun.serial,
            "loop": f"loop{self.loop.number}",
            "partitions": sorted(self._parts),
            "links": sorted(str(path) for path in self._made),
        }

    def _link(self, suffix: str, to: str) -> None:
        for name in self._links:
            path = DEV / "disk" / f"{name}{suffix}"
            path.parent.mkdir(parents=True, exist_ok=True)
            new = path.with_name(f".{path.name}.{os.getpid()}")
            new.unlink(missing_ok=True)
            new.symlink_to(f"../../{to}")
            new.replace(path)
            self._made[path] = f"../../{to}"

    def _unlink(self, path: Path) -> None:
        target = self._made.pop(path)
        with contextlib.suppress(OSError):
            if str(path.readlink()) == target:
                path.unlink()

    def _unmake_partition(self, number: int) -> None:
        del self._parts[number]
        with contextlib.suppress(FileNotFoundError):
            (DEV / f"{self.name}{number}").unlink()
        for path in [path for path in self._made if path.name.endswith(f"-part{number}")]:
            self._unlink(path)


def link_names(lun: DiscoveredLun, target: str, portal: str) -> list[str]:
    """Names below /dev/disk of a LUN. portal: ADDR:PORT."""
    names = [f"by-path/ip-{portal}-iscsi-{target}-lun-{lun.number}"]
    identity = wwid(lun.identity)
    if identity:
        names.append(f"by-id/scsi-{identity}")
    if identity.startswith("3"):
        names.append(f"by-id/wwn-0x{identity[1:]}")
    return names


def clear(disks: list[dict[str, Any]]) -> None:
    """Remove what a killed session left behind. disks: from its state file."""
    for disk in disks:
        names = [disk["name"], *(f"{disk['name']}{number}" for number in disk.get("partitions", []))]
        for link in map(Path, disk.get("links", [])):
            with contextlib.suppress(OSError):
                if link.readlink().name in names:
                    link.unlink()
        for name in names:
            with contextlib.suppress(OSError):
                if stat.S_ISBLK((DEV / name).stat().st_mode):
                    (DEV / name).unlink()


def _make_node(path: Path, device: int) -> None:
    new = path.with_name(f".{path.name}.{os.getpid()}")
    new.unlink(missing_ok=True)
    os.mknod(new, stat.S_IFBLK | 0o660, device)
    os.chown(new, 0, DISK_GROUP)
    new.chmod(0o660)
    new.replace(path)
