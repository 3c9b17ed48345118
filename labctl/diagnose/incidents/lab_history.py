"""Gives a lab's incidents the time of their fault, and the outage that a client saw."""

from __future__ import annotations

import math
from collections.abc import Sequence

from labctl.diagnose.incidents.draft import FAULTS, IncidentDraft, Outage
from labctl.nodes.fault_history import FaultHistory, MeasuredOutage, without_repeats
from labctl.pacemaker.logs.events import NodeStarted

FAULT_KINDS = frozenset({"fault", "power-off", "frozen"})  # the host's events that can cause an incident
UNDETECTED_SECONDS = 70.0  # longer than the usual monitor intervals


def apply_history(drafts: Sequence[IncidentDraft], history: FaultHistory) -> None:
    """Give each incident the time at which labctl injected its fault, and the outage that a client saw.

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
        draft.measured = _longest_measurement(draft.outages, history)
        # A fault may leave the services running at first, as a split does until the fencing.
        if draft.fault_at and (draft.measured is None or draft.measured.begin <= draft.fault_at):
            _begin_at_fault(draft.outages, draft.fault_at)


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


def _longest_measurement(downtimes: Sequence[Outage], history: FaultHistory) -> MeasuredOutage | None:
    """Find the longest outage that a client saw of a resource while the logs show that resource as down."""
    overlapping = [
        measured
        for measured in history.outages
        for downtime in downtimes
        if measured.resource == downtime.resource
        and measured.overlaps(downtime.start, downtime.end or downtime.noticed_at)
    ]
    return max(without_repeats(overlapping), key=lambda measured: measured.seconds, default=None)


def _begin_at_fault(downtimes: Sequence[Outage], fault_at: float) -> None:
    """The logs begin a downtime when the cluster notices it, which is some seconds after the fault."""
    for downtime in downtimes:
        if _is_first_outage(downtime, downtimes):
            downtime.start, downtime.is_timed = fault_at, True


def _is_first_outage(outage: Outage, outages: Sequence[Outage]) -> bool:
    """Whether no other outage of the same resource has ended before this one began.

    A resource that has recovered can go down again, e.g. to return to its node.
    """
    return not any(
        other.resource == outage.resource and other.end is not None and other.end <= outage.start
        for other in outages
        if other is not outage
    )
