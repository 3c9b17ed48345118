"""Gives a lab's incidents the start and the outage that its timeline, lessons and drills show."""

from __future__ import annotations

import math
from collections.abc import Sequence

from labctl.diagnose.checks.failovers import CAUSES, UNDETECTED_SECONDS
from labctl.diagnose.checks.outages import apply_lab_times
from labctl.diagnose.incidents.draft import FAULTS, IncidentDraft
from labctl.nodes.fault_history import FaultHistory
from labctl.pacemaker.logs.events import NodeStarted


def apply_history(drafts: Sequence[IncidentDraft], history: FaultHistory) -> None:
    """drafts: oldest first."""
    previous = -math.inf
    for draft in drafts:
        noticed = draft.origin.since
        if not draft.is_intended:
            draft.fault_at = _fault_time(history, max(previous, noticed - UNDETECTED_SECONDS), noticed)
            previous = noticed
        apply_lab_times(draft.outages, draft.fault_at, history.outages)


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
