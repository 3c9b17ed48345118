"""Copies a snapshot next to its lab, and swaps it in (swap.py). The caller must hold the lab's lock."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from functools import partial
from pathlib import Path

from labctl.base.context import cancellation
from labctl.base.errors import HostLacks
from labctl.base.paths import LabPaths
from labctl.base.text import ProgressCallback, Text
from labctl.bubble import start as bubble
from labctl.lab.progress import UpProgress
from labctl.lab.resolved import ResolvedLab
from labctl.lab.snapshots import copying, last_writes, snapshot, swap, undo
from labctl.lab.snapshots.snapshot import TREE, Snapshot
from labctl.lab.snapshots.tree_copy import TreeCopy

Commit = Callable[[LabPaths, Sequence[str], str], None]


def stage_copy(
    paths: LabPaths, chosen: Snapshot, progress: UpProgress, *, save: bool, discard_first: bool
) -> Commit:
    """Copy the snapshot next to the lab, and return the function that swaps it in.

    If there is no space for the copy and discard_first is set, nothing is copied yet. The returned function
    then deletes the lab's content before it copies.
    """
    try:
        _copy_beside_lab(paths, chosen, progress.say)
        # If the calling command can be undone, the swap keeps the replaced files for that.
        return partial(swap.commit, undoable=undo.claim_content(paths), save=save)
    except HostLacks as error:
        if not discard_first:
            raise
        shortage = error
    # There is no space for both states, so check that deleting the current one frees enough.
    current_bytes = copying.usage(paths.root, swap.content(paths)).disk
    _require_space(paths, chosen, snapshot.free_space(paths), freed=current_bytes)
    # Give up keeping the current files for a rollback. This raises if the student's work must be saved.
    undo.release_content(paths, shortage)
    progress.say(
        Text(
            "not enough disk space to keep the lab's current state during the restore; deleting it first"
            " ({amount})",
            amount=copying.format_size(current_bytes),
        )
    )
    return swap.commit_in_place


def replace_for_up(
    paths: LabPaths,
    lab: ResolvedLab,
    chosen: Snapshot | None,
    progress: UpProgress,
    *,
    amend: Callable[[Path], None],
) -> None:
    """Stop the lab, turn its files into a snapshot (before_up.py), and replace them.

    chosen: the snapshot with the new files; None keeps only the lab's secrets.
    amend: may change the directory with the new files before the swap.
    Raises HostLacks if the disk is too full.
    """
    is_running = bubble.find(paths) is not None
    flushing = last_writes.flushing(paths, lab, progress.say) if is_running else nullcontext(lambda: None)
    with flushing as await_flush:
        with aborting_on_error(paths):
            if chosen:
                staged = _copy_beside_lab(paths, chosen, say=lambda _: None)
            else:
                staged = swap.prepare(paths)
                TreeCopy(paths.root, staged).copy_all([paths.secrets.name])
            amend(staged)
            await_flush()
            cancellation().check()
        names = [entry.name for entry in staged.iterdir()]
        swap.commit(paths, names, save=True, by_up=True)
    swap.finish_interrupted(paths)  # removes the swap's working directory


def _require_space(paths: LabPaths, chosen: Snapshot, fix: Text, *, freed: int = 0) -> int:
    """Return the size of the snapshot's copy. Raises HostLacks if that does not fit."""
    size = chosen.size - chosen.memory  # the VMs' saved RAM is read from the snapshot, not copied
    activity = Text("restoring snapshot {name}", name=chosen.name)
    copying.require_space(paths.root, size, activity, fix, freed=freed)
    return size


def _copy_beside_lab(paths: LabPaths, chosen: Snapshot, say: ProgressCallback) -> Path:
    """Copy the snapshot's files to a staging directory, and return that. It is removed if the copy fails.

    Raises HostLacks if the disk is or becomes too full.
    """
    fix = Text(
        "delete a snapshot (labctl snapshot delete … --lab {lab}), or discard the lab's current state first:"
        " labctl snapshot restore {name} --no-save --lab {lab}",
        name=chosen.name,
        lab=paths.lab,
    )
    size = _require_space(paths, chosen, fix)
    say(Text("copying {amount} of lab data", amount=copying.format_size(size)))
    with (
        copying.on_disk_full(
            Text(
                "The disk became full while restoring snapshot {name}; the lab is unchanged.",
                name=chosen.name,
            ),
            Text("The snapshot's disks use {size} of disk space.", size=copying.format_size(size)),
            fix,
        ),
        aborting_on_error(paths),
    ):
        staging_directory = swap.prepare(paths)
        TreeCopy(snapshot.folder(paths, chosen.name) / TREE, staging_directory).copy_all(chosen.names)
    return staging_directory


@contextmanager
def aborting_on_error(paths: LabPaths) -> Iterator[None]:
    """Remove the staged copy if the block fails or is interrupted."""
    try:
        yield
    except BaseException:
        swap.abort(paths)
        raise
