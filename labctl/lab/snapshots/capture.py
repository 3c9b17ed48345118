"""Creates a snapshot: copies most of the lab while it runs, then freezes it briefly to copy the rest.

A lab is one directory and the processes of one cgroup. A snapshot is a copy of that directory, completed
while the processes are frozen (docs/adr/0012-snapshots.md).
"""

from __future__ import annotations

import contextlib
import datetime as dt
import json
import time
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path

from labctl.bubble import freeze
from labctl.bubble import start as bubble
from labctl.cluster import state
from labctl.cluster.state import Member
from labctl.description.model import Lab
from labctl.engine.base import Engine, Machine, State
from labctl.errors import ActionFailed, LabError
from labctl.faults import active, names_of
from labctl.lab import lock, resolved
from labctl.lab import machines as machines_of_lab
from labctl.lab.engine import engine_of
from labctl.lab.plan import Until
from labctl.lab.resolved import ResolvedLab
from labctl.lab.snapshots import copying, memory, swap
from labctl.lab.snapshots.snapshot import (
    BY_UP,
    META,
    TREE,
    Snapshot,
    folder,
    names,
    new_name,
    remove_incomplete,
)
from labctl.paths import LabPaths, lab_flag
from labctl.text import ProgressCallback, Text

# The snapshot that `up` takes of a new lab, for each value of --until.
INITIAL_SNAPSHOTS = {Until.NODES: "fresh-nodes", Until.CLUSTER: "fresh-cluster", Until.ALL: "fresh"}
# This much can be copied in 0.1 to 0.2 s, an acceptable time to freeze the lab.
FROZEN_COPY_BYTES = 64 * 1024**2
ROUNDS = 3
FLUSH_SECONDS = 20.0
# File timestamps come from the kernel's coarse clock, which lags by up to one tick.
TICK = 0.1
# Flush the file systems on shared disks, then the disks: cached data is not in the image files.
FLUSH = """
while read -r device folder rest; do
  case $device in
  /dev/sd* | /dev/mapper/* | /dev/dm-* | /dev/drbd* | /dev/loop*) sync -f "$(printf %b "$folder")" ;;
  esac
done </proc/mounts
for disk in /dev/sd?; do [ ! -b "$disk" ] || sync "$disk"; done
"""
PARTIAL = ".partial"


@dataclass(frozen=True)
class _Observed:
    """The lab's state during the copy. frozen: how many seconds it was frozen."""

    machines: Mapping[str, Machine] = field(default_factory=dict)
    quorate: bool = False
    frozen: float = 0.0


def create(
    paths: LabPaths, wanted: str | None, *, note: str = "", say: ProgressCallback, lock_timeout: float = 0.0
) -> Snapshot:
    """Create a snapshot of a running or stopped lab. wanted: its name; None for the current time.

    Raises UsageError, Busy, HostLacks (disk full) or ActionFailed, and then leaves no new snapshot.
    """
    what = f"labctl snapshot create --lab {paths.lab}"
    with lock.held(paths.lab, what, lock_timeout=lock_timeout, on_wait=say):
        name = new_name(paths, wanted)
        remove_incomplete(paths)
        resume_if_frozen(paths, say)
        swap.finish_interrupted(paths)
        known = resolved.load(paths)
        if known is None:
            raise ActionFailed(
                Text("Cannot create a snapshot because lab {lab} has never been started.", lab=paths.lab),
                fix=f"labctl up --lab {paths.lab}",
                code="lab.never_started",
            )
        if bubble.find(paths) and (broken := active(paths)):
            raise ActionFailed(
                Text(
                    "Cannot create a snapshot while lab {lab} has active faults: {faults}.",
                    lab=paths.lab,
                    faults=names_of(broken),
                ),
                fix=f"labctl fault heal{lab_flag(paths.lab)}",
                code="snapshot.faults_active",
            )
        return _take(known, paths, name, note, say, fast=False)


def resume_if_frozen(paths: LabPaths, say: ProgressCallback) -> None:
    """Resume a lab that a killed create() left frozen. The caller must hold the lab's lock."""
    if freeze.thaw_if_left(paths):
        say(Text("resumed the lab, which an interrupted snapshot had left frozen"))
    if bubble.find(paths) and memory.resume_if_paused(paths):
        say(Text("resumed the VMs, which an interrupted snapshot had left paused"))


