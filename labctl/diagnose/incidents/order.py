"""Puts a plan before the stops that it has caused, which logs with whole seconds can merge ahead of it."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.diagnose.incidents.index import reports, resource_of
from labctl.diagnose.incidents.losses import NodeLoss
from labctl.diagnose.incidents.plans import LoggedPlan
from labctl.pacemaker.logs.events import OperationSucceeded
from labctl.pacemaker.logs.records import LogRecord

Occurrence = NodeLoss | LoggedPlan | LogRecord
Placement = tuple[str, str]  # a resource and its node
SAME_SECOND = 1.0


def with_plans_before_stops(occurrences: Sequence[Occurrence]) -> list[Occurrence]:
    """Move the stops of other nodes, and what those nodes have logged next, behind the plan for them."""
    result: list[Occurrence] = []
    planned: set[Placement] = set()  # the last plan's stops whose result has not been logged
    unplanned: list[LogRecord] = []  # recent results that no plan has asked for
    for occurrence in occurrences:
        result.append(occurrence)
        if isinstance(occurrence, LoggedPlan):
            stops = {(action.resource, action.node) for action in occurrence.disruptions}
            unplanned = [record for record in unplanned if occurrence.at - record.at < SAME_SECOND]
            early = _early_stops(occurrence, unplanned)
            if early:
                _move_behind_plan(result, early)
            # Those of earlier plans are dropped, because a fenced node never logs its stops.
            planned = stops - {_stopped(record) for record in early}
            unplanned = [record for record in unplanned if record not in early]  # a second has several plans
        elif not isinstance(occurrence, NodeLoss) and (placement := _stopped(occurrence)):
            if placement not in planned:
                unplanned.append(occurrence)
            planned.discard(placement)
    return result


def _stopped(record: LogRecord) -> Placement | None:
    """Tell which resource a record reports as stopped or demoted, and where."""
    if reports(record, OperationSucceeded) and record.event.operation in ("stop", "demote"):
        return record.event.resource, record.event.node
    return None


def _early_stops(plan: LoggedPlan, results: Sequence[LogRecord]) -> list[LogRecord]:
    """Select the results that a plan asks for. The DC's log is in order by itself.

    Their node does not matter: a plan names only one node of a resource that is active on several.
    """
    resources = {action.resource for action in plan.disruptions}
    return [record for record in results if record.host != plan.host and resource_of(record) in resources]


def _move_behind_plan(occurrences: list[Occurrence], stops: Sequence[LogRecord]) -> None:
    """Move each host's records, from its first stop on, behind the plan that ends the list."""
    first_stops = {record.host: record.position for record in reversed(stops)}
    tail = [occurrences.pop()]
    missing: set[Occurrence] = set(stops)
    while missing:
        tail.append(occurrences.pop())
        missing.discard(tail[-1])
    tail.reverse()

    def is_moved(occurrence: Occurrence) -> bool:
        if isinstance(occurrence, NodeLoss | LoggedPlan) or occurrence.host not in first_stops:
            return False
        return occurrence.position >= first_stops[occurrence.host]

    occurrences += sorted(tail, key=is_moved)  # a stable sort
