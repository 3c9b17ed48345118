"""The ledger of a client (labctl.guest.scripts.client): its replies and their gaps."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import NamedTuple

OUTAGE_SECONDS = 1.0  # a shorter gap counts as a slow reply


class ServiceReply(NamedTuple):
    """A reply to request `number`. at: seconds since the epoch. life: id of the service instance."""

    number: int
    at: float
    life: str = ""
    node: str = ""


class Gap(NamedTuple):
    """The time between two replies."""

    begin: float
    end: float

    @property
    def seconds(self) -> float:
        return self.end - self.begin


@dataclass(frozen=True)
class Run:
    """Consecutive records on the disk, numbered first to last, written by one service instance."""

    life: str
    node: str
    first: int
    last: int


def parse(text: str) -> list[ServiceReply]:
    """Parse the client's log, which has a line "NUMBER TIME [INSTANCE NODE]" for each reply."""
    replies = []
    complete_lines = text.split("\n")[:-1]  # the client may still be writing the last line
    for line in complete_lines:
        number, at, *instance_and_node = line.split(" ")
        replies.append(ServiceReply(int(number), float(at), *instance_and_node))
    return replies


def longest_gap(answers: Iterable[ServiceReply], begin: float, end: float) -> Gap:
    """Return the longest gap between replies. begin and end count as replies."""
    times = [begin, *sorted(answer.at for answer in answers if begin < answer.at < end), end]
    return max((Gap(*pair) for pair in pairwise(times)), key=lambda gap: gap.seconds)


def from_fault(gap: Gap, fault_at: float) -> Gap:
    """Let a gap between replies begin at the time of a fault, if it is an outage that began right then.

    A fault needs a moment to take effect, in which a last reply may still arrive.
    """
    is_outage = gap.seconds >= OUTAGE_SECONDS
    # A slow reply takes up to OUTAGE_SECONDS, so one within that time may have been under way at the fault.
    began_at_fault = gap.begin - fault_at < OUTAGE_SECONDS
    return Gap(fault_at, gap.end) if is_outage and began_at_fault else gap


def interleaved_runs(runs: Sequence[Run]) -> list[Run]:
    """Return the runs that a service instance wrote after another one had taken over, so both were active.

    runs: the ranges of records in their order on the disk. A run's `life` is the id of its writer.
    """
    late_runs = []
    earlier_writers: set[str] = set()
    previous_writer = ""  # none yet
    for run in runs:
        writer = run.life
        if writer == previous_writer:
            continue
        if writer in earlier_writers:
            late_runs.append(run)
        earlier_writers.add(previous_writer)
        previous_writer = writer
    return late_runs
