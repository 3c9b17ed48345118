"""The causes of what happens to resources: failures, the scheduler's plans, stops and starts."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import NamedTuple

from labctl.diagnose.incidents.draft import (
    CauseLink,
    IncidentDraft,
    IncidentGraph,
    IncidentStep,
    Outage,
    link_by,
    link_by_time,
)
from labctl.diagnose.incidents.failures import RECOVERY_SECONDS, FailureRecord
from labctl.diagnose.incidents.index import RecordIndex, node_of, resource_of
from labctl.diagnose.incidents.node_conditions import DUPLICATE_REPORT_SECONDS, STALE_SECONDS, NodeConditions
from labctl.diagnose.incidents.outages import PROMOTED, STARTED, OutageTracker, Role
from labctl.diagnose.incidents.plans import LoggedPlan
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.clocks import SKEW_SECONDS
from labctl.pacemaker.logs.records import EventRecord, LogRecord

REACTION_SECONDS = 60.0  # ends the reactions to a fault if the DC's log is missing
MAX_RECENT = 8  # plans of an incident that an idle DC can have completed
SuccessRecord = EventRecord[events.OperationSucceeded]


class PlannedStart(NamedTuple):
    """Where the scheduler has planned a start or promotion, and when."""

    node: str
    at: float


class ResourceLinker:
    """Adds what happens to resources to the incidents, in the order of time.

    nodes: what NodeLinker knows about each node.  devices: fence devices, which are no services.
    """

    def __init__(
        self,
        graph: IncidentGraph,
        tracker: OutageTracker,
        index: RecordIndex,
        nodes: Mapping[str, NodeConditions],
        devices: Collection[str],
    ) -> None:
        self._graph, self._tracker, self._index = graph, tracker, index
        self._nodes, self._fence_devices = nodes, devices
        # Why each resource stops or moves, until the DC is idle.
        self._pending_causes: dict[str, CauseLink] = {}
        # The cause of each resource's last completed stop or move, and the time of the completion.
        self._completed_causes: dict[str, tuple[CauseLink, float]] = {}
        self._planned_starts: dict[Role, PlannedStart] = {}  # those whose result has not been logged
        self._failed_unfencing: IncidentStep | None = None  # the last failed one

    def _link_to_recovery(self, resource: str, at: float, *, was_running: bool = False) -> CauseLink | None:
        """Link to the step that a resource has not yet recovered from; None if there is no recent one.

        That is the cause of its pending stop or move, or else the fault behind its open outage.
        was_running: the resource is known to have run just now, so its recovery may have ended unseen.
        """
        outage = self._unintended_outage(resource)
        link = self._pending_causes.get(resource)
        if link is None and outage:
            link = CauseLink(outage.cause, "resource")
        if link is None:
            return None
        has_dc_log = bool(self._index.all(events.ControllerIdle))  # only a DC logs that it is idle
        logs_would_show_end = outage is not None and outage.is_exact and has_dc_log
        if logs_would_show_end and not was_running:
            return link  # the recovery is still open, however long it takes
        # The logs may lack the end of the recovery, so the link expires if the incident makes no progress.
        # It expires sooner if the resource was running, because the recovery has then probably ended.
        limit = RECOVERY_SECONDS if was_running else STALE_SECONDS
        seconds_without_progress = at - link.cause.incident.last_progress_at
        return link if seconds_without_progress <= limit else None

    def _unintended_outage(self, resource: str) -> Outage | None:
        """Find the resource's open outage, in either role, that a fault has caused."""
        for role in (STARTED, PROMOTED):
            outage = self._tracker.open_outages.get((resource, role))
            if outage and not outage.cause.incident.is_intended:
                return outage
        return None

    def _current_trigger(self, at: float) -> IncidentStep | None:
        """Return the fault or request that the cluster is still reacting to, if any."""
        trigger = self._graph.trigger
        return trigger if trigger and at - trigger.incident.last_progress_at <= REACTION_SECONDS else None

    # -- results ------------------------------------------------------------------------------------

    def on_failure(self, record: FailureRecord) -> None:
        """Add a failed operation: to the recovery or node fault that it is part of, or as a new incident."""
        failure, at = record.event, record.at
        resource, operation = failure.resource, failure.operation
        node = self._nodes[failure.node]
        was_running = operation == "monitor"  # only a running resource is monitored
        link = self._link_to_recovery(resource, at, was_running=was_running)
        # After a shutdown or a fencing, a node is only asked to stop; any other failure there is a new fault.
        may_follow_node_fault = operation in ("stop", "demote") or not (node.shutdown or node.fenced)
        if link is None and may_follow_node_fault:
            # A node that is asked to start a resource has recovered from its restart.
            is_back = operation == "start" and node.crash and isinstance(node.crash.event, events.NodeStarted)
            link = node.link_to_absence(at) or (None if is_back else node.link_to_crash(at))
        step = self._graph.add(record, link, is_trigger=True)

        node.failure = step
        # If the resource is the connection to a remote node, that node has the same name and is now down.
        # For any other resource, the defaultdict creates an entry that has no effect.
        self._nodes[resource].crash = step
        self._pending_causes[resource] = CauseLink(step, "resource")
        # After this failure, a start that was planned earlier must not be assumed to have succeeded.
        self._planned_starts.pop((resource, STARTED), None)
        self._planned_starts.pop((resource, PROMOTED), None)
        self._track_outage_of_failure(record, step)

    def _track_outage_of_failure(self, record: FailureRecord, step: IncidentStep) -> None:
        """Report the role that a failed operation has ended to the tracker, with `step` as the cause."""
        failure, at = record.event, record.at
        resource, operation = failure.resource, failure.operation
        if operation == "start":
            self._tracker.start_failed(resource)
        if failure.source == "status":
            return  # a status lists past failures without their recoveries, so it shows no outage
        if operation in ("start", "monitor", "stop"):
            self._tracker.mark_inactive((resource, STARTED), failure.node, at, step)
        elif operation in ("promote", "demote"):
            self._tracker.mark_inactive((resource, PROMOTED), failure.node, at, step)

    def on_success(self, record: SuccessRecord) -> None:
        """Handle a successful operation. The stop of a fence device is ignored."""
        if record.event.operation not in ("stop", "demote"):
            self._on_active(record)
        elif resource_of(record) not in self._fence_devices:
            self._on_stop(record)

    def _on_active(self, record: SuccessRecord) -> None:
        """Handle a successful start, promotion or monitor: end the resource's outage, if it has one.

        The operation becomes a step of the incident that has caused the outage or the recovery.
        """
        event, resource, at = record.event, resource_of(record), record.at
        is_start_or_promotion = event.operation in ("start", "promote")
        if not is_start_or_promotion and self._may_be_outdated(record):
            return
        outage = self._tracker.mark_active((resource, STARTED), event.node, at)
        if is_start_or_promotion:  # its result is now logged, so it is no longer awaited
            role = PROMOTED if event.is_promoted else STARTED
            self._planned_starts.pop((resource, role), None)
        if event.is_promoted:
            promotion_outage = self._tracker.mark_active((resource, PROMOTED), event.node, at)
            outage = outage or promotion_outage

        link = None
        if outage:
            link = CauseLink(self._fencing_or_cause(outage.cause), "resource")
        elif is_start_or_promotion:
            link = self._link_to_recovery(resource, at)
        if link:
            self._graph.add(record, link)

        self._complete_pending_cause(resource, at, is_start_or_promotion=is_start_or_promotion)

    def _complete_pending_cause(self, resource: str, at: float, *, is_start_or_promotion: bool) -> None:
        """Mark the pending cause of a resource's recovery as completed, now that the resource is active.

        Otherwise later operations would be linked to that cause. A start or promotion soon after a plan is
        the exception: its transition may have further operations, so the cause stays until the DC is idle.
        """
        plan = self._graph.last_plan
        has_recent_plan = plan is not None and at - plan.at <= RECOVERY_SECONDS
        if is_start_or_promotion and has_recent_plan:
            return
        if resource in self._pending_causes:
            cause = self._pending_causes.pop(resource)
            self._completed_causes[resource] = (cause, at)

    def _fencing_or_cause(self, cause: IncidentStep) -> IncidentStep:
        """Find the step that a start has waited for: the fencing of the cause's node, or else the cause."""
        fenced = self._nodes[node_of(cause.record)].fenced
        return fenced if fenced and fenced.incident is cause.incident else cause

    def _may_be_outdated(self, monitor: SuccessRecord) -> bool:
        """Whether a successful monitor may be stale: the resource changes its state there within a second.

        The order of lines within a second is not reliable.
        """
        for other in self._index.between(monitor.at, monitor.at + 1, events.OperationEvent):
            event = other.event
            if event.resource != monitor.event.resource or event.node != monitor.event.node:
                continue
            if isinstance(event, events.OperationFailed):
                if event.source == "node":  # other daemons may only repeat an earlier failure
                    return True
            elif event.operation in ("start", "promote", "stop"):
                return True
        return False

    def _on_stop(self, record: SuccessRecord) -> None:
        """Add a successful stop or demotion as a step, and report the end of the role to the tracker."""
        link = self._cause_of_stop(record)
        # A stop without a cause begins an incident, to which the cluster's next actions are attributed.
        step = self._graph.add(record, link, is_trigger=link is None)
        role = PROMOTED if record.event.operation == "demote" else STARTED
        self._tracker.mark_inactive((resource_of(record), role), record.event.node, record.at, step)

    def _cause_of_stop(self, record: SuccessRecord) -> CauseLink | None:
        """Link a successful stop to its cause; None if it has none.

        The first of these wins: the resource's recovery, its node's absence, and the fault or request that
        the cluster is reacting to.
        """
        resource, at = resource_of(record), record.at
        if link := self._link_to_recovery(resource, at):
            return link
        # The nodes' clocks differ, so a stop can be logged just after its recovery was completed.
        if resource in self._completed_causes:
            link, completed_at = self._completed_causes[resource]
            if at - completed_at <= SKEW_SECONDS:
                return link
        if link := self._nodes[record.event.node].link_to_absence(at):
            return link
        trigger = self._current_trigger(at)
        if trigger and isinstance(trigger.event, events.DaemonFailed):
            return None  # a crashed daemon is often respawned without any effect, so time alone is no link
        return link_by("time", trigger)

    def on_unfencing_failure(self, record: LogRecord) -> None:
        """Add a failed unfencing as a step.

        It joins the incident of the change that needs the unfencing, or else that of a recent failed
        unfencing. Without either, it begins a new incident.
        """
        link = link_by("transition", self._change_awaiting_unfencing())
        if link is None:
            link = link_by_time(self._failed_unfencing, record.at, RECOVERY_SECONDS)
        self._failed_unfencing = self._graph.add(record, link, is_trigger=True)
        self._nodes[node_of(record)].unfencing = self._failed_unfencing

    def _change_awaiting_unfencing(self) -> IncidentStep | None:
        """Find an unfinished, intended change whose last plan restarts resources around an unfencing."""
        for link in self._pending_causes.values():
            incident = link.cause.incident
            if incident.is_intended and incident.plans and incident.plans[-1].awaits_unfencing:
                return link.cause
        return None

    # -- transitions --------------------------------------------------------------------------------

    def on_plan(self, plan: LoggedPlan) -> None:
        """Add a plan of the scheduler to the incidents that it reacts to.

        If nothing has led to the plan, its first stop or move of a service begins a new incident.
        """
        action_records = self._feasible_actions(plan)
        link_by_action: dict[events.ActionPlanned, CauseLink] = {}
        for record in action_records:
            if link := self._cause_of_action(record.event, plan.at):
                link_by_action[record.event] = link
        cause_by_incident = {link.cause.incident: link.cause for link in link_by_action.values()}

        # The actions without a cause of their own follow from whatever has led to the transition.
        main_cause = self._cause_of_transition(cause_by_incident, plan.at)
        for record in action_records:
            action = record.event
            if main_cause is None and action.is_disruptive and action.resource not in self._fence_devices:
                # This action begins an incident, and is the cause of the remaining ones.
                main_cause = self._graph.add(record, None, is_trigger=True)
            link_to_main_cause = link_by("transition", main_cause)  # None as long as there is no such cause
            self._on_action(action, plan.at, link_by_action.get(action) or link_to_main_cause)

        incidents = set(cause_by_incident)
        if main_cause:
            incidents.add(main_cause.incident)
        for incident in incidents:
            incident.plans.append(plan)
            incident.last_progress_at = plan.at
        self._graph.last_plan = plan

    def _feasible_actions(self, plan: LoggedPlan) -> list[EventRecord[events.ActionPlanned]]:
        """Return a plan's actions. A DC on the losing side of a split can act only on that side's nodes."""
        if self._nodes[plan.host].is_cut_off:
            return [record for record in plan.actions if self._nodes[record.event.node].is_cut_off]
        return plan.actions

    def _cause_of_transition(
        self, cause_by_incident: Mapping[IncidentDraft, IncidentStep], at: float
    ) -> IncidentStep | None:
        """Choose the step that has led to a transition; None if there is none.

        cause_by_incident: the known causes of the transition's actions, one for each incident.
        The trigger (the latest fault or request) wins, unless the actions have causes only in other
        incidents.
        """
        trigger = self._current_trigger(at)
        if trigger and trigger.incident in cause_by_incident:
            return trigger
        action_causes = list(cause_by_incident.values())
        return action_causes[0] if action_causes else trigger

    def _cause_of_action(self, action: events.ActionPlanned, at: float) -> CauseLink | None:
        """Link a planned action to its resource's recovery, or to the absence of the node that it leaves."""
        if action.is_blocked:
            return None
        if link := self._link_to_recovery(action.resource, at):
            return link
        if action.verb == "Start":
            return None  # a start leaves no node
        return self._nodes[action.node].link_to_absence(at)

    def _on_action(self, action: events.ActionPlanned, at: float, link: CauseLink | None) -> None:
        """Update where a resource runs from a planned action, for nodes whose logs lack the results.

        link: the cause of the action, if it has one.
        """
        started_role, promoted_role = (action.resource, STARTED), (action.resource, PROMOTED)
        if action.verb != "Start":  # any other action implies that the resource is active on that node
            self._tracker.assume_active(started_role, action.node)
            if action.was_promoted:
                self._tracker.assume_active(promoted_role, action.node)

        if action.is_disruptive and link:  # without a cause, there is no incident to add an outage to
            self._pending_causes[action.resource] = link
            if not self._will_stop_be_logged(action, at):
                # The time of the plan stands in for that of the stop.
                ended_role = promoted_role if action.verb == "Demote" else started_role
                self._tracker.mark_inactive(ended_role, action.node, at, link.cause)

        # Remember a planned start or promotion, so that it can be inferred later if no log shows its result.
        if action.verb not in ("Stop", "Demote") and not action.is_blocked:
            role = promoted_role if action.verb == "Promote" else started_role
            self._planned_starts[role] = PlannedStart(action.destination, at)
        elif action.verb == "Stop" and self._is_planned(started_role, action.node):
            del self._planned_starts[started_role]  # this plan replaces the one with the start

    def _is_planned(self, role: Role, node: str) -> bool:
        """Whether a start or promotion on this node is planned, and its result has not been logged."""
        return role in self._planned_starts and self._planned_starts[role].node == node

    def _may_be_unlogged(self, start: PlannedStart, until: float) -> bool:
        """Whether a planned start may have happened by `until` without a trace in its node's log.

        That is so if the log does not cover the whole time from the plan to `until`.
        """
        if not self._index.covers(start.node, start.at):
            return True
        if self._index.covers(start.node, until):
            return False
        # The log ends too early. If that is because the node is gone, the node has started nothing.
        is_node_gone = self._nodes[start.node].link_to_absence(until) is not None
        return not is_node_gone

    def _will_stop_be_logged(self, action: events.ActionPlanned, at: float) -> bool:
        """Whether the logs would show the result of a stop or demotion that is planned at this time.

        They would if its node's log covers the time, or if the DC confirms it as the resource's next
        operation on that node.
        """
        if self._index.covers(action.node, at):
            return True
        for record in self._index.between(at, at + RECOVERY_SECONDS, events.OperationConfirmed):
            event = record.event
            if event.resource == action.resource and event.node == action.node:
                return event.operation in ("stop", "demote")
        return False

    def on_monitor_request(self, record: LogRecord) -> None:
        """Infer a planned start that no log shows from the DC's request for a monitor, and end its outage.

        The DC asks for a recurring monitor only after the resource has started. Even a log that covers the
        time can lack the result, because a loss of power discards its last lines.
        """
        role = (resource_of(record), STARTED)
        node = node_of(record)
        if self._is_planned(role, node) and not self._is_start_logged_late(record):
            del self._planned_starts[role]
            self._tracker.mark_active(role, node, record.at, is_exact=False)

    def _is_start_logged_late(self, request: LogRecord) -> bool:
        """Whether a start's result follows the request for its monitor, as the clocks of two nodes allow."""
        results = self._index.between(request.at, request.at + SKEW_SECONDS, events.OperationSucceeded)
        start = resource_of(request), node_of(request), "start"
        return any(
            (resource_of(later), later.event.node, later.event.operation) == start for later in results
        )

    def on_end_of_logs(self) -> None:
        """Mark an open outage as not exact if a planned start may have ended it without being logged."""
        for role, start in self._planned_starts.items():
            outage = self._tracker.open_outages.get(role)
            if outage and self._may_be_unlogged(start, self._index.logs.records[-1].at):
                outage.is_exact = False

    def on_idle(self, record: LogRecord) -> None:
        """Handle a DC's report that it is idle, which means that its transition is complete."""
        dc = record.host
        # The trigger, i.e. the latest fault or request, explains no further actions once the DC has planned
        # for it. The result of a fencing needs no plan, because it is itself a part of the transition.
        if trigger := self._graph.trigger:
            is_fence_result = trigger.link is not None and trigger.link.basis == "fencing"
            if is_fence_result or _has_planned_after(dc, trigger):
                self._graph.trigger = None

        # Keep each cause with the time, for stops that are logged just after this report. A cause remains
        # pending, too, if this DC has not reacted to it yet: a later transition will do so.
        for resource, link in list(self._pending_causes.items()):
            self._completed_causes[resource] = link, record.at
            if self._has_reacted(dc, link.cause):
                del self._pending_causes[resource]

        # If the logs may lack a planned start, assume that it has happened by now.
        for role, start in self._planned_starts.items():
            if self._may_be_unlogged(start, record.at):
                self._tracker.mark_active(role, start.node, record.at, is_exact=False)
        self._planned_starts.clear()

    def _has_reacted(self, dc: str, step: IncidentStep) -> bool:
        """Whether a DC has already calculated a transition that takes a step into account."""
        if _has_planned_after(dc, step):
            return True
        # A plan for another incident counts too, once all nodes have had time to report the step.
        plan = self._graph.last_plan
        return plan is not None and plan.host == dc and plan.at - step.at > DUPLICATE_REPORT_SECONDS


def _has_planned_after(dc: str, step: IncidentStep) -> bool:
    """Whether this DC has planned for the step's incident since the step. A split has two DCs."""
    recent_plans = step.incident.plans[-MAX_RECENT:]
    return any(plan.host == dc and plan.follows(step.record) for plan in recent_plans)
