"""Applies a lab's timeout factor, exactly once: `Deadline(60, engine)`, or `scaled(0.2, engine)`.

Seconds in the source are nominal: they hold at factor 1. `NodeAccess.run()` and `Engine.stop()` scale
their timeouts themselves.

The tests' stand-in for a host with KVM slows the clocks of emulated machines (ADR 81). Deadlines and the
pauses of waits then follow those clocks, while everything that reaches a node keeps its value.
"""

from __future__ import annotations

import math
import os
import time
from typing import Protocol

from labctl.base.errors import UsageError
from labctl.base.text import Text

SLOWDOWN_VARIABLE = "LABCTL_CLOCK_SLOWDOWN"
FACTOR_MAX = 20.0  # a lab that is slower is broken, and waiting longer does not help


class HasTimeoutFactor(Protocol):
    """An engine, a lab's record, or anything else that knows the factor of a lab."""

    @property
    def timeout_factor(self) -> float: ...


class WallSeconds(float):
    """Seconds that are not scaled again. The result of arithmetic on them is a plain float."""


def factor_from_environment(variable: str) -> float:
    """The factor in an environment variable, or 1. Raises UsageError."""
    given = os.environ.get(variable, "").strip()
    try:
        factor = float(given or 1)
    except ValueError:
        factor = math.nan
    if not 1 <= factor <= FACTOR_MAX:
        raise UsageError(
            Text(
                "{variable} must be a number from 1 to {most:.0f}, not {given!r}.",
                variable=variable,
                most=FACTOR_MAX,
                given=given,
            ),
            fix=f"unset {variable}",
            code="env.invalid_value",
        )
    return factor


def clock_slowdown() -> float:
    """How many of the host's seconds pass during one second of the nodes; 1 outside the tests."""
    return factor_from_environment(SLOWDOWN_VARIABLE)


def monotonic() -> float:
    """time.monotonic() at the speed of the nodes' clocks."""
    return time.monotonic() / clock_slowdown()


def host_seconds(seconds: float) -> float:
    """How long the host sleeps or waits to let so many seconds pass in the nodes."""
    return seconds * clock_slowdown()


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
        self._end = monotonic() + self.seconds

    @classmethod
    def fixed(cls, seconds: float) -> Deadline:
        """For a timeout that the user has given, or that does not depend on the speed of the nodes."""
        return cls(seconds, 1.0)

    @property
    def remaining(self) -> WallSeconds:
        return WallSeconds(max(0.0, self._end - monotonic()))

    @property
    def expired(self) -> bool:
        return not self.remaining
