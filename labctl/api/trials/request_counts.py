"""Counts the requests of a drill's client for its plot."""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence

from pydantic import Field

from labctl.base.result_model import Result
from labctl.client.history import ClientRequest

MAX_INTERVALS = 200


class RequestCounts(Result):
    """The requests by their result, in consecutive intervals from the drill's start."""

    interval: int = Field(description="Seconds. A request counts when it was acknowledged, or else sent.")
    acknowledged: list[int] = Field(description="Without the lost ones.")
    unknown: list[int]
    lost: list[int]


def count_requests(history: Sequence[ClientRequest], lost: Collection[int], start: float) -> RequestCounts:
    """Count the requests in at most MAX_INTERVALS intervals of whole seconds.

    A request that waits through an outage counts after it, so that the outage shows as a gap.
    """
    times = [
        (request.end if request.acknowledged and request.end else request.start) - start
        for request in history
    ]
    duration = max([0.0, *times])
    interval = math.floor(duration / MAX_INTERVALS) + 1
    length = math.floor(duration / interval) + 1 if history else 0
    counts = {result: [0] * length for result in ("acknowledged", "unknown", "lost")}
    lost_numbers = frozenset(lost)
    for request, seconds in zip(history, times, strict=True):
        result = "acknowledged" if request.acknowledged else "unknown"
        index = max(0, math.floor(seconds / interval))  # a machine's clock may be behind
        counts["lost" if request.number in lost_numbers else result][index] += 1
    return RequestCounts(interval=interval, **counts)
