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
from labctl.diagnose.checks.timeline import event_sentence
from labctl.diagnose.incidents.lab_history import FAULT_KINDS, UNDETECTED_SECONDS
from labctl.diagnose.incidents.recoveries import (
    DETECTIONS,
    MAX_GAP_SECONDS,
    EndedOutage,
    KnownResources,
    Recovery,
)
from labctl.diagnose.incidents.recovery_outcome import (
    RecoveryOutcome,
    outcome_of,
    second_starts,
    service_arrivals,
)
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

    events: those of the nodes' journals and those that the host has seen. Like the recoveries, they are
    sorted by time.
    """
    host_causes = _HostCauses(events, recoveries, timeout_factor)
    started_twice_by_recovery = _resources_started_twice(recoveries, events, resources)
    timeline = []
    is_recovering = False
    for recovery, started_twice in zip(recoveries, started_twice_by_recovery, strict=True):
        has_expired = now > recovery.last + scaled(MAX_GAP_SECONDS, timeout_factor)
        has_settled = recovery.settled_at is not None and not _nodes_awaiting_fencing(recovery)
        done = has_expired or has_settled
        if failover := _failover(recovery, host_causes, started_twice, resources.clones, done=done):
            timeline.append(failover)
            if not done and failover.outcome != "move":
                is_recovering = True
    # During a recovery, a node's loss of power is probably its fencing, so it is not listed as a new fault.
    if not is_recovering and (fault := host_causes.undetected(now)):
        timeline.append(_undetected_failover(fault))
    return timeline


def describe(event: LogEvent) -> str:
    """Put an event into words, whether the host has seen it or a node has logged it."""
    host_sentences = {
        "fault": Text("fault injected: {fault}", fault=event.task),
        "healed": Text("fault healed: {fault}", fault=event.task),
        "power-off": Text("{node} lost power", node=event.about),
        "power-on": Text("{node} was powered on", node=event.about),
        "frozen": Text("{node} froze", node=event.about),
        "thawed": Text("{node} resumed", node=event.about),
        "twice": Text("{resource} runs twice, on {nodes}", resource=event.about, nodes=event.task),
    }
    return host_sentences.get(event.kind) or event_sentence(event)


class _HostCauses:
    """The faults and losses of power that the host has seen. The cluster notices them only later."""

    def __init__(
        self, events: Sequence[LogEvent], recoveries: Sequence[Recovery], timeout_factor: float
    ) -> None:
        """Collect the faults of nodes that the host has seen, their ends, and the cluster's reactions."""
        self._events = [event for event in events if event.kind in (*FAULT_KINDS, "healed", "thawed")]
        self._max_age = scaled(UNDETECTED_SECONDS, timeout_factor)
        # A reaction is a detected failure, or a completed action such as a fencing or a start.
        reaction_kinds = DETECTIONS | RESULTS.keys()
        self._reaction_times: list[float] = []
        for recovery in recoveries:
            self._reaction_times += [event.at for event in _events_of_kinds(recovery, reaction_kinds)]
        self._reaction_times.sort()

    def undetected(self, at: float) -> LogEvent | None:
        """Find the recent fault that is in effect at this time, and has had no reaction from the cluster."""
        earlier_reactions = bisect_left(self._reaction_times, at)
        last_reaction = self._reaction_times[earlier_reactions - 1] if earlier_reactions else -math.inf
        earliest = max(last_reaction, at - self._max_age)
        cause = None
        for event in self._events:
            if not earliest < event.at <= at:
                continue
            if event.kind not in FAULT_KINDS:
                cause = None  # "healed" or "thawed": the fault has ended
            elif cause is None or event.at > cause.at + SAME_CAUSE_SECONDS:
                cause = event  # a new fault, and not just the loss of power that the last one has caused
        return cause

    def of(self, recovery: Recovery, detection: LogEvent) -> LogEvent | None:
        """Find the host's event that has caused a recovery; None if the host has seen none.

        detection: the event with which the cluster has noticed the fault.
        """
        for event in self._events:
            if event.at == recovery.start:  # a recovery from an injected fault starts at that fault's time
                return event
        # An unplanned loss of a node may follow from a crash or freeze that only the host has seen.
        is_unplanned_loss = detection.kind in ("left", "quorum-lost") and not recovery.is_intended
        return self.undetected(detection.at) if is_unplanned_loss else None


def _events_of_kinds(recovery: Recovery, kinds: Container[str]) -> list[LogEvent]:
    return [event for event in recovery.events if event.kind in kinds]


def _nodes_awaiting_fencing(recovery: Recovery) -> set[str]:
    """Find the nodes that the scheduler has decided to fence, and that are neither fenced nor back."""
    # A partition without quorum also logs "to-fence", but only calls the other nodes unclean.
    decisions = _events_of_kinds(recovery, {"to-fence"})
    targets = {decision.about for decision in decisions if decision.task == "will be fenced"}
    for fencing in _events_of_kinds(recovery, {"fenced"}):
        executor, fenced_node = fencing.node, fencing.about
        if executor in targets and executor != fenced_node:
            return set()  # a target has won a fencing race, so the other side's decisions are void
    return targets - {event.about for event in _events_of_kinds(recovery, {"fenced", "joined"})}


