"""Follows where each resource runs in the logs of a cluster, to find the times in which it ran nowhere."""

from __future__ import annotations

import math
from collections.abc import Collection

from labctl.base.host_names import short
from labctl.diagnose.incidents.draft import IncidentStep, Outage
from labctl.diagnose.incidents.index import RecordIndex, node_of
from labctl.pacemaker.logs.events import StatusRunning
from labctl.pacemaker.logs.records import EventRecord

Role = tuple[str, bool]  # a resource, with STARTED or PROMOTED
STARTED, PROMOTED = False, True
STATUS_LAG_SECONDS = 30.0  # from a fault until every status shows it; a lost node needs a new membership


class OutageTracker:
    """Adds an outage to its incident when a role is active nowhere, and ends it when it is active again.

    devices: fence devices, which are no services.  clones: the primitives that have several instances.
    """

    def __init__(self, index: RecordIndex, devices: Collection[str], clones: Collection[str]) -> None:
        self.open_outages: dict[Role, Outage] = {}
        self._devices, self._clones = devices, clones
        self._active: dict[Role, dict[str, bool]] = {}  # by node, which is missing while its state is unknown
        self._index = index
        self._dead: dict[str, tuple[float, IncidentStep]] = {}  # by node: since when, and why
        self._intended: dict[Role, Outage] = {}  # those that go on beside the open ones of a fault

    def mark_active(self, role: Role, node: str, at: float, *, is_exact: bool = True) -> Outage | None:
        """Note that a role is active on a node. Returns the outage that this ends, if any."""
        self._dead.pop(node, None)
        self._active.setdefault(role, {})[node] = True
        if intended := self._intended.pop(role, None):  # start_failed() has set it aside
            _close(intended, at, is_exact=is_exact)
        if outage := self.open_outages.pop(role, None):
            _close(outage, at, is_exact=is_exact)
        return outage

    def seen_in_status(self, record: EventRecord[StatusRunning]) -> None:
        """End the outages of a resource that a later status shows as running. They may have ended earlier."""
        shown = record.event
        if not shown.is_dated:
            return
        for role in {(shown.resource, STARTED), (shown.resource, shown.is_promoted)}:
            outage = self.open_outages.get(role)
            if outage is None or _may_be_stale(record, outage):
                continue
            _close(self.open_outages.pop(role), record.at, is_exact=False)
            if intended := self._intended.pop(role, None):
                _close(intended, record.at, is_exact=False)
        if shown.is_promoted:  # a node that was known to be demoted may be the primary again
            states = self._active.get((shown.resource, PROMOTED), {})
            for node in [node for node, is_active in states.items() if not is_active]:
                del states[node]

    def mark_inactive(self, role: Role, node: str, at: float, cause: IncidentStep) -> None:
        """Note that a role has ended on a node, and open an outage if it is now active nowhere."""
        resource, is_promoted_role = role
        states = self._active.setdefault(role, {})
        was_known_inactive = states.get(node) is False
        states[node] = False
        # A stopped instance is no longer promoted either.
        if not is_promoted_role and self._active.get((resource, PROMOTED), {}).get(node):
            self.mark_inactive((resource, PROMOTED), node, at, cause)

        if resource in self._devices or role in self.open_outages or any(states.values()):
            return
        if is_promoted_role and was_known_inactive:
            return  # this instance was not promoted, so no promoted role is lost
        if not is_promoted_role and self._may_run_elsewhere(resource):
            return
        is_exact = not self._index.without_log(at)
        self.open_outages[role] = Outage(resource, is_promoted_role, at, cause, is_exact)
        cause.incident.outages.append(self.open_outages[role])

    def _may_run_elsewhere(self, resource: str) -> bool:
        """Whether an instance may run on a node that has logged nothing about it."""
        unknown_nodes = set(self._index.nodes).difference(self._active[resource, STARTED], self._dead)
        return resource in self._clones and bool(unknown_nodes)

    def start_failed(self, resource: str) -> None:
        """Set an intended stop of the resource aside, so that its failed start begins a new outage."""
        role = resource, STARTED
        if role in self.open_outages and self.open_outages[role].cause.incident.is_intended:
            self._intended[role] = self.open_outages.pop(role)

    def assume_active(self, role: Role, node: str) -> None:
        """Accept the scheduler's view that a role is active on a node, unless the logs know better."""
        states = self._active.setdefault(role, {})
        if role in self.open_outages:  # the scheduler also counts a failed instance as active
            return
        has_log_of_any_time = self._index.has_cluster_log(node, math.inf)
        if node in states and has_log_of_any_time:  # the node's own results have set the state
            return
        states[node] = True
        if node in self._dead:  # the role was active until the node died, so its outage began then
            died_at, cause = self._dead[node]
            self.mark_inactive(role, node, died_at, cause)

    def node_left(self, node: str, at: float, cause: IncidentStep) -> None:
        """Note that a node has left. What it has not stopped keeps running, as in maintenance."""
        self._dead.setdefault(node, (at, cause))

    def node_died(self, node: str, at: float, cause: IncidentStep) -> None:
        """End all roles that are active on a node."""
        self.node_left(node, at, cause)
        for role, states in list(self._active.items()):
            if states.get(node):
                self.mark_inactive(role, node, at, cause)

    def forget_roles(self, node: str) -> None:
        """Mark a node's roles as unknown: it has restarted, and nothing shows when they ended."""
        for states in self._active.values():
            states.pop(node, None)

    def node_returned(self, node: str) -> None:
        """Stop treating a node as dead."""
        self._dead.pop(node, None)


def _may_be_stale(status: EventRecord[StatusRunning], outage: Outage) -> bool:
    """Whether a status may only show a resource where it was, because the cluster has not reacted yet."""
    is_on_same_node = short(status.event.node) in ("", short(node_of(outage.cause.record)))
    return is_on_same_node and status.at - outage.start <= STATUS_LAG_SECONDS


def _close(outage: Outage, at: float, *, is_exact: bool) -> None:
    outage.end = max(at, outage.start)
    outage.is_exact = outage.is_exact and is_exact
