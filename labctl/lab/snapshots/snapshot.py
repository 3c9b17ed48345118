"""Snapshots of a whole lab: all nodes' file systems, the cluster's configuration, disks and target.

What a snapshot is, which there are, and how one goes. capture.py makes them, restore.py
brings them back.
"""

from __future__ import annotations

import datetime as dt
import json
import re
from collections.abc import Mapping
from dataclasses import asdict, dataclass
from pathlib import Path

import labctl
from labctl.errors import BadFile, UsageError, did_you_mean
from labctl.lab import lock
from labctl.lab.snapshots import copying, swap
from labctl.paths import LabPaths
from labctl.text import ProgressCallback, Text

FORMAT = 1  # raised whenever older snapshots cannot be restored any more
NAME = re.compile(r"[a-z0-9][a-z0-9._-]{0,62}")
META, TREE = "meta.json", "tree"


@dataclass(frozen=True)
class Snapshot:
    """One snapshot, as its meta.json says.

    created: UTC, ISO 8601.  image: of the lab's record; images: of its machines.  nodes: name to the
    hash of the description that its machine was made from, "" when it had none.  until, storage: as in
    the lab's record.  size: bytes on disk, with memory; bytes and entries: of the tree, to see that it is
    whole.
    memory: bytes of what virtual machines held, 0 when they boot at a restore.
    frozen: seconds that the lab stood still.
    """

    name: str
    lab: str
    created: str
    family: str
    image: str
    images: tuple[str, ...]
    nodes: Mapping[str, str]
    until: str
    storage: str
    quorate: bool
    names: tuple[str, ...]
    size: int
    bytes: int
    entries: int
    note: str = ""
    memory: int = 0
    frozen: float = 0.0
    version: str = labctl.__version__
    format: int = FORMAT

    @property
    def age(self) -> float:
        """Seconds since it was made."""
        return (dt.datetime.now(dt.UTC) - dt.datetime.fromisoformat(self.created)).total_seconds()

    def document(self) -> dict[str, object]:
        """For --json."""
        hidden = ("names", "bytes", "entries", "images")
        return {key: value for key, value in asdict(self).items() if key not in hidden}


# What labctl notes of the snapshots that it takes itself, as meta.json has it.
BY_UP = Text("made by labctl up")
BY_COURSE = Text("made by labctl exercise")
NOTES = (BY_UP, BY_COURSE, Text("the lab before the course"), Text("the start of {exercise}"))


def folder(paths: LabPaths, name: str) -> Path:
    return paths.snapshots / name


def names(paths: LabPaths) -> list[str]:
    """Every snapshot of the lab, sorted; what is half made or half removed does not count."""
    if not paths.snapshots.is_dir():
        return []
    return sorted(path.name for path in paths.snapshots.iterdir() if not path.name.startswith("."))


def load(paths: LabPaths, name: str) -> Snapshot:
    """One snapshot. Raises UsageError when there is none, BadFile when it is damaged or of another format."""
    path = require(paths, name) / META
    away = f"labctl snapshot delete {name} --lab {paths.lab}"
    try:
        raw = json.loads(path.read_text())
        if raw["format"] != FORMAT:
            raise BadFile(
                Text(
                    "Snapshot {name} was made by labctl {version}.",
                    name=name,
                    version=raw.get("version", "of an unknown version"),
                ),
                details=Text(
                    "This labctl ({version}) cannot restore the snapshots of that version.",
                    version=labctl.__version__,
                ),
                fix=away,
            )
        raw["images"], raw["names"] = tuple(raw["images"]), tuple(raw["names"])
        return Snapshot(**raw)
    except (OSError, ValueError, TypeError, KeyError) as error:
        raise BadFile(
            Text("Snapshot {name} is damaged.", name=name), details=f"{path}: {error!r}", fix=away
        ) from None


def require(paths: LabPaths, name: str) -> Path:
    """The folder of a snapshot that is there. Raises UsageError, naming the nearest."""
    known = names(paths)
    if name not in known:
        raise UsageError(
            Text(
                "Lab {lab} has no snapshot {name!r}{nearest}.",
                lab=paths.lab,
                name=name,
                nearest=did_you_mean(name, known),
            ),
            details=Text("There are: {names}", names=", ".join(known))
            if known
            else Text("It has none at all."),
            fix=f"labctl snapshot list --lab {paths.lab}",
        )
    return folder(paths, name)


def new_name(paths: LabPaths, wanted: str | None) -> str:
    """The name for a new snapshot, of today's date when none is wanted. Raises UsageError."""
    name = wanted if wanted is not None else f"{dt.datetime.now().astimezone():%Y-%m-%d-%H%M%S}"
    if not NAME.fullmatch(name):
        raise UsageError(
            Text("{name!r} is not a snapshot's name.", name=name),
            details=Text(
                "Lower-case letters, digits, dots, dashes and underscores; a letter or digit first; 63 at"
                " most."
            ),
            fix="labctl snapshot create before-the-exercise",
        )
    if name in names(paths):
        raise UsageError(
            Text("Lab {lab} has a snapshot {name!r} already.", lab=paths.lab, name=name),
            fix=Text(
                "choose another name, or: labctl snapshot delete {name} --lab {lab}",
                name=name,
                lab=paths.lab,
            ),
        )
    return name


def delete(paths: LabPaths, selected: list[str], *, say: ProgressCallback, lock_timeout: float = 0.0) -> None:
    """Remove snapshots: all of them, or none when one is unknown. Raises UsageError, Busy."""
    what = f"labctl snapshot delete --lab {paths.lab}"
    with lock.held(paths.lab, what, lock_timeout=lock_timeout, on_wait=say):
        for name in selected:
            require(paths, name)
            if swap.source(paths) == name:
                raise UsageError(
                    Text(
                        "The lab is being brought back to snapshot {name}, which was not finished.", name=name
                    ),
                    fix=f"labctl up --lab {paths.lab}",
                )
        for name in dict.fromkeys(selected):
            say(Text("removing snapshot {name}", name=name))
            folder(paths, name).rename(paths.snapshots / f".{name}.deleted")
        remove_incomplete(paths)


def remove_incomplete(paths: LabPaths) -> None:
    """Remove what killed calls left. The caller must hold the lab's lock."""
    if paths.snapshots.is_dir():
        for path in paths.snapshots.iterdir():
            if path.name.startswith("."):
                copying.remove_tree(path)
