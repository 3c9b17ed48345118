"""The steps of a recovery as the timeline shows them, including the one that is under way. Pure: no I/O."""

from __future__ import annotations

import math
from collections.abc import Collection

from labctl.base.result_model import Message, Result
from labctl.base.text import Text
from labctl.diagnose.incidents.incident_outage import IncidentOutage
from labctl.diagnose.incidents.recoveries import Recovery
from labctl.diagnose.incidents.recovery_outcome import SKEW_SECONDS
from labctl.diagnose.incidents.recovery_steps import ARRIVALS, RecoveryStep, steps_between, tenths
from labctl.diagnose.incidents.result import RecoveryStepKind
from labctl.diagnose.incidents.sentences import record_clause
from labctl.pacemaker.logs import events

WAITING = Text("the cluster ran no action")
RECOVERING = Text("recovering resources")


class Phase(Result):
    """Times are seconds after the failover's start. `end` is null while the phase lasts."""

    kind: RecoveryStepKind
    start: float
    end: float | None
    message: Message


def phases_of(
    recovery: Recovery,
    start: float,
    outage: IncidentOutage | None,
    unfenced: Collection[str],
    *,
    is_idle: bool,
) -> list[Phase]:
    """List the phases from `start` to the end of the outage; without one, to the cluster's last action.

    No phase spans the outage's start.
    unfenced: the nodes that await their fencing.  is_idle: the cluster has stopped acting.
    """
    if outage is None:
        # Once the cluster has settled, a later start has not delayed the recovery.
        settled_at = math.inf if recovery.settled_at is None or unfenced else recovery.settled_at
        times = [at for at, *_ in recovery.milestones if at <= settled_at + SKEW_SECONDS]
        phases = _finished_phases(recovery, start, start, max(times, default=start))
        has_arrived = any(phase.kind in ARRIVALS for phase in phases)
        is_open = not is_idle and (bool(unfenced) or not has_arrived)
    else:
        last_milestone_at = max((at for at, *_ in recovery.milestones), default=start)
        end = last_milestone_at if outage.end is None else outage.end
        before = _finished_phases(recovery, start, start, outage.start)
        phases = [phase for phase in before if phase.end != phase.start]
        phases += _finished_phases(recovery, start, outage.start, end)
        is_open = outage.end is None
    if is_open:
        kind, message = _current_step(recovery, unfenced, is_idle=is_idle)
        reached = phases[-1].end if phases else None
        phases.append(Phase(kind=kind, start=reached or 0.0, end=None, message=message))
    return phases


def _finished_phases(recovery: Recovery, origin: float, start: float, end: float) -> list[Phase]:
    """Divide the period from `start` to `end`. origin: the time from which the phases' seconds count."""
    offset = tenths(start - origin)
    return [
        Phase(
            kind=step.kind,
            start=tenths(offset + step.start),
            end=tenths(offset + step.end),
            message=_message(step),
        )
        for step in steps_between(recovery.milestones, start, end)
    ]


def _message(step: RecoveryStep) -> str:
    if step.record:
        return record_clause(step.record)
    return WAITING if step.kind == "wait" else RECOVERING


def _current_step(
    recovery: Recovery, unfenced: Collection[str], *, is_idle: bool
) -> tuple[RecoveryStepKind, str]:
    """Tell what the cluster has been doing since its last milestone."""
    last = recovery.milestones[-1].record if recovery.milestones else None
    has_fencing_failed = last is not None and isinstance(last.event, events.FenceResult) and last.event.error
    if is_idle or (has_fencing_failed and recovery.settled_at is not None):
        return "wait", WAITING
    if unfenced:
        return "fence", Text("fencing {nodes}", nodes=", ".join(sorted(unfenced)))
    return "start", RECOVERING
