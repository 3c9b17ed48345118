"""The snapshots that `up` takes before a change that discards work. The caller must hold the lab's lock."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from labctl.base import context
from labctl.base.errors import LabError, add_details
from labctl.base.paths import LabPaths, lab_flag
from labctl.base.text import ProgressCallback, Text
from labctl.lab import resolved
from labctl.lab.provision import record as provision_record
from labctl.lab.snapshots import capture, metadata, snapshot

PREFIX = "before-up-"
# States with a failed step are counted apart, so that attempts to correct it do not displace the user's work.
FAILED_PREFIX = "failed-up-"
NOTE_BY_PREFIX = {PREFIX: snapshot.BEFORE_UP, FAILED_PREFIX: snapshot.AFTER_FAILED_STEP}
KEPT = 3  # of each prefix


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


def keep(paths: LabPaths, directory: Path) -> None:
    """Turn a directory with the lab's replaced files into the next numbered snapshot. Raises OSError."""
    prefix = FAILED_PREFIX if provision_record.is_unfinished(directory / snapshot.TREE) else PREFIX
    metadata.adopt(paths, directory, snapshot.next_numbered(paths, prefix), NOTE_BY_PREFIX[prefix])


def names(paths: LabPaths) -> list[str]:
    """Return the names of the snapshots that save() and keep() have made, by prefix and then oldest first.

    A user's snapshot with the same prefix is not included.
    """
    return [
        name for prefix, note in NOTE_BY_PREFIX.items() for name in snapshot.automatic(paths, prefix, [note])
    ]


@contextmanager
def reporting_on_failure(paths: LabPaths) -> Iterator[None]:
    """If the block fails or is interrupted, say how to return to the snapshots that it has taken."""
    earlier = names(paths)
    try:
        yield
    except (LabError, KeyboardInterrupt):
        for name in names(paths):
            if name not in earlier:
                context.current().note(_way_back(paths, name))
        raise


def _way_back(paths: LabPaths, name: str) -> Text:
    return Text(
        "The previous state is saved; labctl keeps the last {count} such snapshots. To return to it:"
        " {command}",
        count=KEPT,
        command=f"labctl snapshot restore {name}{lab_flag(paths.lab)}",
    )


def conclude(paths: LabPaths, earlier: Sequence[str], note: ProgressCallback) -> None:
    """Report the snapshots that this `up` has taken, and delete the oldest beyond KEPT.

    earlier: the automatic snapshots that existed before this `up`. Only an `up` that has applied its changes
    calls this, so failed attempts do not displace the state from before them.
    """
    current = names(paths)
    new = [name for name in current if name not in earlier]
    for name in new:
        note(_way_back(paths, name))
    for prefix in NOTE_BY_PREFIX:
        # An old snapshot is deleted only to make room for a new one.
        if any(name.startswith(prefix) for name in new):
            for name in [name for name in current if name.startswith(prefix)][:-KEPT]:
                snapshot.remove(paths, name)
                note(Text("Deleted the oldest automatic snapshot, {name}.", name=name))
