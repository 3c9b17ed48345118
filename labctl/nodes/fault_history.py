"""The host's record of outages: when labctl caused them, and the durations that clients measured.

The timeline and `why` read it, so that they give an outage the same start and length. The file has one JSON
object per line. Nothing depends on its completeness, so a line that cannot be written or read is skipped.
"""

from __future__ import annotations

import contextlib
import functools
import json
from collections.abc import Iterable
from dataclasses import asdict, dataclass
from typing import Final

from labctl.base import files
from labctl.base.paths import LabPaths
from labctl.pacemaker.log_events import LogEvent

FORMAT: Final = 1
MAX_BYTES: Final = 256 * 1024  # only the end of the file is read


@dataclass(frozen=True)
class MeasuredOutage:
    """The time in which a resource did not serve, in seconds since the epoch."""

    resource: str
    begin: float
    end: float

    @property
    def seconds(self) -> float:
        return round(self.end - self.begin, 1)

    def overlaps(self, begin: float, end: float) -> bool:
        return self.begin < end and begin < self.end


def without_repeats(outages: Iterable[MeasuredOutage]) -> list[MeasuredOutage]:
    """Keep the last record of an outage that several clients saw. A drill records after the service view."""
    kept: list[MeasuredOutage] = []
    for outage in outages:
        kept = [*(other for other in kept if not other.overlaps(outage.begin, outage.end)), outage]
    return kept


@dataclass(frozen=True)
class FaultHistory:
    """The content of the file. events: of the kinds fault, healed and power-off, oldest first."""

    events: tuple[LogEvent, ...] = ()
    outages: tuple[MeasuredOutage, ...] = ()

    def since(self, at: float) -> FaultHistory:
        """Leave out what happened before this time."""
        events = tuple(event for event in self.events if event.at >= at)
        return FaultHistory(events, tuple(outage for outage in self.outages if outage.begin >= at))


def append(paths: LabPaths, entry: LogEvent | MeasuredOutage) -> None:
    key = "event" if isinstance(entry, LogEvent) else "outage"
    # The line break comes first, so that a line which a full disk has cut short does not damage this one.
    line = "\n" + json.dumps({"format": FORMAT, key: asdict(entry)})
    with contextlib.suppress(OSError), paths.fault_history.open("a", encoding="utf-8") as file:
        file.write(line)


def read(paths: LabPaths) -> FaultHistory:
    return _parse(files.tail(paths.fault_history, MAX_BYTES))


@functools.lru_cache(maxsize=1)  # a web page asks twice a second
def _parse(text: str) -> FaultHistory:
    """Parse the history file, which has one JSON object per line. Skip damaged lines and other formats."""
    events, outages = [], []
    for line in text.splitlines():
        with contextlib.suppress(ValueError, KeyError, TypeError):
            entry = json.loads(line)
            if entry["format"] != FORMAT:
                continue
            if "event" in entry:
                events.append(LogEvent(**entry["event"]))
            else:
                outages.append(MeasuredOutage(**entry["outage"]))
    return FaultHistory(tuple(sorted(events, key=lambda event: event.at)), tuple(outages))
