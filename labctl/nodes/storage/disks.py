"""Manages the backing files of the shared disks, and the iSCSI target's configuration file, on the host."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

from labctl.base import files
from labctl.base.advice import restore_or_recreate
from labctl.base.errors import ActionFailed, HostLacks
from labctl.base.text import Joined, Text
from labctl.nodes.storage import saveconfig
from labctl.nodes.storage.base import CONFIG_NAME

if TYPE_CHECKING:
    from labctl.base.paths import LabPaths
    from labctl.labfile.model import LabSpec


def current(lab: LabSpec, paths: LabPaths, *, on_host: bool) -> bool:
    """Whether the target's stored configuration matches the lab. Raises ActionFailed for a damaged disk.

    on_host (here and in the other functions of this module): True if the disks are files in the lab's
    directory, False if they are inside the target's VM. See Driver.disks_on_host.
    """
    stored = files.read_object(paths.target / CONFIG_NAME)
    _require_intact(lab, paths, stored, on_host=on_host)
    return stored == saveconfig.document(lab)


def prepare(lab: LabSpec, paths: LabPaths, *, on_host: bool) -> None:
    """Create the sparse files of new disks, and write the target's configuration.

    The file of an existing disk is not recreated if it is missing or truncated, because that would hide the
    loss of its data. Raises ActionFailed in that case, and HostLacks if the host's disk is full.
    on_host: the disks are files in the lab's directory. Otherwise the target's VM creates them.
    """
    images = _backing_file_sizes(saveconfig.document(lab), paths) if on_host else {}
    _require_intact(lab, paths, files.read_object(paths.target / CONFIG_NAME), on_host=on_host)
    try:
        for folder in (paths.disks, paths.target):
            folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        for path, size in images.items():
            if not path.exists():
                # The file appears atomically, because one that is too short would count as damaged.
                with files.replacing(path, mode=0o600) as image:
                    image.truncate(size)
        text = json.dumps(saveconfig.document(lab), indent=2) + "\n"
        files.write(paths.target / CONFIG_NAME, text, mode=0o600)
    except OSError as error:
        raise HostLacks(
            Text("Cannot create the backing files of the shared disks."),
            details=str(error),
            fix=Text("free up disk space, then run labctl up"),
            code="host.disk_full",
        ) from None


@contextlib.contextmanager
def changing(lab: LabSpec, paths: LabPaths, *, on_host: bool) -> Iterator[None]:
    """Create new disks and write the target's configuration, for a block that applies it to the target.

    If the block fails, the previous configuration file is restored. The next `up` would otherwise assume that
    the target is up to date.
    """
    path = paths.target / CONFIG_NAME
    before = path.read_text(errors="replace") if path.exists() else ""
    prepare(lab, paths, on_host=on_host)
    try:
        yield
    except BaseException:  # Ctrl-C, too
        with contextlib.suppress(OSError):
            files.write(path, before, mode=0o600)
        raise


def leaving(lab: LabSpec, paths: LabPaths) -> list[str]:
    """Return the names of exported disks that the lab file no longer has. Their backing files are kept."""
    wanted = {entry["name"] for entry in saveconfig.document(lab)["storage_objects"]}
    exported = files.read_object(paths.target / CONFIG_NAME).get("storage_objects", ())
    return [entry["name"] for entry in exported if entry["name"] not in wanted]


def chap_changes(lab: LabSpec, paths: LabPaths) -> bool:
    """Whether the lab file has other CHAP credentials than the target's configuration."""
    stored = files.read_object(paths.target / CONFIG_NAME)
    return bool(stored) and _credentials(stored) != _credentials(saveconfig.document(lab))


def _credentials(configuration: dict[str, Any]) -> set[tuple[str, str]]:
    """Return the CHAP settings of all ACLs in a target's configuration, as (key, value) pairs."""
    found = set()
    for target in configuration.get("targets", ()):
        for group in target["tpgs"]:
            for acl in group["node_acls"]:
                found |= {(key, value) for key, value in acl.items() if key.startswith("chap_")}
    return found


def _backing_file_sizes(configuration: dict[str, Any], paths: LabPaths) -> dict[Path, int]:
    """Return the size in bytes of each disk's backing file, by its path on the host."""
    return {
        paths.disks / Path(entry["dev"]).name: int(entry["size"])
        for entry in configuration.get("storage_objects", ())
    }


def _require_intact(lab: LabSpec, paths: LabPaths, stored: dict[str, Any], *, on_host: bool) -> None:
    """Raise ActionFailed if a backing file is missing or truncated, or a disk's size has changed.

    stored: the target's configuration as last written, which lists the existing disks.
    on_host: the disks are files on the host. For disks in the target's VM, only the stored size is checked.
    """
    stored_sizes = _backing_file_sizes(stored, paths)
    problems = []
    for path, size in _backing_file_sizes(saveconfig.document(lab), paths).items():
        stored_size = stored_sizes.get(path)
        is_new_disk = stored_size is None
        if on_host and not is_new_disk and not path.exists():
            problems.append(Text("{path} is missing", path=path))
        elif on_host and path.exists() and path.stat().st_size < size:
            found = path.stat().st_size
            problems.append(
                Text(
                    "{path} has {found} bytes instead of {size}: the file was truncated, or the disk size"
                    " was increased in the lab file",
                    path=path,
                    found=found,
                    size=size,
                )
            )
        elif not is_new_disk and stored_size != size:
            shown = path if on_host else path.name
            problems.append(
                Text(
                    "{path} was created with {had} bytes, but the lab file now specifies {size}",
                    path=shown,
                    had=stored_size,
                    size=size,
                )
            )
    if problems:
        raise ActionFailed(
            Text("The iSCSI target cannot provide {count} of the shared disks.", count=len(problems)),
            details=Joined("\n", problems),
            fix=Text(
                "if you have changed a disk's size, undo that; otherwise {advice}",
                advice=restore_or_recreate(lab.name),
            ),
            code="storage.disk_damaged",
        )
