"""The causes of fence decisions, requests and results."""

from __future__ import annotations

from collections.abc import Mapping

from labctl.base.host_names import short
from labctl.diagnose.incidents.draft import CauseLink, IncidentGraph, IncidentStep, link_by, link_by_time
from labctl.diagnose.incidents.index import node_of, with_event
from labctl.diagnose.incidents.losses import SAME_LOSS_SECONDS
from labctl.diagnose.incidents.node_conditions import (
    DUPLICATE_REPORT_SECONDS,
    PEERS_NOTICE_SECONDS,
    SCHEDULER_AS_CLIENT,
    SHUTDOWN_SECONDS,
    NodeConditions,
    if_recent,
)
from labctl.diagnose.incidents.outages import OutageTracker
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.records import LogRecord


class FenceLinker:
    """Adds the messages about fencing to the incidents, in the order of time, and updates `nodes`."""

    def __init__(
        self, graph: IncidentGraph, tracker: OutageTracker, nodes: Mapping[str, NodeConditions]
    ) -> None:
        self._graph, self._tracker, self._nodes = graph, tracker, nodes

    def on_fencing(self, record: LogRecord) -> None:
        """Add a message about a fencing as a step to the incident of its cause.

        The scheduler's decision, or a request from outside the cluster, is also noted as an unfinished
        fencing of its target. The cluster's own request is skipped, because it only repeats the decision.
        """
        target, at = self._nodes[node_of(record)], record.at
        match event := record.event:
            case events.FenceDecided():
                link = self._cause_of_decision(record, event.reason)
                target.fence_requests[SCHEDULER_AS_CLIENT] = self._graph.add(record, link, is_trigger=True)
            case events.FenceRequested() if events.outside_program(event.client):
                link = target.link_to_absence(at) or target.link_to_crash(at)
                # A trigger is a step to which the cluster is expected to react. If the target is healthy,
                # the cluster does not react to the request, but only to its result.
                has_target_failed = link is not None
                step = self._graph.add(record, link, is_trigger=has_target_failed)
                target.fence_requests[event.client] = step
            case events.FenceResult():
                self._on_result(record, event)
            case events.FenceImpossible():
                self._on_fencing_impossible(record, event.reason)
            case events.FenceDelayed():
                self._on_delay(record, event)
            case events.FenceDeviceFailed() | events.FenceAbandoned():
                self._on_failed_attempt(record)
            case events.FenceDeviceActed():
                self._on_late_device_success(record)

    def _cause_of_decision(self, record: LogRecord, reason: str) -> CauseLink | None:
        """Link a DC's decision to fence a node to the step that has led to it; None if there is none.

        reason: the scheduler's words for the decision.
        The first rule that applies wins. A link also names what the two steps have in common: a "resource",
        the "membership", a "fencing", or with link_by_time() only the time.
        """
        target = self._nodes[node_of(record)]
        dc = self._nodes[record.host]
        at = record.at
        # An operation has failed on the target.
        if "fail" in reason and (failure := if_recent(target.failure, at)):
            return CauseLink(failure, "resource")
        # A fence loop: the DC has booted after its own fencing, and still sees no peer.
        if reason == events.UNSEEN and (fencing_of_dc := if_recent(dc.fenced, at)):
            return CauseLink(fencing_of_dc, "membership")
        # The DC is on the losing side of a split, and wants to fence the other side.
        if dc.is_cut_off:
            return link_by("membership", dc.loss)
        # The target is lost, shuts down, or is already being fenced.
        if link := target.link_to_absence(at):
            return link
        return self._indirect_cause_of_decision(record)

    def _indirect_cause_of_decision(self, record: LogRecord) -> CauseLink | None:
        """Link a DC's decision to fence a node that is not known to be absent; None if no rule applies."""
        target = self._nodes[node_of(record)]
        dc = self._nodes[record.host]
        at = record.at
        # The other nodes have just lost or fenced this DC, whose own report of the split is missing.
        if link := link_by_time(dc.fenced or dc.loss, at, SAME_LOSS_SECONDS):
            return link
        # The target or the DC has only just rejoined.
        if former_loss := if_recent(target.former_loss or dc.former_loss, at, PEERS_NOTICE_SECONDS):
            return CauseLink(former_loss, "membership")
        # The target, or a daemon on it, has crashed.
        if link := link_by_time(target.crash, at, PEERS_NOTICE_SECONDS):
            return link
        # The scheduler retries a fencing that has failed.
        last_result = if_recent(target.fence_result, at, SHUTDOWN_SECONDS)
        if last_result and _will_be_retried(last_result):
            return CauseLink(last_result, "fencing")
        # A fence race, in logs that lack the loss: the target has decided to fence this DC.
        rival_decision = dc.fence_requests.get(SCHEDULER_AS_CLIENT)
        if rival_decision and rival_decision.record.host == node_of(record):
            return link_by_time(rival_decision, at, PEERS_NOTICE_SECONDS)
        return None

    def _on_fencing_impossible(self, record: LogRecord, reason: str) -> None:
        """Add a DC's report that it cannot fence an unclean node to the incident that made the node unclean.

        reason: the scheduler's words for why the node is unclean.
        """
        dc = self._nodes[record.host]
        if dc.is_cut_off:
            return  # on the losing side of a split, its view of the other nodes is not reliable
        if link := self._cause_of_decision(record, reason):
            self._graph.add(record, link)

    def _on_delay(self, record: LogRecord, delay: events.FenceDelayed) -> None:
        """Add the delay of a fencing to the incident of its target."""
        target_name = delay.target
        if not target_name:
            # Up to Pacemaker 2.0.1, the message names no target. It is another node that awaits its fencing.
            possible_targets = [
                name for name, node in self._nodes.items() if node.fence_requests and name != record.host
            ]
            if len(possible_targets) != 1:
                return  # the target is ambiguous
            target_name = possible_targets[0]
            record = with_event(record, events.FenceDelayed(target_name, delay.seconds))
        target = self._nodes[target_name]
        if link := target.link_to_absence(record.at):
            step = self._graph.add(record, link)
            if not target.fence_requests:
                # No log has the scheduler's decision, so this step marks the fencing as unfinished.
                target.fence_requests[SCHEDULER_AS_CLIENT] = step

    def _on_failed_attempt(self, record: LogRecord) -> None:
        """Add a report that a fence device has failed, or that the controller has given up, to its incident.

        That is the incident of the target's absence, else of its last fencing result, else of its failed
        unfencing. Without any of these, the report is dropped.
        """
        target, at = self._nodes[node_of(record)], record.at
        link = target.link_to_absence(at)
        if link is None:
            link = link_by_time(target.fence_result, at, DUPLICATE_REPORT_SECONDS)
        if link is None:
            link = link_by_time(target.unfencing, at, PEERS_NOTICE_SECONDS)
        if link:
            self._graph.add(record, link)

    def _on_late_device_success(self, record: LogRecord) -> None:
        """Add a device's success to the incident of a fencing that was already reported as failed.

        After a timeout the fencer does not stop the agent, so the device can still take the node down.
        """
        target, at = self._nodes[node_of(record)], record.at
        if target.link_to_absence(at):
            return  # the node's absence is already explained
        if not _failed_result(target.fence_result):
            return
        if link := link_by_time(target.fence_result, at, PEERS_NOTICE_SECONDS):
            # The cluster will lose the node as if it had crashed. `crash` links that loss to this step.
            target.crash = self._graph.add(record, link)

    def _on_result(self, record: LogRecord, result: events.FenceResult) -> None:
        """Add the result of a fencing, which ends its request."""
        target = self._nodes[result.target]
        # Pacemaker's own requests are all noted under the one client SCHEDULER_AS_CLIENT.
        client = result.client if events.outside_program(result.client) else SCHEDULER_AS_CLIENT
        request = target.fence_requests.pop(client, None)
        link = link_by("fencing", request) or self._cause_of_unrequested_result(result, record.at)
        was_already_fenced = target.fenced is not None
        is_failed_outside_request = client != SCHEDULER_AS_CLIENT and bool(result.error)
        cluster_reacts = not was_already_fenced and not is_failed_outside_request
        target.fence_result = self._graph.add(record, link, is_trigger=cluster_reacts)
        if not result.error:
            self._mark_fenced(result.target, target.fence_result)

    def _cause_of_unrequested_result(self, result: events.FenceResult, at: float) -> CauseLink | None:
        """Find the cause of a fencing whose request is not in the logs, or already has a result."""
        target = self._nodes[result.target]
        # The result may repeat the same client's last result. A failed fencing may have been retried, which
        # takes a while. A successful one is only repeated by another node's report, which comes at once.
        max_seconds = PEERS_NOTICE_SECONDS if result.error else DUPLICATE_REPORT_SECONDS
        last_result = if_recent(target.fence_result, at, max_seconds)
        if last_result and _is_result_for_client(last_result, result.client):
            return CauseLink(last_result, "fencing")
        if link := target.link_to_absence(at) or target.link_to_local_fault(at):
            return link
        # Only Pacemaker itself fences a node for an earlier loss or for a failed operation.
        is_client_pacemaker = not events.outside_program(result.client)
        if is_client_pacemaker:
            if link := target.link_to_former_loss(at):
                return link
            if link := link_by_time(target.failure, at, PEERS_NOTICE_SECONDS):  # as with on-fail=fence
                return link
        return link_by("fencing", self._result_under_other_name(result, at))

    def _result_under_other_name(self, result: events.FenceResult, at: float) -> IncidentStep | None:
        """Find a copy of a fencing result that spells the target's name differently; None if there is none.

        The copy has the same client and the same short host name. Names differ if a report masks the domain.
        """
        for name, node in self._nodes.items():
            if short(name) != short(result.target):
                continue
            recent_result = if_recent(node.fence_result, at, DUPLICATE_REPORT_SECONDS)
            if _is_result_for_client(recent_result, result.client):
                return recent_result
        return None

    def _mark_fenced(self, name: str, step: IncidentStep) -> None:
        """Note that a node was fenced: its resources, its failure and its own fence decisions have ended.

        step: the successful result of the fencing.
        """
        node = self._nodes[name]
        node.fenced = step
        node.is_running = False
        node.failure = None
        node.fence_requests.clear()
        for other in self._nodes.values():
            other.drop_decision_of(name)
        self._tracker.node_died(name, step.at, step)

        # The fencing decides a split: the nodes on the other side have won, and no longer count as lost.
        loss_reports = node.loss_reports
        if loss_reports and loss_reports.kind == "split":
            for lost_node in loss_reports.affected:  # these can be the nodes of both sides
                is_on_other_side = loss_reports.has_reported_loss(observer=lost_node, node=name)
                if is_on_other_side:
                    self._nodes[lost_node].loss = None


def _is_result_for_client(step: IncidentStep | None, client: str) -> bool:
    """Whether the step is the result of a fencing that this client has asked for."""
    return step is not None and isinstance(step.event, events.FenceResult) and step.event.client == client


def _failed_result(step: IncidentStep | None) -> events.FenceResult | None:
    """Return the step's event if it is the result of a failed fencing."""
    if step and isinstance(step.event, events.FenceResult) and step.event.error:
        return step.event
    return None


def _will_be_retried(step: IncidentStep | None) -> bool:
    """Whether the step is a failed fencing that the scheduler has decided, and will therefore try again."""
    result = _failed_result(step)
    return result is not None and not events.outside_program(result.client)
