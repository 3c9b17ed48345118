"""The causes of what happens to nodes: crashes, shutdowns, losses and restarts."""

from __future__ import annotations

from collections.abc import Mapping

from labctl.diagnose.incidents.draft import CauseLink, IncidentGraph, IncidentStep, link_by, link_by_time
from labctl.diagnose.incidents.index import RecordIndex, node_of, with_event
from labctl.diagnose.incidents.losses import QUORUM_UPDATE_SECONDS, SAME_LOSS_SECONDS, NodeLoss
from labctl.diagnose.incidents.node_conditions import (
    CRASH_SECONDS,
    DUPLICATE_REPORT_SECONDS,
    PEERS_NOTICE_SECONDS,
    SHUTDOWN_SECONDS,
    NodeConditions,
    if_recent,
    is_respawned,
)
from labctl.diagnose.incidents.outages import OutageTracker
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.clocks import SKEW_SECONDS
from labctl.pacemaker.logs.records import LogRecord


class NodeLinker:
    """Adds what happens to nodes to the incidents, in the order of time, and keeps `nodes` up to date."""

    def __init__(
        self,
        graph: IncidentGraph,
        tracker: OutageTracker,
        index: RecordIndex,
        nodes: Mapping[str, NodeConditions],
    ) -> None:
        self._graph, self._tracker, self._index, self._nodes = graph, tracker, index, nodes
        self._last_loss: IncidentStep | None = None  # of nodes or of quorum
        self._last_shutdown: IncidentStep | None = None
        self._last_restart: IncidentStep | None = None

    def on_loss(self, loss: NodeLoss) -> None:
        """Add the loss of nodes as a step, and tell the outage tracker about these nodes.

        A node's resources end with the loss, with two exceptions. In a network partition they keep running.
        After a requested shutdown, so does each resource that the node has not stopped.
        """
        if loss.kind == "node-left":
            self._add_simultaneous_shutdowns(loss)  # first, so that the loss can be linked to them
        link = self._cause_of_loss(loss)
        # A clean leave with a known cause only completes that shutdown or fault, so it triggers nothing new.
        is_expected = loss.kind == "node-left" and link is not None
        step = self._graph.add(_report_of_affected_node(loss), link, is_trigger=not is_expected)
        step.loss = loss
        self._last_loss = step
        for name in loss.affected:
            node = self._nodes[name]
            node.loss = step
            if node.has_left_in_order:
                self._tracker.node_left(name, loss.since, step)
            elif not loss.is_partition:
                self._tracker.node_died(name, loss.last_heard_at or loss.since, step)

    def _add_simultaneous_shutdowns(self, loss: NodeLoss) -> None:
        """Add the lost nodes' shutdown requests that the merged logs show just after the loss.

        They really came first: an idle node stops within a second, and corosync's log has only whole seconds.
        """
        for request in self._index.between(loss.at, loss.at + SKEW_SECONDS, events.ShutdownRequested):
            if node_of(request) in loss.affected:
                self.on_shutdown(request)

    def _cause_of_loss(self, loss: NodeLoss) -> CauseLink | None:
        """Find the step that has taken one of the affected nodes out of the cluster, if any."""
        was_node_paused = loss.pause is not None  # its corosync was not scheduled, which no step can cause
        if not was_node_paused:
            for name in loss.affected:
                if link := _reason_to_leave(self._nodes[name], loss):
                    return link
        # The loss of quorum can be logged just before the loss of nodes. Both belong to one incident.
        if self._last_loss and isinstance(self._last_loss.event, events.QuorumLost):
            return link_by_time(self._last_loss, loss.at, seconds=1)
        return None

    def on_join(self, record: LogRecord) -> None:
        """End the absence of a node that has joined, and add its return to that incident."""
        name = node_of(record)
        node = self._nodes[name]
        if name == record.host and not node.shutdown:
            # A node's report of its own join counts only after a shutdown. After any other absence, it does
            # not show that the others see the node again.
            return
        self._tracker.node_returned(name)
        absence = node.fenced or node.loss or node.shutdown
        if absence:
            self._graph.add(record, CauseLink(absence, "membership"))
            # The DC may still react to a loss that was neither a fencing nor a shutdown, so remember that.
            node.former_loss = None if node.fenced or node.shutdown else node.loss
            node.loss = node.shutdown = node.fenced = node.crash = None
        self._end_self_reported_loss(record.host)

    def _end_self_reported_loss(self, name: str) -> None:
        """End the loss of a node that sees a peer again, if only its own log has shown that it was cut off.

        No other log will report its return.
        """
        node = self._nodes[name]
        if node.loss_reports and node.loss_reports.observers == [name]:
            node.former_loss = node.loss
            node.loss = None

    def on_start(self, record: LogRecord) -> None:
        """Handle the start of a node's kernel or corosync.

        The start becomes a step of the incident that took the node down. Without such an incident, it counts
        as a crash if the node was running and was not shutting down.
        """
        name, at = record.host, record.at
        node = self._nodes[name]
        previous_start = node.start
        node.start = record
        if previous_start and previous_start.event == record.event and at - previous_start.at <= 1:
            return  # the journal has corosync's lines twice if it also logs to standard error
        was_running = node.is_running
        node.is_running = isinstance(record.event, events.CorosyncStarted)
        for other in self._nodes.values():  # a restarted DC has forgotten its fence decisions
            other.drop_decision_of(name)

        if link := _reason_to_restart(node, at):
            if _have_resources_ended(node, record, link.cause):
                self._tracker.node_died(name, at, link.cause)
            self._graph.add(record, link)
        elif was_running and not node.link_to_shutdown(at):
            # Nodes that restart together are one incident.
            node.crash = self._graph.add(record, link_by_time(self._last_restart, at, PEERS_NOTICE_SECONDS))
            self._last_restart = node.crash
            self._tracker.forget_roles(name)  # no log shows when its resources ended

    def on_resource_start(self, record: LogRecord) -> None:
        """Conclude from the start of a resource that its node is back, even if no log shows it joining."""
        self._note_logging_host_runs(record)
        node = self._nodes[node_of(record)]
        absence = node.fenced
        # In a partition, a lost node keeps running, so a start there does not show its return.
        is_lost_and_down = node.loss_reports is not None and not node.loss_reports.is_partition
        if absence is None and is_lost_and_down:
            absence = node.loss
        # A record just after the loss or fencing may be a late report of a start before it.
        if absence and record.at - absence.at > DUPLICATE_REPORT_SECONDS:
            node.loss = node.fenced = node.crash = None
        elif node.crash and isinstance(node.crash.event, events.NodeStarted | events.SelfReset):
            node.crash = None  # the node runs resources again, so its restart explains no later event

    def _note_logging_host_runs(self, record: LogRecord) -> None:
        """Conclude from a line of Pacemaker's that the host that has logged it runs the cluster software."""
        logging_host = self._nodes[record.host]
        # A line of the same second as the stop of corosync can be sorted after that stop.
        if record.at - logging_host.stopped_at > SKEW_SECONDS:
            logging_host.is_running = True

    def on_corosync_stop(self, record: LogRecord) -> None:
        """Note an orderly stop, after which the node's next start is no fault."""
        node = self._nodes[record.host]
        node.is_running, node.stopped_at = False, record.at

    def on_crash(self, record: LogRecord) -> None:
        """Add the crash of a daemon, a node's reset of itself, or a node's discovery of its own fencing."""
        node, at, event = self._nodes[record.host], record.at, record.event
        if isinstance(event, events.DaemonFailed) and node.link_to_shutdown(at):
            return  # daemons are expected to exit during a shutdown
        is_reset = isinstance(event, events.SelfReset)
        link = node.link_to_absence(at) or node.link_to_local_fault(at) or node.link_to_former_loss(at)
        has_seen_last_loss = self._last_loss is not None and self._last_loss.record.host == record.host
        # A node may reset itself because it has lost its peers or quorum, as with sbd.
        if link is None and is_reset and has_seen_last_loss:
            link = link_by_time(self._last_loss, at, QUORUM_UPDATE_SECONDS)
        step = self._graph.add(record, link, is_trigger=True)

        # Later events are linked to `node.crash`, so keep the crash that explains them for longer. That of a
        # respawned daemon expires soon, whereas an earlier one, such as corosync's, may still apply then.
        expiry = at + CRASH_SECONDS
        earlier_crash_lasts_longer = is_respawned(event) and node.link_to_crash(expiry) is not None
        if not earlier_crash_lasts_longer:
            node.crash = step
        if is_reset:
            self._tracker.node_died(record.host, at, step)

    def on_shutdown(self, record: LogRecord) -> None:
        """Add a request to shut down, unless the node is already leaving for any reason."""
        node, at = self._nodes[node_of(record)], record.at
        node.is_running = False
        if node.link_to_absence(at) or node.link_to_crash(at):
            return
        # Nodes that shut down together, as with `pcs cluster stop --all`, are one incident.
        link = None
        previous = self._last_shutdown
        is_previous_in_effect = previous and self._nodes[node_of(previous.record)].shutdown is previous
        if is_previous_in_effect:
            link = link_by_time(previous, at, SAME_LOSS_SECONDS)
        node.shutdown = self._last_shutdown = self._graph.add(record, link, is_trigger=True)

    def on_quorum_lost(self, record: LogRecord) -> None:
        """Add a node's loss of quorum, linked to the loss of that node, or else to the latest loss of any.

        It is ignored if the node is shutting down.
        """
        node, at = self._nodes[record.host], record.at
        if node.link_to_shutdown(at) or self._stops_with_its_peers(record):
            return
        link = link_by("membership", if_recent(node.loss, at, QUORUM_UPDATE_SECONDS))
        if link is None:
            link = link_by_time(self._last_loss, at, QUORUM_UPDATE_SECONDS)
        self._last_loss = self._graph.add(record, link, is_trigger=True)

    def _stops_with_its_peers(self, quorum_loss: LogRecord) -> bool:
        """Whether a node loses quorum only because it stops together with its peers, just after them.

        That is so if the peers have left cleanly, and the node's own corosync stops at about the same time.
        """
        last_step = self._last_loss  # its `loss` is None if it was a loss of quorum, and not of nodes
        last_node_loss = last_step.loss if last_step else None
        if last_node_loss and last_node_loss.kind != "node-left":
            return False  # the peers have not left cleanly
        start, end = quorum_loss.at - SKEW_SECONDS, quorum_loss.at + SKEW_SECONDS
        corosync_stops = self._index.between(start, end, events.CorosyncStopped, quorum_loss.host)
        return bool(corosync_stops)

    def on_idle(self, record: LogRecord) -> None:
        """Forget what a DC has dealt with once it is idle.

        That is its fence decisions, the losses of nodes that have returned, and failed operations. What has
        happened in the last second is kept, because the DC may not know of it yet.
        """
        at = record.at
        for node in self._nodes.values():
            node.drop_decision_of(record.host)
            if not if_recent(node.former_loss, at, seconds=1):
                node.former_loss = None
            is_failure_handled = node.failure is not None and at - node.failure.at > 1
            # A failed stop is kept, because it explains the fencing that follows.
            if is_failure_handled and not node.link_to_failed_stop(at):
                node.failure = None


