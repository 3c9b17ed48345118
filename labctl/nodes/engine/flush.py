"""Writes the nodes' cached changes to their own disks, so that a later power loss does not discard them."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable

from labctl.base.errors import LabError
from labctl.base.threads import in_parallel
from labctl.nodes.engine.base import Engine

SECONDS = 60.0


def flush_system_disks(engine: Engine, nodes: Iterable[str]) -> None:
    """Other file systems are left alone, because a test must find the writes that a service loses there."""

    def flush(name: str) -> None:
        with contextlib.suppress(LabError):  # a node that is off has nothing to write
            engine.node(name).run(["sync", "--file-system", "/etc"], timeout=SECONDS)

    in_parallel(flush, [name for name in nodes if engine.has_disk(name)])
