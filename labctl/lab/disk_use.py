"""Finds the largest users of space in a full state directory. It only reads, and does not use podman."""

from __future__ import annotations

import contextlib
import heapq
from collections.abc import Iterator
from typing import NamedTuple

from labctl.base.errors import LabError
from labctl.base.paths import LabPaths, lab_flag, labs_root
from labctl.base.text import Joined, Text, printable
from labctl.image.store import storage_records
from labctl.lab.snapshots import copying, snapshot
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
    for name in set(snapshot.names(paths)).difference(INITIAL_SNAPSHOTS.values()):
        command = f"labctl snapshot delete {name}{lab_flag(paths.lab)}"
        yield Consumer(
            copying.usage(paths.snapshots, [name]).disk, Text("a snapshot: {command}", command=command)
        )


def _node_files(paths: LabPaths) -> Iterator[Consumer]:
    """Yield the large files in the containers, which are in the directory `diff` of each one's layer.

    The advice names `labctl ssh`, because `labctl exec` needs free space.
    """
    for container in storage_records(paths.storage, "containers"):
        node = container["names"][0]
        writable_layer = paths.storage / "overlay" / container["layer"]
        for path, info in copying.walk(writable_layer, ["diff"]):
            size = info.st_blocks * copying.BLOCK_BYTES
            if size >= SMALLEST:
                advice = Text(
                    "{file} on {node}; delete it in `{command}`",
                    file=printable(path.removeprefix("diff")),
                    node=node,
                    command=f"labctl ssh {node}{lab_flag(paths.lab)}",
                )
                yield Consumer(size, advice)


def _node_disks(paths: LabPaths) -> Iterator[Consumer]:
    for image in node_disk.images(paths.root):
        command = f"labctl ssh {image.stem}{lab_flag(paths.lab)}"
        advice = Text("the disk of {node}; delete files in `{command}`", node=image.stem, command=command)
        yield Consumer(image.stat().st_blocks * copying.BLOCK_BYTES, advice)


def _other_labs(paths: LabPaths) -> Iterator[Consumer]:
    for directory in labs_root().glob("[!.]*/"):
        if directory != paths.root:
            size = copying.usage(directory.parent, [directory.name]).disk
            yield Consumer(size, Text("lab {lab}, with its snapshots", lab=directory.name))
