"""Lets a command that replaces a lab's content be undone (docs/adr/0089-saved-work.md).

`.undo/attempt` has copies of the files that describe the student's current attempt; the transaction is open
as long as it exists. The first swap (swap.py) moves the lab's content to `.undo/tree` instead of deleting it.
roll_back() restores both, and can be repeated after a kill. All callers must hold the lab's lock.
"""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import dataclass
from pathlib import Path

from labctl.base.errors import HostLacks
from labctl.base.paths import LabPaths
from labctl.base.text import ProgressCallback, Text
from labctl.lab.down import end_processes
from labctl.lab.snapshots import swap
from labctl.lab.snapshots.copying import remove_tree

ATTEMPT, TREE = "attempt", "tree"
CANNOT_SAVE = "exercise.cannot_save"
_RETURNING = "returning"  # the name of TREE while roll_back() moves its entries back into the lab


@dataclass(frozen=True)
class ContentTransaction:
    """The replacement of a lab's content that is in progress.

    discards: the old content is not kept, so the replacement cannot be undone.
    has_work: the old content is unfinished work. Without space to keep it, the replacement is refused.
    """

    paths: LabPaths
    discards: bool
    has_work: bool

    def give_up(self, reason: str) -> None:
        """Delete the undo data for lack of space. Raises HostLacks instead if the work must be saved."""
        if self.has_work:
            raise HostLacks(
                Text("There is not enough disk space to save the work in lab {lab}.", lab=self.paths.lab),
                details=reason,
                fix=Text("free some disk space, or add --no-save to discard the work"),
                code=CANNOT_SAVE,
            )
        discard(self.paths)


_RUNNING: ContextVar[ContentTransaction | None] = ContextVar("labctl.undo", default=None)


@contextlib.contextmanager
def running(transaction: ContentTransaction) -> Iterator[None]:
    """Mark the transaction as running, so that restores in the block do not roll it back as abandoned."""
    token = _RUNNING.set(transaction)
    try:
        yield
    finally:
        _RUNNING.reset(token)


def is_running(paths: LabPaths) -> bool:
    """Whether the caller is inside a transaction of this lab."""
    transaction = _RUNNING.get()
    return transaction is not None and transaction.paths == paths


def begin(paths: LabPaths) -> None:
    """Open an undo transaction by copying the files that describe the student's attempt at an exercise.

    The transaction counts as open once the directory ATTEMPT exists, so that is renamed into place last.
    Raises OSError.
    """
    partial = paths.undo / f".{ATTEMPT}"
    for folder in (paths.undo, partial):
        folder.mkdir(mode=0o700)
    for file in _attempt_files(paths):
        with contextlib.suppress(FileNotFoundError):
            shutil.copy(file, partial)
    partial.rename(paths.undo / ATTEMPT)


def is_open(paths: LabPaths) -> bool:
    return (paths.undo / ATTEMPT).is_dir()


def has_content(paths: LabPaths) -> bool:
    """Whether the open transaction has replaced the lab's content."""
    return is_open(paths) and (paths.undo / TREE).is_dir()


def claim_content(paths: LabPaths) -> bool:
    """Return whether the lab's files, which are about to be replaced, must be kept for a rollback.

    Only the first replacement in an undo transaction keeps them. If that one cannot, because saving is turned
    off or the undo data is gone, this also deletes the rest of the undo data.
    """
    transaction = _transaction_without_old_files(paths)
    if transaction is None:
        return False
    if not transaction.discards and is_open(paths):
        return True
    discard(paths)
    return False


def release_content(paths: LabPaths, error: HostLacks) -> None:
    """Give up keeping the lab's files for a rollback. Call this before deleting them to free space.

    error: the shortage of space. Raises HostLacks if the files must be saved.
    """
    if transaction := _transaction_without_old_files(paths):
        transaction.give_up(error.details)


def _transaction_without_old_files(paths: LabPaths) -> ContentTransaction | None:
    """Return the lab's running transaction, unless it already holds the replaced content."""
    return _RUNNING.get() if is_running(paths) and not has_content(paths) else None


def record_power_off(paths: LabPaths) -> None:
    """Move power-off.json into TREE, the copy of the lab to which a failed command returns.

    The file lists the nodes that have saved their /run and /tmp, so that their next boot restores these. It
    joins the lab's files only once the nodes are really off. It is missing if the lab was not running.
    """
    with contextlib.suppress(FileNotFoundError):
        (paths.undo / paths.power_off.name).rename(paths.undo / TREE / paths.power_off.name)


def recover(paths: LabPaths, say: ProgressCallback) -> None:
    """Complete the swap of a killed labctl, and undo the transaction that it has left open."""
    is_swapped = swap.finish_interrupted(paths)
    if not is_running(paths) and roll_back(paths):
        say(Text("put back the work that an interrupted command was replacing"))
    elif is_swapped:
        say(Text("completed an interrupted snapshot restore"))


def roll_back(paths: LabPaths) -> bool:
    """Undo the open transaction: put back the lab's replaced files and the student's exercise records.

    Returns True if the lab's files were put back; the lab is then off. This can be repeated after a kill.
    """
    if not is_open(paths):
        discard(paths)  # the remains of a transaction that was being opened or ended
        return False
    swap.finish_interrupted(paths)  # a half-done replacement must be completed before it can be undone
    returning = paths.undo / _RETURNING
    if has_content(paths):  # the replaced files are in TREE
        end_processes(paths)
        swap.empty(paths)  # first, because the new content may have filled the disk
        record_power_off(paths)  # lets the next boot restore the nodes' saved run-time state
        # After this rename, a repeated rollback does not delete the files that are already back.
        (paths.undo / TREE).rename(returning)
    has_files_to_return = returning.is_dir()
    if has_files_to_return:
        for entry in list(returning.iterdir()):
            entry.replace(paths.root / entry.name)
    for file in _attempt_files(paths):
        _put_back(paths.undo / ATTEMPT / file.name, file)
    discard(paths)
    return has_files_to_return


def discard(paths: LabPaths) -> None:
    """End the transaction, and delete what it has kept."""
    with contextlib.suppress(FileNotFoundError):  # rename first: a partial copy would look like a valid one
        (paths.undo / ATTEMPT).rename(paths.undo / f".{ATTEMPT}")
    remove_tree(paths.undo)


def _put_back(copy: Path, file: Path) -> None:
    """Restore a file from its copy, or delete it if there is no copy.

    A hard link needs no free space, and leaves the copy in place in case the rollback is repeated.
    """
    if not copy.exists():
        file.unlink(missing_ok=True)
        return
    # The link gets a temporary name first, so that the file is replaced atomically.
    link = copy.parent.with_name("link")
    link.unlink(missing_ok=True)
    link.hardlink_to(copy)
    link.replace(file)


def _attempt_files(paths: LabPaths) -> tuple[Path, ...]:
    """Return the files that describe the student's current attempt at an exercise."""
    return (
        paths.course, paths.attempt_notes, paths.intent, paths.concealed, paths.loses_writes, paths.prepared,
        paths.boot, paths.restored, paths.last_check,
    )  # fmt: skip
