"""Fault specifications, and the records of active faults: one file each in the lab's directory `faults`.

Only the lab's daemon writes records. The field names are part of the stored format and of its protocol.
"""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any, Literal

from labctl.base import files
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.stored_file import StoredFile

Phase = Literal["beginning", "active", "ending"]


@dataclass(frozen=True)
class Fault:
    """A fault to inject. `labctl fault list` shows the kinds.

    between: two groups of nodes, e.g. "node1,node2/node3"; only traffic between them is affected.
    one_way: affect only traffic sent by the nodes, or by the first group.
    networks: the affected networks; all if empty.
    amount: e.g. "200ms", "20%", "1mbit" or "+5m".
    seconds: heal automatically after this time; None keeps the fault until heal().
    """

    kind: str
    nodes: tuple[str, ...] = ()
    between: str = ""
    one_way: bool = False
    networks: tuple[str, ...] = ()
    daemon: str = ""
    disk: str = ""
    amount: str = ""
    seconds: float | None = None

    @property
    def words(self) -> str:
        """Return the arguments of the equivalent `labctl fault inject`, without --for."""
        options = {
            "--daemon": self.daemon,
            "--disk": self.disk,
            "--amount": self.amount,
            "--between": self.between,
        }
        given = [f"{name} {value}" for name, value in options.items() if value]
        given += [f"--network {name}" for name in self.networks]
        if self.one_way:
            given.append("--one-way")
        return " ".join([self.kind, *self.nodes, *given])


@dataclass(frozen=True)
class ActiveFault:
    """An injected fault.

    since: start time in seconds since the epoch.
    ends: end time on the host's monotonic clock, or None.
    plan: the result of FaultType.plan().
    boot: identifies the run of the lab; most faults end when the lab stops.
    machines: the start time of each affected node.
    trouble: the error of the last attempt to heal it.
    """

    id: str
    fault: Fault
    since: float
    ends: float | None
    plan: Mapping[str, Any] = field(default_factory=dict, repr=False)
    boot: str = ""
    machines: Mapping[str, str] = field(default_factory=dict, repr=False)
    stage: Phase = "beginning"
    trouble: str = ""

    @property
    def left(self) -> float | None:
        """Seconds until the fault is healed automatically; None if it has no time limit."""
        return None if self.ends is None else max(0.0, self.ends - time.monotonic())

    @classmethod
    def of(cls, raw: Mapping[str, Any]) -> ActiveFault:
        """Convert from parsed JSON. Raises TypeError or KeyError for invalid data."""
        return cls(**{**raw, "fault": fault_of(raw["fault"])})


def fault_of(raw: Mapping[str, Any]) -> Fault:
    """Convert from parsed JSON. Raises TypeError for invalid data."""
    values: dict[str, Any] = {
        key: tuple(value) if isinstance(value, list) else value for key, value in raw.items()
    }
    return Fault(**values)


def _parse(document: dict[str, Any]) -> ActiveFault:
    del document["format"]
    return ActiveFault.of(document)


FILE = StoredFile(_parse, mode=0o600)


def active(paths: LabPaths, *, skip_unusable: bool = False) -> tuple[ActiveFault, ...]:
    """Return the lab's active faults, oldest first; empty if the lab does not exist.

    Raises LabError if a record has a newer format or cannot be read, unless `skip_unusable` is set.
    """
    found = []
    for path in paths.faults.glob("*.json"):
        try:
            if record := FILE.read_unless_damaged(path):
                found.append(record)
        except (LabError, PermissionError):
            if not skip_unusable:
                raise
    return tuple(sorted(found, key=lambda entry: (entry.since, entry.id)))


def names_of(faults: Sequence[ActiveFault]) -> str:
    """List the faults with their ids, for a message."""
    return ", ".join(f"{record.id} ({record.fault.words})" for record in faults)


def save(paths: LabPaths, record: ActiveFault) -> None:
    paths.faults.mkdir(mode=0o700, exist_ok=True)
    FILE.write(_path(paths, record.id), asdict(record))


def remove_record(paths: LabPaths, record: ActiveFault) -> None:
    _path(paths, record.id).unlink(missing_ok=True)


def _path(paths: LabPaths, name: str) -> Path:
    return paths.faults / f"{name}.json"


def next_number(paths: LabPaths) -> int:
    """Allocate the number for a new fault id. Numbers are never reused in a lab."""
    paths.faults.mkdir(mode=0o700, exist_ok=True)
    file = paths.faults / "last"
    number = int(file.read_text()) + 1 if file.exists() else 1
    files.write(file, str(number))
    return number
