"""The timeline's failovers: those incidents in which the cluster has acted, each in phases. Pure: no I/O.

Besides the kinds of labctl.pacemaker.log_events, events may be the host's: fault, healed, power-off,
power-on, frozen, thawed and twice.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Container, Sequence
from typing import Literal

from pydantic import Field

from labctl.base.deadline import scaled
from labctl.base.result_model import Message, Result
from labctl.base.text import Text
from labctl.diagnose.checks.timeline import sentence
from labctl.diagnose.incidents.lab_history import CAUSES, UNDETECTED_SECONDS
from labctl.diagnose.incidents.recoveries import (
    DETECTIONS,
    MAX_GAP_SECONDS,
    EndedOutage,
    KnownResources,
    Recovery,
)
from labctl.diagnose.incidents.recovery_outcome import RecoveryOutcome, arrivals, outcome_of, second_starts
from labctl.pacemaker.log_events import LogEvent

PhaseKind = Literal["detect", "fence", "stop", "start", "promote"]
RESULTS: dict[str, PhaseKind] = {
    "fenced": "fence",
    "stopped": "stop",
    "demoted": "stop",
    "started": "start",
    "promoted": "promote",
}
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


def failovers(
    recoveries: Sequence[Recovery],
    events: Sequence[LogEvent],
    now: float,
    resources: KnownResources,
    *,
    timeout_factor: float = 1.0,
) -> list[Failover]:
    """List the failovers and moves, oldest first, and then a fault that the cluster has not detected yet.

    events: all of the journals and the host. They and the recoveries are in the order of time.
    """
    causes = _HostCauses(events, recoveries, timeout_factor)
    duplicates = _duplicates(recoveries, events, resources)
    found = []
    is_recovering = False
    for recovery, twice in zip(recoveries, duplicates, strict=True):
        has_expired = now > recovery.last + scaled(MAX_GAP_SECONDS, timeout_factor)
        done = has_expired or (recovery.settled_at is not None and not _unfenced(recovery))
        if failover := _failover(recovery, causes, twice, resources.clones, done=done):
            found.append(failover)
            is_recovering |= not done and failover.outcome != "move"
    # A node that loses power during a recovery is probably being fenced.
    if not is_recovering and (fault := causes.undetected(now)):
        found.append(_undetected(fault))
    return found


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


class _HostCauses:
    """The faults and losses of power that the host has seen. The cluster notices them only later."""

    def __init__(
        self, events: Sequence[LogEvent], recoveries: Sequence[Recovery], timeout_factor: float
    ) -> None:
        self._events = [event for event in events if event.kind in (*CAUSES, "healed", "thawed")]
        self._limit = scaled(UNDETECTED_SECONDS, timeout_factor)
        self._reaction_times: list[float] = []
        for recovery in recoveries:
            self._reaction_times += [event.at for event in _of(recovery, DETECTIONS | RESULTS.keys())]
        self._reaction_times.sort()

    def undetected(self, at: float) -> LogEvent | None:
        """Find the recent cause that is still in effect at this time, and has had no reaction before it."""
        earlier_reactions = bisect_left(self._reaction_times, at)
        last_reaction = self._reaction_times[earlier_reactions - 1] if earlier_reactions else -math.inf
        cause = None
        for event in self._events:
            if not max(last_reaction, at - self._limit) < event.at <= at:
                continue
            if event.kind not in CAUSES:
                cause = None
            elif cause is None or event.at > cause.at + SAME_CAUSE_SECONDS:
                cause = event
        return cause

    def of(self, recovery: Recovery, detection: LogEvent) -> LogEvent | None:
        """Find the fault from which `why` counts, or else a crash or freeze that only the host has seen."""
        for event in self._events:
            if event.at == recovery.start:
                return event
        is_loss = detection.kind in ("left", "quorum-lost") and not recovery.is_intended
        return self.undetected(detection.at) if is_loss else None


def _of(recovery: Recovery, kinds: Container[str]) -> list[LogEvent]:
    return [event for event in recovery.events if event.kind in kinds]


def _unfenced(recovery: Recovery) -> set[str]:
    """Find the nodes that wait for fencing. A partition without quorum only calls the others unclean."""
    decided = {event.about for event in _of(recovery, {"to-fence"}) if event.task == "will be fenced"}
    if any(fencing.node in decided - {fencing.about} for fencing in _of(recovery, {"fenced"})):
        return set()  # a target has won a fencing race, so the other side's decisions are void
    return decided - {event.about for event in _of(recovery, {"fenced", "joined"})}


def _duplicates(
    recoveries: Sequence[Recovery], events: Sequence[LogEvent], resources: KnownResources
) -> list[list[str]]:
    """List for each recovery the resources that it has started while they ran elsewhere."""
    sightings = [event for event in events if event.kind == "twice"]
    during_each = []
    for recovery in recoveries:
        end = recovery.settled_at or recovery.last + MAX_GAP_SECONDS
        during_each.append([event for event in sightings if recovery.start <= event.at <= end])
    seen_in_time = set().union(*during_each)
    # An observer that came later has seen the two instances outside of any recovery.
    others = [event for event in events if event not in seen_in_time and event.about not in resources.devices]
    starts = second_starts(others, resources.clones)
    duplicates = []
    for recovery, seen in zip(recoveries, during_each, strict=True):
        proofs = [*seen, *(event for event in recovery.events if event in starts)]
        duplicates.append(list(dict.fromkeys(event.about for event in proofs)))
    return duplicates


def _undetected(fault: LogEvent) -> Failover:
    message = Text("the cluster has not detected a failure yet")
    return Failover(
        start=fault.at,
        cause=describe(fault),
        done=False,
        seconds=0.0,
        phases=[Phase(kind="detect", start=0.0, end=None, message=message)],
        outcome="other",
        twice=[],
        outage=None,
        measured=False,
    )


def _failover(
    recovery: Recovery, causes: _HostCauses, twice: list[str], clones: Container[str], *, done: bool
) -> Failover | None:
    """Format a move, or a fault that the cluster has acted or is acting on. None for any other incident."""
    start, detection = recovery.start, recovery.detection
    if recovery.is_intended and (moved := _moved(recovery)):
        cause: str = Text("{resource} moved to {node}", resource=moved.about, node=moved.node)
        outcome: RecoveryOutcome = "move"
        detection = None
    elif detection:
        host_cause = causes.of(recovery, detection)
        start = host_cause.at if host_cause else start
        cause, outcome = describe(host_cause or detection), outcome_of(recovery.events, clones)
    else:
        return None
    phases = _phases(recovery, start, detection, done=done)
    if done and all(phase.kind == "detect" for phase in phases):
        return None

    outage = _main_outage(recovery, clones) if done and not twice else None
    if outage and outage.is_measured:
        phases[-1] = _until_answered(phases[-1], round(outage.end - start, 1))
    return Failover(
        start=start,
        cause=cause,
        done=done,
        seconds=max(phase.end or phase.start for phase in phases),
        phases=phases,
        outcome="twice" if twice else outcome,
        twice=twice,
        outage=None if outage is None else round(outage.end - outage.start, 1),
        outage_start=None if outage is None else round(max(0.0, outage.start - start), 1),
        measured=outage is not None and outage.is_measured,
    )


def _main_outage(recovery: Recovery, clones: Container[str]) -> EndedOutage | None:
    """Select the measured outage, or else the longest one, of the services that have come back."""
    returned = {event.about for event in arrivals(recovery.events, clones)}
    outages = [outage for outage in recovery.outages if outage.resource in returned]
    return max(outages, key=lambda outage: (outage.is_measured, outage.end - outage.start), default=None)


def _until_answered(phase: Phase, answered: float) -> Phase:
    """A start ends when the service answers. Pacemaker's report of it may come earlier or later."""
    if phase.kind in ("start", "promote") and answered > phase.start:
        return phase.model_copy(update={"end": answered})
    return phase


