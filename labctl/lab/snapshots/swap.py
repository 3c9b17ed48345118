"""Put another content into a lab's folder, so that a kill at any point is finished by the next call.

.restore/tree holds the new content.  .restore/marker says that it is whole and which entries it has;
from then on there is no way back, only on: finish_interrupted().  Where there is no room for both, the marker
comes first and names the snapshot that the content is still to be copied from, once the old one is gone.
"""

from __future__ import annotations

import json
import time
from collections.abc import Collection, Sequence
from pathlib import Path

from labctl import files
from labctl.errors import ActionFailed, is_full
from labctl.lab.down import end_processes
from labctl.lab.snapshots import copying
from labctl.lab.snapshots.copying import remove_tree
from labctl.paths import LabPaths
from labctl.text import Text

# What belongs to the running lab, to its past, or to this module: in no snapshot, and never replaced.
EXCLUDED = frozenset(
    {"log", "podman.sock", "libvirt-sock", "libvirt-sock-ro", "libvirt-admin-sock", "virtqemud-sock",
     "virtqemud-sock-ro", "virtqemud-admin-sock", "ready.json", "snapshots", "held.json",
     "restored.json", ".restore", "libvirt-uri", "wires", "remote", "faults",
     "faults.sock"}
)  # fmt: skip
# Of the old content: what tells every command which lab this is. It stays until the new one is there.
IDENTITY_FILES = frozenset({"lab.json", "machines.json"})


def content(paths: LabPaths) -> list[str]:
    """The entries of the lab's folder that make up the lab, sorted."""
    return sorted(path.name for path in paths.root.iterdir() if path.name not in EXCLUDED)


def prepare(paths: LabPaths) -> Path:
    """An empty folder for the new content."""
    remove_tree(_folder(paths))
    tree = _folder(paths) / "tree"
    for folder in (_folder(paths), tree):
        folder.mkdir(mode=0o700)
    return tree


def abort(paths: LabPaths) -> None:
    """Throw the new content away; the lab is as it was."""
    if not _marker(paths).exists():
        remove_tree(_folder(paths))


def commit(paths: LabPaths, names: Sequence[str], snapshot: str = "") -> None:
    """The new content is whole, and has these entries: end the lab's processes and put it in place.

    snapshot: the one that it is a copy of.
    """
    _mark(paths, names, snapshot, whole=True)
    finish_interrupted(paths)


def commit_in_place(paths: LabPaths, names: Sequence[str], snapshot: str) -> None:
    """End the lab's processes, remove its content, and copy the snapshot's in its place.

    Raises HostLacks when there is still no room; then a later call finishes it.
    """
    remove_tree(_folder(paths))
    try:
        _mark(paths, names, snapshot, whole=False)
    except OSError as error:
        if not is_full(error):
            raise
        # Not even for the marker. A kill from here to there leaves the lab empty, and its snapshots whole.
        end_processes(paths)
        _empty(paths)
        _mark(paths, names, snapshot, whole=False)
    finish_interrupted(paths)


def clear(paths: LabPaths, kept: Sequence[str]) -> None:
    """End the lab's processes and remove its content, but for these entries, which stay where they are.

    On a full disk, too: nothing is written before there is room for it.
    """
    try:
        _mark(paths, kept, "", whole=True)
        finish_interrupted(paths)
    except OSError as error:
        if not is_full(error):
            raise
        # As in commit_without_room(): until the marker is there, a kill leaves less of what is to go.
        end_processes(paths)
        remove_tree(_folder(paths) / "old")
        _empty(paths, kept)
        _mark(paths, kept, "", whole=True)
        finish_interrupted(paths)


def source(paths: LabPaths) -> str:
    """The snapshot that a killed restore is still to copy from; "" for none."""
    try:
        wanted = json.loads(_marker(paths).read_text())
    except FileNotFoundError:
        return ""
    return "" if wanted["whole"] else str(wanted["snapshot"])


def last(paths: LabPaths) -> tuple[str, float]:
    """The snapshot that the lab was last brought back to, and the seconds since; ("", 0.0) for none."""
    try:
        found = json.loads(_stamp(paths).read_text())
        return str(found["snapshot"]), time.time() - float(found["at"])
    except (OSError, ValueError, TypeError, KeyError):
        return "", 0.0


def finish_interrupted(paths: LabPaths) -> bool:
    """Finish what a killed restore had begun. True when its content is now the lab's, which is off.

    The caller must hold the lab's lock. What was not whole yet is removed.
    """
    try:
        wanted = json.loads(_marker(paths).read_text())
    except FileNotFoundError:
        remove_tree(_folder(paths))
        return False
    names, snapshot = frozenset(wanted["names"]), str(wanted["snapshot"])
    end_processes(paths)
    if not wanted["whole"]:
        _copy(paths, names, snapshot)
        _mark(paths, names, snapshot, whole=True)
    old, tree = _folder(paths) / "old", _folder(paths) / "tree"
    old.mkdir(exist_ok=True)
    for name in [*content(paths), *sorted(names)]:
        here = paths.root / name
        if name in names and not _exists(tree / name):
            continue  # the new one is in its place, or it was to stay
        if _exists(here):
            here.rename(old / name)
        if name in names:
            (tree / name).rename(here)
    _stamp(paths).write_text(json.dumps({"snapshot": snapshot, "at": time.time()}))
    _marker(paths).unlink()
    remove_tree(_folder(paths))
    return True


def _mark(paths: LabPaths, names: Collection[str], snapshot: str, *, whole: bool) -> None:
    """whole: the new content is all there; else it is still to be copied from the snapshot."""
    _folder(paths).mkdir(mode=0o700, exist_ok=True)
    files.write(_marker(paths), json.dumps({"names": sorted(names), "snapshot": snapshot, "whole": whole}))


def _copy(paths: LabPaths, names: Collection[str], snapshot: str) -> None:
    """The old content goes, and the snapshot's comes; again and again."""
    lab, origin, tree = paths.lab, paths.snapshots / snapshot / "tree", _folder(paths) / "tree"
    if not origin.is_dir():
        raise ActionFailed(
            Text(
                "Lab {lab} was to be brought back to snapshot {name}, which is not there any more.",
                lab=lab,
                name=snapshot,
            ),
            fix=f"labctl down --lab {lab} && labctl up --lab {lab}",
        )
    _empty(paths)
    remove_tree(tree)
    tree.mkdir(mode=0o700)
    with copying.on_disk_full(
        Text(
            "There was no room left to bring lab {lab} back to snapshot {name}; it is off.",
            lab=lab,
            name=snapshot,
        ),
        Text("The snapshot is whole, and the next call continues from here."),
        Text("free some room on the host, then: labctl up --lab {lab}", lab=lab),
    ):
        try:
            copying.copy_all(origin, sorted(names), tree)
        except OSError:
            remove_tree(tree)
            raise


def _empty(paths: LabPaths, kept: Collection[str] = ()) -> None:
    for name in content(paths):
        if name not in IDENTITY_FILES and name not in kept:
            copying.remove(paths.root / name)


def _stamp(paths: LabPaths) -> Path:
    return paths.root / "restored.json"


def _folder(paths: LabPaths) -> Path:
    return paths.root / ".restore"


def _marker(paths: LabPaths) -> Path:
    return _folder(paths) / "marker"


def _exists(path: Path) -> bool:
    return path.exists() or path.is_symlink()
