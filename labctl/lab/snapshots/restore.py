"""Restores a snapshot: verify it, copy it next to the lab, swap the two, start the lab.

The lab is unchanged until the swap. If the swap is interrupted, the next command completes it (swap.py).
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, nullcontext
from dataclasses import dataclass
from functools import partial

from labctl.base.context import cancellation
from labctl.base.deadline import Deadline, scaled
from labctl.base.errors import BadFile, HostLacks, UsageError
from labctl.base.paths import LabPaths, image_store
from labctl.base.text import Joined, Text
from labctl.base.wait import wait_until
from labctl.bubble import freeze
from labctl.bubble import start as bubble
from labctl.image.store import ImageStore
from labctl.lab import lock, resolved
from labctl.lab.engine import engine_of
from labctl.lab.progress import UpProgress
from labctl.lab.resolved import ResolvedLab
from labctl.lab.snapshots import before_restore, copying, last_writes, memory, snapshot, swap, undo
from labctl.lab.snapshots.snapshot import TREE, Snapshot
from labctl.lab.snapshots.tree_copy import TreeCopy
from labctl.lab.up import vms
from labctl.lab.up.bring_up import bring_up_locked
from labctl.lab.up.plan import Until
from labctl.lab.up.request import UpRequest
from labctl.lab.up.resolve import BRING_IMAGE_BACK
from labctl.labfile.model import LabSpec
from labctl.nodes.cluster import state

QUORUM_SECONDS = 90.0
QUORUM_SECONDS_PER_NODE = 15
QUORUM_POLL_SECONDS = 0.3


@dataclass(frozen=True)
class Restored:
    """The result of restore(). quorate: whether the cluster has quorum. seconds: the total duration."""

    snapshot: Snapshot
    quorate: bool
    seconds: float
    stages: Mapping[str, float]


def restore(
    paths: LabPaths,
    name: str,
    progress: UpProgress,
    *,
    save: bool = False,
    for_start: bool = False,
    discard_first: bool = False,
    fencing: bool = True,
    boot_only: bool = False,
    on_swap: Callable[[], None] = lambda: None,
    lock_timeout: float = 0.0,
) -> Restored:
    """Restore a snapshot and start the lab, whatever its current state is.

    save: keep that state as a snapshot (before_restore.py). In an undo transaction, on_swap must do that.
    for_start: the snapshot is an exercise's start state. The lab then keeps its current description, which
    must describe the same machines.
    discard_first: delete the current state first if there is no space for both.
    fencing: also wait until the fence devices are running.
    boot_only: only start the machines, and do not set up their cluster, services and logins.
    on_swap: called when the lab has the snapshot's files, before it starts.
    UsageError, BadFile, HostLacks and Busy leave the lab unchanged. Errors of `up` are passed on.
    """
    began = time.monotonic()
    command = f"labctl snapshot restore {name} --lab {paths.lab}"
    with lock.held(paths.lab, command, lock_timeout=lock_timeout, on_wait=progress.say):
        with progress.during(Text("restore")):
            metadata = snapshot.load(paths, name)
            snapshot.remove_incomplete(paths)
            undo.recover(paths, progress.say)  # cleans up after an interrupted restore
            record = verify(paths, metadata)
            if for_start:
                record = _with_current_description(paths, metadata, record)
            freeze.thaw_if_frozen(paths)  # an interrupted snapshot may have left the lab frozen
            was_running = bubble.find(paths) is not None
            needs_flush = save and was_running
            flushing = last_writes.flushing(paths, record, progress.say)
            with flushing if needs_flush else nullcontext(lambda: None) as await_flush:
                # Copy the snapshot next to the lab. The lab is unchanged until swap_in() is called.
                swap_in = _stage_copy(paths, metadata, progress, save=save, discard_first=discard_first)
                with _aborting_on_error(paths):
                    await_flush()
                    progress.say(Text("stopping the lab and replacing its files with the snapshot"))
                    cancellation().check()
                swap_in(paths, metadata.names, name)
            resolved.save(paths, record)
            on_swap()
            if save:
                for surplus in before_restore.surplus(paths, restored=name):
                    swap.delete_with_old_content(paths, snapshot.folder(paths, surplus))
        # If the snapshot has the VMs' RAM, they resume from it instead of booting.
        memory_directory = snapshot.folder(paths, name) / memory.MEMORY if metadata.memory else None
        request = UpRequest(
            paths.lab,
            reread=False,  # ignore changes to the user's lab file
            until=record.until,
            fencing=fencing,
            replaces=was_running,  # the machines then need no additional memory
            boot_only=boot_only,
            is_restore=True,
        )
        with swap.deleting_old_content(paths):
            bring_up_locked(request, progress, memory_in=memory_directory)
        quorate = metadata.quorate
        # `up` has waited for quorum only if it has started the cluster itself.
        if quorate and (boot_only or record.until == Until.NODES):
            with progress.during(Text("cluster")):
                quorate = _await_quorum(record.lab, paths, progress)
        elif record.lab.cluster.enabled and name in before_restore.saves(paths):
            quorate = _has_quorum(record.lab, paths)  # the nodes were not asked when they were saved
    return Restored(metadata, quorate, time.monotonic() - began, progress.times)


def _with_current_description(paths: LabPaths, chosen: Snapshot, snapshot_record: ResolvedLab) -> ResolvedLab:
    """Return the snapshot's lab.json with the options and description that the lab has now, if it has any.

    Raises UsageError if the lab now describes other machines than those in the snapshot, and BadFile.
    """
    current = resolved.load(paths)
    if current is None:
        return snapshot_record
    require_same_machines(paths, chosen, current.lab)
    return snapshot_record.model_copy(
        update={"options": current.options, "described": current.described, "lab": current.lab}
    )


def _is_stored(image: str) -> bool:
    """Whether the store has this image.

    It reads the index, because podman needs free space even to inspect.
    """
    return any(record["id"] == image for record in ImageStore(image_store()).records("images"))


def verify(paths: LabPaths, chosen: Snapshot, has_image: Callable[[str], bool] = _is_stored) -> ResolvedLab:
    """Check that the snapshot can be restored, and return its lab record.

    Raises UsageError, BadFile, HostLacks.
    """
    list_command = f"labctl snapshot list --lab {paths.lab}"
    if chosen.lab != paths.lab:
        raise UsageError(
            Text(
                "Snapshot {name} belongs to lab {lab}, not {here}.",
                name=chosen.name,
                lab=chosen.lab,
                here=paths.lab,
            ),
            details=Text("A snapshot contains the addresses, names and keys of its own lab."),
            fix=list_command,
            code="snapshot.other_lab",
        )
    tree = snapshot.folder(paths, chosen.name) / TREE
    try:
        record = resolved.load(paths, tree)
    except BadFile as error:  # its fix applies to the lab's lab.json, not to a snapshot's
        message = Text("Snapshot {name} is damaged.", name=chosen.name)
        raise snapshot.damaged(paths, chosen.name, message, details=error.message) from None
    if record is None:
        message = Text("Snapshot {name} is incomplete: lab.json is missing.", name=chosen.name)
        raise snapshot.damaged(paths, chosen.name, message)
    _require_same_nodes(paths, chosen, record.lab)
    _verify_sizes(paths, chosen)
    _verify_images(paths, chosen, record, has_image)
    return record


def _verify_sizes(paths: LabPaths, chosen: Snapshot) -> None:
    """Raise BadFile unless the snapshot's files and saved RAM have the count and sizes in its metadata."""
    directory = snapshot.folder(paths, chosen.name)
    actual = copying.usage(directory / TREE, chosen.names)
    if (actual.entries, actual.size) != (chosen.entries, chosen.bytes):
        message = Text("Snapshot {name} is incomplete.", name=chosen.name)
        details = Text(
            "Expected {kept} files with {bytes} bytes; found {entries} files with {size} bytes.",
            entries=actual.entries,
            size=actual.size,
            kept=chosen.entries,
            bytes=chosen.bytes,
        )
        raise snapshot.damaged(paths, chosen.name, message, details=details)
    if memory.size(directory / memory.MEMORY) != chosen.memory:
        message = Text(
            "Snapshot {name} is damaged: the saved RAM contents of its VMs have been modified.",
            name=chosen.name,
        )
        raise snapshot.damaged(paths, chosen.name, message)


