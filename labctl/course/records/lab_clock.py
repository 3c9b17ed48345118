"""Measures the time in which a lab runs: not while it is powered off, or while its host is suspended."""

from __future__ import annotations

import time
from typing import Annotated

from pydantic import Field

from labctl.base.paths import LabPaths
from labctl.base.result_model import Result
from labctl.base.times import timestamp
from labctl.host.boot import boot_id

Seconds = Annotated[float, Field(ge=0, le=1e11)]  # as a time, the limit is still a valid date


class ClockReading(Result):
    """A moment at which a lab was running.

    time: seconds since the epoch.
    monotonic: CLOCK_MONOTONIC, which stands still while the host is suspended (clock_gettime(2)).
    boot, process: the host's boot id and the lab's PID 1, which together identify one run of the lab.
    """

    time: Seconds
    monotonic: Seconds
    boot: str
    process: int

    def seconds_until(self, later: ClockReading | None) -> float:
        """Return the time between two readings, or 0 if the lab has stopped at an unknown time in between."""
        if later is None or (later.boot, later.process) != (self.boot, self.process):
            return 0.0
        return max(0.0, later.monotonic - self.monotonic)

    def age(self) -> float:
        """Return the seconds since this reading, which may come from a student's instance on another host."""
        if self.boot == boot_id():
            return max(0.0, time.monotonic() - self.monotonic)
        return max(0.0, time.time() - self.time)


def read(paths: LabPaths) -> ClockReading | None:
    """Return a reading, or None if the lab is not running."""
    from labctl.bubble import start  # reading a record must not import it

    bubble = start.find(paths)
    if bubble is None:
        return None
    return ClockReading(time=time.time(), monotonic=time.monotonic(), boot=boot_id(), process=bubble.init)


def now() -> str:
    """Return the time in UTC and ISO 8601. Such strings sort by time, and "" (never) sorts first."""
    return timestamp(time.time())
