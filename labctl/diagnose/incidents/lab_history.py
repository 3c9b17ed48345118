"""Gives a lab's incidents the start and the outage that its timeline, lessons and drills show.

The logs begin an incident when the cluster notices it, which is some seconds after the fault.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from labctl.diagnose.checks.failovers import CAUSES, UNDETECTED_SECONDS
from labctl.diagnose.incidents.draft import FAULTS, IncidentDraft, Outage
from labctl.nodes.fault_history import FaultHistory, MeasuredOutage
from labctl.pacemaker.logs.events import NodeStarted


def apply_history(drafts: Sequence[IncidentDraft], history: FaultHistory) -> None:
    """drafts: oldest first."""
    previous = -math.inf
    for draft in drafts:
        noticed = draft.origin.since
        if not draft.is_intended:
            draft.fault_at = _fault_time(history, max(previous, noticed - UNDETECTED_SECONDS), noticed)
            previous = noticed
        for outage in draft.outages:
            if measured := _measurement(history, outage):
                outage.start, outage.end = measured.begin, measured.end
                outage.is_exact = outage.is_timed = True
            elif draft.fault_at is not None and _is_first(outage, draft):
                outage.start, outage.is_timed = draft.fault_at, True


def mark_restores(drafts: Sequence[IncidentDraft], nodes: Sequence[str]) -> None:
    """In a lab, a restart of all nodes that no fault has caused is a restore, as at an exercise's start."""
    for draft in drafts:
        restarted = {record.host for record in draft.of(NodeStarted)}
        has_failure = draft.is_unrecovered or any(isinstance(step.event, FAULTS) for step in draft.steps)
        is_restart = isinstance(draft.origin.event, NodeStarted) and restarted == set(nodes)
        draft.is_restore = is_restart and draft.fault_at is None and not has_failure


def _fault_time(history: FaultHistory, begin: float, end: float) -> float | None:
    """The time of the last fault in this period that was not healed in it."""
    events = [event for event in history.events if begin < event.at <= end]
    healed = {event.about for event in events if event.kind == "healed"}
    return max(
        (event.at for event in events if event.kind in CAUSES and event.about not in healed), default=None
    )


def _measurement(history: FaultHistory, outage: Outage) -> MeasuredOutage | None:
    end = outage.start if outage.end is None else outage.end
    for measured in history.outages:
        if measured.resource == outage.resource and measured.overlaps(outage.start, end):
            return measured
    return None


def _is_first(outage: Outage, draft: IncidentDraft) -> bool:
    """A resource that has recovered can go down again, e.g. to return to its node."""
    return not any(
        other.resource == outage.resource and other.end is not None and other.end <= outage.start
        for other in draft.outages
        if other is not outage
    )
