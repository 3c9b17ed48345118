"""Puts the records of several nodes on one clock, using messages that appear in more than one log."""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import UTC, datetime, tzinfo
from functools import partial
from itertools import groupby, pairwise
from statistics import median_low
from zoneinfo import ZoneInfo

from labctl.pacemaker.logs.events import FenceResult, Logged, LoggedEvent, RingFormed, TransitionSaved
from labctl.pacemaker.logs.records import LogRecord

ZONE_STEP, MAX_ZONE = 900, 14 * 3600
HOUR, SUMMER = 3600, 180 * 86400
STEP_BACK = 600  # a smaller one is a corrected clock
SKEW_SECONDS = 2.0  # smaller differences come from logs with whole seconds, and from busy nodes
INPUT_SAMPLES = 40  # scheduler inputs that are opened for each node
Samples = list[tuple[float, float]]  # a time, and the difference between two clocks then; sorted
InputTime = Callable[[str, str], float | None]
"""The time in a node's scheduler input, by the path in its log."""


def settle_zones(
    hosts: Mapping[str, Sequence[LogRecord]], zones: Mapping[str, tzinfo], input_time: InputTime
) -> bool:
    """Convert local times to UTC. Returns False if no file reveals any zone.

    Times then stay local, and continue in summer time after repeated_hour().
    """
    repeated = _second_passes(hosts)
    hour = _repeated_hour(repeated)
    local = [record for records in hosts.values() for record in records if record.zone is None and record.at]
    for record in local:
        record.local = record.at
    samples = {host: _zone_samples(host, records, input_time) for host, records in hosts.items()}
    stated = {
        host: sorted((record.at, record.zone) for record in records if record.zone is not None)[::20]
        for host, records in hosts.items()
    }
    anywhere = sorted(
        sample for source in (samples, stated) for of_host in source.values() for sample in of_host
    )
    if not (anywhere or zones):
        for record in local if hour else ():
            record.at += HOUR * (record.at >= hour + HOUR or (record.at >= hour and record in repeated))
        return False
    for host, records in hosts.items():
        host_samples, zone = samples[host], zones.get(host)
        if zone and any(
            offset not in (_offset(zone, at), _offset(zone, at, 1)) for at, offset in host_samples
        ):
            zone = None  # the daemons have run with another one
        if not (host_samples or zone or stated[host]):
            zone = next(iter(zones.values()), None)
        known = host_samples or stated[host] or anywhere
        offset = partial(_offset, zone) if zone else partial(nearest, known)
        for record in (record for record in records if record.local is not None):
            at = record.at
            if isinstance(zone, ZoneInfo):
                record.zone = _offset(zone, at, record in repeated)
            elif hour and hour - SUMMER < at < hour + HOUR:
                # A single known offset is assumed to be from after the outage, when the report was made.
                winter = min(offset(hour + HOUR), offset(hour + SUMMER))
                record.zone = int(winter) + HOUR * (at < hour or record not in repeated)
            else:
                record.zone = int(offset(at))
            record.at -= record.zone
    return True


def repeated_hour(hosts: Mapping[str, Sequence[LogRecord]]) -> float:
    """The start of the hour that local times pass twice at the end of summer time, or 0."""
    return _repeated_hour(_second_passes(hosts))


def _repeated_hour(repeated: Iterable[LogRecord]) -> float:
    """Europe and North America set their clocks back in a night around 1 November, Australia in April."""
    for hour in sorted({record.at - record.at % HOUR for record in repeated}, reverse=True):
        moment = datetime.fromtimestamp(hour, UTC)
        day = (moment.month, moment.day)
        if 1 <= moment.hour <= 3 and ((10, 25) <= day <= (11, 7) or (4, 1) <= day <= (4, 7)):
            return hour
    return 0


