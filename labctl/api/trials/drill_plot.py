"""The geometry of a drill's plot: its requests over time as stacked bars, below the events of each fault."""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import NamedTuple

from labctl.api.trials.drill_result import DrillFault, DrillResult
from labctl.base.text import Text

WIDTH, LEFT, RIGHT = 760, 44, 26
ROW, BARS, AXIS = 19, 130, 40  # heights: of each kind of event, of the bars, and of the time axis
MAX_LABELLED_FAULTS = 2
LABEL_WIDTH = 170
RESULTS = {"acknowledged": Text("acknowledged"), "lost": Text("lost"), "unknown": Text("unknown")}
EVENTS = {
    "began": Text("fault"),
    "noticed": Text("detected"),
    "fencing": Text("fenced"),
    "takeover": Text("taken over"),
    "healed": Text("healed"),
}


class PlotBox(NamedTuple):
    """kind: a key of RESULTS, or "fault" for the time that a fault lasted."""

    kind: str
    x: float
    y: float
    width: float
    height: float


class PlotMark(NamedTuple):
    """kind: a key of EVENTS.  detail: its time after the fault, or the fault itself."""

    kind: str
    x: float
    y: float
    name: str
    detail: str
    is_near_end: bool


class DrillPlot:
    """Positions are in the units of the SVG's view box."""

    width, left, right = WIDTH, LEFT, WIDTH - RIGHT
    results = RESULTS

    def __init__(self, result: DrillResult) -> None:
        self._faults, self._counts = result.faults, result.requests
        self.has_labels = len(result.faults) <= MAX_LABELLED_FAULTS
        self.events = {
            kind: name
            for kind, name in EVENTS.items()
            if any(_delay(fault, kind) is not None for fault in self._faults)
        }
        self.top = ROW * (len(self.events) + 1)
        self.bottom = self.top + (BARS if self._counts else 0)
        self.height = self.bottom + AXIS
        self._interval = self._counts.interval if self._counts else 1
        self._stacks = (
            list(zip(*(getattr(self._counts, kind) for kind in RESULTS), strict=True)) if self._counts else []
        )
        ends = [fault.began + max(fault.whole or 0, fault.healed or 0, fault.gap) for fault in self._faults]
        self._seconds = max(1, len(self._stacks) * self._interval, *ends)
        self.max_rate = max(1, math.ceil(max(map(sum, self._stacks), default=0) / self._interval))

    def _x(self, seconds: float) -> float:
        return round(self.left + (self.right - self.left) * seconds / self._seconds, 1)

    def ticks(self) -> dict[int, float]:
        """Return at most eleven round numbers of seconds, with their positions."""
        steps = (digit * 10**power for power in range(7) for digit in (1, 2, 5))
        step = next(step for step in steps if self._seconds / step <= 10)
        return {seconds: self._x(seconds) for seconds in range(0, math.floor(self._seconds) + 1, step)}

    def boxes(self) -> Iterator[PlotBox]:
        for fault in self._faults:
            start = self._x(fault.began)
            end = self._x(fault.began + (fault.healed or 0))
            yield PlotBox("fault", start, 0, round(end - start, 1), self.bottom)
        width = round(0.85 * (self._x(self._interval) - self.left), 1)
        for index, stack in enumerate(self._stacks):
            y: float = self.bottom
            for kind, count in zip(RESULTS, stack, strict=True):
                if count:  # even one lost write among thousands must be visible
                    height = round(max(3, BARS * count / self._interval / self.max_rate), 1)
                    y = round(y - height, 1)
                    yield PlotBox(kind, self._x(index * self._interval), y, width, height)

    def marks(self) -> Iterator[PlotMark]:
        for fault in self._faults:
            for row, (kind, name) in enumerate(self.events.items()):
                if (delay := _delay(fault, kind)) is not None:
                    x = self._x(fault.began + delay)
                    detail = f"({fault.test} {fault.where})" if kind == "began" else f"+{delay:.1f} s"
                    yield PlotMark(kind, x, ROW * (row + 0.5), name, detail, x > WIDTH - LABEL_WIDTH)


def _delay(fault: DrillFault, kind: str) -> float | None:
    """Return the seconds from a fault to one of its events."""
    return 0.0 if kind == "began" else getattr(fault, kind)
