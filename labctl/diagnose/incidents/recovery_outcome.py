"""What a recovery has done to the resources: whether it was a failover, or ran one twice. Pure: no I/O."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Container, Sequence
from typing import Literal

from labctl.pacemaker.log_events import LogEvent

RecoveryOutcome = Literal["twice", "failover", "move", "restart", "stop", "other"]
SKEW_SECONDS = 1.0  # by which the order of two nodes' lines may be wrong


def second_starts(events: Sequence[LogEvent], clones: Container[str]) -> set[LogEvent]:
    """The starts and promotions that happened while another node still had the resource.

    Without fencing, a dead node and a cut-off one leave the same lines. So it takes proof: an observer has
    seen both instances (the kind "twice"), or the other node has stopped its instance later.
    """
    found: set[LogEvent] = set()
    starts: dict[str, dict[str, LogEvent]] = defaultdict(dict)  # by resource and node, until it stops there
    lost: dict[str, float] = {}  # when each node was lost, unless it is known to have been off since
    for event in events:
        if event.kind in ("left", "quorum-lost"):
            lost[event.about] = event.at
        elif event.kind in ("fenced", "power-off"):
            lost.pop(event.about, None)
            for by_node in starts.values():
                by_node.pop(event.about, None)
        elif _is_arrival(event, clones):
            starts[event.about][event.node] = event
        elif event.kind == "twice" and starts[event.about]:
            found.add(max(starts[event.about].values(), key=lambda start: start.at))
        elif event.kind == "demoted":
            starts[event.about].pop(event.node, None)
        elif event.kind == "stopped" and event.about not in clones:
            here = starts[event.about].pop(event.node, None)
            since = max(lost.get(event.node, math.inf) - SKEW_SECONDS, here.at if here else 0.0)
            others = starts[event.about].values()
            found.update(start for start in others if since < start.at < event.at - SKEW_SECONDS)
    return found


def _is_arrival(event: LogEvent, clones: Container[str]) -> bool:
    return event.kind == "promoted" or (event.kind == "started" and event.about not in clones)


def arrivals(events: Sequence[LogEvent], clones: Container[str]) -> list[LogEvent]:
    """The events that bring a service back. Another instance of a clone does not."""
    return [event for event in events if _is_arrival(event, clones)]


def outcome_of(events: Sequence[LogEvent], clones: Container[str]) -> RecoveryOutcome:
    """events: of one recovery from a fault or failure, in which nothing ran twice."""
    stopped = {(event.about, event.node) for event in events if event.kind in ("stopped", "demoted")}
    started = {(event.about, event.node) for event in arrivals(events, clones)}
    if started:
        return "restart" if started <= stopped else "failover"
    return "stop" if any(resource not in clones for resource, _ in stopped) else "other"