def snapshot_initial_state(paths: LabPaths, known: ResolvedLab, *, say: ProgressCallback) -> Snapshot | None:
    """Create the snapshot of a lab that `up` has just created. The caller must hold the lab's lock.

    Returns None if the snapshot exists or cannot be created; the lab works without it.
    """
    name = INITIAL_SNAPSHOTS.get(known.until)
    if name is None or name in names(paths):
        return None
    try:
        remove_incomplete(paths)
        return _take(known, paths, name, BY_UP, say, fast=True)
    except (LabError, OSError) as error:
        say(
            Text(
                "could not create snapshot {name}: {refused}",
                name=name,
                refused=error.message if isinstance(error, LabError) else error,
            )
        )
        return None


def _take(
    known: ResolvedLab, paths: LabPaths, name: str, note: str, say: ProgressCallback, *, fast: bool
) -> Snapshot:
    """Copy the lab. fast: skip the cluster query and the disk flushes, which a new lab does not need."""
    paths.snapshots.mkdir(mode=0o700, exist_ok=True)
    used = copying.usage(paths.root, swap.content(paths))
    fix = Text(
        "free some disk space, or delete a snapshot: labctl snapshot delete … --lab {lab}", lab=paths.lab
    )
    copying.require_space(paths.snapshots, used.disk, Text("snapshot {name}", name=name), fix)
    partial = paths.snapshots / f".{name}{PARTIAL}"
    with copying.on_disk_full(
        Text("The disk became full while creating snapshot {name}; the partial copy was removed.", name=name),
        Text("The lab uses {size}.", size=copying.format_size(used.disk)),
        fix,
    ):
        try:
            partial.mkdir(mode=0o700)
            (partial / TREE).mkdir(mode=0o700)
            with contextlib.closing(engine_of(paths, known)) as engine:
                seen = _copy(engine, known.lab, paths, partial / TREE, say, used=used, fast=fast)
            if fast:
                seen = replace(seen, quorate=known.until != Until.NODES)  # `up` has just waited for it
            made = _metadata(known, partial, seen, note)
            (partial / META).write_text(json.dumps(asdict(made), indent=1) + "\n")
            if not fast:
                say(Text("writing the snapshot to disk"))
                copying.flush(partial)
            if name in names(paths):
                folder(paths, name).rename(paths.snapshots / f".{name}.deleted")
            partial.rename(folder(paths, name))
            return made
        except BaseException:
            with contextlib.suppress(OSError):
                copying.remove_tree(partial)
            raise


def _copy(
    engine: Engine,
    lab: Lab,
    paths: LabPaths,
    tree: Path,
    say: ProgressCallback,
    *,
    used: copying.Usage,
    fast: bool,
) -> _Observed:
    """Copy the lab's files and record its state."""
    if bubble.find(paths) is None:
        say(Text("copying {amount}", amount=copying.format_size(used.disk)))
        copying.copy_all(paths.root, swap.content(paths), tree)
        return _Observed()
    longest = freeze.LONGEST * (1 if lab.has_machines else engine.pace)
    with freeze.Freezer(paths, longest=longest) as freezer:
        machines, quorate = _observe(engine, paths, say, fast=fast)
        if virtual := machines_of_lab.names(lab):
            _sync_vms(engine, virtual, say)
            used = copying.usage(paths.root, swap.content(paths))
        since = None if copying.can_clone(tree) else _copy_most(paths, tree, used, say)
        say(Text("pausing the lab briefly"))
        began = time.monotonic()
        with memory.saved(engine, paths, tree.parent / memory.MEMORY, say):
            freezer.freeze()
            try:
                _copy_rest(paths, tree, since)
            finally:
                throughout = freezer.thaw()
        frozen = time.monotonic() - began
    if not throughout:
        raise ActionFailed(
            Text(
                "The snapshot failed: the lab's files change too fast to be copied within {seconds:.0f} "
                "s. The lab is still running.",
                seconds=longest,
            ),
            fix=Text("stop the heavy disk writes on the nodes, then retry"),
            code="snapshot.too_many_writes",
        )
    say(Text("resumed the lab after a pause of {seconds:.2f} s", seconds=frozen))
    return _Observed(machines, quorate, frozen)


