"""The snapshots of unfinished work that a command has replaced (docs/adr/0089-saved-work.md).

Such a snapshot is the directory of a transaction (undo.py) under a new name, so nothing is copied.
"""

from __future__ import annotations

import contextlib
from pathlib import Path

from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.stored_file import StoredFile
from labctl.lab.snapshots import metadata, snapshot, undo
from labctl.labfile.sections import Frozen

PREFIX = snapshot.WORK_PREFIX
LABEL = "work.json"
FORMAT = 2  # adds `only_typed`


class WorkLabel(Frozen):
    """exercise: its id, or "" for an exam.  created: UTC, ISO 8601.

    only_typed: commands were typed, but no change of the lab was found.
    """

    format: int = FORMAT
    exercise: str
    case: str = ""
    student: str = ""
    created: str
    only_typed: bool = False


LABEL_FILE = StoredFile(WorkLabel.model_validate, newest=FORMAT)


def label_of(paths: LabPaths, name: str) -> WorkLabel | None:
    """Return the label of a snapshot with a student's unfinished work, or None for any other snapshot.

    Raises LabError if the label has a newer format or cannot be read.
    """
    if name not in snapshot.numbered(paths, PREFIX):
        return None
    return LABEL_FILE.read_unless_damaged(snapshot.folder(paths, name) / LABEL)


def labels(paths: LabPaths) -> dict[str, WorkLabel]:
    """Return the labels of the snapshots that hold a student's unfinished work, by name, oldest first.

    A user's snapshot with such a name is not among them, nor is one whose label cannot be used. Those are
    therefore never deleted automatically.
    """
    found = {}
    for name in snapshot.numbered(paths, PREFIX):
        with contextlib.suppress(LabError, PermissionError):
            if label := label_of(paths, name):
                found[name] = label
    return found


def attempt_directory(paths: LabPaths, name: str) -> Path:
    """Return the directory in which a snapshot of saved work keeps the files of its attempt."""
    return snapshot.folder(paths, name) / undo.ATTEMPT


def commit(paths: LabPaths, label: WorkLabel) -> str:
    """Turn the student's work that a command has just replaced into a snapshot, and return its name.

    `paths.undo` holds the lab's previous files for a rollback. It gets a snapshot's metadata and is renamed,
    so nothing is copied and the rollback is no longer possible. The caller must hold the lab's lock.
    """
    name = snapshot.next_numbered(paths, PREFIX)
    if label.exercise:
        note = snapshot.WORK_ON_EXERCISE.format(exercise=label.exercise)
    else:
        note = snapshot.WORK_ON_EXAM
    undo.record_power_off(paths)  # lets a restore bring back the nodes' saved run-time state
    LABEL_FILE.write(paths.undo / LABEL, label.model_dump())
    metadata.adopt(paths, paths.undo, name, note, created=label.created)
    return name
