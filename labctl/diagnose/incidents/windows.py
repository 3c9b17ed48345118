"""Where and when the reason for a step of an incident would be logged."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from labctl.diagnose.incidents.draft import CHANGES, IncidentDraft, IncidentStep
from labctl.diagnose.incidents.index import RecordIndex, node_of
from labctl.diagnose.incidents.losses import NodeLoss
from labctl.diagnose.incidents.symptoms import StepKind
from labctl.pacemaker.logs import events

LOOKBACK_SECONDS = 120.0  # the default timeouts of iSCSI and of the kernel's check for hung tasks
LOG_DELAY_SECONDS = 2.0  # a symptom can be logged after its effect
BOOT_SECONDS = 600.0  # a server takes minutes to boot
MAX_STEPS = 12
# As in "Timed Out after 1m30s".
TIMEOUT = re.compile(r"(?:after|within) (?:(\d{1,3})h)?(?:(\d{1,3})m(?!s))?(?:(\d{1,6})[.\d]*s)?")


class FaultWindow(NamedTuple):
    """The nodes and the period in which the reason for a step would be logged."""

    step: IncidentStep
    kind: StepKind
    nodes: Sequence[str]
    start: float
    end: float


def fault_windows(draft: IncidentDraft, index: RecordIndex) -> list[FaultWindow]:
    """List where and when to look for the reason of each fault of an incident, beginning with its cause.

    A repeated fault has one window.
    """
    windows: dict[tuple[events.LoggedEvent, str], FaultWindow] = {}
    origin = draft.origin
    for step in (origin, *draft.steps):
        has_no_earlier_cause = step.link is None
        kind = _step_kind(step, is_first=step is origin or has_no_earlier_cause)
        if kind is None:
            continue
        fault = (step.event, node_of(step.record))  # equal for the repeats of a fault
        if fault not in windows:
            windows[fault] = _window(step, kind, index)
        if len(windows) == MAX_STEPS:
            break
    return list(windows.values())


def _step_kind(step: IncidentStep, *, is_first: bool) -> StepKind | None:
    """Tell which kind of symptom could explain a step; None if it needs no reason of its own.

    is_first: it begins the incident. A later loss, crash or change is explained by the steps before it.
    """
    match step.event:
        case events.OperationFailed():
            return StepKind.OPERATION
        case events.SelfReset():
            return StepKind.RESET
        case events.QuorumLost():
            return StepKind.QUORUM
        # Each of these shows that a node was lost. A FenceResult without an error is a successful fencing.
        case (
            events.FenceResult(error="")
            | events.FenceDecided()
            | events.PeerLost()
            | events.FencingOutlived()
        ):
            return StepKind.LOSS if is_first else None
        case events.FenceDelayed() | events.FenceDeviceActed():
            return None
        case events.FencingEvent():
            return StepKind.FENCING
        case events.DaemonFailed() if is_first:
            return StepKind.CRASH
        case events.NodeStarted() if is_first:
            return StepKind.RESET
    return StepKind.CHANGE if is_first and isinstance(step.event, CHANGES) else None


def _window(step: IncidentStep, kind: StepKind, index: RecordIndex) -> FaultWindow:
    """Choose the nodes and the period in which to look for a step's reason.

    By default, these are the step's own node and the two minutes before it.
    """
    if kind is StepKind.FENCING:
        return _fencing_window(step, index)
    nodes = [node_of(step.record)]
    start, end = step.since - LOOKBACK_SECONDS, step.at + LOG_DELAY_SECONDS
    if step.loss:
        nodes = _suspected_nodes(step.loss)
        if step.loss.pause:  # corosync logs a pause only when the pause is over
            end = max(end, step.loss.pause.at + LOG_DELAY_SECONDS)
    elif isinstance(step.event, events.OperationFailed):
        start -= stated_timeout(step.event)  # the operation began that long before its result
    elif isinstance(step.event, events.FenceDecided):
        end = step.at  # later messages, such as sbd's, are already effects of the decision
    elif isinstance(step.event, events.NodeStarted):
        start -= BOOT_SECONDS
        end = step.at - 0.001  # without the messages of the start itself
    return FaultWindow(step, kind, nodes, start, end)


def _suspected_nodes(loss: NodeLoss) -> list[str]:
    """List the nodes whose logs may have the reason for a loss.

    These are the affected nodes. The nodes that have reported the loss are added if they can be at fault,
    too: unless several of them agree on one lost node, or a pause explains the loss.
    """
    has_majority = len(loss.observers) > 1 and len(loss.affected) == 1
    if has_majority or loss.pause:
        return loss.affected
    return list(dict.fromkeys(loss.affected + loss.observers))


def _fencing_window(step: IncidentStep, index: RecordIndex) -> FaultWindow:
    """Choose the nodes and the period in which to look for the reason of a fence request or failed attempt.

    All nodes are included, because any of them may have run the agent. The one that logged the step is first.
    """
    nodes = list(dict.fromkeys([step.record.host, *index.nodes]))
    start, end = step.since - LOOKBACK_SECONDS, step.at + LOG_DELAY_SECONDS
    if isinstance(step.event, events.FenceRequested):  # from the request to its result
        later_results = [record.at for record in step.incident.of(events.FenceResult) if record.at >= step.at]
        start = step.at - LOG_DELAY_SECONDS
        end = min(later_results, default=step.at + LOOKBACK_SECONDS)
    elif step.link:  # an earlier step has led to this attempt, so its reason cannot precede the incident
        start = max(start, step.incident.steps[0].since - LOG_DELAY_SECONDS)
    return FaultWindow(step, StepKind.FENCING, nodes, start, end)


def stated_timeout(failure: events.OperationFailed) -> float:
    """Read the seconds after which an operation has timed out; 0 if its result does not say."""
    stated = TIMEOUT.search(failure.outcome)
    if not stated:
        return 0
    hours, minutes, seconds = map(int, stated.groups(default="0"))
    return hours * 3600 + minutes * 60 + seconds