def _sync_vms(engine: Engine, names: Sequence[str], say: ProgressCallback) -> None:
    """Make virtual machines flush their caches, so that their disk images are complete."""
    say(Text("flushing the disk caches of the VMs"))

    def one(name: str) -> None:
        try:
            if engine.is_on(name):
                engine.node(name).run(["sync"], timeout=FLUSH_SECONDS)
        except LabError as error:
            say(Text("{node}: could not flush the disk cache: {refused}", node=name, refused=error.message))

    memory.together(one, names)


def _copy_most(paths: LabPaths, tree: Path, used: copying.Usage, say: ProgressCallback) -> float | None:
    """Copy while the lab runs, until little remains. Return the time of the last flush, or None."""
    left, since = used.disk, None
    found: copying.Changes | None = None
    for _ in range(ROUNDS):
        if left <= FROZEN_COPY_BYTES:
            break
        say(Text("copying {amount} while the lab runs", amount=copying.format_size(left)))
        since = time.time() - TICK
        copying.flush(paths.root)
        content = swap.content(paths)
        if found is None:
            copying.copy_all(paths.root, content, tree, moving=True)
        else:
            copying.apply_changes(paths.root, content, tree, found, moving=True)
        found = copying.changes(paths.root, content, tree, since=since)
        left = found.disk
    return since


def _copy_rest(paths: LabPaths, tree: Path, since: float | None) -> None:
    content = swap.content(paths)
    if since is None:
        copying.copy_all(paths.root, content, tree)
    else:
        left = copying.changes(paths.root, content, tree, since=since)
        copying.apply_changes(paths.root, content, tree, left, moving=False)
    # A kernel target may still complete writes that it had received before the freeze.
    for _ in range(ROUNDS):
        left = copying.changes(paths.root, content, tree, since=None)
        if not left:
            return
        copying.apply_changes(paths.root, content, tree, left, moving=False)
    left = copying.changes(paths.root, content, tree, since=None)
    if left:
        raise ActionFailed(
            Text("The snapshot failed: files kept changing while the lab was paused."),
            details="\n".join([*left.files, *left.folders, *left.gone][:10]),
            fix=Text("try again"),
            code="snapshot.files_changing",
        )


def _observe(
    engine: Engine, paths: LabPaths, say: ProgressCallback, *, fast: bool
) -> tuple[Mapping[str, Machine], bool]:
    """Flush the shared disks. Return the machines, and whether any node has quorum.

    Nodes that do not respond are skipped, so that a lab in any state can be copied.
    """
    try:
        machines = engine.observe()
    except LabError as error:
        say(Text("could not query the lab's machines: {refused}", refused=error.message))
        return {}, False
    on = [name for name, machine in machines.items() if machine.state is State.ON]
    disks = paths.root / "disks"
    flushed = not fast and disks.is_dir() and any(disks.iterdir())
    if flushed:
        say(Text("flushing the shared disks"))

    def one(name: str) -> Member:
        if flushed:
            try:
                engine.node(name).run(["sh", "-c", FLUSH], timeout=FLUSH_SECONDS, check=False)
            except LabError as error:
                say(
                    Text(
                        "{node}: could not flush the shared disks: {refused}",
                        node=name,
                        refused=error.message,
                    )
                )
        return Member() if fast else state.ask(engine.node(name))

    return machines, any(member.view and member.view.quorate for member in memory.together(one, on))


def _metadata(known: ResolvedLab, partial: Path, seen: _Observed, note: str) -> Snapshot:
    lab, tree = known.lab, partial / TREE
    kept = sorted(path.name for path in tree.iterdir())
    used = copying.usage(tree, kept)
    held = memory.size(partial / memory.MEMORY)
    hashes = {name: machine.spec_hash for name, machine in seen.machines.items()}
    return Snapshot(
        name=partial.name.removeprefix(".").removesuffix(PARTIAL),
        lab=lab.name,
        created=dt.datetime.now(dt.UTC).isoformat(timespec="seconds"),
        family=lab.family,
        image=known.image,
        images=tuple(sorted({machine.image for machine in seen.machines.values()} or {known.image})),
        nodes={node.name: hashes.get(node.name, "") for node in lab.nodes},
        until=known.until,
        storage=lab.storage.driver,
        quorate=seen.quorate,
        names=tuple(kept),
        size=used.disk + held,
        memory=held,
        bytes=used.size,
        entries=used.entries,
        note=note,
        frozen=round(seen.frozen, 3),
    )
