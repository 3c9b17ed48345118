"""Storage objects: the files, block devices and memory behind a target's LUNs."""

from __future__ import annotations

import os
import re
import stat
import uuid
from pathlib import Path
from typing import Any

from labctl.guest.targetcli.view import CONFIG, Entry, ObjectView, RTSLibError

BLOCK_SIZE = 512


class StorageObject(ObjectView):
    """A storage object. tgtd cannot change its attributes, so they are read-only."""

    version = "(tgtd, in user space)"
    alua_tpgs = ()
    nullio = False

    def __init__(self, entry: Entry) -> None:
        super().__init__(entry)
        self.name, self.plugin = str(entry["name"]), str(entry["plugin"])
        self.place = f"/backstores/{self.plugin}/{self.name}"  # as LUNs name it
        self.size = int(entry.get("size", 0))
        self.udev_path = str(entry.get("dev", ""))
        self.write_back, self.readonly = bool(entry.get("write_back")), bool(entry.get("readonly"))

    @property
    def status(self) -> str:
        if self.udev_path and not Path(self.udev_path).exists():
            return "MISSING"
        luns = [lun for target in CONFIG["targets"] for group in target["tpgs"] for lun in group["luns"]]
        return "activated" if any(lun["storage_object"] == self.place for lun in luns) else "deactivated"

    def list_attributes(self, writable: bool | None = None) -> list[str]:
        return [] if writable else sorted(self.entry.get("attributes", ()))

    def get_attribute(self, name: str) -> str:
        return str(self.entry["attributes"][name])

    def delete(self, save: bool = False) -> None:
        """Remove it with the LUNs that use it; its file stays."""
        if save:
            raise RTSLibError("save=true is not available here; use: saveconfig")
        CONFIG["storage_objects"].remove(self.entry)
        for target in CONFIG["targets"]:
            for group in target["tpgs"]:
                gone = {lun["index"] for lun in group["luns"] if lun["storage_object"] == self.place}
                drop_luns(group, gone)


def every() -> list[StorageObject]:
    return [StorageObject(entry) for entry in CONFIG["storage_objects"]]


def drop_luns(group: Entry, gone: set[int]) -> None:
    """Take LUNs out of a portal group, with their mappings."""
    group["luns"] = [lun for lun in group["luns"] if lun["index"] not in gone]
    for acl in group["node_acls"]:
        acl["mapped_luns"] = [lun for lun in acl["mapped_luns"] if lun["tpg_lun"] not in gone]


# -- making one: the functions that targetcli calls, with its parameters --------------------------


def fileio(
    name: str, dev: str, size: int | None = None, write_back: bool = False, wwn: str | None = None
) -> StorageObject:
    """From a file that exists, or from a block device."""
    path = os.path.abspath(dev)  # noqa: PTH100  resolve() would replace a link such as /dev/disk/by-id/…
    if block_type(path) is not None:
        _claim(path)
        size = _length(path)
    return _made("fileio", name, wwn, size or 0, dev=path, write_back=write_back, aio=False)


def block(name: str, dev: str, readonly: bool = False, wwn: str | None = None) -> StorageObject:
    if block_type(dev) is None:
        raise RTSLibError(f"Device {dev} is not a TYPE_DISK block device")
    _claim(dev)
    return _made("block", name, wwn, _length(dev), dev=dev, write_back=True, readonly=readonly)


def ramdisk(name: str, size: int, nullio: bool = False, wwn: str | None = None) -> StorageObject:
    """Its content is lost when it is deleted, and at a reboot."""
    if nullio:
        raise RTSLibError("nullio is not available here: tgtd's null store has no size")
    return _made("ramdisk", name, wwn, size)


def pscsi(name: str, dev: str) -> StorageObject:
    raise RTSLibError(f"pscsi is not available here: this node's kernel has no SCSI device to pass {dev} "
                      f"through; use: /backstores/block create {name} {dev}")  # fmt: skip


def from_path(path: str) -> StorageObject:
    """For `luns/ create PATH`: one with the file's name."""
    name = Path(path).name
    if block_type(path) is not None:
        return block(name, path)
    if not Path(path).is_file():
        raise RTSLibError(f"{path} is neither a file nor a block device")
    return fileio(name, path, _length(path), write_back=True)


def make_file(path: str, size: int, sparse: bool = True) -> None:
    """A new file for fileio. Raises RTSLibError, and leaves no half-made file."""
    try:
        with Path(path).open("xb") as file:
            try:
                (os.ftruncate if sparse else _allocate)(file.fileno(), size)
            except (OSError, OverflowError):
                Path(path).unlink()
                raise RTSLibError(f"Could not expand file to {size} bytes") from None
    except OSError as error:
        raise RTSLibError(f"Could not open {path}: {error.strerror}") from None


def block_type(path: str) -> int | None:
    """0, SCSI's type of a disk, for a block device; None for anything else."""
    try:
        return 0 if stat.S_ISBLK(Path(path).stat().st_mode) else None
    except OSError:
        return None


def _allocate(number: int, size: int) -> None:
    os.posix_fallocate(number, 0, size)


def _length(path: str) -> int:
    with Path(path).open("rb") as file:
        return file.seek(0, os.SEEK_END)


def _claim(dev: str) -> None:
    """Refuse a device that is mounted or held by something else: open(2) with O_EXCL fails for these."""
    try:
        os.close(os.open(dev, os.O_RDWR | os.O_EXCL))
    except OSError as error:
        raise RTSLibError(f"Cannot configure StorageObject because device {dev} is already in use"
                          f" ({error.strerror})") from None  # fmt: skip


def _made(plugin: str, name: str, wwn: str | None, size: int, **about: Any) -> StorageObject:
    if not re.fullmatch(r"[^/\s,]+", name):
        raise RTSLibError("A storage object's name cannot contain  /, newline or spaces/tabs")
    serial = wwn or str(uuid.uuid4())
    if not re.fullmatch(r"[0-9A-Za-z-]{1,36}", serial):
        raise RTSLibError(f"wwn {wwn} is not 1 to 36 letters, digits and hyphens")
    for known in every():
        if (known.plugin, known.name) == (plugin, name):
            raise RTSLibError(f"Storage object {plugin}/{name} exists")
        if known.entry["wwn"] == serial:
            raise RTSLibError(f"wwn {serial} belongs to storage object {known.plugin}/{known.name}")
    if size < BLOCK_SIZE:
        raise RTSLibError(f"a disk has at least {BLOCK_SIZE} bytes, not {size}")
    attributes = {"block_size": BLOCK_SIZE, "emulate_write_cache": int(about.get("write_back", True))}
    entry = {"name": name, "plugin": plugin, "wwn": serial, "size": size, "attributes": attributes,
             "alua_tpgs": [], **about}  # fmt: skip
    CONFIG["storage_objects"].append(entry)
    return StorageObject(entry)
