"""The snapshots that `up` takes before a change that discards work. The caller must hold the lab's lock."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.base.errors import LabError, add_details
from labctl.base.paths import LabPaths, lab_flag
from labctl.base.text import ProgressCallback, Text
from labctl.lab import resolved
from labctl.lab.snapshots import capture, snapshot

PREFIX = "before-up-"
KEPT = 3


def save(paths: LabPaths, change: Text, say: ProgressCallback) -> None:
    """Take a numbered snapshot before `up` makes a change that discards work.

    change: the reason, as a clause that follows "because". Raises LabError; `up` must stop then.
    """
    name = snapshot.next_numbered(paths, PREFIX)
    say(Text("saving the lab as snapshot {name}, because {change}", name=name, change=change))
    try:
        snapshot.remove_incomplete(paths)
        capture.take(resolved.known(paths), paths, name, snapshot.BEFORE_UP, say, fast=False)
    except LabError as error:
        reason = Text("up has stopped, because {change} and the lab could not be saved first.", change=change)
        add_details(error, reason)
        raise


def names(paths: LabPaths) -> list[str]:
    """Return the names of the snapshots that save() has taken, oldest first.

    A user's snapshot with the same prefix is not included.
    """
    return list(snapshot.automatic(paths, PREFIX, [snapshot.BEFORE_UP]))


def conclude(paths: LabPaths, earlier: Sequence[str], note: ProgressCallback) -> None:
    """Report the snapshots that this `up` has taken, and delete the oldest beyond KEPT.

    earlier: the automatic snapshots that existed before this `up`. Only an `up` that has applied its changes
    calls this, so failed attempts do not displace the state from before them.
    """
    current = names(paths)
    new = [name for name in current if name not in earlier]
    for name in new:
        command = f"labctl snapshot restore {name}{lab_flag(paths.lab)}"
        note(
            Text(
                "The previous state is saved; labctl keeps the last {count} such snapshots. To return to it:"
                " {command}",
                count=KEPT,
                command=command,
            )
        )
    if not new:  # an old snapshot is deleted only to make room for a new one
        return
    for name in current[:-KEPT]:
        snapshot.remove(paths, name)
        note(Text("Deleted the oldest automatic snapshot, {name}.", name=name))
