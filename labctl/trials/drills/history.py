"""The requests of a drill's client, and the pure functions of them: lost writes, the outage and the counts.

The check of the writes is the set test of Jepsen (jepsen-io/jepsen, doc/tutorial/08-set.md).
"""

from __future__ import annotations

import json
import math
from collections.abc import Collection, Iterable, Sequence, Set
from dataclasses import dataclass
from typing import NamedTuple

from pydantic import Field

from labctl.base.result_model import Result
from labctl.diagnose.ledger import Gap, ServiceReply, longest_gap

MAX_INTERVALS = 200


class ClientRequest(NamedTuple):
    """One write or probe. Times are seconds since the epoch, as for the faults.

    end: None if it never ended.
    acknowledged: if not, the result is unknown: a write may have been stored or not.
    """

    number: int
    start: float
    end: float | None = None
    acknowledged: bool = False


class RequestLog:
    """Collects the output of labctl/guest/scripts/drill_client.py.

    last_acknowledged: the latest start of an acknowledged request.
    last_failure: the output of the last request that failed, or of the client itself.
    """

    def __init__(self) -> None:
        self._requests: dict[int, ClientRequest] = {}
        self.last_acknowledged = 0.0
        self.last_failure = ""

    def requests(self) -> tuple[ClientRequest, ...]:
        return tuple(self._requests.values())

    def add(self, line: str) -> None:
        try:
            event, number, at, *output = json.loads(line)
        except (ValueError, TypeError):  # an error of the client, or of the connection to its node
            self.last_failure = f"{self.last_failure}\n{line}"[-2000:].lstrip()
            return
        if event == "sent":
            self._requests[number] = ClientRequest(number, at)
        elif (request := self._requests.get(number)) and request.end is None:  # two servers may both reply
            self._requests[number] = ClientRequest(number, request.start, at, event == "acknowledged")
            if event == "acknowledged":
                self.last_acknowledged = max(self.last_acknowledged, request.start)
        if output:
            self.last_failure = output[0]


@dataclass(frozen=True)
class WriteCheck:
    """lost: acknowledged or read earlier, but not stored.  unexpected: stored, but never sent."""

    lost: tuple[int, ...] = ()
    unexpected: tuple[int, ...] = ()


def check_writes(history: Sequence[ClientRequest], stored: Set[int], earlier: Set[int]) -> WriteCheck:
    """Compare the writes with the numbers that a later read has found. earlier: those of earlier reads."""
    acknowledged = {request.number for request in history if request.acknowledged}
    lost = (acknowledged | earlier) - stored
    unexpected = stored - earlier - {request.number for request in history}
    return WriteCheck(tuple(sorted(lost)), tuple(sorted(unexpected)))


def longest_outage(history: Iterable[ClientRequest], begin: float, end: float) -> Gap:
    """Return the longest time without an acknowledgement between begin and end."""
    replies = (
        ServiceReply(request.number, request.end)
        for request in history
        if request.acknowledged and request.end
    )
    return longest_gap(replies, begin, end)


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
