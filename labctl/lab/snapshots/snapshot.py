"""Snapshot metadata, and the listing, naming and deletion of snapshots."""

from __future__ import annotations

import contextlib
import datetime as dt
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import labctl
from labctl.base.errors import BadFile, LabError, UsageError, did_you_mean, raise_if_unreadable
from labctl.base.paths import LabPaths
from labctl.base.stored_file import DamagedFile, NewerFile, StoredFile
from labctl.base.text import ProgressCallback, Text, recognised
from labctl.lab import lock
from labctl.lab.snapshots import copying

FORMAT = 1  # increase it if older snapshots can no longer be restored
NAME = re.compile(r"[a-z0-9][a-z0-9._-]{0,62}")
META, TREE = "meta.json", "tree"


@dataclass(frozen=True)
class Snapshot:
    """The content of a snapshot's meta.json.

    created: UTC, ISO 8601.
    image, until, storage: as in the lab's record.
    images: the images of its machines.
    nodes: the hash of each node's definition; "" if its machine did not exist.
    size: allocated bytes, including saved memory.
    bytes, entries: the size of the tree, to detect damage.
    memory: bytes of saved VM memory; 0 if a restore boots the VMs.
    frozen: seconds for which the lab was paused.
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
    def age(self) -> int:
        """Seconds since the snapshot was created."""
        return round((dt.datetime.now(dt.UTC) - dt.datetime.fromisoformat(self.created)).total_seconds())


def _parse_metadata(document: dict[str, Any]) -> Snapshot:
    document["images"], document["names"] = tuple(document["images"]), tuple(document["names"])
    return Snapshot(**document)


META_FILE = StoredFile(_parse_metadata, newest=FORMAT)

# The notes of automatic snapshots. They are stored in meta.json and compared, so they must not be reworded.
BY_UP = Text("made by labctl up")
BY_COURSE = Text("made by labctl exercise")
BEFORE_UP = Text("the lab before labctl up changed it")
BEFORE_DRILL = Text("the lab before labctl drill all")
BEFORE_RESTORE = Text("the lab before a restore")
BETWEEN_RESTORES = Text("the lab between two restores in a row")
WORK_ON_EXERCISE, WORK_ON_EXAM = Text("unfinished work on {exercise}"), Text("unfinished work in the exam")
AFTER_FAILED_STEP = Text("the lab after unfinished provisioning")
EXERCISE_START = Text("the start of {exercise}")
NOTES = (
    BY_UP, BY_COURSE, BEFORE_UP, BEFORE_RESTORE, BETWEEN_RESTORES, WORK_ON_EXERCISE, WORK_ON_EXAM,
    BEFORE_DRILL, AFTER_FAILED_STEP, EXERCISE_START, Text("the lab before the course"),
)  # fmt: skip
WORK_PREFIX = "unfinished-"
# These notes end in any words, so a user's note may match. They are labctl's only with such a name.
PREFIX_BY_OPEN_NOTE: Mapping[str, str] = {WORK_ON_EXERCISE: WORK_PREFIX, EXERCISE_START: "start-"}


def folder(paths: LabPaths, name: str) -> Path:
    return paths.snapshots / name


def names(paths: LabPaths) -> list[str]:
    """Return the names of the lab's complete snapshots, sorted."""
    if not paths.snapshots.is_dir():
        return []
    return sorted(path.name for path in paths.snapshots.iterdir() if not path.name.startswith("."))


def numbered(paths: LabPaths, prefix: str) -> list[str]:
    """Return the names that consist of the prefix and a number, in the order of the numbers."""
    matching = [name for name in names(paths) if re.fullmatch(rf"{re.escape(prefix)}[0-9]+", name)]
    return sorted(matching, key=lambda name: int(name.removeprefix(prefix)))


def next_numbered(paths: LabPaths, prefix: str) -> str:
    """Return the prefix followed by the next unused number, e.g. before-up-3."""
    taken = numbered(paths, prefix)
    last_number = int(taken[-1].removeprefix(prefix)) if taken else 0
    return f"{prefix}{last_number + 1}"


def automatic(paths: LabPaths, prefix: str, notes: Collection[str]) -> dict[str, Snapshot]:
    """Return the numbered snapshots that have one of these notes, by name, oldest first.

    A user's snapshot with the same prefix is not among them, nor is an unreadable one.
    """
    found = {}
    for name in numbered(paths, prefix):
        with contextlib.suppress(LabError):
            if (metadata := load(paths, name)).note in notes:
                found[name] = metadata
    return found


def made_by_user(paths: LabPaths) -> list[str]:
    """Return the names of the snapshots that labctl has not taken by itself, and of the unreadable ones."""
    return [name for name in names(paths) if not _automatic_note(paths, name)]


def is_exercise_start(paths: LabPaths, name: str) -> bool:
    """Whether this is the prepared lab of an exercise, which labctl can prepare again."""
    return _automatic_note(paths, name) == EXERCISE_START


