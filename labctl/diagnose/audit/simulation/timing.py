"""When the events of a scenario happen, in seconds after the failure."""

from __future__ import annotations

from typing import NamedTuple

# For the expected outage. A CIB only says how long these may take.
OPERATION_SECONDS, FENCING_SECONDS = 1.0, 5.0


class Span(NamedTuple):
    """The earliest, the latest and the expected time of an event."""

    least: float = 0.0
    most: float = 0.0
    expected: float = 0.0

    def plus(self, *, least: float = 0, most: float, expected: float) -> Span:
        """Return the time at which a step ends that begins at this time, and has these durations."""
        return Span(self.least + least, self.most + most, self.expected + min(expected, most))


def last_of(*spans: Span) -> Span:
    """Return the time of the last of several events.

    Each span is the time of one event: its earliest (`least`), latest (`most`) and expected value.
    """
    return Span(
        least=max(span.least for span in spans),
        most=max(span.most for span in spans),
        expected=max(span.expected for span in spans),
    )
