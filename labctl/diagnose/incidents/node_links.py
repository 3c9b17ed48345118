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

        Their resources end with the loss, except after a clean shutdown or in a network partition.
        """
        if loss.kind == "node-left":
            self._add_simultaneous_shutdowns(loss)  # first, so that the loss can be linked to them
        link = self._cause_of_loss(loss)
        # An orderly leave is the end of a known shutdown or fault, and no new event to react to.
        is_orderly = loss.kind == "node-left" and link is not None
        step = self._graph.add(_report_of_affected_node(loss), link, is_trigger=not is_orderly)
        step.loss = loss
        self._last_loss = step
        for name in loss.affected:
            node = self._nodes[name]
            node.loss = step
            if node.has_left_in_order:
                self._tracker.node_left(name, loss.since, step)
            elif not loss.is_partition:
                self._tracker.node_died(name, loss.since, step)

    def _add_simultaneous_shutdowns(self, loss: NodeLoss) -> None:
        """Add the lost nodes' shutdown requests that the merged logs show just after the loss.

        They really came first: an idle node stops within a second, and corosync's log has only whole seconds.
        """
        for request in self._index.between(loss.at, loss.at + SKEW_SECONDS, events.ShutdownRequested):
            if node_of(request) in loss.affected:
                self.on_shutdown(request)

    def _cause_of_loss(self, loss: NodeLoss) -> CauseLink | None:
        """Find the step that has taken one of the affected nodes out of the cluster, if any."""
        if not loss.pause:  # no step of the cluster pauses a node
            for name in loss.affected:
                if link := _reason_to_leave(self._nodes[name], loss):
                    return link
        # The loss of quorum can be logged just before the loss of nodes. Both belong to one incident.
        if self._last_loss and isinstance(self._last_loss.event, events.QuorumLost):
            return link_by_time(self._last_loss, loss.at, 1)
        return None

    def on_join(self, record: LogRecord) -> None:
        """End the absence of a node that has joined, and add its return to that incident."""
        name = node_of(record)
        node = self._nodes[name]
        if name == record.host and not node.shutdown:
            return  # a node's report of its own join does not show that the others see it again
        self._tracker.node_returned(name)
        absence = node.fenced or node.loss or node.shutdown
        if absence:
            self._graph.add(record, CauseLink(absence, "membership"))
            # The DC may still react to a loss that was neither a fencing nor a shutdown.
            node.former_loss = None if node.fenced or node.shutdown else node.loss
            node.loss = node.shutdown = node.fenced = node.crash = None

        # The host that has logged this join sees a peer again. If it was cut off, and only its own log says
        # so, no other log will report its return. So its loss ends here, too.
        observer = self._nodes[record.host]
        if observer.loss_reports and observer.loss_reports.observers == [record.host]:
            observer.former_loss = observer.loss
            observer.loss = None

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
            # The node's resources have ended by now, with two exceptions. If the incident begins with a
            # restart, the time of their end is unknown. And they can outlive a clean restart of corosync.
            is_end_unknown = isinstance(link.cause.incident.origin.event, events.NodeStarted)
            may_keep_resources = node.has_left_in_order and isinstance(record.event, events.CorosyncStarted)
            if not is_end_unknown and not may_keep_resources:
                self._tracker.node_died(name, at, link.cause)
            self._graph.add(record, link)
        elif was_running and not node.link_to_shutdown(at):
            # Nodes that restart together are one incident.
            node.crash = self._graph.add(record, link_by_time(self._last_restart, at, PEERS_NOTICE_SECONDS))
            self._last_restart = node.crash
            self._tracker.forget_roles(name)

    def on_resource_start(self, record: LogRecord) -> None:
        """Conclude from the start of a resource that its node is back, even if no log shows it joining."""
        # The host that has logged the start runs the cluster software, unless its corosync has just stopped:
        # a line of the same second can be sorted after that stop.
        logging_host = self._nodes[record.host]
        if record.at - logging_host.stopped_at > SKEW_SECONDS:
            logging_host.is_running = True

        # In a partition, a lost node keeps running, so a start there does not show its return.
        node = self._nodes[node_of(record)]
        absence = node.fenced
        if absence is None and node.loss_reports and not node.loss_reports.is_partition:
            absence = node.loss
        # A record just after the loss or fencing may be a late report of a start before it.
        if absence and record.at - absence.at > DUPLICATE_REPORT_SECONDS:
            node.loss = node.fenced = node.crash = None
        elif node.crash and isinstance(node.crash.event, events.NodeStarted | events.SelfReset):
            node.crash = None  # the node has recovered from its restart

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

        # Later events are linked to `node.crash`. The crash of a respawned daemon explains them only for
        # CRASH_SECONDS, so it must not replace an earlier crash that still applies then, such as corosync's.
        has_longer_lasting_crash = is_respawned(event) and node.link_to_crash(at + CRASH_SECONDS) is not None
        if not has_longer_lasting_crash:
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
        """Whether a node loses quorum only because the others' corosync has stopped just before its own."""
        last_node_loss = self._last_loss.loss if self._last_loss else None
        if last_node_loss and last_node_loss.kind != "node-left":
            return False  # the peers have not left cleanly
        start, end = quorum_loss.at - SKEW_SECONDS, quorum_loss.at + SKEW_SECONDS
        corosync_stops = self._index.between(start, end, events.CorosyncStopped, quorum_loss.host)
        return bool(corosync_stops)

    def on_idle(self, record: LogRecord) -> None:
        """Forget what a DC has dealt with once it is idle: its fence decisions, former losses and failures.

        What has happened in the last second is kept, because the DC may not know of it yet.
        """
        at = record.at
        for node in self._nodes.values():
            node.drop_decision_of(record.host)
            node.former_loss = if_recent(node.former_loss, at, seconds=1)
            # A failed stop is kept, because it explains the fencing that follows.
            if node.failure and at - node.failure.at > 1 and not node.link_to_failed_stop(at):
                node.failure = None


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
    if node.crash and isinstance(node.crash.event, events.SelfReset):  # however long the boot takes
        return CauseLink(node.crash, "membership")
    return link_by_time(node.former_loss, at, PEERS_NOTICE_SECONDS)