def _resources_started_twice(
    recoveries: Sequence[Recovery], events: Sequence[LogEvent], resources: KnownResources
) -> list[list[str]]:
    """List for each recovery the resources that it has started while they ran elsewhere."""
    # A sighting is an event in which the host has seen a resource run twice. A sighting during a recovery
    # belongs to that recovery.
    sightings = [event for event in events if event.kind == "twice"]
    sightings_by_recovery = []
    for recovery in recoveries:
        end = recovery.settled_at or recovery.last + MAX_GAP_SECONDS
        sightings_by_recovery.append([event for event in sightings if recovery.start <= event.at <= end])
    assigned_sightings = set().union(*sightings_by_recovery)

    # The remaining events can also prove that a start has made a second instance. A sighting outside the
    # recoveries, for example, counts against the resource's latest start.
    remaining_events = [
        event for event in events if event not in assigned_sightings and event.about not in resources.devices
    ]
    duplicate_starts = second_starts(remaining_events, resources.clones)

    resources_by_recovery = []
    for recovery, recovery_sightings in zip(recoveries, sightings_by_recovery, strict=True):
        proofs = [*recovery_sightings, *(event for event in recovery.events if event in duplicate_starts)]
        resources_by_recovery.append(list(dict.fromkeys(event.about for event in proofs)))
    return resources_by_recovery


def _undetected_failover(fault: LogEvent) -> Failover:
    """Make the timeline's entry for a fault that the cluster has not detected yet."""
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
    recovery: Recovery, host_causes: _HostCauses, twice: list[str], clones: Container[str], *, done: bool
) -> Failover | None:
    """Make the timeline's entry for a move, or for a fault that the cluster has acted or is acting on.

    Any other incident gives None.

    twice: the resources that the recovery has started while they ran elsewhere. If there are any, the
    outcome is "twice", and no outage is reported.
    done: the recovery is over.
    """
    start, detection = recovery.start, recovery.detection
    if recovery.is_intended and (move := _last_move(recovery)):
        cause: str = Text("{resource} moved to {node}", resource=move.about, node=move.node)
        outcome: RecoveryOutcome = "move"
        detection = None  # a planned move has no detection phase
    elif detection:
        # If the host has seen the fault, the failover starts then, and not when the cluster noticed it.
        host_cause = host_causes.of(recovery, detection)
        start = host_cause.at if host_cause else start
        cause = describe(host_cause or detection)
        outcome = outcome_of(recovery.events, clones)
    else:
        return None
    phases = _phases(recovery, start, detection, done=done)
    if done and all(phase.kind == "detect" for phase in phases):
        return None  # the cluster has not acted on it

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
    returned = {event.about for event in service_arrivals(recovery.events, clones)}
    outages = [outage for outage in recovery.outages if outage.resource in returned]
    return max(outages, key=lambda outage: (outage.is_measured, outage.end - outage.start), default=None)


def _until_answered(phase: Phase, answered: float) -> Phase:
    """Let a start or promotion phase end when the service answered, and not when Pacemaker reported it.

    answered: that time, in seconds after the failover's start. Any other phase is returned unchanged.
    """
    if phase.kind in ("start", "promote") and answered > phase.start:
        return phase.model_copy(update={"end": answered})
    return phase


def _phases(recovery: Recovery, start: float, detection: LogEvent | None, *, done: bool) -> list[Phase]:
    """Divide a recovery into consecutive phases, each of which ends with the last event of its kind.

    start: the time from which the phases' seconds count.  detection: the event with which the cluster has
    noticed the fault.  done: the recovery is over; otherwise a phase without an end may follow.
    """
    last_event_by_phase: dict[PhaseKind, LogEvent] = {}
    if detection and detection.at > start and detection.kind not in RESULTS:
        last_event_by_phase["detect"] = detection
    for event in _events_of_kinds(recovery, RESULTS):
        if event.at >= start:
            last_event_by_phase[RESULTS[event.kind]] = event
    phases = []
    previous_end = 0.0
    for kind, event in sorted(last_event_by_phase.items(), key=lambda pair: pair[1].at):
        end = round(event.at - start, 1)
        phases.append(Phase(kind=kind, start=previous_end, end=end, message=event_sentence(event)))
        previous_end = end
    if not done and (unfenced := _nodes_awaiting_fencing(recovery)):
        message = Text("fencing {nodes}", nodes=", ".join(sorted(unfenced)))
        phases.append(Phase(kind="fence", start=previous_end, end=None, message=message))
    elif not done and last_event_by_phase.keys().isdisjoint({"start", "promote"}):
        phases.append(Phase(kind="start", start=previous_end, end=None, message=Text("recovering resources")))
    return phases


def _last_move(recovery: Recovery) -> LogEvent | None:
    """Find the last start or promotion of a resource that the recovery has taken off another node."""
    departures = _events_of_kinds(recovery, {"stopped", "demoted"})
    for arrival in reversed(_events_of_kinds(recovery, {"started", "promoted"})):
        former_nodes = {event.node for event in departures if event.about == arrival.about}
        if former_nodes and arrival.node not in former_nodes:
            return arrival
    return None
