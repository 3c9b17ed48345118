"""Why the nodes that are off have not booted yet, as the lab's daemon has recorded it."""

from __future__ import annotations

from collections.abc import Mapping

from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.bubble import power_record, start
from labctl.nodes.engine.base import ObservedMachine, State


def boot_delays(
    paths: LabPaths, machines: Mapping[str, ObservedMachine], bubble: start.Bubble | None = None
) -> dict[str, Text]:
    """Return a clause for each node that is off although it should be on, by its name.

    bubble: the lab's, if the caller has found it already.
    """
    off = [name for name, machine in machines.items() if machine.state is State.OFF]
    if off and bubble is None:
        bubble = start.find(paths)
    if bubble is None:
        return {}
    records = {name: power_record.read(bubble.root, name) for name in off}
    return {name: record.delay.reason for name, record in records.items() if record and record.delay}
