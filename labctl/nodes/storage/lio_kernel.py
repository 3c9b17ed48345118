"""Reads and changes the kernel's iSCSI sessions (sysfs) and targets (configfs).

Tests pass an ordinary directory as `sys`. The attributes are defined in Linux's
drivers/scsi/scsi_transport_iscsi.c and drivers/target/iscsi/iscsi_target_configfs.c.
"""

from __future__ import annotations

import contextlib
import errno
import re
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from labctl.base import files
from labctl.base.errors import ActionFailed
from labctl.base.text import Text

SYS = Path("/sys")
CONFIGFS = Path("kernel/config/target")
# A disk's name as sysfs has it: NAA, of 16 or 8 bytes (SPC-5).
NAA_WWID = re.compile(r"naa\.([0-9a-f]{32}|[0-9a-f]{16})")


@dataclass(frozen=True)
class BlockDevice:
    """A SCSI disk or a partition of it, as the host's kernel calls it; number is (major, minor)."""

    kernel_name: str
    number: tuple[int, int]
    partition: int = 0


@dataclass(frozen=True)
class SessionLun:
    """One LUN of a session. size in bytes; naa: the hex digits of its NAA name (VPD page 0x83), or ""."""

    lun: int
    disk: BlockDevice
    partitions: tuple[BlockDevice, ...]
    size: int
    naa: str
    serial: str
    state: str


@dataclass(frozen=True)
class IscsiSession:
    """An initiator's session; sid is the kernel's number, state LOGGED_IN, FAILED or FREE."""

    sid: int
    iface: str
    initiator: str
    target: str
    state: str
    luns: tuple[SessionLun, ...]


def sessions(sys: Path = SYS) -> list[IscsiSession]:
    """Read all iSCSI sessions of this kernel from sysfs, and return them sorted by number."""
    found = []
    for entry in _entries(sys / "class/iscsi_session"):
        # A session may end while it is being read.
        with contextlib.suppress(OSError):
            found.append(
                IscsiSession(
                    sid=int(entry.name.removeprefix("session")),
                    iface=files.read(entry / "ifacename"),
                    initiator=files.read(entry / "initiatorname"),
                    target=files.read(entry / "targetname"),
                    state=files.read(entry / "state"),
                    luns=tuple(_luns(entry)),
                )
            )
    return sorted(found, key=lambda session: session.sid)


def _luns(session: Path) -> Iterator[SessionLun]:
    """Yield the LUNs below a session's directory in sysfs that the kernel has recognised as disks."""
    for device in _devices(session):
        block_folders = _entries(device / "block")
        if not block_folders:  # the kernel has not probed this LUN yet, or it is not a disk
            continue
        disk = _block(block_folders[0])
        partitions = [
            _block(entry, int(files.read(entry / "partition")))
            for entry in _entries(block_folders[0])
            if (entry / "partition").is_file()
        ]
        wwid = NAA_WWID.fullmatch(files.read(device / "wwid"))
        yield SessionLun(
            lun=int(device.name.rpartition(":")[2]),
            disk=disk,
            partitions=tuple(sorted(partitions, key=lambda part: part.partition)),
            size=int(files.read(block_folders[0] / "size") or 0) * 512,  # sysfs counts 512-byte sectors
            naa=wwid[1] if wwid else "",
            serial=_serial(device / "vpd_pg80"),
            state=files.read(device / "state"),
        )


def _devices(session: Path) -> list[Path]:
    """Return the directories of a session's SCSI devices, which are named HOST:CHANNEL:TARGET:LUN."""
    devices = []
    for target in _entries(session / "device"):
        if target.name.startswith("target"):
            devices += [entry for entry in _entries(target) if re.fullmatch(r"\d+:\d+:\d+:\d+", entry.name)]
    return devices


def _block(entry: Path, partition: int = 0) -> BlockDevice:
    major, _, minor = files.read(entry / "dev").partition(":")
    return BlockDevice(entry.name, (int(major), int(minor)), partition)


def _serial(page: Path) -> str:
    """The unit serial number from VPD page 0x80: after a header of four bytes (SPC-5, 7.7.20)."""
    with contextlib.suppress(OSError):
        return page.read_bytes()[4:].decode("ascii", errors="replace").strip("\0 ")
    return ""


def set_offline(session: IscsiSession, sys: Path = SYS) -> None:
    """Make the kernel refuse all further I/O on the session's disks.

    Queued requests fail, and dirty pages can no longer be written. Raises ActionFailed if a disk is not
    offline afterwards.
    """
    for lun in session.luns:
        state = sys / "class/block" / lun.disk.kernel_name / "device/state"
        if not state.exists():
            continue
        problem = ""
        try:
            state.write_text("offline\n")
        except OSError as error:
            problem = error.strerror or str(error)
        now = files.read(state)
        # The resulting state decides, not the write: a disk that is gone or being removed takes no I/O
        # either.
        if now and now not in ("offline", "transport-offline", "cancel", "deleted"):
            raise ActionFailed(
                Text(
                    "Cannot set disk {disk} of iSCSI session {session} offline.",
                    disk=lun.disk.kernel_name,
                    session=session.iface,
                ),
                details=Text("the disk's state is {now}; {problem}", now=now, problem=problem),
                code="storage.disconnect_unconfirmed",
            )


def set_recovery_timeout(session: IscsiSession, seconds: int, sys: Path = SYS) -> None:
    """Set how long the session's I/O waits when it next loses its connection. Raises OSError.

    A session that has already lost it keeps its value, because the kernel answers EBUSY.
    """
    try:
        (sys / f"class/iscsi_session/session{session.sid}/recovery_tmo").write_text(f"{seconds}\n")
    except OSError as error:
        if error.errno not in (errno.EBUSY, errno.ENOENT):  # ENOENT: the session has ended
            raise


