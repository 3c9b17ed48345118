"""What a fault is, and the records of those that a lab has: one file each, in its folder `faults`.

The lab's daemon alone writes them, each before its fault is set up.
"""

from __future__ import annotations

import json
import time
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any, Literal

from labctl import files
from labctl.paths import LabPaths

FORMAT = 1

Phase = Literal["beginning", "active", "ending"]


@dataclass(frozen=True)
class Fault:
    """What to break; which of these a kind takes is told by `labctl fault list`.

    nodes: by name.  between: two groups of nodes, "node1,node2/node3": only what goes from one to the other.
    one_way: only what the nodes, or the first group, send.  networks: by name; all when empty.
    daemon, disk: by name.  amount: "200ms", "20%", "1mbit", "+5m".
    seconds: after these it ends by itself; None: it stays until heal().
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
        """As `labctl fault inject` takes it, without its time."""
        options = {
            "--daemon": self.daemon,
            "--disk": self.disk,
            "--amount": self.amount,
            "--between": self.between,
        }
        given = [f"{name} {value}" for name, value in options.items() if value]
        given += [f"--network {name}" for name in self.networks]
        return " ".join([self.kind, *self.nodes, *given, *(["--one-way"] if self.one_way else [])])


@dataclass(frozen=True)
class ActiveFault:
    """A fault that a lab has.

    id: names it to heal().  since: seconds since the epoch.  ends: on the host's monotonic clock, or None.
    plan: what its kind needs to set it up and to undo it.  boot: of the lab itself: most faults do not
    survive its end.  machines: when its nodes were switched on.  trouble: why it could not be undone yet.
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
        """Seconds until it ends by itself; None when it does not."""
        return None if self.ends is None else max(0.0, self.ends - time.monotonic())

    @classmethod
    def of(cls, raw: Mapping[str, Any]) -> ActiveFault:
        """From JSON. Raises TypeError, KeyError for something else."""
        return cls(**{**raw, "fault": fault_of(raw["fault"])})


def fault_of(raw: Mapping[str, Any]) -> Fault:
    """From JSON, which has lists in place of tuples. Raises TypeError for something else."""
    values: dict[str, Any] = {
        key: tuple(value) if isinstance(value, list) else value for key, value in raw.items()
    }
    return Fault(**values)


def active(paths: LabPaths) -> tuple[ActiveFault, ...]:
    """The faults that a lab has, the oldest first; none for one that is not there."""
    found = [each for path in paths.faults.glob("*.json") if (each := _read(path))]
    return tuple(sorted(found, key=lambda each: (each.since, each.id)))


def names_of(faults: Sequence[ActiveFault]) -> str:
    """For a message: each with its id."""
    return ", ".join(f"{one.id} ({one.fault.words})" for one in faults)


def save(paths: LabPaths, one: ActiveFault) -> None:
    paths.faults.mkdir(mode=0o700, exist_ok=True)
    files.write(_path(paths, one.id), json.dumps({"format": FORMAT, **asdict(one)}), mode=0o600)


def remove_record(paths: LabPaths, one: ActiveFault) -> None:
    _path(paths, one.id).unlink(missing_ok=True)


def _path(paths: LabPaths, name: str) -> Path:
    return paths.faults / f"{name}.json"


def _read(path: Path) -> ActiveFault | None:
    """None for one that has ended at this moment, and for another version's."""
    try:
        raw = json.loads(path.read_text())
        if raw.pop("format") != FORMAT:
            return None
        return ActiveFault.of(raw)
    except (OSError, ValueError, KeyError, TypeError):
        return None


def next_number(paths: LabPaths) -> int:
    """For the next id: each is used once in a lab's life."""
    paths.faults.mkdir(mode=0o700, exist_ok=True)
    file = paths.faults / "last"
    number = int(file.read_text()) + 1 if file.exists() else 1
    files.write(file, str(number))
    return number
