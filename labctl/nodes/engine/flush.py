"""Writes the nodes' cached changes to their disks, so that a later power loss does not discard them."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable

from labctl.base.errors import LabError
from labctl.base.threads import in_parallel
from labctl.nodes.engine.base import Engine, NodeAccess

SECONDS = 60.0
SHARED_SECONDS = 20.0
# The file systems on shared disks come first, and then the disks themselves.
FLUSH_SHARED = """
while read -r device folder rest; do
  case $device in
  /dev/sd* | /dev/mapper/* | /dev/dm-* | /dev/drbd* | /dev/loop*) sync -f "$(printf %b "$folder")" ;;
  esac
done </proc/mounts
for disk in /dev/sd?; do [ ! -b "$disk" ] || sync "$disk"; done
"""


def flush_system_disks(engine: Engine, nodes: Iterable[str]) -> None:
    """Other file systems are left alone, because a test must find the writes that a service loses there."""

    def flush(name: str) -> None:
        with contextlib.suppress(LabError):  # a node that is off has nothing to write
            engine.node(name).run(["sync", "--file-system", "/etc"], timeout=SECONDS)

    in_parallel(flush, [name for name in nodes if engine.has_disk(name)])


def flush_shared_disks(node: NodeAccess) -> None:
    """Give up after SHARED_SECONDS if the disks are unreachable. Raises LabError if the node is."""
    node.run(["sh", "-c", FLUSH_SHARED], timeout=SHARED_SECONDS, check=False)