def _have_resources_ended(node: NodeConditions, start: LogRecord, cause: IncidentStep) -> bool:
    """Whether the start of a node's kernel or corosync shows that its resources have ended by that time.

    cause: the step that has taken the node down.
    """
    if isinstance(cause.incident.origin.event, events.NodeStarted):
        return False  # the incident begins with a restart, so the time of their end is unknown
    # Resources can outlive a clean restart of corosync.
    return not (node.has_left_in_order and isinstance(start.event, events.CorosyncStarted))


def _report_of_affected_node(loss: NodeLoss) -> LogRecord:
    """Choose the record that stands for a loss: the first one that names a node that is really out.

    If only the losing side has logs, all its reports name nodes of the other side. The first report is then
    copied, with an affected node as the lost one.
    """
    for record in loss.sightings:
        if record.event.node in loss.affected:
            return record
    return with_event(loss.sightings[0], events.PeerLost(loss.affected[0]))


def _reason_to_leave(node: NodeConditions, loss: NodeLoss) -> CauseLink | None:
    """Link the loss of a node to its fencing, to a fault of its own, or to its shutdown."""
    at = loss.since
    if link := node.link_to_fence_request(at):
        return link
    if fenced := if_recent(node.fenced, at, PEERS_NOTICE_SECONDS):
        return CauseLink(fenced, "fencing")
    if link := node.link_to_local_fault(at):
        return link
    # A long shutdown can end in a clean leave ("node-left"). Any other loss must follow the shutdown soon.
    limit = SHUTDOWN_SECONDS if loss.kind == "node-left" else PEERS_NOTICE_SECONDS
    return link_by("membership", if_recent(node.shutdown, at, limit))


def _reason_to_restart(node: NodeConditions, at: float) -> CauseLink | None:
    """Link the start of a node to the fencing, loss or fault that has taken it down."""
    if link := node.link_to_fencing(at):
        return link
    if node.loss:
        return CauseLink(node.loss, "membership")
    if link := node.link_to_local_fault(at):
        return link
    # A node's reset of itself has no time limit, because the boot can take any time.
    if node.crash and isinstance(node.crash.event, events.SelfReset):
        return CauseLink(node.crash, "membership")
    # The last candidate is a loss from which the node has only just returned.
    return link_by_time(node.former_loss, at, PEERS_NOTICE_SECONDS)
