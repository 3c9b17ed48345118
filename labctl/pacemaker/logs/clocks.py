"""Puts the records of several nodes on one clock, using messages that appear in more than one log."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Mapping, Sequence
from statistics import median_low

from labctl.pacemaker.logs.events import FenceResult, Logged, LoggedEvent, RingFormed
from labctl.pacemaker.logs.records import LogRecord

SKEW_SECONDS = 2.0  # smaller differences come from logs with whole seconds, and from busy nodes
Samples = list[tuple[float, float]]  # a time, and the difference between two clocks then; sorted
EventTimes = dict[LoggedEvent, float]


def correct_skews(hosts: Mapping[str, Sequence[LogRecord]]) -> tuple[str, dict[str, float]]:
    """Move all records to the clock of one node.

    Returns that node, and the largest number of seconds by which each other clock was ahead, if any.
    """
    shared_events: dict[str, EventTimes] = {}
    for name, records in hosts.items():
        shared_events[name] = unique_times(record for record in records if _is_simultaneous(record.event))
    reference = _reference_node(shared_events)
    reference_times = dict(shared_events.get(reference, {}))  # of the events, on the reference's clock
    largest_skews: dict[str, float] = {}
    remaining = sorted(set(hosts) - {reference})
    while host := _first_comparable(remaining, shared_events, reference_times):
        remaining.remove(host)
        skews = _without_small_skews(_differences(shared_events[host], reference_times))
        largest = max((skew for _, skew in skews), key=abs)
        if largest:
            largest_skews[host] = largest
            for record in hosts[host]:
                record.skew = nearest(skews, record.at)
                record.at -= record.skew
        # Another node may share events only with this one, so its corrected times become references too.
        for event, at in shared_events[host].items():
            reference_times.setdefault(event, at - nearest(skews, at))
    return reference, largest_skews


def _is_simultaneous(event: LoggedEvent) -> bool:
    """Whether all members log this event at the same moment: a new membership, or a successful fencing."""
    return isinstance(event, RingFormed) or (isinstance(event, FenceResult) and not event.error)


def _reference_node(shared_events: Mapping[str, EventTimes]) -> str:
    """Choose the node whose clock most others agree with; of equal ones, that with most shared events."""
    scores: dict[str, tuple[int, int]] = {}
    for host, times in sorted(shared_events.items()):
        agreeing_nodes = 0
        for other_times in shared_events.values():
            skews = [skew for _, skew in _differences(other_times, times)]
            if skews and abs(median_low(skews)) <= SKEW_SECONDS:
                agreeing_nodes += 1
        scores[host] = agreeing_nodes, len(times)
    return max(scores, key=lambda host: scores[host], default="")


def _first_comparable(
    hosts: Sequence[str], shared_events: Mapping[str, EventTimes], reference_times: EventTimes
) -> str | None:
    """Find the first named host that has logged an event whose reference time is known."""
    for host in hosts:
        if host and not reference_times.keys().isdisjoint(shared_events[host]):
            return host
    return None


def _differences(times: EventTimes, reference_times: EventTimes) -> Samples:
    """Measure how far a clock is ahead of the reference, at each event that both have logged."""
    samples = []
    for event, at in times.items():
        if event in reference_times:
            samples.append((at, at - reference_times[event]))
    return without_outliers(sorted(samples))


def _without_small_skews(samples: Samples) -> Samples:
    """Replace the differences that are within the logs' precision by 0."""
    return [(at, skew if abs(skew) > SKEW_SECONDS else 0.0) for at, skew in samples]


def unique_times(records: Iterable[LogRecord]) -> EventTimes:
    """Find the time of each event that has happened only once. Its copies in other files do not count."""
    first_times: EventTimes = {}
    repeated: set[LoggedEvent] = set()
    for record in records:
        event = record.event
        if isinstance(event, Logged):  # it stands for any line, so it identifies no moment
            continue
        if isinstance(event, RingFormed):
            event = RingFormed(event.ring, (), ())  # each member sees other nodes join and leave
        first_time = first_times.setdefault(event, record.at)
        if abs(first_time - record.at) > SKEW_SECONDS:
            repeated.add(event)
    return {event: at for event, at in first_times.items() if event not in repeated}


def without_outliers(samples: Samples) -> Samples:
    """Drop the samples that differ from both neighbours: a message may recur where a log has a gap.

    If no two neighbours agree, only the smallest difference is kept.
    """
    kept = []
    for index, (at, value) in enumerate(samples):
        neighbours = samples[max(index - 1, 0) : index] + samples[index + 1 : index + 2]
        if any(abs(value - other) <= SKEW_SECONDS for _, other in neighbours):
            kept.append((at, value))
    if samples and not kept:
        return [min(samples, key=lambda sample: abs(sample[1]))]
    return kept


def nearest(samples: Sequence[tuple[float, float]], at: float) -> float:
    """Look up the value of the sample that is nearest to a time. The samples must be sorted."""
    index = bisect_left(samples, (at, 0))
    time_before, value_before = samples[max(index - 1, 0)]
    time_after, value_after = samples[min(index, len(samples) - 1)]
    return value_before if at - time_before <= time_after - at else value_after
