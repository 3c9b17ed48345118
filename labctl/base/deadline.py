"""Applies a lab's timeout factor, exactly once: `Deadline(60, engine)`, or `scaled(0.2, engine)`.

Seconds in the source are nominal: they hold at factor 1. `NodeAccess.run()` and `Engine.stop()` scale
their timeouts themselves.
"""

from __future__ import annotations

import time
from typing import Protocol


class HasTimeoutFactor(Protocol):
    """An engine, a lab's record, or anything else that knows the factor of a lab."""

    @property
    def timeout_factor(self) -> float: ...


class WallSeconds(float):
    """Seconds that are not scaled again. The result of arithmetic on them is a plain float."""


def scaled(seconds: float, lab: HasTimeoutFactor | float) -> WallSeconds:
    """A nominal duration, such as a polling interval or a tool's timeout, in a lab or at a factor."""
    factor = lab if isinstance(lab, int | float) else lab.timeout_factor
    return seconds if isinstance(seconds, WallSeconds) else WallSeconds(seconds * factor)


def poll_interval(seconds: float, lab: HasTimeoutFactor) -> float:
    """The pause between two probes of a node. seconds: the pause at factor 1.

    A probe keeps emulated VMs busy for about one second times the factor, so they get as long again to work.
    """
    return seconds + max(0.0, lab.timeout_factor - 1)


class Deadline:
    """The end of a wait that starts now. seconds: its whole length, including the factor."""

    def __init__(self, seconds: float, lab: HasTimeoutFactor | float) -> None:
        self.seconds = scaled(seconds, lab)
        self._end = time.monotonic() + self.seconds

    @classmethod
    def fixed(cls, seconds: float) -> Deadline:
        """For a timeout that the user has given, or that does not depend on the speed of the nodes."""
        return cls(seconds, 1.0)

    @property
    def remaining(self) -> WallSeconds:
        return WallSeconds(max(0.0, self._end - time.monotonic()))

    @property
    def expired(self) -> bool:
        return not self.remaining