# -- the target, in configfs ---------------------------------------------------------------


def target_folder(target: str, sys: Path = SYS) -> Path:
    return sys / CONFIGFS / "iscsi" / target


def acl_in_use(target: str, initiator: str, sys: Path = SYS) -> bool:
    """Whether the target has a session of this initiator. Without one, none of its commands is pending."""
    for group in _portal_groups(target, sys):
        info = files.read(group / "acls" / initiator / "info")
        if info and not info.startswith("No active iSCSI Session"):
            return True
    return False


def is_serving(target: str, sys: Path = SYS) -> bool:
    """Whether the target exists and is enabled."""
    groups = _portal_groups(target, sys)
    return bool(groups) and all(files.read(group / "enable") == "1" for group in groups)


def set_serving(target: str, sys: Path = SYS, *, enabled: bool) -> None:
    """Enable or disable the target; disabling it closes all its connections. Raises OSError."""
    for group in _portal_groups(target, sys):
        if files.read(group / "enable") != str(int(enabled)):
            (group / "enable").write_text(f"{int(enabled)}\n")


def portal_folder(target: str, address: str, port: int, sys: Path = SYS) -> Path:
    """Return the portal's directory. Creating it opens a socket in the creator's network namespace."""
    return target_folder(target, sys) / "tpgt_1/np" / f"{address}:{port}"


def deny(target: str, initiator: str, sys: Path = SYS) -> None:
    """Remove the initiator's ACL: the kernel ends its session, and waits until its commands are over.

    The initiator's persistent reservations go with it.  Raises OSError.
    """
    for group in _portal_groups(target, sys):
        acl = group / "acls" / initiator
        # An ACL can be removed only after its mapped LUNs, and those only after their links.
        luns = [lun for lun in _entries(acl) if lun.name.startswith("lun_")]
        for lun in luns:
            for link in _links(lun):
                link.unlink()
            lun.rmdir()
        if acl.is_dir():
            acl.rmdir()


def has_acl(target: str, initiator: str, sys: Path = SYS) -> bool:
    return any((group / "acls" / initiator).is_dir() for group in _portal_groups(target, sys))


def unit_serial(store: Path) -> str:
    """Return a storage object's serial number, from its line "T10 VPD Unit Serial Number: …"."""
    return files.read(store / "wwn/vpd_unit_serial").partition(": ")[2].strip()


def remove_target(target: str, sys: Path = SYS) -> list[str]:
    """Remove an iSCSI target from configfs, which ends its sessions. Returns an error for each leftover.

    The kernel requires that each object is removed before those that it refers to.
    """
    folder = target_folder(target, sys)
    to_remove: list[Path] = []
    for group in _portal_groups(target, sys):
        # Disabling the portal group closes its connections.
        if (group / "enable").exists():
            with contextlib.suppress(OSError):
                (group / "enable").write_text("0\n")
        for acl in _entries(group / "acls"):
            for lun in _entries(acl):
                if lun.name.startswith("lun_"):
                    to_remove += [*_links(lun), lun]
            to_remove.append(acl)
        for lun in _entries(group / "lun"):
            to_remove += [*_links(lun), lun]
        portals = _entries(group / "np")
        to_remove += [*portals, group]
    if folder.is_dir():
        to_remove.append(folder)
    return _remove_all(to_remove)


def remove_stores(serials: Collection[str], sys: Path = SYS) -> list[str]:
    """Remove the disks (LIO's storage objects) with these serial numbers. Returns the error messages.

    A backend directory in configfs is removed with its last disk.
    """
    problems: list[str] = []
    for backend in _entries(sys / CONFIGFS / "core"):
        stores = [store for store in _entries(backend) if unit_serial(store) in serials]
        problems += _remove_all(stores)
        if stores and not any(entry.is_dir() for entry in _entries(backend)):
            problems += _remove_all([backend])
    return problems


def has_fabric(sys: Path = SYS) -> bool:
    """Whether configfs has the directory of iSCSI targets, which keeps their kernel module in use."""
    return (sys / CONFIGFS / "iscsi").is_dir()


def remove_fabric(sys: Path = SYS) -> list[str]:
    """Remove the directory of iSCSI targets unless there are other targets in it."""
    folder = sys / CONFIGFS / "iscsi"
    has_targets = any(entry.name.startswith(("iqn.", "eui.", "naa.")) for entry in _entries(folder))
    if not has_fabric(sys) or has_targets:
        return []
    return _remove_all([folder])


def _remove_all(paths: Iterable[Path]) -> list[str]:
    """Remove these links and directories in order. Returns an error message for each failure."""
    problems = []
    for path in paths:
        try:
            if path.is_symlink():
                path.unlink()
            else:
                path.rmdir()
        except FileNotFoundError:
            continue
        except OSError as error:
            problems.append(f"{path}: {error.strerror}")
    return problems


def _portal_groups(target: str, sys: Path) -> list[Path]:
    """Return the directories of the target's portal groups."""
    return [entry for entry in _entries(target_folder(target, sys)) if entry.name.startswith("tpgt_")]


def _links(folder: Path) -> list[Path]:
    return [entry for entry in _entries(folder) if entry.is_symlink()]


def _entries(folder: Path) -> list[Path]:
    try:
        return sorted(folder.iterdir())
    except OSError:
        return []