def _phases(recovery: Recovery, start: float, detection: LogEvent | None, *, done: bool) -> list[Phase]:
    """Divide a recovery into phases, each of which ends with the last event of its kind."""
    ends: dict[PhaseKind, LogEvent] = {}
    if detection and detection.at > start and detection.kind not in RESULTS:
        ends["detect"] = detection
    for event in _of(recovery, RESULTS):
        if event.at >= start:
            ends[RESULTS[event.kind]] = event
    phases, reached = [], 0.0
    for kind, event in sorted(ends.items(), key=lambda pair: pair[1].at):
        end = round(event.at - start, 1)
        phases.append(Phase(kind=kind, start=reached, end=end, message=sentence(event)))
        reached = end
    if not done and (unfenced := _unfenced(recovery)):
        message = Text("fencing {nodes}", nodes=", ".join(sorted(unfenced)))
        phases.append(Phase(kind="fence", start=reached, end=None, message=message))
    elif not done and ends.keys().isdisjoint({"start", "promote"}):
        phases.append(Phase(kind="start", start=reached, end=None, message=Text("recovering resources")))
    return phases


def _moved(recovery: Recovery) -> LogEvent | None:
    """Find the last start or promotion of a resource that has left another node."""
    departures = _of(recovery, {"stopped", "demoted"})
    for arrival in reversed(_of(recovery, {"started", "promoted"})):
        left = {event.node for event in departures if event.about == arrival.about}
        if left and arrival.node not in left:
            return arrival
    return None
