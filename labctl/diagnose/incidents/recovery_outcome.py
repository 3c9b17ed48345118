"""What a recovery has done to the resources: whether it was a failover, or ran one twice. Pure: no I/O."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Container, Iterable, Sequence
from typing import Literal

from labctl.pacemaker.log_events import LogEvent

RecoveryOutcome = Literal["twice", "failover", "move", "restart", "stop", "unrecovered", "other"]
SKEW_SECONDS = 1.0  # by which the order of two nodes' lines may be wrong


def second_starts(events: Sequence[LogEvent], clones: Container[str]) -> set[LogEvent]:
    """Find the starts and promotions that happened while another node still had the resource.

    Without fencing, a dead node and a cut-off one leave the same lines. So it takes proof: an observer has
    seen both instances (the kind "twice"), or the other node has stopped its instance later.
    """
    duplicates: set[LogEvent] = set()
    # By resource and node: the start of each instance that has not stopped yet.
    active_starts: dict[str, dict[str, LogEvent]] = defaultdict(dict)
    lost_at: dict[str, float] = {}  # by node, unless it is known to have been off since
    for event in events:
        # These events are about a node.
        if event.kind in ("left", "quorum-lost"):
            lost_at[event.about] = event.at
        elif event.kind in ("fenced", "power-off"):
            lost_at.pop(event.about, None)
            for start_by_node in active_starts.values():
                start_by_node.pop(event.about, None)
        # The remaining ones are about a resource.
        elif _is_arrival(event, clones):
            active_starts[event.about][event.node] = event
        elif event.kind == "twice" and active_starts[event.about]:
            latest_start = max(active_starts[event.about].values(), key=lambda start: start.at)
            duplicates.add(latest_start)
        elif event.kind == "demoted":
            active_starts[event.about].pop(event.node, None)
        elif event.kind == "stopped" and event.about not in clones:
            local_start = active_starts[event.about].pop(event.node, None)
            if event.node in lost_at:
                starts_elsewhere = active_starts[event.about].values()
                duplicates.update(
                    _starts_during_loss(starts_elsewhere, lost_at[event.node], local_start, event)
                )
    return duplicates


def _starts_during_loss(
    starts: Iterable[LogEvent], lost_at: float, local_start: LogEvent | None, local_stop: LogEvent
) -> list[LogEvent]:
    """Select the starts on other nodes that happened while a lost node still ran the resource.

    local_start, local_stop: the resource's start and stop on the lost node. The logs may lack the start.
    """
    running_since = local_start.at if local_start else 0.0
    overlap_begin = max(lost_at - SKEW_SECONDS, running_since)
    overlap_end = local_stop.at - SKEW_SECONDS
    return [start for start in starts if overlap_begin < start.at < overlap_end]


def _is_arrival(event: LogEvent, clones: Container[str]) -> bool:
    return event.kind == "promoted" or (event.kind == "started" and event.about not in clones)


def service_arrivals(events: Sequence[LogEvent], clones: Container[str]) -> list[LogEvent]:
    """The events that bring a service back. Another instance of a clone does not."""
    return [event for event in events if _is_arrival(event, clones)]


def outcome_of(events: Sequence[LogEvent], clones: Container[str]) -> RecoveryOutcome:
    """Classify a recovery from a fault by its events. It is assumed that no resource ran twice.

    It is a restart if each service has come back on the node on which it was stopped.
    """
    stopped = {(event.about, event.node) for event in events if event.kind in ("stopped", "demoted")}
    started = {(event.about, event.node) for event in service_arrivals(events, clones)}
    if started:
        return "restart" if started <= stopped else "failover"
    return "stop" if any(resource not in clones for resource, _ in stopped) else "other"
