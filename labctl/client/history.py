"""The requests of a client, and the pure functions of them: outages and lost writes.

The check of the writes is the set test of Jepsen (jepsen-io/jepsen, doc/tutorial/08-set.md).
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence, Set
from dataclasses import dataclass
from itertools import pairwise
from typing import Generic, Literal, NamedTuple, TypeVar

from pydantic_core import from_json

OUTAGE_SECONDS = 1.0  # a shorter gap counts as a slow reply
MAX_ERROR_CHARACTERS = 2000

# refused: it failed before its time limit.  pending: it never ended.
RequestResult = Literal["acknowledged", "refused", "timeout", "pending"]
Answer = TypeVar("Answer")


class ClientRequest(NamedTuple):
    """One write or probe. Times are seconds since the epoch, as for the faults.

    Unless a write was acknowledged, it may have been stored or not.
    output: the end of what its command printed, or the server's answer in a few words.
    """

    number: int
    start: float
    end: float | None = None
    result: RequestResult = "pending"
    output: str = ""

    @property
    def acknowledged(self) -> bool:
        return self.result == "acknowledged"


class RequestLog:
    """Collects the output of labctl/guest/scripts/client.py.

    last_acknowledged: the latest start of an acknowledged request.
    last_failure: the output of the last request that failed, or of the client itself.
    """

    def __init__(self, lines: Iterable[str] = ()) -> None:
        self._requests: dict[int, ClientRequest] = {}
        self._last_output: dict[str, str] = {}
        self.last_acknowledged = 0.0
        self.last_failure = ""
        for line in lines:
            self.add(line)

    def requests(self) -> tuple[ClientRequest, ...]:
        return tuple(self._requests.values())

    def take_ended(self) -> list[ClientRequest]:
        """Return the requests that have ended, and forget them."""
        ended = [number for number, request in self._requests.items() if request.end is not None]
        return [self._requests.pop(number) for number in ended]

    def add(self, line: str) -> None:
        try:
            event, number, at, *news = from_json(line)
        except (ValueError, TypeError):  # an error of the client, or of the connection to its node
            self.last_failure = f"{self.last_failure}\n{line}"[-MAX_ERROR_CHARACTERS:].lstrip()
            return
        output = self._last_output[event] = news[0] if news else self._last_output.get(event, "")
        if event == "sent":
            self._requests[number] = ClientRequest(number, at)
        elif (request := self._requests.get(number)) and request.end is None:  # two servers may both reply
            self._requests[number] = ClientRequest(number, request.start, at, event, output)
            if event == "acknowledged":
                self.last_acknowledged = max(self.last_acknowledged, request.start)
            else:
                self.last_failure = output


class Gap(NamedTuple):
    """The time between two acknowledgements."""

    begin: float
    end: float

    @property
    def seconds(self) -> float:
        return self.end - self.begin


def _gaps(history: Iterable[ClientRequest], begin: float, end: float) -> list[Gap]:
    """begin and end count as acknowledgements."""
    times = (request.end for request in history if request.acknowledged and request.end is not None)
    return [Gap(*pair) for pair in pairwise([begin, *sorted(at for at in times if begin < at < end), end])]


def outages(history: Iterable[ClientRequest], begin: float, end: float) -> list[Gap]:
    """Return each period of at least OUTAGE_SECONDS without an acknowledgement, between begin and end."""
    return [gap for gap in _gaps(history, begin, end) if gap.seconds >= OUTAGE_SECONDS]


def longest_outage(history: Iterable[ClientRequest], begin: float, end: float) -> Gap:
    """Return the longest time without an acknowledgement between begin and end, however short it is."""
    return max(_gaps(history, begin, end), key=lambda gap: gap.seconds)


def from_fault(gap: Gap, fault_at: float) -> Gap:
    """Let a gap begin at the time of a fault, if it is an outage that began right then.

    A fault needs a moment to take effect, in which a last reply may still arrive.
    """
    is_outage = gap.seconds >= OUTAGE_SECONDS
    # A slow reply takes up to OUTAGE_SECONDS, so one within that time may have been under way at the fault.
    began_at_fault = gap.begin - fault_at < OUTAGE_SECONDS
    return Gap(fault_at, gap.end) if is_outage and began_at_fault else gap


@dataclass(frozen=True)
class AnswerPeriod(Generic[Answer]):
    """A time in which a client got the same answer; None during an outage."""

    answer: Answer | None
    begin: float
    end: float


def periods(
    history: Iterable[ClientRequest],
    answer_of: Callable[[ClientRequest], Answer],
    begin: float,
    end: float | None,
    earlier: Iterable[AnswerPeriod[Answer]] = (),
) -> list[AnswerPeriod[Answer]]:
    """Divide the time by what was answered, e.g. by which node.

    end: None if the client has stopped.  earlier: the periods until `begin`, which the result continues.
    """
    found = list(earlier)
    last = begin
    for at, request in sorted((item.end, item) for item in history if item.acknowledged and item.end):
        answer, since = answer_of(request), last
        if at - last >= OUTAGE_SECONDS:
            found.append(AnswerPeriod(None, last, at))
            since = at
        if found and found[-1].answer == answer:
            since = found.pop().begin
        found.append(AnswerPeriod(answer, since, at))
        last = at
    if end is not None and end - last >= OUTAGE_SECONDS:
        found.append(AnswerPeriod(None, last, end))
    return found


@dataclass(frozen=True)
class WriteCheck:
    """lost: acknowledged or read earlier, but not stored.  unexpected: stored, but never sent."""

    lost: tuple[int, ...] = ()
    unexpected: tuple[int, ...] = ()


def check_writes(
    history: Sequence[ClientRequest], stored: Set[int], earlier: Set[int] = frozenset()
) -> WriteCheck:
    """Compare the writes with the numbers that a later read has found. earlier: those of earlier reads."""
    acknowledged = {request.number for request in history if request.acknowledged}
    lost = (acknowledged | earlier) - stored
    unexpected = stored - earlier - {request.number for request in history}
    return WriteCheck(tuple(sorted(lost)), tuple(sorted(unexpected)))
