"""The timeline's failovers: those incidents in which the cluster has acted, each in phases. Pure: no I/O.

Besides the kinds of labctl.pacemaker.log_events, events may be the host's: fault, healed, power-off,
power-on, frozen, thawed, twice and restored.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Container, Sequence
from functools import lru_cache

from pydantic import Field

from labctl.base.deadline import scaled
from labctl.base.result_model import Message, Result
from labctl.base.text import Text
from labctl.diagnose.checks.timeline import event_sentence
from labctl.diagnose.incidents.lab_history import FAULT_KINDS, UNDETECTED_SECONDS
from labctl.diagnose.incidents.outages import Role
from labctl.diagnose.incidents.phases import Phase, phases_of
from labctl.diagnose.incidents.recoveries import MAX_GAP_SECONDS, KnownResources, Recovery
from labctl.diagnose.incidents.recovery_outcome import (
    RecoveryOutcome,
    outcome_of,
    second_starts,
)
from labctl.diagnose.incidents.recovery_steps import tenths
from labctl.pacemaker.log_events import LogEvent
from labctl.pacemaker.status import ClusterView

# A detected failure, or a completed action.
REACTIONS = frozenset(
    {"left", "failed", "quorum-lost", "to-fence", "fenced", "stopped", "demoted", "started", "promoted"}
)
SAME_CAUSE_SECONDS = 5.0  # a fault and the loss of power that it brings about


class Failover(Result):
    """The cluster's reaction to a fault or a change. `outcome` says whether it was a failover."""

    start: float
    cause: Message
    done: bool = Field(description="The cluster has finished, and its outage is over.")
    seconds: float = Field(description="Until the end of the last finished phase.")
    phases: list[Phase]
    outcome: RecoveryOutcome
    twice: list[str] = Field(description="The resources that it started while they ran elsewhere.")
    outage: float | None = Field(description="Seconds. Null unless all that went down has come back.")
    outage_start: float | None = Field(
        default=None, description="Seconds after `start`. The phases from then on add up to the outage."
    )
    still_down: list[str] = Field(default=[], description="The resources for which the outage continues.")
    downtime: float | None = Field(
        default=None, description="The logs' figure if a client has measured `outage`; else that is theirs."
    )
    is_move_back: bool = Field(default=False, description="It returns resources to the last failed node.")


def failovers(
    recoveries: Sequence[Recovery],
    events: Sequence[LogEvent],
    now: float,
    resources: KnownResources,
    *,
    views: Sequence[ClusterView] = (),
    timeout_factor: float = 1.0,
) -> list[Failover]:
    """List the failovers and moves, oldest first, and then a fault that the cluster has not detected yet.

    events: those of the nodes' journals and those that the host has seen. Like the recoveries, they are
    sorted by time.  views: the current status of each partition.
    """
    host_causes = _HostCauses(events, recoveries, timeout_factor)
    started_twice_by_recovery = _resources_started_twice(recoveries, events, resources)
    timeline = []
    is_recovering = False
    failed_nodes: set[str] = set()  # of the last incident that was not a move
    for recovery, started_twice in zip(recoveries, started_twice_by_recovery, strict=True):
        has_expired = now > recovery.last + scaled(MAX_GAP_SECONDS, timeout_factor)
        has_settled = recovery.settled_at is not None and not _nodes_awaiting_fencing(recovery)
        is_idle = has_expired or has_settled
        failover = _failover(recovery, host_causes, started_twice, resources.clones, views, is_idle=is_idle)
        if failover is None:
            continue
        if failover.outcome != "move":
            is_recovering = is_recovering or not is_idle
            failed_nodes = _failed_nodes(recovery)
        elif (move := _last_move(recovery)) and move.node in failed_nodes:
            failover = failover.model_copy(update={"is_move_back": True})
        else:
            failed_nodes = set()
        timeline.append(failover)
    # During a recovery, a node's loss of power is probably its fencing, so it is not listed as a new fault.
    if not is_recovering and (fault := host_causes.undetected(now)):
        timeline.append(_undetected_failover(fault))
    return timeline


