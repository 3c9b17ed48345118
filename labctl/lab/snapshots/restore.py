"""Bringing a lab back to a snapshot: verify, copy aside, swap, start.

Until the swap nothing of the lab is touched; from then on any next call finishes it (swap.py).
The course, which throws the lab's state away, goes back even where there is no room for two.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass

from labctl.bubble import freeze
from labctl.bubble import start as bubble
from labctl.cluster import state
from labctl.description.model import Lab
from labctl.engine.domain import Hardware
from labctl.errors import BadFile, HostLacks, UsageError
from labctl.image.store import ImageStore
from labctl.lab import lock, machines, resolved
from labctl.lab.engine import engine_of
from labctl.lab.plan import Until
from labctl.lab.progress import Progress
from labctl.lab.request import Request
from labctl.lab.resolved import ResolvedLab
from labctl.lab.snapshots import copying, memory, snapshot, swap
from labctl.lab.snapshots.snapshot import TREE, Snapshot
from labctl.lab.up import bring_up_locked
from labctl.paths import LabPaths, image_store
from labctl.text import Joined, Text
from labctl.wait import wait_until

QUORUM_SECONDS = 90.0
PODMAN_SECONDS = 60.0


@dataclass(frozen=True)
class Restored:
    """What restore() did. quorate: whether a cluster has quorum now; seconds: of all of it."""

    snapshot: Snapshot
    quorate: bool
    seconds: float
    stages: Mapping[str, float]

    def document(self) -> dict[str, object]:
        """`snapshot restore --json`."""
        return {
            "lab": self.snapshot.lab,
            "snapshot": self.snapshot.name,
            "seconds": round(self.seconds, 3),
            "stages": [{"name": name, "seconds": round(seconds, 3)} for name, seconds in self.stages.items()],
            "quorate": self.quorate,
        }


def restore(
    paths: LabPaths,
    name: str,
    progress: Progress,
    *,
    for_start: bool = False,
    discard_first: bool = False,
    fencing: bool = True,
    lock_timeout: float = 0.0,
) -> Restored:
    """Make the lab what it was when the snapshot was taken, and start it. The state of today is lost.

    for_start: the lab's description stays that of today, which must ask for the same machines.
    discard_first: where there is no room for the copy alongside the state of today, that goes first.
    fencing: wait until the fence devices run, too.
    Whatever state the lab is in, and whether it runs. Raises UsageError, BadFile, HostLacks, Busy, and
    then the lab is untouched; and what bring_up() raises.
    """
    began = time.monotonic()
    what = f"labctl snapshot restore {name} --lab {paths.lab}"
    with lock.held(paths.lab, what, lock_timeout=lock_timeout, on_wait=progress.say):
        with progress.during(Text("restore")):
            chosen = snapshot.load(paths, name)
            snapshot.remove_incomplete(paths)
            swap.finish_interrupted(paths)
            known = verify(paths, chosen)
            if for_start and (now := resolved.load(paths)):
                require_same_machines(paths, chosen, now.lab)
                today = {"options": now.options, "described": now.described, "lab": now.lab}
                known = known.model_copy(update=today)
            put = _copied(paths, chosen, progress, discard_first=discard_first)
            progress.say(Text("ending the lab and putting the snapshot in its place"))
            freeze.thaw_if_left(paths)
            ran = bubble.find(paths) is not None
            put(paths, chosen.names, name)
            resolved.save(paths, known)
        woken = snapshot.folder(paths, name) / memory.MEMORY if chosen.memory else None
        request = Request(paths.lab, options=None, until=known.until, fencing=fencing, replaces=ran)
        bring_up_locked(request, progress, memory_in=woken)
        quorate = chosen.quorate  # beyond "nodes", `up` has waited for it
        if quorate and known.until == Until.NODES:
            with progress.during(Text("cluster")):
                quorate = _await_quorum(known.lab, paths, progress)
    return Restored(chosen, quorate, time.monotonic() - began, progress.times)


def verify(paths: LabPaths, chosen: Snapshot) -> ResolvedLab:
    """The lab as the snapshot has it.

    Raises UsageError, BadFile or HostLacks when this snapshot cannot become this lab.
    """
    own = f"labctl snapshot list --lab {paths.lab}"
    if chosen.lab != paths.lab:
        raise UsageError(
            Text(
                "Snapshot {name} is of lab {lab}, not of {here}.",
                name=chosen.name,
                lab=chosen.lab,
                here=paths.lab,
            ),
            details=Text("Machines bear addresses, names and keys of their lab."),
            fix=own,
        )
    tree = snapshot.folder(paths, chosen.name) / TREE
    kept = resolved.load(paths, tree)
    if kept is None:
        raise BadFile(
            Text("Snapshot {name} is not whole: the lab's record is missing.", name=chosen.name),
            fix=f"labctl snapshot delete {chosen.name} --lab {paths.lab}",
        )
    require_same_machines(paths, chosen, kept.lab)
    there = copying.usage(tree, chosen.names)
    if (there.entries, there.size) != (chosen.entries, chosen.bytes):
        raise BadFile(
            Text("Snapshot {name} is not whole.", name=chosen.name),
            details=Text(
                "It holds {entries} entries with {size} bytes; {kept} with {bytes} were kept.",
                entries=there.entries,
                size=there.size,
                kept=chosen.entries,
                bytes=chosen.bytes,
            ),
            fix=f"labctl snapshot delete {chosen.name} --lab {paths.lab}",
        )
    if memory.size(snapshot.folder(paths, chosen.name) / memory.MEMORY) != chosen.memory:
        raise BadFile(
            Text(
                "Snapshot {name} is not whole: what its machines held in memory was changed.",
                name=chosen.name,
            ),
            fix=f"labctl snapshot delete {chosen.name} --lab {paths.lab}",
        )
    _verify_images(paths, chosen, kept.machines)
    return kept


def _verify_images(paths: LabPaths, chosen: Snapshot, hardware: Hardware | None) -> None:
    """What the machines' file systems lie upon must still be there. Raises HostLacks."""
    store = ImageStore(image_store())
    for image in chosen.images:
        if hardware is not None and image == hardware.image:
            machines.require_disk(paths.lab, hardware)
            continue
        if not store.podman("image", "exists", image, timeout=PODMAN_SECONDS, check=False).ok:
            raise HostLacks(
                Text("The node image of snapshot {name} is not in the store any more.", name=chosen.name),
                details=Text(
                    "Image {image} in {path}: the nodes' file systems lie upon it.",
                    image=image,
                    path=store.graph_root,
                ),
                fix=f"labctl down --lab {paths.lab} && labctl up --lab {paths.lab}",
            )


