"""What is known about a node at one point of the logs, and which later events that can explain."""

from __future__ import annotations

import math
from dataclasses import dataclass, field

from labctl.diagnose.incidents.draft import CauseLink, IncidentStep, link_by, link_by_time
from labctl.diagnose.incidents.losses import NodeLoss
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.records import LogRecord

PEERS_NOTICE_SECONDS = 90.0  # within which the other nodes notice a crash or a fencing
CRASH_SECONDS = 10.0  # within which the crash of a respawned daemon has its effects
DUPLICATE_REPORT_SECONDS = 5.0  # within which several nodes report one occurrence
# A log may lack the line that ends a state. These bound the states of an incident that shows no progress.
SHUTDOWN_SECONDS = 1200.0  # Pacemaker's shutdown-escalation
REQUEST_SECONDS = 300.0  # stonith_admin waits 120 s for each device
STALE_SECONDS = 7200.0
SCHEDULER_AS_CLIENT = ""  # as the client of a fencing: the scheduler has decided it


def if_recent(step: IncidentStep | None, at: float, seconds: float = STALE_SECONDS) -> IncidentStep | None:
    """Return the step if its incident has made progress in the `seconds` before `at`; otherwise None."""
    return step if step and at - step.incident.last_progress_at <= seconds else None


@dataclass
class NodeConditions:
    """The steps that still apply to a node. Each remains until a message ends it.

    loss, shutdown: until it rejoins; the loss is then `former_loss` until the DC is idle.
    crash: until it restarts or rejoins.  failure: its latest failed operation, until the DC is idle.
    fence_requests: its unfinished fencings, by the client that has requested them.
    fence_result: that of its last fencing.
    fenced: until it rejoins.  unfencing: its last failed one.  start: its last one.
    is_running: its cluster software has not stopped in order.  stopped_at: when its corosync last did.
    """

    loss: IncidentStep | None = None
    former_loss: IncidentStep | None = None
    shutdown: IncidentStep | None = None
    crash: IncidentStep | None = None
    failure: IncidentStep | None = None
    fence_requests: dict[str, IncidentStep] = field(default_factory=dict)
    fence_result: IncidentStep | None = None
    fenced: IncidentStep | None = None
    unfencing: IncidentStep | None = None
    start: LogRecord | None = None
    is_running: bool = False
    stopped_at: float = -math.inf

    def link_to_absence(self, at: float) -> CauseLink | None:
        """Link to why the node is out of the cluster, or about to be: a fencing, a loss or a shutdown."""
        if link := self.link_to_fencing(at):
            return link
        if self.loss:
            # A loss does not expire while resources wait for the node's fencing.
            still_blocks_recovery = self.loss.incident.is_unrecovered and not self.fenced
            if still_blocks_recovery or if_recent(self.loss, at):
                return CauseLink(self.loss, "membership")
        return self.link_to_shutdown(at)

    def link_to_fencing(self, at: float) -> CauseLink | None:
        """Link to the node's unfinished fencing, or else to the one from which it has not returned."""
        return self.link_to_fence_request(at) or link_by("fencing", if_recent(self.fenced, at))

    def link_to_fence_request(self, at: float) -> CauseLink | None:
        """Return a link that names an unfinished request to fence the node as the cause of an event at `at`.

        A log may lack a request's end, so a request expires if its incident makes no progress. The
        scheduler's decision expires later than another program's request. The first unexpired one is used.
        """
        for client, request in self.fence_requests.items():
            expiry_seconds = STALE_SECONDS if client == SCHEDULER_AS_CLIENT else REQUEST_SECONDS
            if if_recent(request, at, expiry_seconds) is not None:
                return CauseLink(request, "fencing")
        return None

    def link_to_shutdown(self, at: float) -> CauseLink | None:
        """Link to the node's shutdown, if that may still be in progress."""
        return link_by("membership", if_recent(self.shutdown, at, SHUTDOWN_SECONDS))

    def link_to_crash(self, at: float) -> CauseLink | None:
        """Link to a recent crash on the node. That of a daemon that is respawned counts only briefly."""
        if self.crash and is_respawned(self.crash.event):
            return link_by_time(self.crash, at, CRASH_SECONDS)
        return link_by("membership", if_recent(self.crash, at, PEERS_NOTICE_SECONDS))

    def link_to_failed_stop(self, at: float) -> CauseLink | None:
        """Return a link that names a recent failed stop on the node as the cause of an event at time `at`.

        By default, Pacemaker fences the node after a failed stop. So the stop stands in for a fence decision
        that no log has, for as long as the other nodes may take to notice the fencing.
        """
        if self.failure is None:
            return None
        event = self.failure.event
        if isinstance(event, events.OperationFailed) and event.operation == "stop":
            return link_by_time(self.failure, at, PEERS_NOTICE_SECONDS)
        return None

    def link_to_local_fault(self, at: float) -> CauseLink | None:
        """Link to a recent fault on the node that can take it down: a crash or a failed stop."""
        return self.link_to_crash(at) or self.link_to_failed_stop(at)

    def link_to_former_loss(self, at: float) -> CauseLink | None:
        """Link to a loss from which the node has only just returned; the DC may still react to it."""
        return link_by("membership", if_recent(self.former_loss, at, PEERS_NOTICE_SECONDS))

    @property
    def loss_reports(self) -> NodeLoss | None:
        """All reports of the loss from which the node has not returned."""
        return self.loss.loss if self.loss else None

    @property
    def has_left_in_order(self) -> bool:
        """Whether the node is out of the cluster only because it was told to shut down."""
        if self.loss is None or self.loss.link is None or self.fenced:
            return False
        reports = self.loss_reports
        has_announced_leave = reports is not None and reports.kind == "node-left"
        is_caused_by_shutdown = self.loss.link.cause is self.shutdown
        return has_announced_leave and is_caused_by_shutdown

    @property
    def is_cut_off(self) -> bool:
        """Whether the node is on the losing side of a split, whose view of the others is not reliable."""
        loss = self.loss_reports  # the loss that has taken this node out, as all nodes have logged it
        if loss is None:
            return False
        reported_lost = set(loss.nodes)
        really_out = set(loss.affected)
        # Only the losing side of a split reports nodes as lost that are still in the cluster.
        return not reported_lost.issubset(really_out)

    def drop_decision_of(self, dc: str) -> None:
        """Forget the cluster's unfinished fencing of this node, if that DC has decided it."""
        decision = self.fence_requests.get(SCHEDULER_AS_CLIENT)
        if decision and decision.record.host == dc:
            del self.fence_requests[SCHEDULER_AS_CLIENT]


def is_respawned(event: events.LoggedEvent) -> bool:
    """Whether the event is the crash of a daemon that pacemakerd starts again."""
    return isinstance(event, events.DaemonFailed) and event.is_respawned
