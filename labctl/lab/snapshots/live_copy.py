"""Copies a running lab: most of it while it runs, and the rest while its processes are frozen."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from labctl.base.deadline import scaled
from labctl.base.errors import ActionFailed, LabError
from labctl.base.paths import LabPaths, lab_flag
from labctl.base.text import ProgressCallback, Text
from labctl.base.threads import in_parallel
from labctl.bubble import freeze
from labctl.bubble import start as bubble
from labctl.lab import flush
from labctl.lab.snapshots import changed_blocks, copying, memory, swap
from labctl.lab.snapshots.metadata import StateDuringCopy
from labctl.lab.snapshots.tree_copy import TreeChanges, TreeCopy
from labctl.lab.up import vms
from labctl.labfile.model import LabSpec
from labctl.nodes.cluster import state
from labctl.nodes.engine.base import Engine, ObservedMachine, State
from labctl.nodes.engine.node_disk import NodeDisk
from labctl.nodes.facts import NodeFacts

# This much can be copied in 0.1 to 0.2 s, an acceptable time to freeze the lab.
FROZEN_COPY_BYTES = 64 * 1024**2
ROUNDS = 3
MAX_LISTED_PATHS = 10  # in an error's details
# File timestamps come from the kernel's coarse clock, which lags by up to one tick.
CLOCK_TICK_SECONDS = 0.1


class LabCopy:
    """The copy of a running lab's directory in `tree`. Each pass copies what has changed since the last."""

    def __init__(self, paths: LabPaths, tree: Path, disks: Sequence[NodeDisk]) -> None:
        self._paths, self._disks = paths, disks
        self._copy = TreeCopy(paths.root, tree)
        self._changed_blocks: changed_blocks.ChangedBlocks | None = None
        self._last_pass_began: float | None = None

    @contextlib.contextmanager
    def tracking_disks(self, say: ProgressCallback) -> Iterator[None]:
        """Let the passes in the block read only the changed parts of the disks, if the host can."""
        images = [*(disk.image for disk in self._disks), *sorted(self._paths.disks.glob("*.img"))]
        with contextlib.ExitStack() as stack:
            if images:
                name = "-".join(self._paths.cgroup.parts)  # unique on the host
                tracking = changed_blocks.tracking(name, images)
                try:
                    self._changed_blocks = stack.enter_context(tracking)
                except OSError as error:
                    say(Text("cannot trace disk writes, so the pause is longer: {refused}", refused=error))
            yield

    def copy_while_running(self, say: ProgressCallback) -> None:
        """Copy in passes, until one is so short that little can have changed during it."""
        for _ in range(ROUNDS):
            began = time.time() - CLOCK_TICK_SECONDS
            # After this, a write through mmap(2) updates its file's timestamps again. It also writes the
            # previous pass to disk, behind which the flush during the pause would have to wait.
            copying.flush(self._paths.root)
            in_parallel(NodeDisk.flush, self._disks)
            changes = self._changes(since=self._last_pass_began)
            is_short = changes.disk <= FROZEN_COPY_BYTES
            if not is_short:
                amount = copying.format_size(changes.disk)
                say(Text("copying {amount} of lab data while the lab runs", amount=amount))
            self._copy.apply(changes, moving=True)
            self._last_pass_began = began
            if is_short:
                return

    def complete_while_frozen(self) -> None:
        """Copy the rest. Raises ActionFailed if files keep changing."""
        in_parallel(NodeDisk.flush, self._disks)
        if self._last_pass_began is None:
            self._copy.copy_all(swap.content(self._paths))
        else:
            self._copy.apply(self._changes(since=self._last_pass_began), moving=False)
        # The kernel may still complete writes that it had received before the freeze, e.g. as iSCSI target.
        for _ in range(ROUNDS):
            changes = self._changes(since=None)
            if not changes:
                return
            self._copy.apply(changes, moving=False)
        if changes := self._changes(since=None):
            raise ActionFailed(
                Text("The snapshot failed: files kept changing while the lab was paused."),
                details="\n".join([*changes.files, *changes.folders, *changes.gone][:MAX_LISTED_PATHS]),
                fix=Text("try again"),
                code="snapshot.files_changing",
            )

    def _changes(self, *, since: float | None) -> TreeChanges:
        """Return what the copy lacks. It must be applied, because a changed block is reported only once."""
        tracked = self._changed_blocks.take() if self._changed_blocks else None
        return self._copy.changes(swap.content(self._paths), since=since, tracked=tracked)