def require_same_machines(paths: LabPaths, chosen: Snapshot, lab: Lab) -> None:
    """The lab must ask for the machines that are in the snapshot. Raises UsageError, BadFile.

    `up` makes a machine again that differs from its description: what was in it would be lost.
    """
    today = [node.name for node in lab.nodes]
    if sorted(chosen.nodes) != sorted(today):
        raise UsageError(
            Text("Snapshot {name} is of a lab with other nodes.", name=chosen.name),
            details=Text(
                "It has {kept}; the lab has {nodes}.", kept=", ".join(chosen.nodes), nodes=", ".join(today)
            ),
            fix=f"labctl snapshot list --lab {paths.lab}",
        )
    if chosen.family != lab.family:
        raise BadFile(
            Text("Snapshot {name} is damaged.", name=chosen.name),
            details=Text("It says {family}, and its lab {other}.", family=chosen.family, other=lab.family),
            fix=f"labctl snapshot delete {chosen.name} --lab {paths.lab}",
        )
    changed = [node.name for node in lab.nodes if chosen.nodes[node.name] not in ("", node.spec_hash(lab))]
    if changed:
        raise UsageError(
            Text(
                "The description of {nodes} has changed since snapshot {name} was made.",
                nodes=", ".join(changed),
                name=chosen.name,
            ),
            details=Text("Networks, addresses or sizes in {file} must be as they were.", file=lab.source),
            fix=Text(
                "put the description back, or: labctl snapshot delete {chosen} --lab {lab}",
                chosen=chosen.name,
                lab=paths.lab,
            ),
        )


Put = Callable[[LabPaths, Sequence[str], str], None]


def _copied(paths: LabPaths, chosen: Snapshot, progress: Progress, *, discard_first: bool) -> Put:
    """Copy the snapshot aside; what puts it in place. discard_first: see restore()."""
    needed = chosen.size - chosen.memory  # memory is read in place
    what = Text("restoring snapshot {name} alongside what the lab holds now", name=chosen.name)
    lab = paths.lab
    fix = Text("remove what fills the nodes' disks, or: labctl snapshot delete … --lab {lab}", lab=lab)
    full = Text("There was no room left to restore snapshot {name}; the lab is as it was.", name=chosen.name)
    try:
        copying.require_space(paths.root, needed, what, fix)
        progress.say(Text("copying {amount}", amount=copying.format_size(needed)))
        with copying.on_disk_full(
            full, Text("Its disks take {size}.", size=copying.format_size(needed)), fix
        ):
            try:
                tree = swap.prepare(paths)
                copying.copy_all(snapshot.folder(paths, chosen.name) / TREE, chosen.names, tree)
            except BaseException:
                swap.abort(paths)
                raise
        return swap.commit
    except HostLacks:
        if not discard_first:
            raise
    old = copying.usage(paths.root, swap.content(paths)).disk
    copying.require_space(paths.root, needed, what, fix, freed=old)
    progress.say(
        Text(
            "there is no room for both, so what the lab holds now goes first ({amount})",
            amount=copying.format_size(old),
        )
    )
    return swap.commit_in_place


def _await_quorum(lab: Lab, paths: LabPaths, progress: Progress) -> bool:
    """Wait for the cluster that had quorum; False when it is not one that starts at boot.

    For a cluster that was made by hand, which is no concern of `up`.
    """
    last: str = Text("no node answers")

    def settled() -> str:
        nonlocal last
        members = []
        for node in lab.nodes:
            member = state.ask(engine.node(node.name))
            if member.view and member.view.quorate and member.view.dc:
                return "yes"
            last = Joined(": ", [node.name, member.silent or Text("no quorum")])
            members.append(member)
        asleep = all(member.booted and not member.corosync for member in members)
        return "asleep" if asleep else ""

    with closing(engine_of(paths)) as engine:
        found = wait_until(
            Text("the restored cluster to be quorate"),
            settled,
            timeout=(QUORUM_SECONDS + 15 * len(lab.nodes)) * engine.pace,
            every=0.3 * engine.pace,
            last_seen=lambda: last,
            fix=f"labctl status --lab {paths.lab}",
        )
    if found == "asleep":
        progress.say(Text("the cluster does not start at boot: pcs cluster start --all"))
    return found == "yes"
