"""Gives a lab's incidents the start and the outage that its timeline, lessons and drills show."""

from __future__ import annotations

import math
from collections.abc import Sequence

from labctl.diagnose.incidents.draft import FAULTS, IncidentDraft, Outage
from labctl.nodes.fault_history import FaultHistory, MeasuredOutage
from labctl.pacemaker.logs.events import NodeStarted

FAULT_KINDS = frozenset({"fault", "power-off", "frozen"})  # the host's events that can cause an incident
UNDETECTED_SECONDS = 70.0  # longer than the usual monitor intervals
REPORT_LAG_SECONDS = 2.0  # by which Pacemaker can report a start after the service has first answered


def apply_history(drafts: Sequence[IncidentDraft], history: FaultHistory) -> None:
    """Give each incident the time at which labctl injected its fault, and correct its outages.

    drafts: the incidents, oldest first.  history: the lab's injected faults and measured outages.
    """
    previous_noticed_at = -math.inf
    for draft in drafts:
        noticed_at = draft.origin.since
        if not draft.is_intended:
            # The fault precedes its first sign in the logs, but follows that of the previous incident.
            earliest = max(previous_noticed_at, noticed_at - UNDETECTED_SECONDS)
            draft.fault_at = _fault_time(history, earliest, noticed_at)
            previous_noticed_at = noticed_at
        _apply_lab_times(draft.outages, draft.fault_at, history.outages)


def mark_restores(drafts: Sequence[IncidentDraft], nodes: Sequence[str]) -> None:
    """Mark the incidents of a lab that are only the restore of a snapshot, as at an exercise's start.

    A restore shows in the logs as a restart of all nodes without an injected fault or a failure.
    """
    for draft in drafts:
        restarted = {record.host for record in draft.of(NodeStarted)}
        has_failure = draft.is_unrecovered or any(isinstance(step.event, FAULTS) for step in draft.steps)
        is_restart_of_all_nodes = isinstance(draft.origin.event, NodeStarted) and restarted == set(nodes)
        draft.is_restore = is_restart_of_all_nodes and draft.fault_at is None and not has_failure


def _fault_time(history: FaultHistory, begin: float, end: float) -> float | None:
    """Find the time of the last fault in this period that was not healed in it; None if there is none."""
    events = [event for event in history.events if begin < event.at <= end]
    # An event is `about` the node or resource that it affects.
    healed_targets = {event.about for event in events if event.kind == "healed"}
    faults = [event for event in events if event.kind in FAULT_KINDS and event.about not in healed_targets]
    return max((fault.at for fault in faults), default=None)


def _apply_lab_times(
    outages: Sequence[Outage], fault_at: float | None, measurements: Sequence[MeasuredOutage]
) -> None:
    """Correct the outages of one incident by what a lesson or drill has measured, or by the fault's time.

    The logs begin an outage when the cluster notices it, which is some seconds after the fault.
    """
    measured = None
    for outage in outages:
        outage.measured = _overlapping_measurement(outage, measurements)
        measured = measured or outage.measured
    # A fault may leave the services running at first, as a split does until the fencing.
    has_hit_at_once = fault_at is not None and (measured is None or measured.begin <= fault_at)
    for outage in outages:
        if outage.measured:
            outage.start, outage.end = outage.measured.begin, outage.measured.end
            outage.is_timed = True
            outage.is_exact = True  # it cannot have ended earlier than stated
            continue
        if fault_at is not None and has_hit_at_once and _is_first_outage(outage, outages):
            outage.start = fault_at
            outage.is_timed = True
        if measured and outage.end and outage.start < measured.end:
            # The service has answered, so a resource that it needs, such as its address, was already back.
            is_reported_late = measured.end < outage.end <= measured.end + REPORT_LAG_SECONDS
            outage.end = measured.end if is_reported_late else outage.end


def _overlapping_measurement(outage: Outage, measurements: Sequence[MeasuredOutage]) -> MeasuredOutage | None:
    """Find the measured outage of the same resource that overlaps an outage from the logs, if any."""
    end = outage.noticed_at if outage.end is None else outage.end
    for measured in measurements:
        if measured.resource == outage.resource and measured.overlaps(outage.start, end):
            return measured
    return None


def _is_first_outage(outage: Outage, outages: Sequence[Outage]) -> bool:
    """Whether no other outage of the same resource has ended before this one began.

    A resource that has recovered can go down again, e.g. to return to its node.
    """
    return not any(
        other.resource == outage.resource and other.end is not None and other.end <= outage.start
        for other in outages
        if other is not outage
    )