def _automatic_note(paths: LabPaths, name: str) -> str:
    """Return the one of NOTES with which labctl has taken a snapshot; "" if it is a user's, or unreadable."""
    with contextlib.suppress(LabError):
        note = recognised(load(paths, name).note, NOTES)
        if isinstance(note, Text) and name.startswith(PREFIX_BY_OPEN_NOTE.get(note.template, "")):
            return note.template
    return ""


def free_space(paths: LabPaths) -> Text:
    """Return the advice for a full disk."""
    return Text(
        "free some disk space, or delete a snapshot: labctl snapshot delete … --lab {lab}", lab=paths.lab
    )


def load(paths: LabPaths, name: str) -> Snapshot:
    """Load a snapshot's metadata. Raises UsageError if it is unknown, BadFile if damaged, HostLacks."""
    path = require(paths, name) / META
    try:
        if metadata := META_FILE.read(path):
            return metadata
        reason = "no such file"
    except PermissionError as error:
        raise_if_unreadable(path, error)
        raise
    except DamagedFile as error:
        reason = repr(error.reason)
    except NewerFile as error:
        raise BadFile(
            Text("Snapshot {name} was created by labctl {version}.", name=name, version=error.version),
            details=Text(
                "labctl {version} cannot restore snapshots of that version.", version=labctl.__version__
            ),
            fix=Text("use labctl {version}", version=error.version),
            code="snapshot.other_version",
        ) from None
    raise damaged(paths, name, Text("Snapshot {name} is damaged.", name=name), details=f"{path}: {reason}")


def damaged(paths: LabPaths, name: str, message: str, *, details: str = "") -> BadFile:
    """The error for a snapshot that can only be deleted."""
    fix = f"labctl snapshot delete {name} --lab {paths.lab}"
    return BadFile(message, details=details, fix=fix, code="snapshot.damaged")


def require(paths: LabPaths, name: str) -> Path:
    """Return the directory of an existing snapshot. Raises UsageError."""
    existing = names(paths)
    if name not in existing:
        raise UsageError(
            Text(
                "Lab {lab} has no snapshot {name!r}{nearest}.",
                lab=paths.lab,
                name=name,
                nearest=did_you_mean(name, existing),
            ),
            details=Text("Available snapshots: {names}", names=", ".join(existing))
            if existing
            else Text("The lab has no snapshots."),
            fix=f"labctl snapshot list --lab {paths.lab}",
            code="snapshot.not_found",
        )
    return folder(paths, name)


def new_name(paths: LabPaths, wanted: str | None) -> str:
    """Validate the name of a new snapshot; the default is the current time. Raises UsageError."""
    name = wanted if wanted is not None else f"{dt.datetime.now().astimezone():%Y-%m-%d-%H%M%S}"
    if not NAME.fullmatch(name):
        raise UsageError(
            Text("{name!r} is not a valid snapshot name.", name=name),
            details=Text(
                "Use up to 63 lower-case letters, digits, dots, dashes and underscores, starting with a "
                "letter or digit."
            ),
            fix="labctl snapshot create before-the-exercise",
            code="snapshot.invalid_name",
        )
    if name in names(paths):
        raise UsageError(
            Text("Lab {lab} already has a snapshot named {name!r}.", lab=paths.lab, name=name),
            fix=Text(
                "choose another name, or delete it: labctl snapshot delete {name} --lab {lab}",
                name=name,
                lab=paths.lab,
            ),
            code="snapshot.exists",
        )
    return name


def delete(paths: LabPaths, selected: list[str], *, say: ProgressCallback, lock_timeout: float = 0.0) -> None:
    """Delete snapshots. If one name is unknown, none is deleted. Raises UsageError, Busy."""
    from labctl.lab.snapshots import swap  # slow to import

    what = f"labctl snapshot delete --lab {paths.lab}"
    with lock.held(paths.lab, what, lock_timeout=lock_timeout, on_wait=say):
        for name in selected:
            require(paths, name)  # raises if it does not exist
            if swap.source(paths) == name:
                raise UsageError(
                    Text("Snapshot {name} is still needed to complete an interrupted restore.", name=name),
                    fix=f"labctl up --lab {paths.lab}",
                    code="snapshot.in_use",
                )
        for name in dict.fromkeys(selected):  # a name may have been given twice
            say(Text("deleting snapshot {name}", name=name))
            remove(paths, name)


def remove(paths: LabPaths, name: str) -> None:
    """Delete a snapshot atomically, by renaming it first. The caller must hold the lab's lock."""
    remove_incomplete(paths)  # a killed deletion may have left the temporary name
    folder(paths, name).rename(paths.snapshots / f".{name}.deleted")
    remove_incomplete(paths)


def remove_incomplete(paths: LabPaths) -> None:
    """Remove partly created or partly deleted snapshots. The caller must hold the lab's lock."""
    if paths.snapshots.is_dir():
        for path in paths.snapshots.iterdir():
            if path.name.startswith("."):
                copying.remove_tree(path)
