"""Stores each node's power state, for the next labd and for `status`.

The files are in the bubble's /run, so they end with the lab's machines, and need no space on the host's disk.
"""

from __future__ import annotations

from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from labctl.base.stored_file import StoredFile
from labctl.bubble.power_state import Actual, Fencing, NodePower, Wanted
from labctl.nodes.boot_delay import BootDelay, DelayCause

DIRECTORY = Path("run/labctl-power")  # relative to the bubble's root directory


@dataclass(frozen=True)
class PowerRecord:
    """delay: why the node has not booted yet, if it should be on."""

    power: NodePower
    delay: BootDelay | None = None


def _parse(document: dict[str, Any]) -> PowerRecord:
    power, delay = document["power"], document["delay"]
    enums = {"wanted": Wanted, "actual": Actual, "fencing": Fencing}
    return PowerRecord(
        NodePower(**power | {key: enum(power[key]) for key, enum in enums.items()}),
        BootDelay(DelayCause(delay["cause"]), delay["detail"]) if delay else None,
    )


POWER_FILE = StoredFile(_parse, is_cache=True)  # without it, a node is meant to stay as it is


def read(bubble_root: Path, node: str) -> PowerRecord | None:
    return POWER_FILE.read(_path(bubble_root, node))


def nodes_off(bubble_root: Path) -> list[str]:
    """Return the nodes whose machines do not run. Unlike the engine's answer, this starts no program."""
    off = (Actual.STOPPED, Actual.MISSING)
    return [node for node, power in _states(bubble_root).items() if power.actual in off]


def nodes_due_to_boot(bubble_root: Path) -> list[str]:
    """Return the nodes that labd will boot without a further request, e.g. in the middle of a power cycle."""
    return [
        node
        for node, power in _states(bubble_root).items()
        if power.wanted is Wanted.ON and power.actual not in (Actual.RUNNING, Actual.MISSING)
    ]


def _states(bubble_root: Path) -> dict[str, NodePower]:
    records = {path.stem: POWER_FILE.read(path) for path in sorted((bubble_root / DIRECTORY).glob("*.json"))}
    return {node: record.power for node, record in records.items() if record}


def write(bubble_root: Path, node: str, record: PowerRecord) -> None:
    """Raises OSError, LabError."""
    (bubble_root / DIRECTORY).mkdir(exist_ok=True)
    POWER_FILE.write(_path(bubble_root, node), asdict(record))


def _path(bubble_root: Path, node: str) -> Path:
    return bubble_root / DIRECTORY / f"{node}.json"
