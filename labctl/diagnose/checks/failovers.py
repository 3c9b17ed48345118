"""Divides a cluster's history into failovers and other recoveries, and each into phases. Pure: no I/O.

Besides the kinds of labctl.pacemaker.log_events, events may be the host's (fault, healed, power-off,
power-on, frozen, thawed, twice) and those of the DC's controller (busy, idle).
"""

from __future__ import annotations

from collections.abc import Container, Sequence
from dataclasses import dataclass, field
from typing import Literal

from pydantic import Field

from labctl.base.deadline import scaled
from labctl.base.result_model import Message, Result
from labctl.base.text import Text
from labctl.diagnose.checks import recovery
from labctl.diagnose.checks.outages import PROMOTED, STARTED, RoleOutage, RoleTracker, apply_lab_times
from labctl.diagnose.checks.recovery import RecoveryOutcome
from labctl.diagnose.checks.timeline import sentence
from labctl.nodes.fault_history import MeasuredOutage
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
    """The cluster's reaction to a fault or a change. `outcome` says whether it was a failover."""

    start: float
    cause: Message
    done: bool
    seconds: float = Field(description="Until the end of the last finished phase.")
    phases: list[Phase]
    outcome: RecoveryOutcome
    twice: list[str] = Field(description="The resources that it started while they ran elsewhere.")
    outage: float | None = Field(description="Seconds. Null unless a service went down and came back.")
    outage_start: float | None = Field(default=None, description="Seconds after `start`; null with `outage`.")
    measured: bool = Field(
        description="Whether a lesson or drill measured the outage; else the logs give it."
    )


@dataclass(frozen=True)
class KnownResources:
    """devices: fence devices, which are no services.  clones: the primitives that have several instances."""

    devices: Container[str] = ()
    clones: Container[str] = ()
    outages: Sequence[MeasuredOutage] = ()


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

    def is_resumed_by(self, event: LogEvent, timeout_factor: float) -> bool:
        """Each side of a split has a DC, and one may be idle while the other still acts."""
        if event.kind not in RESULTS or not self.of({"left", "quorum-lost"}):
            return False
        return not self.of({"fenced"}) and not self.has_expired(event.at, timeout_factor)

    def is_ended_by(self, event: LogEvent) -> bool:
        if event.kind in ("healed", "thawed"):
            return self.is_undetected
        minority = {event.about for event in self.of({"quorum-lost"})}
        # The majority elects a DC before it acts, so the minority may be idle first.
        too_early = event.node in minority & {event.about for event in self.of({"left"})}
        return event.kind == "idle" and not (self.is_undetected or self.unfenced or too_early)


def failovers(
    events: Sequence[LogEvent], now: float, resources: KnownResources, *, timeout_factor: float = 1.0
) -> list[Failover]:
    """The failovers and resource moves in these events, oldest first."""
    relevant = [event for event in events if not (event.kind in RESULTS and event.about in resources.devices)]
    episodes = _episodes(relevant, now, timeout_factor)
    # An observer that came later has seen the two instances outside of any episode.
    seen_in_time = {event for episode in episodes for event in episode.of({"twice"})}
    second_starts = recovery.second_starts(
        [event for event in relevant if event not in seen_in_time], resources.clones
    )
    found = (_failover(episode, resources, second_starts) for episode in episodes)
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
        "twice": Text("{resource} runs twice, on {nodes}", resource=event.about, nodes=event.task),
    }
    return sentences.get(event.kind) or sentence(event)


def _episodes(events: Sequence[LogEvent], now: float, timeout_factor: float) -> list[_Episode]:
    episodes: list[_Episode] = []
    for event in events:
        last = episodes[-1] if episodes else _Episode(done=True)
        if not last.done and (last.has_expired(event.at, timeout_factor) or last.is_superseded_by(event)):
            last.done = True
        elif last.done and last.is_resumed_by(event, timeout_factor):
            last.done = False
        if last.done:
            if event.kind in CAUSES | DETECTIONS | {"busy"}:
                episodes.append(_Episode([event]))
        elif last.is_ended_by(event):
            last.done = True
        elif event.kind != "idle":
            last.events.append(event)
    if episodes and episodes[-1].has_expired(now, timeout_factor):
        episodes[-1].done = True
    return episodes


