"""Counts the requests of a drill's client for its plot."""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence
from typing import get_args

from pydantic import Field

from labctl.base.result_model import Result
from labctl.client.history import ClientRequest, RequestResult

MAX_INTERVALS = 200


class RequestCounts(Result):
    """The requests by their result, in consecutive intervals from the drill's start."""

    interval: int = Field(description="Seconds. A request counts when it was acknowledged, or else sent.")
    acknowledged: list[int] = Field(description="Without the lost ones.")
    unknown: list[int] = Field(description="The sum of `refused`, `timeout` and `pending`.")
    refused: list[int] = Field(description="They failed before their time limit.")
    timeout: list[int]
    pending: list[int] = Field(description="They were never answered.")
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
    counts = {result: [0] * length for result in (*get_args(RequestResult), "lost")}
    lost_numbers = frozenset(lost)
    for request, seconds in zip(history, times, strict=True):
        index = max(0, math.floor(seconds / interval))  # a machine's clock may be behind
        counts["lost" if request.number in lost_numbers else request.result][index] += 1
    unknown = list(map(sum, zip(counts["refused"], counts["timeout"], counts["pending"], strict=True)))
    return RequestCounts(interval=interval, unknown=unknown, **counts)
