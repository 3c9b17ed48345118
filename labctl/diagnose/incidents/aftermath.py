"""Tells from what follows a message whether it still matters. The length of a log plays no part."""

from __future__ import annotations

import math
from bisect import bisect_right
from collections.abc import Sequence
from itertools import accumulate

from labctl.diagnose.incidents.draft import IncidentDraft
from labctl.diagnose.incidents.index import RecordIndex, node_of, resource_of
from labctl.diagnose.incidents.windows import LATE_SECONDS, LOOKBACK_SECONDS
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.records import LogRecord

# A node's startup, before and after the start of its kernel or of corosync. It includes the election.
BEFORE_START_SECONDS, AFTER_START_SECONDS = 60.0, 30.0
SHUTDOWN_SECONDS = 30.0  # after the last message about a shutdown, until the node's daemons have ended
SIGNS_OF_WORK: tuple[type[events.LoggedEvent], ...] = (events.OperationSucceeded, events.ControllerIdle)


class Aftermath:
    """Answers what the cluster has done around and after a record."""

    def __init__(self, index: RecordIndex, drafts: Sequence[IncidentDraft]) -> None:
        """Note when the cluster, each node and each resource was last seen working."""
        self._index, self._drafts = index, drafts
        self._faults = {draft for draft in drafts if not draft.is_faultless_change}
        self._resource_active: dict[str, float] = {}
        self._node_joined: dict[str, float] = {}
        for success in index.all(events.OperationSucceeded):
            if success.event.operation not in ("stop", "demote"):
                self._resource_active[resource_of(success)] = success.at
        for record in (*index.all(events.PeerJoined), *index.all(events.CorosyncStarted)):
            node = node_of(record)
            self._node_joined[node] = max(record.at, self._node_joined.get(node, 0))
        self._last_start = max(self._resource_active.values(), default=0)
        self._quorum_gained = {record.host: record.at for record in index.all(events.QuorumGained)}
        self._last_work = max(
            (index.all(kind)[-1].at for kind in SIGNS_OF_WORK if index.all(kind)), default=0
        )
        # With these two, bisection finds the incidents near a time.
        self._starts = [draft.steps[0].at - LOOKBACK_SECONDS for draft in drafts]
        self._latest_ends = list(accumulate((draft.last + LOOKBACK_SECONDS for draft in drafts), max))

    @property
    def has_worked(self) -> bool:
        """Whether any operation has succeeded, or the DC has completed any transition."""
        return self._last_work > 0

    def has_worked_after(self, at: float) -> bool:
        """Whether an operation has succeeded, or the DC has completed a transition, after this time."""
        return self._last_work > at + LATE_SECONDS

    def has_outlasted_fault(self, at: float) -> bool:
        """Whether the cluster still worked two minutes later, by when a fault's effects would have shown."""
        return self._last_work > at + LOOKBACK_SECONDS

    def has_run_after(self, resource: str, at: float) -> bool:
        """Whether the resource was started, or found running, after this time."""
        return resource in self._resource_active and self._resource_active[resource] > at

    def has_started_any_after(self, at: float) -> bool:
        """Whether any resource was started, or found running, after this time."""
        return self._last_start > at

    def has_joined_after(self, node: str, at: float) -> bool:
        """Whether the node has started corosync, or joined the cluster, after this time."""
        return node in self._node_joined and self._node_joined[node] > at

    def has_gained_quorum_after(self, record: LogRecord) -> bool:
        """Whether the writer of a record has gained quorum in that second or later."""
        return self._quorum_gained.get(record.host, -math.inf) >= record.at - 1

    def is_during_startup(self, host: str, at: float) -> bool:
        """Whether a host was starting at this time. Every start logs warnings, and lacks quorum."""
        start, end = at - AFTER_START_SECONDS, at + BEFORE_START_SECONDS
        if self._index.between(start, end, events.NodeStarted, host):
            return True
        # Pacemaker's own log has no line of corosync, but a node that starts sees itself join.
        return any(node_of(join) == host for join in self._index.between(start, end, events.PeerJoined, host))

    def has_shut_down(self, host: str, at: float) -> bool:
        """Whether a host was shutting down at this time, and the cluster went on without any fault."""
        requests = self._index.between(at - SHUTDOWN_SECONDS, at + 1, events.ShutdownRequested)
        is_shutting_down = any(node_of(request) == host for request in requests)
        return is_shutting_down and self.has_worked_after(at) and not self.faults_near(at)

    def has_started_up(self, host: str, at: float) -> bool:
        """Whether a host was starting at this time, and the cluster then worked before any next fault."""
        if not (self.has_worked_after(at) and self.is_during_startup(host, at)):
            return False
        later_incidents = [draft for draft in self.faults_near(at) if draft.steps[0].at >= at]
        if not later_incidents:
            return True
        first_step = later_incidents[0].steps[0]
        return any(self._index.between(at, first_step.at, kind) for kind in SIGNS_OF_WORK)

    def is_settled(self, host: str, at: float) -> bool:
        """Whether a host's warning has had no lasting effect: the cluster has gone on, started or stopped."""
        return self.has_outlasted_fault(at) or self.has_started_up(host, at) or self.has_shut_down(host, at)

    def faults_near(self, at: float) -> list[IncidentDraft]:
        """List the incidents near a time, without the stops, moves and shutdowns that went well."""
        return [draft for draft in self.incidents_near(at) if draft in self._faults]

    def incidents_near(self, at: float) -> list[IncidentDraft]:
        """List the incidents that last until this time, or begin or end within two minutes of it."""
        near = []
        for position in reversed(range(bisect_right(self._starts, at))):
            if self._latest_ends[position] < at:
                break  # this incident and all earlier ones have ended before
            if self._drafts[position].last + LOOKBACK_SECONDS >= at:
                near.append(self._drafts[position])
        return near[::-1]