def _second_passes(hosts: Mapping[str, Sequence[LogRecord]]) -> set[LogRecord]:
    """The records that follow the only large step back within an hour of a file's local times."""
    repeated: set[LogRecord] = set()
    for host, records in hosts.items():
        local = (record for record in records if record.zone is None and host)
        for _, group in groupby(local, lambda record: (record.file, record.at // HOUR)):
            hour = list(group)
            steps = [earlier.at - later.at for earlier, later in pairwise(hour)]
            back = [index for index, step in enumerate(steps) if step > SKEW_SECONDS]
            if len(back) == 1 and steps[back[0]] > STEP_BACK:
                repeated.update(hour[back[0] + 1 :])
    return repeated


def _offset(zone: tzinfo, clock: float, fold: int = 0) -> int:
    offset = zone.utcoffset(datetime.fromtimestamp(clock, UTC).replace(tzinfo=None, fold=fold))
    return int(offset.total_seconds()) if offset else 0


def _zone_samples(host: str, records: Sequence[LogRecord], input_time: InputTime) -> Samples:
    """From messages that are also in a log with zones, and from the UTC times in scheduler inputs."""
    local = [record for record in records if record.zone is None]
    if not local:
        return []
    absolute = _unique(record for record in records if record.zone is not None)
    pairs = [(at, absolute[key]) for key, at in _unique(local).items() if key in absolute]
    transitions = [
        (record.at, record.event.path) for record in local if isinstance(record.event, TransitionSaved)
    ]
    if not pairs:
        sampled = transitions[:: -(len(transitions) // INPUT_SAMPLES + 1)]
        pairs = [(at, utc) for at, path in sampled if (utc := input_time(host, path)) is not None]
    differences = ((at, at - utc, round((at - utc) / ZONE_STEP) * ZONE_STEP) for at, utc in pairs)
    return _confirmed(
        sorted(
            (at, zone) for at, exact, zone in differences if abs(exact - zone) < 5 and abs(zone) <= MAX_ZONE
        )
    )


def correct_skews(hosts: Mapping[str, Sequence[LogRecord]]) -> tuple[str, dict[str, float]]:
    """Move all records to the clock of one node.

    Returns that node, and the largest number of seconds by which each other clock was ahead, if any.
    All members log a new membership, and the result of a fencing, at the same moment.
    """
    anchors = {
        host: _unique(record for record in records if _is_simultaneous(record.event))
        for host, records in hosts.items()
    }

    def differences(host: str, known: Mapping[LoggedEvent, float]) -> Samples:
        of_host = anchors[host]
        return _confirmed(sorted((at, at - known[key]) for key, at in of_host.items() if key in known))

    def agreement(host: str) -> tuple[int, int]:
        others = (differences(other, anchors[host]) for other in hosts)
        typical = (median_low(value for _, value in samples) for samples in others if samples)
        return sum(abs(value) <= SKEW_SECONDS for value in typical), len(anchors[host])

    reference = max(sorted(hosts), key=agreement, default="")
    known, skews = dict(anchors.get(reference, {})), {}
    waiting = sorted(set(hosts) - {reference})
    while host := next((host for host in waiting if differences(host, known)), ""):
        waiting.remove(host)
        samples = [(at, value * (abs(value) > SKEW_SECONDS)) for at, value in differences(host, known)]
        if largest := max((value for _, value in samples), key=abs):
            skews[host] = largest
            for record in hosts[host]:
                record.skew = nearest(samples, record.at)
                record.at -= record.skew
        known = {key: at - nearest(samples, at) for key, at in anchors[host].items()} | known
    return reference, skews


def _is_simultaneous(event: LoggedEvent) -> bool:
    return isinstance(event, RingFormed) or (isinstance(event, FenceResult) and not event.error)


def _unique(records: Iterable[LogRecord]) -> dict[LoggedEvent, float]:
    """The time of each message that was logged only once; several files may have it."""
    times: dict[LoggedEvent, float] = {}
    repeated: Counter[LoggedEvent] = Counter()
    for record in records:
        key = record.event
        if isinstance(key, RingFormed):
            key = RingFormed(key.ring, (), ())  # each member sees other changes
        repeated[key] += abs(times.setdefault(key, record.at) - record.at) > SKEW_SECONDS
    return {key: at for key, at in times.items() if not repeated[key] and not isinstance(key, Logged)}


def _confirmed(samples: Samples) -> Samples:
    """Without those that differ from both neighbours: a message may recur where a log has a gap."""
    agreeing = [
        (at, value)
        for index, (at, value) in enumerate(samples)
        if sum(abs(value - other) <= SKEW_SECONDS for _, other in samples[max(index - 1, 0) : index + 2]) > 1
    ]
    return agreeing or sorted(samples, key=lambda sample: abs(sample[1]))[:1]


def nearest(samples: Sequence[tuple[float, float]], at: float) -> float:
    index = bisect_left(samples, (at, 0))
    before, after = samples[max(index - 1, 0)], samples[min(index, len(samples) - 1)]
    return before[1] if at - before[0] <= after[0] - at else after[1]