def _verify_images(
    paths: LabPaths, chosen: Snapshot, record: ResolvedLab, has_image: Callable[[str], bool]
) -> None:
    """Check that the base images of the snapshot's machines still exist. Raises HostLacks.

    The VMs' base disk (`record.machines.image`) is a file outside the image store, so it is checked apart.
    """
    vms.require_disk(paths.lab, record.machines)
    base_disk = {record.machines.image} if record.machines else set()
    # The snapshot of a lab that was off names only the node image.
    for image in sorted({*chosen.images, *record.container_images} - base_disk):
        if not has_image(image):
            raise HostLacks(
                Text(
                    "The node image of snapshot {name} has been removed from the image store.",
                    name=chosen.name,
                ),
                details=Text(
                    "The nodes' file systems are based on image {image} in {path}.",
                    image=image,
                    path=image_store(),
                ),
                fix=BRING_IMAGE_BACK,
                code="snapshot.image_missing",
            )


def _require_same_nodes(paths: LabPaths, chosen: Snapshot, lab: LabSpec) -> None:
    """Check that the lab has the snapshot's node names and distribution. Raises UsageError, BadFile."""
    lab_nodes = [node.name for node in lab.nodes]
    if sorted(chosen.nodes) != sorted(lab_nodes):
        raise UsageError(
            Text("Snapshot {name} has different nodes than the lab.", name=chosen.name),
            details=Text(
                "Nodes in the snapshot: {kept}. Nodes in the lab: {nodes}.",
                kept=", ".join(chosen.nodes),
                nodes=", ".join(lab_nodes),
            ),
            fix=f"labctl snapshot list --lab {paths.lab}",
            code="snapshot.other_nodes",
        )
    if chosen.family != lab.family:
        message = Text("Snapshot {name} is damaged.", name=chosen.name)
        details = Text(
            "The snapshot's metadata names the distribution {family}, but its saved lab state names {other}.",
            family=chosen.family,
            other=lab.family,
        )
        raise snapshot.damaged(paths, chosen.name, message, details=details)