@lru_cache(maxsize=1024)  # each update of a page describes the same events again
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
        "restored": (
            Text("the lab was restored to snapshot {name}", name=event.about)
            if event.about
            else Text("the lab was reset")
        ),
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
        self._reaction_times: list[float] = []
        for recovery in recoveries:
            self._reaction_times += [event.at for event in _events_of_kinds(recovery, REACTIONS)]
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


def _failed_nodes(recovery: Recovery) -> set[str]:
    """Find the nodes that were lost or fenced, or on which a resource has failed."""
    lost = {event.about for event in _events_of_kinds(recovery, {"left", "fenced"})}
    return lost | {event.node for event in _events_of_kinds(recovery, {"failed"})}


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
    )


def _failover(
    recovery: Recovery,
    host_causes: _HostCauses,
    twice: list[str],
    clones: Container[str],
    views: Sequence[ClusterView],
    *,
    is_idle: bool,
) -> Failover | None:
    """Make the timeline's entry for a move, or for a fault that has had an effect or is being acted on.

    Any other incident gives None.

    twice: the resources that the recovery has started while they ran elsewhere. If there are any, the
    outcome is "twice", and no outage is reported.
    is_idle: the cluster has stopped acting on it.
    """
    start, outage = recovery.start, None if twice else recovery.outage
    if recovery.is_intended and (move := _last_move(recovery)):
        cause: str = Text("{resource} moved to {node}", resource=move.about, node=move.node)
        outcome: RecoveryOutcome = "move"
    elif recovery.detection:
        host_cause = host_causes.of(recovery, recovery.detection)
        if host_cause and not outage:  # an outage has its own start, which `why` also knows
            start = host_cause.at
        cause = describe(host_cause or recovery.detection)
        outcome = "restart" if recovery.is_in_place else outcome_of(recovery.events, clones)
    else:
        return None
    if outage and outage.still_down and is_idle and not _is_any_down(outage.still_down, views):
        # The logs lack its end, so it has no figure. Resources that were disabled or deleted have none.
        if outcome != "move" and not all(_is_active(role, views) for role in outage.still_down):
            outcome = "unrecovered"
        outage = None
    if outage:
        start = min(start, outage.start)
    phases = phases_of(recovery, start, outage, _nodes_awaiting_fencing(recovery), is_idle=is_idle)
    if is_idle and not outage and all(phase.kind == "detect" for phase in phases):
        return None  # the cluster has not acted on it
    still_down = [resource for resource, _ in outage.still_down] if outage else []
    return Failover(
        start=start,
        cause=cause,
        done=is_idle and not still_down,
        seconds=max((phase.end or phase.start for phase in phases), default=0.0),
        phases=phases,
        outcome="twice" if twice else outcome,
        twice=twice,
        outage=outage.seconds if outage else None,
        outage_start=tenths(outage.start - start) if outage else None,
        still_down=list(dict.fromkeys(still_down)),
        downtime=outage.downtime if outage else None,
    )


def _is_any_down(roles: Sequence[Role], views: Sequence[ClusterView]) -> bool:
    """Whether one of these roles is wanted, and active nowhere. Without a status, that is assumed."""
    wanted = {resource.id for view in views for resource in view.resources if not resource.disabled}
    return not views or any(role[0] in wanted and not _is_active(role, views) for role in roles)


def _is_active(role: Role, views: Sequence[ClusterView]) -> bool:
    """Whether a status shows the role on a healthy node. It also lists the resources of an unfenced one."""
    name, needs_promotion = role
    for view in views:
        for resource in view.resources:
            has_role = resource.is_promoted if needs_promotion else resource.is_settled
            is_working = not resource.failed and not view.healthy.isdisjoint(resource.nodes)
            if resource.id == name and has_role and is_working:
                return True
    return False


def _last_move(recovery: Recovery) -> LogEvent | None:
    """Find the last start or promotion of a resource that the recovery has taken off another node."""
    departures = _events_of_kinds(recovery, {"stopped", "demoted"})
    for arrival in reversed(_events_of_kinds(recovery, {"started", "promoted"})):
        former_nodes = {event.node for event in departures if event.about == arrival.about}
        if former_nodes and arrival.node not in former_nodes:
            return arrival
    return None
