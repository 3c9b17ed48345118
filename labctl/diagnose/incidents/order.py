"""Puts a plan before its stops and fencings, which logs with whole seconds can merge ahead of it."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.diagnose.incidents.index import has_event, node_of, resource_of
from labctl.diagnose.incidents.losses import NodeLoss
from labctl.diagnose.incidents.plans import LoggedPlan
from labctl.pacemaker.logs.events import (
    FenceDecided,
    FenceResult,
    OperationSucceeded,
    PeerJoined,
    outside_program,
)
from labctl.pacemaker.logs.records import LogRecord

Occurrence = NodeLoss | LoggedPlan | LogRecord
Placement = tuple[str, str]  # a resource and its node
SAME_SECOND = 1.0


def with_plans_before_stops(occurrences: Sequence[Occurrence]) -> list[Occurrence]:
    """Reorder the occurrences so that each plan precedes the stops that it has caused.

    In logs with whole seconds, another node's stop can be sorted before the DC's plan for it. Such an "early"
    stop is moved behind the plan, together with what that node has logged next.
    """
    ordered: list[Occurrence] = []
    awaited_stops: set[Placement] = set()  # (resource, node) of the last plan's stops that are not logged yet
    unplanned_stops: list[LogRecord] = []  # those that were logged without a plan for them
    for occurrence in occurrences:
        ordered.append(occurrence)
        if isinstance(occurrence, LoggedPlan):
            plan = occurrence
            recent_stops = [stop for stop in unplanned_stops if plan.at - stop.at < SAME_SECOND]
            early_stops = _early_stops(plan, recent_stops)
            if early_stops:
                _move_behind_plan(ordered, early_stops)
            planned_stops = {(action.resource, action.node) for action in plan.disruptions}
            # These replace the awaited stops of earlier plans, because a fenced node never logs its stops.
            awaited_stops = planned_stops - {_stopped_placement(stop) for stop in early_stops}
            # The other recent stops may belong to a further plan in the same second.
            unplanned_stops = [stop for stop in recent_stops if stop not in early_stops]
        elif not isinstance(occurrence, NodeLoss) and (placement := _stopped_placement(occurrence)):
            if placement not in awaited_stops:
                unplanned_stops.append(occurrence)
            awaited_stops.discard(placement)
    return ordered


def with_plans_before_fencings(occurrences: Sequence[Occurrence]) -> list[Occurrence]:
    """Reorder the occurrences so that each plan precedes the reports of the fencing that it has decided.

    A fast fence device acts within the second of the decision. Another node's report with a time in whole
    seconds can then be sorted before the decision, and would look like a fencing without a cause.
    """
    ordered: list[Occurrence] = []
    to_be_fenced: set[str] = set()  # a node stays in this set until it rejoins
    unplanned_reports: list[LogRecord] = []  # the reports of fencings that no decision has preceded
    for occurrence in occurrences:
        ordered.append(occurrence)
        if isinstance(occurrence, NodeLoss):
            continue  # only plans and log records affect the order
        if isinstance(occurrence, LoggedPlan):
            plan = occurrence
            recent_reports = [report for report in unplanned_reports if plan.at - report.at < SAME_SECOND]
            # The DC's own reports are left out, because its log is already in order.
            early_reports = [
                report
                for report in recent_reports
                if report.host != plan.host and node_of(report) in to_be_fenced
            ]
            if early_reports:
                _move_behind_plan(ordered, early_reports)
            unplanned_reports = [report for report in recent_reports if report not in early_reports]
        elif has_event(occurrence, FenceDecided):
            to_be_fenced.add(node_of(occurrence))
        elif has_event(occurrence, PeerJoined):
            to_be_fenced.discard(node_of(occurrence))
        elif _is_fencing_by_cluster(occurrence) and node_of(occurrence) not in to_be_fenced:
            unplanned_reports.append(occurrence)
    return ordered


def _is_fencing_by_cluster(record: LogRecord) -> bool:
    """Whether a record reports a successful fencing that Pacemaker itself has asked for."""
    if not has_event(record, FenceResult):
        return False
    return not record.event.error and not outside_program(record.event.client)


def _stopped_placement(record: LogRecord) -> Placement | None:
    """Tell which resource a record reports as stopped or demoted, and where."""
    if has_event(record, OperationSucceeded) and record.event.operation in ("stop", "demote"):
        return record.event.resource, record.event.node
    return None


def _early_stops(plan: LoggedPlan, stops: Sequence[LogRecord]) -> list[LogRecord]:
    """Select, from the stops that are sorted before a plan, those that this plan has asked for.

    The DC's own stops are left out, because its log is already in order. A stop is matched only by its
    resource: a plan names only one node of a resource that is active on several.
    """
    resources = {action.resource for action in plan.disruptions}
    return [stop for stop in stops if stop.host != plan.host and resource_of(stop) in resources]


def _move_behind_plan(occurrences: list[Occurrence], records: Sequence[LogRecord]) -> None:
    """Move these records, and the later ones of their hosts, behind the last occurrence, which is a plan.

    records: effects of that plan, which the inexact times of the merged logs have put before it.
    """
    first_position: dict[str, int] = {}  # by host: the position of its first such record in the merged logs
    for record in records:
        first_position.setdefault(record.host, record.position)

    # Take everything from the earliest record up to the plan off the list.
    tail = [occurrences.pop()]
    still_to_take: set[Occurrence] = set(records)
    while still_to_take:
        tail.append(occurrences.pop())
        still_to_take.discard(tail[-1])
    tail.reverse()

    def is_moved(occurrence: Occurrence) -> bool:
        """Only single records move. Losses and plans consist of several, and keep their place."""
        if isinstance(occurrence, NodeLoss | LoggedPlan) or occurrence.host not in first_position:
            return False
        return occurrence.position >= first_position[occurrence.host]

    occurrences += [occurrence for occurrence in tail if not is_moved(occurrence)]
    occurrences += [occurrence for occurrence in tail if is_moved(occurrence)]
