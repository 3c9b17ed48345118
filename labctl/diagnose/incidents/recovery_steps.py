"""Divides a cluster's reaction to an incident into consecutive steps. Pure: no I/O.

The drill, the timeline and `why` take the time of the detection and of every other step from here.
"""

from __future__ import annotations

import math
from collections.abc import Container, Iterable, Sequence
from typing import NamedTuple

from labctl.diagnose.incidents.draft import IncidentDraft
from labctl.diagnose.incidents.index import TIME, RecordIndex, node_of, resource_of
from labctl.diagnose.incidents.node_conditions import DUPLICATE_REPORT_SECONDS
from labctl.diagnose.incidents.result import RecoveryStepKind
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.records import LogRecord

KIND_OF_OPERATION: dict[str, RecoveryStepKind] = {
    "stop": "stop",
    "demote": "stop",
    "start": "start",
    "migrate_from": "start",
    "promote": "promote",
}
ARRIVALS = ("start", "promote")
SIGNS_OF_FAULT = (
    events.PeerLost,
    events.QuorumLost,
    events.OperationFailed,
    events.FenceDecided,
    events.FenceImpossible,
)
MIN_WAIT_SECONDS = 3.0  # electing a DC and planning take less, and count as a part of the next action


class Milestone(NamedTuple):
    """The end of a step. record: the line that reports it, if any."""

    at: float
    kind: RecoveryStepKind
    record: LogRecord | None = None


class RecoveryStep(NamedTuple):
    """Times are seconds after the first step's start, in tenths. record: that of its last milestone."""

    kind: RecoveryStepKind
    start: float
    end: float
    record: LogRecord | None


def tenths(seconds: float) -> float:
    """Round a duration as every report of an outage does."""
    return round(seconds, 1)


def detection_of(draft: IncidentDraft) -> LogRecord | None:
    """Find the record with which the cluster has noticed an incident's fault; None if there is none."""
    if draft.is_faultless_change:
        return None
    origin = draft.origin
    if isinstance(origin.event, events.FenceRequested) and draft.fencings:
        return draft.fencings[0]  # the loss of the node is only its effect
    for step in (origin, *draft.steps):
        if isinstance(step.event, SIGNS_OF_FAULT) or _is_fencing(step.record):
            return step.record
    return None


def milestones_of(
    draft: IncidentDraft, index: RecordIndex, devices: Container[str], more: Iterable[LogRecord] = ()
) -> list[Milestone]:
    """List an incident's detection, its actions and the waits between them, oldest first.

    devices: the fence devices, which are no services.  more: results that are no steps of the incident.
    """
    detection = detection_of(draft)
    milestones: list[Milestone] = []
    fence_results: dict[str, LogRecord] = {}  # the latest for each target
    fence_decided_at = min((record.at for record in draft.of(events.FenceDecided)), default=math.inf)
    fenced_at = min((record.at for record in draft.fencings), default=-math.inf)
    previous_at = draft.origin.at

    def wait_until(began: float) -> list[Milestone]:
        """Return a wait since the last milestone, if there was one. A pending fencing is no wait."""
        end = began if fence_results else min(began, fence_decided_at)
        return [Milestone(end, "wait")] if end - previous_at > MIN_WAIT_SECONDS else []

    for record in sorted([*(step.record for step in draft.steps), *more], key=TIME):
        kind = _kind_of_action(record) or ("detect" if record is detection else None)
        if kind is None or (kind != "detect" and resource_of(record) in devices):
            continue
        if kind == "start" and fence_decided_at < record.at < fenced_at:
            continue  # only a fence device starts meanwhile; without a CIB, it is not in `devices`
        earlier_result = fence_results.get(node_of(record)) if kind == "fence" else None
        if earlier_result and _repeats_fencing(record, earlier_result):
            continue
        if kind != "detect" and record.at - previous_at > MIN_WAIT_SECONDS:
            milestones += wait_until(_action_began(record, index, previous_at, earlier_result))
        if kind == "fence":
            fence_results[node_of(record)] = record
        milestones.append(Milestone(record.at, kind, record))
        previous_at = record.at
    # A plan whose first result is still to come has also ended a wait.
    last_plan = draft.plans[-1] if draft.plans else None
    if last_plan and any(not action.event.is_blocked for action in last_plan.actions):
        milestones += wait_until(last_plan.at)
    return milestones


