"""Turns a directory with a lab's files into a snapshot. The caller must hold the lab's lock."""

from __future__ import annotations

import contextlib
import datetime as dt
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from pathlib import Path

from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.lab import resolved
from labctl.lab.record import FILE as RECORD_FILE
from labctl.lab.resolved import ResolvedLab
from labctl.lab.snapshots import copying, memory
from labctl.lab.snapshots.snapshot import META, META_FILE, TREE, Snapshot, folder
from labctl.nodes.engine.base import ObservedMachine


@dataclass(frozen=True)
class StateDuringCopy:
    """The lab's state during the copy. frozen: how many seconds it was frozen."""

    machines: Mapping[str, ObservedMachine] = field(default_factory=dict)
    quorate: bool = False
    frozen: float = 0.0


def write_metadata(
    record: ResolvedLab, partial: Path, name: str, note: str, observed: StateDuringCopy, *, created: str = ""
) -> Snapshot:
    """Write and return the metadata (meta.json) of `partial`, a directory about to become a snapshot.

    observed: the lab's machines, quorum and pause during the copy.  created: defaults to now.
    """
    lab, tree = record.lab, partial / TREE
    entry_names = sorted(path.name for path in tree.iterdir())
    used = copying.usage(tree, entry_names)
    memory_bytes = memory.size(partial / memory.MEMORY)
    # By these hashes of the nodes' definitions, a restore can tell whether the lab has changed since.
    hashes = {node: machine.spec_hash for node, machine in observed.machines.items()}
    # A lab that is off reports no machines, so only its node image is known.
    images = {machine.image for machine in observed.machines.values()} or {record.image}
    metadata = Snapshot(
        name=name,
        lab=lab.name,
        created=created or dt.datetime.now(dt.UTC).isoformat(timespec="seconds"),
        family=lab.family,
        image=record.image,
        images=tuple(sorted(images)),
        nodes={node.name: hashes.get(node.name, "") for node in lab.nodes},
        until=record.until,
        storage=lab.storage.driver,
        quorate=observed.quorate,
        names=tuple(entry_names),
        size=used.disk + memory_bytes,
        memory=memory_bytes,
        bytes=used.size,  # `bytes` and `entries` let a restore detect a damaged copy
        entries=used.entries,
        note=note,
        frozen=round(observed.frozen, 3),
    )
    META_FILE.write(partial / META, asdict(metadata))
    return metadata


def adopt(paths: LabPaths, directory: Path, name: str, note: str, *, created: str = "") -> None:
    """Rename a directory to the snapshot `name`. Its TREE has the files that a swap has moved out of the lab.

    Nothing is copied. This can be repeated after an interruption. Raises OSError.
    """
    record = _usable_record(paths, directory / TREE)
    write_metadata(record, directory, name, note, StateDuringCopy(), created=created)
    paths.snapshots.mkdir(mode=0o700, exist_ok=True)
    directory.rename(folder(paths, name))


def _usable_record(paths: LabPaths, tree: Path) -> ResolvedLab:
    """Return the tree's lab.json. If that is missing or unreadable, the tree gets the lab's current one.

    A damaged lab.json is a reason for a restore, and must not make the nodes' files unreachable.
    """
    with contextlib.suppress(LabError):
        if record := resolved.load(paths, tree):
            return record
    file, record = tree / paths.record.name, resolved.known(paths)
    with contextlib.suppress(FileNotFoundError):
        file.rename(tree.parent / f"{file.name}.unreadable")
    RECORD_FILE.write(file, record.model_dump(mode="json"))
    return record
