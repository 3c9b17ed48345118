"""Divides a cluster's history into failovers, and each of those into phases. Pure: no I/O.

Besides the kinds of labctl.pacemaker.log_events, events may be the host's (fault, healed, power-off,
power-on, frozen, thawed) and those of the DC's controller (busy, idle).
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Literal

from pydantic import Field

from labctl.base.deadline import scaled
from labctl.base.result_model import Message, Result
from labctl.base.text import Text
from labctl.diagnose.checks.timeline import sentence
from labctl.pacemaker.log_events import LogEvent

PhaseKind = Literal["detect", "fence", "stop", "start", "promote"]
CAUSES = frozenset({"fault", "power-off", "frozen"})
DETECTIONS = frozenset({"left", "failed", "quorum-lost", "to-fence"})
RESULTS: dict[str, PhaseKind] = {
    "fenced": "fence",
    "stopped": "stop",
    "demoted": "stop",
    "started": "start",
    "promoted": "promote",
}
MAX_GAP_SECONDS = 180.0  # a failover without events for this long is over
UNDETECTED_SECONDS = 70.0  # longer than the usual monitor intervals
SAME_CAUSE_SECONDS = 5.0  # a fault and the loss of power that it brings about


class Phase(Result):
    """Times are seconds after the failover's start. `end` is null while the phase lasts."""

    kind: PhaseKind
    start: float
    end: float | None
    message: Message


class Failover(Result):
    start: float
    cause: Message
    done: bool
    seconds: float = Field(description="Until the end of the last finished phase.")
    phases: list[Phase]


@dataclass
class _Episode:
    """The events from a cause, or from the start of a transition, until the cluster is idle."""

    events: list[LogEvent] = field(default_factory=list)
    done: bool = False

    def of(self, kinds: Container[str]) -> list[LogEvent]:
        return [event for event in self.events if event.kind in kinds]

    @property
    def unfenced(self) -> set[str]:
        """Nodes that wait for fencing. A partition without quorum only calls the others unclean."""
        decided = {event.about for event in self.of({"to-fence"}) if event.task == "will be fenced"}
        if any(fencing.node in decided - {fencing.about} for fencing in self.of({"fenced"})):
            return set()  # a target has won a fencing race, so the other side's decisions are void
        return decided - {event.about for event in self.of({"fenced", "joined"})}

    @property
    def is_undetected(self) -> bool:
        return bool(self.of(CAUSES)) and not self.of(DETECTIONS | RESULTS.keys())

    def has_expired(self, now: float, timeout_factor: float) -> bool:
        return now > self.events[-1].at + scaled(
            UNDETECTED_SECONDS if self.is_undetected else MAX_GAP_SECONDS, timeout_factor
        )

    def is_superseded_by(self, event: LogEvent) -> bool:
        """Whether a cause follows an ordinary transition, or a fault that the cluster has not noticed."""
        if event.kind not in CAUSES:
            return False
        later = event.at > self.events[0].at + SAME_CAUSE_SECONDS
        return not self.of(CAUSES | DETECTIONS) or (self.is_undetected and later)

    def is_ended_by(self, event: LogEvent) -> bool:
        if event.kind in ("healed", "thawed"):
            return self.is_undetected
        minority = {event.about for event in self.of({"quorum-lost"})}
        # The majority elects a DC before it acts, so the minority may be idle first.
        too_early = event.node in minority & {event.about for event in self.of({"left"})}
        return event.kind == "idle" and not (self.is_undetected or self.unfenced or too_early)


def failovers(
    events: Sequence[LogEvent], now: float, *, ignored: Container[str] = (), timeout_factor: float = 1.0
) -> list[Failover]:
    """The failovers and resource moves in these events, oldest first. ignored: e.g. the fence devices."""
    relevant = [event for event in events if not (event.kind in RESULTS and event.about in ignored)]
    found = (_failover(episode) for episode in _episodes(relevant, now, timeout_factor))
    return [failover for failover in found if failover]


def describe(event: LogEvent) -> str:
    """Like timeline.sentence(), for the host's events too."""
    sentences = {
        "fault": Text("fault injected: {fault}", fault=event.task),
        "healed": Text("fault healed: {fault}", fault=event.task),
        "power-off": Text("{node} lost power", node=event.about),
        "power-on": Text("{node} was powered on", node=event.about),
        "frozen": Text("{node} froze", node=event.about),
        "thawed": Text("{node} resumed", node=event.about),
    }
    return sentences.get(event.kind) or sentence(event)


def _episodes(events: Sequence[LogEvent], now: float, timeout_factor: float) -> Iterator[_Episode]:
    current = None
    for event in events:
        if current and (current.has_expired(event.at, timeout_factor) or current.is_superseded_by(event)):
            yield _Episode(current.events, done=True)
            current = None
        if current is None:
            current = _Episode([event]) if event.kind in CAUSES | DETECTIONS | {"busy"} else None
        elif current.is_ended_by(event):
            yield _Episode(current.events, done=True)
            current = None
        elif event.kind != "idle":
            current.events.append(event)
    if current:
        yield _Episode(current.events, done=current.has_expired(now, timeout_factor))


def _failover(episode: _Episode) -> Failover | None:
    first = next(iter(episode.of(CAUSES | DETECTIONS)), None)
    moved = _moved(episode)
    if moved and (first is None or first.at > moved.at):
        start = episode.events[0].at
        cause: str = Text("{resource} moved to {node}", resource=moved.about, node=moved.node)
    elif first and (episode.of(RESULTS) or not episode.done):
        start, cause = first.at, describe(first)
    else:
        return None
    ends: dict[PhaseKind, LogEvent] = {
        RESULTS[event.kind]: event for event in episode.of(RESULTS) if event.at >= start
    }
    if first and first.kind in CAUSES and (detections := episode.of(DETECTIONS)):
        ends["detect"] = detections[0]
    phases, reached = [], 0.0
    for kind, event in sorted(ends.items(), key=lambda pair: pair[1].at):
        phases.append(
            Phase(kind=kind, start=reached, end=round(event.at - start, 2), message=sentence(event))
        )
        reached = round(event.at - start, 2)
    if not episode.done and (running := _running_phase(episode)):
        phases.append(Phase(kind=running[0], start=reached, end=None, message=running[1]))
    if not phases:
        return None
    return Failover(start=start, cause=cause, done=episode.done, seconds=reached, phases=phases)


def _moved(episode: _Episode) -> LogEvent | None:
    """The last start or promotion of a resource that has left another node."""
    left = {event.about: event.node for event in episode.of({"stopped", "demoted"})}
    arrivals = reversed(episode.of({"started", "promoted"}))
    return next(
        (arrival for arrival in arrivals if left.get(arrival.about, arrival.node) != arrival.node), None
    )


def _running_phase(episode: _Episode) -> tuple[PhaseKind, str] | None:
    if episode.is_undetected:
        return "detect", Text("the cluster has not detected a failure yet")
    if episode.unfenced:
        return "fence", Text("fencing {nodes}", nodes=", ".join(sorted(episode.unfenced)))
    if not episode.of({"started", "promoted"}):
        return "start", Text("recovering resources")
    return None
