"""Finds the largest users of space in a full state directory. It only reads, and does not use podman."""

from __future__ import annotations

import contextlib
import heapq
from collections.abc import Iterator
from typing import NamedTuple

from labctl.base.errors import LabError
from labctl.base.paths import LabPaths, lab_flag, labs_root
from labctl.base.text import Joined, Text, printable
from labctl.bubble import start as bubble
from labctl.image.store import storage_records
from labctl.lab import space_reserve
from labctl.lab.snapshots import copying, saved_work, snapshot
from labctl.lab.snapshots.capture import INITIAL_SNAPSHOTS
from labctl.nodes.engine import node_disk

MAX_LISTED = 6
SMALLEST = 8 * 1024**2  # bytes; deleting less does not help


class Consumer(NamedTuple):
    """Something that the user can delete.

    size: allocated bytes.  advice: what it is, and how to delete it.
    """

    size: int
    advice: str


def what_to_delete(paths: LabPaths) -> str:
    """Return the advice for a full disk: the largest things that a user can delete, one per line.

    The result is empty if nothing is large enough to help.
    """
    found: list[Consumer] = []
    for find_consumers in (_snapshots, _node_files, _node_disks, _other_labs):
        with contextlib.suppress(LabError, OSError):  # the advice must not hide the error
            found.extend(consumer for consumer in find_consumers(paths) if consumer.size >= SMALLEST)
    lines = [
        Joined("  ", [copying.format_size(consumer.size).rjust(9), consumer.advice])
        for consumer in heapq.nlargest(MAX_LISTED, found)
    ]
    return Joined("\n", [Text("These take up the most space:"), *lines]) if lines else ""


def _snapshots(paths: LabPaths) -> Iterator[Consumer]:
    """Yield the lab's snapshots, except the initial ones, which an exercise would have to build again."""
    labels = saved_work.labels(paths)
    for name in set(snapshot.names(paths)).difference(INITIAL_SNAPSHOTS.values()):
        command = f"labctl snapshot delete {name}{lab_flag(paths.lab)}"
        advice = Text("a snapshot: {command}", command=command)
        if label := labels.get(name):
            subject = label.exercise or Text("an exam")
            advice = Text("unfinished work on {subject}: {command}", subject=subject, command=command)
        yield Consumer(copying.usage(paths.snapshots, [name]).disk, advice)


def _node_files(paths: LabPaths) -> Iterator[Consumer]:
    """Yield the large files in the containers, which are in the directory `diff` of each one's layer.

    The advice names `labctl ssh`, because `labctl exec` needs free space.
    """
    is_running = bubble.find(paths) is not None
    for container in storage_records(paths.storage, "containers"):
        node = container["names"][0]
        writable_layer = paths.storage / "overlay" / container["layer"]
        for path, info in copying.walk(writable_layer, ["diff"]):
            size = info.st_blocks * copying.BLOCK_BYTES
            if size >= SMALLEST:
                step = Text("delete it in `{command}`", command=f"labctl ssh {node}{lab_flag(paths.lab)}")
                advice = Text(
                    "{file} on {node}; {steps}",
                    file=printable(path.removeprefix("diff")),
                    node=node,
                    steps=step if is_running else _after_up(paths, step),
                )
                yield Consumer(size, advice)


def _node_disks(paths: LabPaths) -> Iterator[Consumer]:
    """Yield the containers' own disks. On a full host, each is read-only, or will be at its next write."""
    for image in node_disk.images(paths.root):
        step = Text("delete files in `{command}`", command=f"labctl ssh {image.stem}{lab_flag(paths.lab)}")
        advice = Text("the disk of {node}; {steps}", node=image.stem, steps=_after_up(paths, step))
        yield Consumer(image.stat().st_blocks * copying.BLOCK_BYTES, advice)


def _after_up(paths: LabPaths, step: str) -> str:
    """Return the advice to boot the nodes before this step. `up` needs space, unless it has a reserve."""
    up = f"labctl up{lab_flag(paths.lab)}"
    if space_reserve.exists(paths):
        return Text("run `{up}`, then {step}", up=up, step=step)
    size = copying.format_size(space_reserve.RESERVE_BYTES)
    return Text("free {size} elsewhere, run `{up}`, then {step}", size=size, up=up, step=step)


def _other_labs(paths: LabPaths) -> Iterator[Consumer]:
    for directory in labs_root().glob("[!.]*/"):
        if directory != paths.root:
            size = copying.usage(directory.parent, [directory.name]).disk
            yield Consumer(size, Text("lab {lab}, with its snapshots", lab=directory.name))