def copy_lab(
    engine: Engine,
    lab: LabSpec,
    paths: LabPaths,
    tree: Path,
    say: ProgressCallback,
    *,
    used: copying.TreeUsage,
    fast: bool,
) -> StateDuringCopy:
    """Copy the lab's files to `tree`, and return the lab's state during the copy.

    Most of a running lab is copied while it runs, and the rest while its processes are frozen. Raises
    ActionFailed if that rest takes too long, because the Freezer thaws the lab after a time limit.
    used: the size of the lab's files.  fast: skip the flush of the shared disks and the quorum query.
    """
    if bubble.find(paths) is None:  # the lab is off
        say(Text("copying {amount} of lab data", amount=copying.format_size(used.disk)))
        TreeCopy(paths.root, tree).copy_all(swap.content(paths))
        return StateDuringCopy()
    # Only for a lab of containers does the limit grow with the timeout factor of a slow host.
    max_frozen_seconds = freeze.LONGEST if lab.has_vms else scaled(freeze.LONGEST, engine)
    with freeze.Freezer(paths, longest=max_frozen_seconds) as freezer, contextlib.ExitStack() as stack:
        machines, quorate = _flush_and_observe(engine, say, fast=fast)
        vm_names, container_disks = vms.names(lab), flush.container_disks(paths)
        if vm_names:
            flush.sync_vms(engine, vm_names, say)
        if vm_names or container_disks:  # flushing makes their image files grow, so measure again
            in_parallel(NodeDisk.flush, container_disks)
            used = copying.usage(paths.root, swap.content(paths))
        copy = LabCopy(paths, tree, container_disks)
        # With reflinks or little data, the whole copy is fast enough to be made while the lab is frozen.
        if used.disk > FROZEN_COPY_BYTES and not copying.can_clone(tree):
            stack.enter_context(copy.tracking_disks(say))
            copy.copy_while_running(say)
        say(Text("pausing the lab briefly"))
        pause_began = time.monotonic()
        # In a lab of only VMs, this also pauses them and saves their RAM.
        with memory.saved(engine, lab, paths, tree.parent / memory.MEMORY, say):
            freezer.freeze()
            try:
                copy.complete_while_frozen()
            finally:
                stayed_frozen = freezer.thaw()
        frozen_seconds = time.monotonic() - pause_began
    if not stayed_frozen:
        raise ActionFailed(
            Text(
                "The snapshot failed: the lab's files change too fast to be copied within {seconds:.0f} "
                "s. The lab is still running.",
                seconds=max_frozen_seconds,
            ),
            fix=Text(
                "stop the programs that write to large files or shared disks, or power the lab off with"
                " {command}; then retry",
                command=f"labctl down --keep{lab_flag(paths.lab)}",
            ),
            code="snapshot.too_many_writes",
        )
    say(Text("resumed the lab after a pause of {seconds:.2f} s", seconds=frozen_seconds))
    return StateDuringCopy(machines, quorate, frozen_seconds)


def _flush_and_observe(
    engine: Engine, say: ProgressCallback, *, fast: bool
) -> tuple[Mapping[str, ObservedMachine], bool]:
    """Flush the shared disks. Return the machines, and whether any node has quorum.

    Nodes that do not respond are skipped, so that a lab in any state can be copied.
    fast: only list the machines, and report no quorum.
    """
    try:
        machines = engine.observe()
    except LabError as error:
        say(Text("could not query the lab's machines: {refused}", refused=error.message))
        return {}, False
    if fast:
        return machines, False
    powered_on = [name for name, machine in machines.items() if machine.state is State.ON]
    # Flush even if the lab has no shared disks, because a node may serve as a target.
    say(Text("flushing the shared disks"))

    def flush_and_ask(name: str) -> NodeFacts:
        flush.try_flush_shared_disks(engine, name, say)
        return state.ask(engine.node(name))

    members = in_parallel(flush_and_ask, powered_on)
    return machines, any(member.cluster and member.cluster.quorate for member in members)