def require_same_machines(paths: LabPaths, chosen: Snapshot, lab: LabSpec) -> None:
    """Check that the lab describes the machines in the snapshot. Raises UsageError, BadFile.

    Otherwise the next `up` would recreate the machines that differ.
    """
    _require_same_nodes(paths, chosen, lab)
    # `chosen.nodes` has the hash of each node's definition, or "" if the snapshot has recorded none.
    changed = [node.name for node in lab.nodes if chosen.nodes[node.name] not in ("", node.spec_hash(lab))]
    if changed:
        raise UsageError(
            Text(
                "The definition of {nodes} has changed since snapshot {name} was created.",
                nodes=", ".join(changed),
                name=chosen.name,
            ),
            details=Text(
                "Each node's networks, IP addresses, memory size and CPU count in {file} must be the same"
                " as in the snapshot.",
                file=lab.source,
            ),
            fix=Text(
                "revert the lab file, or delete the snapshot: labctl snapshot delete {chosen} --lab {lab}",
                chosen=chosen.name,
                lab=paths.lab,
            ),
            code="snapshot.definition_changed",
        )


Commit = Callable[[LabPaths, Sequence[str], str], None]


def _stage_copy(
    paths: LabPaths, chosen: Snapshot, progress: UpProgress, *, save: bool, discard_first: bool
) -> Commit:
    """Copy the snapshot next to the lab, and return the function that swaps it in.

    If there is no space for the copy and discard_first is set, nothing is copied yet. The returned function
    then deletes the lab's content before it copies.
    """
    needed = chosen.size - chosen.memory  # the VMs' saved RAM is read from the snapshot, not copied
    activity = Text("restoring snapshot {name}", name=chosen.name)
    lab = paths.lab
    fix = Text(
        "delete a snapshot (labctl snapshot delete … --lab {lab}), or discard the lab's current state first:"
        " labctl snapshot restore {name} --no-save --lab {lab}",
        name=chosen.name,
        lab=lab,
    )
    try:
        copying.require_space(paths.root, needed, activity, fix)
        progress.say(Text("copying {amount} of lab data", amount=copying.format_size(needed)))
        _copy_beside_lab(paths, chosen, needed, fix)
        # If the calling command can be undone, the swap keeps the replaced files for that.
        return partial(swap.commit, undoable=undo.claim_content(paths), save=save)
    except HostLacks as error:
        if not discard_first:
            raise
        shortage = error
    # There is no space for both states, so check that deleting the current one frees enough.
    current_bytes = copying.usage(paths.root, swap.content(paths)).disk
    copying.require_space(paths.root, needed, activity, snapshot.free_space(paths), freed=current_bytes)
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