def _failover(
    episode: _Episode, resources: KnownResources, second_starts: Container[LogEvent]
) -> Failover | None:
    first = next(iter(episode.of(CAUSES | DETECTIONS)), None)
    moved = _moved(episode)
    if moved and (first is None or first.at > moved.at):
        start = episode.events[0].at
        cause: str = Text("{resource} moved to {node}", resource=moved.about, node=moved.node)
        outcome: RecoveryOutcome = "move"
    elif first and (episode.of(RESULTS) or not episode.done):
        start = first.at
        cause, outcome = describe(first), recovery.outcome_of(episode.events, resources.clones)
    else:
        return None
    phases = _phases(episode, start, first)
    if not phases:
        return None

    twice = [event.about for event in episode.events if event.kind == "twice" or event in second_starts]
    outage = None
    if twice:
        outcome = "twice"
    elif episode.done:
        outage = _main_outage(episode, None if outcome == "move" else first, resources)
    if outage and outage.is_measured:
        phases[-1] = _until_answered(phases[-1], round(outage.start + _seconds(outage) - start, 1))
    return Failover(
        start=start,
        cause=cause,
        done=episode.done,
        seconds=max(phase.end or phase.start for phase in phases),
        phases=phases,
        outcome=outcome,
        twice=list(dict.fromkeys(twice)),
        outage=None if outage is None else round(_seconds(outage), 1),
        outage_start=None if outage is None else round(max(0.0, outage.start - start), 1),
        measured=outage is not None and outage.is_measured,
    )


def _main_outage(
    episode: _Episode, fault: LogEvent | None, resources: KnownResources
) -> RoleOutage[LogEvent] | None:
    """The measured outage, or else the longest one that has ended. fault: None for a move."""
    tracker = RoleTracker[LogEvent](resources.devices, resources.clones)
    arrivals = recovery.arrivals(episode.events, resources.clones)
    outages = []
    for event in episode.events:
        role = event.about, PROMOTED if event.kind in ("promoted", "demoted") else STARTED
        if event.kind in ("failed", "stopped", "demoted"):
            tracker.mark_inactive(role, event.node, event.at, event)
        elif event in arrivals:
            if fault and not tracker.is_known(role):  # a lost node logs no stop
                tracker.mark_inactive(role, fault.node, fault.at, fault)
            if outage := tracker.mark_active(role, event.node, event.at):
                outages.append(outage)
    apply_lab_times(outages, fault.at if fault and fault.kind in CAUSES else None, resources.outages)
    return max(outages, key=lambda outage: (outage.is_measured, _seconds(outage)), default=None)


def _seconds(outage: RoleOutage[LogEvent]) -> float:
    return (outage.end or outage.start) - outage.start


def _until_answered(phase: Phase, answered: float) -> Phase:
    """A start ends when the service answers. Pacemaker's report of it may come earlier or later."""
    if phase.kind in ("start", "promote") and answered > phase.start:
        return phase.model_copy(update={"end": answered})
    return phase


def _phases(episode: _Episode, start: float, first: LogEvent | None) -> list[Phase]:
    """first: the episode's first cause or detection."""
    ends: dict[PhaseKind, LogEvent] = {
        RESULTS[event.kind]: event for event in episode.of(RESULTS) if event.at >= start
    }
    if first and first.kind in CAUSES and (detections := episode.of(DETECTIONS)):
        ends["detect"] = detections[0]
    phases, reached = [], 0.0
    for kind, event in sorted(ends.items(), key=lambda pair: pair[1].at):
        end = round(event.at - start, 1)
        phases.append(Phase(kind=kind, start=reached, end=end, message=sentence(event)))
        reached = end
    if not episode.done and (running := _running_phase(episode)):
        phases.append(Phase(kind=running[0], start=reached, end=None, message=running[1]))
    return phases


def _moved(episode: _Episode) -> LogEvent | None:
    """The last start or promotion of a resource that has left another node."""
    departures = episode.of({"stopped", "demoted"})
    for arrival in reversed(episode.of({"started", "promoted"})):
        left = {event.node for event in departures if event.about == arrival.about}
        if left and arrival.node not in left:
            return arrival
    return None


def _running_phase(episode: _Episode) -> tuple[PhaseKind, str] | None:
    if episode.is_undetected:
        return "detect", Text("the cluster has not detected a failure yet")
    if episode.unfenced:
        return "fence", Text("fencing {nodes}", nodes=", ".join(sorted(episode.unfenced)))
    if not episode.of({"started", "promoted"}):
        return "start", Text("recovering resources")
    return None