def steps_between(milestones: Sequence[Milestone], start: float, end: float) -> list[RecoveryStep]:
    """Divide a period into steps without gaps. Successive actions of one kind are one step.

    The boundaries are rounded, and not the durations, so that these add up to tenths(end - start).
    """
    within = [milestone for milestone in milestones if start < milestone.at <= end]
    previous = within[-1] if within else Milestone(start, "detect")
    if previous.at < end:
        following = next((milestone for milestone in milestones if milestone.at > end), None)
        within.append(_cut_at(end, previous, following))
    steps: list[RecoveryStep] = []
    for at, kind, record in within:
        step_start = steps[-1].end if steps else 0.0
        if steps and steps[-1].kind == kind:
            step_start = steps.pop().start
        steps.append(RecoveryStep(kind, step_start, tenths(at - start), record))
    return steps


def step_totals(steps: Iterable[RecoveryStep]) -> dict[RecoveryStepKind, float]:
    """Add up the seconds of each kind of step that has taken time, in the order of first occurrence."""
    totals: dict[RecoveryStepKind, float] = {}
    for step in steps:
        if step.end > step.start:
            totals[step.kind] = tenths(totals.get(step.kind, 0.0) + step.end - step.start)
    return totals


def _cut_at(end: float, previous: Milestone, following: Milestone | None) -> Milestone:
    """End the step that is under way at a time between two milestones, as when a client gets a reply."""
    has_arrived = previous.kind in ARRIVALS
    if following and (following.kind in ARRIVALS or not has_arrived):
        return following._replace(at=end)
    if previous.kind != "wait" and end - previous.at > MIN_WAIT_SECONDS:
        return Milestone(end, "wait")
    # The service has answered just after its agent returned, or else the logs lack the result of its start.
    return previous._replace(at=end) if has_arrived else Milestone(end, "start")


def _kind_of_action(record: LogRecord) -> RecoveryStepKind | None:
    """Tell which step a result belongs to, whether the action has succeeded or not."""
    match record.event:
        case events.FenceResult():
            return "fence"
        case events.OperationSucceeded(operation=operation) | events.OperationFailed(operation=operation):
            return KIND_OF_OPERATION.get(operation)
    return None


def _is_fencing(record: LogRecord) -> bool:
    return isinstance(record.event, events.FenceResult) and not record.event.error


def _repeats_fencing(record: LogRecord, earlier: LogRecord) -> bool:
    """Whether a result is only another node's report of a successful fencing."""
    return _is_fencing(record) and _is_fencing(earlier) and record.at - earlier.at <= DUPLICATE_REPORT_SECONDS


def _action_began(
    result: LogRecord, index: RecordIndex, since: float, earlier_fence_result: LogRecord | None
) -> float:
    """Find when the action behind a result was last asked for; minus infinity if that was before `since`.

    Pacemaker lets pending actions finish before it plans again, so the last plan is the one that ran.
    """
    node = node_of(result)
    if not isinstance(result.event, events.FenceResult):
        for plan in reversed(index.between(since, result.at, events.ActionPlanned)):
            action = plan.event
            is_same = action.resource == resource_of(result) and node in (action.node, action.destination)
            if is_same and not action.is_blocked:
                return plan.at
        return -math.inf
    if earlier_fence_result:
        since = earlier_fence_result.at
    for request in reversed(index.between(since, result.at, events.FencingEvent)):
        if isinstance(request.event, events.FenceDecided) and request.event.target == node:
            return request.at
    # A further result that the scheduler has not asked for is e.g. an administrator's confirmation.
    return result.at if earlier_fence_result else -math.inf