def _copy_beside_lab(paths: LabPaths, chosen: Snapshot, size: int, fix: str) -> None:
    """Copy the snapshot's files to a staging directory, and remove that again if the copy fails.

    Raises HostLacks if the disk becomes full; its message has the copy's `size` and the advice `fix`.
    """
    with (
        copying.on_disk_full(
            Text(
                "The disk became full while restoring snapshot {name}; the lab is unchanged.",
                name=chosen.name,
            ),
            Text("The snapshot's disks use {size} of disk space.", size=copying.format_size(size)),
            fix,
        ),
        _aborting_on_error(paths),
    ):
        staging_directory = swap.prepare(paths)
        TreeCopy(snapshot.folder(paths, chosen.name) / TREE, staging_directory).copy_all(chosen.names)


@contextmanager
def _aborting_on_error(paths: LabPaths) -> Iterator[None]:
    """Remove the staged copy if the block fails or is interrupted."""
    try:
        yield
    except BaseException:
        swap.abort(paths)
        raise


def _has_quorum(lab: LabSpec, paths: LabPaths) -> bool:
    with closing(engine_of(paths)) as engine:
        members = (state.ask(engine.node(node.name)) for node in lab.nodes)
        return any(member.cluster and member.cluster.quorate for member in members)


def _await_quorum(lab: LabSpec, paths: LabPaths, progress: UpProgress) -> bool:
    """Wait until the restored cluster has quorum and a DC, and return True. Raises TimedOut.

    Returns False instead if all nodes have booted without corosync, because quorum will then never come.
    """
    last_seen: str = Text("no node responds")

    def quorum_state() -> str:
        """Return "yes" for quorum, "disabled" if no node starts corosync, and "" to keep waiting."""
        nonlocal last_seen
        members = []
        for node in lab.nodes:
            member = state.ask(engine.node(node.name))
            if member.cluster and member.cluster.quorate and member.cluster.dc:
                return "yes"
            last_seen = Joined(": ", [node.name, member.failure or Text("no quorum")])
            members.append(member)
        disabled = all(member.booted and not member.runs("corosync") for member in members)
        return "disabled" if disabled else ""

    with closing(engine_of(paths)) as engine:
        outcome = wait_until(
            Text("the restored cluster to be quorate"),
            quorum_state,
            timeout=Deadline(QUORUM_SECONDS + QUORUM_SECONDS_PER_NODE * len(lab.nodes), engine),
            every=scaled(QUORUM_POLL_SECONDS, engine),
            last_seen=lambda: last_seen,
            fix=f"labctl status --lab {paths.lab}",
        )
    if outcome == "disabled":
        progress.say(Text("the cluster is not enabled at boot; start it with: pcs cluster start --all"))
    return outcome == "yes"
