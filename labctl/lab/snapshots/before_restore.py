"""The snapshots of the states that restores have replaced (docs/adr/0089-saved-work.md).

The caller must hold the lab's lock.
"""

from __future__ import annotations

from pathlib import Path

from labctl.base.paths import LabPaths
from labctl.lab.snapshots import metadata, snapshot
from labctl.lab.snapshots.snapshot import BEFORE_RESTORE, BETWEEN_RESTORES, Snapshot

PREFIX = "before-restore-"
KEPT = 3
SERIES_SECONDS = 600  # restores that follow each other within this time are a series


def saves(paths: LabPaths) -> dict[str, Snapshot]:
    """Return the snapshots that keep() has made, by name, oldest first."""
    return snapshot.automatic(paths, PREFIX, [BEFORE_RESTORE, BETWEEN_RESTORES])


def keep(paths: LabPaths, directory: Path) -> None:
    """Turn a directory with the lab's replaced files into the next numbered snapshot. Raises OSError."""
    is_in_series = any(save.age < SERIES_SECONDS for save in saves(paths).values())
    note = BETWEEN_RESTORES if is_in_series else BEFORE_RESTORE
    metadata.adopt(paths, directory, snapshot.next_numbered(paths, PREFIX), note)


def surplus(paths: LabPaths, restored: str) -> list[str]:
    """Return the names of the saves to delete after the snapshot `restored` has been restored.

    That snapshot and the last KEPT saves stay. So does the state before the latest series of restores: a user
    who tries one snapshot after another has their work there.
    """
    current = saves(paths)
    before_series = [name for name, save in current.items() if save.note == BEFORE_RESTORE][-1:]
    return [name for name in list(current)[:-KEPT] if name not in (restored, *before_series)]
