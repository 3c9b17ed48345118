"""The causes of fence decisions, requests and results."""

from __future__ import annotations

from collections.abc import Mapping

from labctl.base.host_names import short
from labctl.diagnose.incidents.draft import CauseLink, IncidentGraph, IncidentStep, link_by, link_by_time
from labctl.diagnose.incidents.index import node_of, with_event
from labctl.diagnose.incidents.losses import SAME_LOSS_SECONDS
from labctl.diagnose.incidents.node_conditions import (
    CLUSTER,
    COPY_SECONDS,
    NOTICE_SECONDS,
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
        """Add any message about a fencing. Only a decision, a request or a result can begin an incident."""
        target, at = self._nodes[node_of(record)], record.at
        match event := record.event:
            case events.FenceDecided():
                link = self._cause_of_decision(record, event.reason)
                target.fence_requests[CLUSTER] = self._graph.add(record, link, is_trigger=True)
            case events.FenceRequested() if events.outside_program(event.client):
                link = target.link_to_absence(at) or target.link_to_crash(at)
                # A request from outside changes nothing until it succeeds, unless the node has failed.
                target.fence_requests[event.client] = self._graph.add(record, link, is_trigger=bool(link))
            case events.FenceResult():
                self._on_result(record, event)
            case events.FenceImpossible():
                self._on_impossible(record, event.reason)
            case events.FenceDelayed():
                self._on_delay(record, event)
            case events.FenceDeviceFailed() | events.FenceAbandoned():
                self._on_failed_attempt(record)
            case events.FenceDeviceActed():
                self._on_device_acted(record)

    def _cause_of_decision(self, record: LogRecord, reason: str) -> CauseLink | None:
        """Find why the scheduler wants to fence a node. The first of these rules that applies wins."""
        target, dc, at = self._nodes[node_of(record)], self._nodes[record.host], record.at
        if "fail" in reason and (failure := if_recent(target.failure, at)):
            return CauseLink(failure, "resource")
        if reason == events.UNSEEN and (fenced := if_recent(dc.fenced, at)):
            return CauseLink(fenced, "membership")  # a fence loop: the DC has booted, and still sees no peer
        if dc.is_cut_off:  # a DC on the losing side of a split wants to fence the other side
            return link_by("membership", dc.loss)
        if link := target.link_to_absence(at):
            return link
        if link := link_by_time(dc.fenced or dc.loss, at, SAME_LOSS_SECONDS):
            return link  # the other nodes have lost this DC, whose own report of that is missing
        if former_loss := if_recent(target.former_loss or dc.former_loss, at, NOTICE_SECONDS):
            return CauseLink(former_loss, "membership")  # one of the two has only just rejoined
        if link := link_by_time(target.crash, at, NOTICE_SECONDS):
            return link
        if _will_be_retried(target.fence_result) and (
            attempt := if_recent(target.fence_result, at, SHUTDOWN_SECONDS)
        ):
            return CauseLink(attempt, "fencing")
        # A fence race, in logs that lack the loss: the target has decided to fence this DC.
        rival_decision = dc.fence_requests.get(CLUSTER)
        if rival_decision and rival_decision.record.host == node_of(record):
            return link_by_time(rival_decision, at, NOTICE_SECONDS)
        return None

    def _on_impossible(self, record: LogRecord, reason: str) -> None:
        """Add a DC's finding that a node is unclean to its cause, unless that DC is on the losing side."""
        if self._nodes[record.host].is_cut_off:
            return
        if link := self._cause_of_decision(record, reason):
            self._graph.add(record, link)

    def _on_delay(self, record: LogRecord, delay: events.FenceDelayed) -> None:
        """Add the delay of a fencing to the incident of its target."""
        name = delay.target
        if not name:  # up to Pacemaker 2.0.1, the message does not name it
            possible_targets = [
                other for other, node in self._nodes.items() if node.fence_requests and other != record.host
            ]
            if len(possible_targets) != 1:
                return  # the target is ambiguous
            name = possible_targets[0]
            record = with_event(record, events.FenceDelayed(name, delay.seconds))
        target = self._nodes[name]
        if link := target.link_to_absence(record.at):
            step = self._graph.add(record, link)
            if not target.fence_requests:
                target.fence_requests[CLUSTER] = step  # stands in for a decision that no log has

    def _on_failed_attempt(self, record: LogRecord) -> None:
        """Add a failed device, or the controller's giving up, to the target's fencing or unfencing."""
        target, at = self._nodes[node_of(record)], record.at
        link = target.link_to_absence(at)
        if link is None:
            link = link_by_time(target.fence_result, at, COPY_SECONDS)
        if link is None:
            link = link_by_time(target.unfencing, at, NOTICE_SECONDS)
        if link:
            self._graph.add(record, link)

    def _on_device_acted(self, record: LogRecord) -> None:
        """Add a device's success after its fencing has timed out; the fencer does not stop the agent."""
        target, at = self._nodes[node_of(record)], record.at
        if target.link_to_absence(at) or not _failed_result(target.fence_result):
            return
        if link := link_by_time(target.fence_result, at, NOTICE_SECONDS):
            target.crash = self._graph.add(record, link)

    def _on_result(self, record: LogRecord, result: events.FenceResult) -> None:
        """Add the result of a fencing, which ends its request."""
        target = self._nodes[result.target]
        client = result.client if events.outside_program(result.client) else CLUSTER
        request = target.fence_requests.pop(client, None)
        link = link_by("fencing", request) or self._cause_of_unrequested_result(result, record.at)
        # Neither a further report of a fenced node nor a failed request from outside changes the cluster.
        is_without_effect = target.fenced or (client != CLUSTER and result.error)
        target.fence_result = self._graph.add(record, link, is_trigger=not is_without_effect)
        if not result.error:
            self._on_fenced(result.target, target.fence_result)

    def _cause_of_unrequested_result(self, result: events.FenceResult, at: float) -> CauseLink | None:
        """Find the cause of a fencing whose request is not in the logs, or already has a result."""
        target = self._nodes[result.target]
        # After the same client's earlier result, a failure can be a retry, but a success only a copy.
        limit = NOTICE_SECONDS if result.error else COPY_SECONDS
        if _has_client(target.fence_result, result.client) and (
            earlier := if_recent(target.fence_result, at, limit)
        ):
            return CauseLink(earlier, "fencing")
        if link := target.link_to_absence(at) or target.link_to_local_fault(at):
            return link
        # Only Pacemaker itself fences a node for an earlier loss or for a failed operation.
        if not events.outside_program(result.client):
            if link := target.link_to_former_loss(at):
                return link
            if link := link_by_time(target.failure, at, NOTICE_SECONDS):  # as with on-fail=fence
                return link
        return link_by("fencing", self._result_under_other_name(result, at))

    def _result_under_other_name(self, result: events.FenceResult, at: float) -> IncidentStep | None:
        """Find the same client's result for another spelling of the target, as with masked domains."""
        for name, node in self._nodes.items():
            if short(name) != short(result.target):
                continue
            if if_recent(node.fence_result, at, COPY_SECONDS) and _has_client(
                node.fence_result, result.client
            ):
                return node.fence_result
        return None

    def _on_fenced(self, name: str, step: IncidentStep) -> None:
        """Note that a node is off: its resources, its failures and its own fence decisions have ended."""
        node = self._nodes[name]
        node.fenced = step
        node.is_running = False
        node.failure = None
        node.fence_requests.clear()
        for other in self._nodes.values():
            other.drop_decision_of(name)
        self._tracker.node_died(name, step.at, step)

        loss = node.loss_reports
        if loss and loss.kind == "split":
            for other_name in loss.affected:
                if loss.has_reported_loss(other_name, name):  # it is on the other side, which has won
                    self._nodes[other_name].loss = None


def _has_client(step: IncidentStep | None, client: str) -> bool:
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
