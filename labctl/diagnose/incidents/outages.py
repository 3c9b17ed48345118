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
        self._fence_devices, self._clones = devices, clones
        # By role and node. A node is missing while its state is unknown.
        self._is_active_on: dict[Role, dict[str, bool]] = {}
        self._index = index
        self._dead_nodes: dict[str, tuple[float, IncidentStep]] = {}  # since when, and why
        # If a resource was stopped on purpose and then fails to start, the failure opens a second outage.
        # The first one is kept here until both end.
        self._intended_outages: dict[Role, Outage] = {}

    def mark_active(self, role: Role, node: str, at: float, *, is_exact: bool = True) -> Outage | None:
        """Note that a role is active on a node, and end the role's outage. Returns that outage, if any.

        is_exact: False if the role may have become active before `at`.
        """
        self._dead_nodes.pop(node, None)
        self._is_active_on.setdefault(role, {})[node] = True
        # A role has a second outage if it was stopped on purpose, and then failed to start.
        if intended_outage := self._intended_outages.pop(role, None):
            _close(intended_outage, at, is_exact=is_exact)
        if outage := self.open_outages.pop(role, None):
            _close(outage, at, is_exact=is_exact)
            outage.is_in_place = node == outage.node
        return outage

    def seen_in_status(self, record: EventRecord[StatusRunning]) -> None:
        """End the outages of a resource that a later cluster status shows as running.

        The time of the status becomes their end. That is not exact, because they may have ended earlier.
        """
        running = record.event
        if not running.is_dated:  # the status does not say when it was taken
            return
        shown_roles = {(running.resource, STARTED)}
        if running.is_promoted:
            shown_roles.add((running.resource, PROMOTED))
        for role in shown_roles:
            outage = self.open_outages.get(role)
            if outage is None or _may_be_stale(record, outage):
                continue
            _close(self.open_outages.pop(role), record.at, is_exact=False)
            # A role has a second outage if it was stopped on purpose, and then failed to start.
            if intended_outage := self._intended_outages.pop(role, None):
                _close(intended_outage, record.at, is_exact=False)
        if running.is_promoted:
            # A demoted node may have been promoted again, so its state becomes unknown.
            is_promoted_on = self._is_active_on.get((running.resource, PROMOTED), {})
            demoted_nodes = [node for node, is_promoted in is_promoted_on.items() if not is_promoted]
            for node in demoted_nodes:
                del is_promoted_on[node]

    def mark_inactive(self, role: Role, node: str, at: float, cause: IncidentStep) -> None:
        """Note that a role has ended on a node, and open an outage if it is now active nowhere."""
        resource, is_promoted_role = role  # the second item is STARTED (False) or PROMOTED (True)
        is_active_by_node = self._is_active_on.setdefault(role, {})
        was_known_inactive = is_active_by_node.get(node) is False
        is_active_by_node[node] = False
        # A stopped instance is no longer promoted either.
        if not is_promoted_role and self._is_active_on.get((resource, PROMOTED), {}).get(node):
            self.mark_inactive((resource, PROMOTED), node, at, cause)

        if resource in self._fence_devices:
            return  # a fence device is not a service, so it has no outages
        is_active_elsewhere = any(is_active_by_node.values())
        if is_active_elsewhere or role in self.open_outages:
            return
        if is_promoted_role and was_known_inactive:
            return  # this instance was not promoted, so no promoted role is lost
        if not is_promoted_role and self._may_run_elsewhere(resource):
            return
        has_logs_of_all_nodes = not self._index.without_log(at)
        outage = Outage(resource, is_promoted_role, at, cause, is_exact=has_logs_of_all_nodes, node=node)
        self.open_outages[role] = outage
        cause.incident.outages.append(outage)

    def _may_run_elsewhere(self, resource: str) -> bool:
        """Whether the resource is a clone that may run on a live node on which its state is unknown."""
        nodes_with_known_state = self._is_active_on[resource, STARTED].keys()  # active or not
        unknown_nodes = set(self._index.nodes).difference(nodes_with_known_state, self._dead_nodes)
        return resource in self._clones and bool(unknown_nodes)

    def start_failed(self, resource: str) -> None:
        """Set an intended stop of the resource aside, so that its failed start begins a new outage."""
        role = resource, STARTED
        if role in self.open_outages and self.open_outages[role].cause.incident.is_intended:
            self._intended_outages[role] = self.open_outages.pop(role)

    def assume_active(self, role: Role, node: str) -> None:
        """Accept the scheduler's view that a role is active on a node, unless the logs know better."""
        is_active_by_node = self._is_active_on.setdefault(role, {})
        if role in self.open_outages:  # the scheduler also counts a failed instance as active
            return
        has_node_log = self._index.has_cluster_log(node, at=math.inf)  # however late that log begins
        if node in is_active_by_node and has_node_log:  # the node's own results have set the state
            return
        is_active_by_node[node] = True
        if node in self._dead_nodes:
            # The scheduler lists a dead node's resources until it is fenced. The role ended with the node.
            died_at, cause = self._dead_nodes[node]
            self.mark_inactive(role, node, died_at, cause)

    def node_left(self, node: str, at: float, cause: IncidentStep) -> None:
        """Note that a node has left. What it has not stopped keeps running, as in maintenance."""
        self._dead_nodes.setdefault(node, (at, cause))

    def node_died(self, node: str, at: float, cause: IncidentStep) -> None:
        """End all roles that are active on a node."""
        self.node_left(node, at, cause)
        for role, states in list(self._is_active_on.items()):
            if states.get(node):
                self.mark_inactive(role, node, at, cause)

    def forget_roles(self, node: str) -> None:
        """Mark a node's roles as unknown: it has restarted, and nothing shows when they ended."""
        for states in self._is_active_on.values():
            states.pop(node, None)

    def node_returned(self, node: str) -> None:
        """Stop treating a node as dead."""
        self._dead_nodes.pop(node, None)


def _may_be_stale(status: EventRecord[StatusRunning], outage: Outage) -> bool:
    """Whether a status may still show a resource's old state, because the cluster has not reacted yet."""
    shown_node = short(status.event.node)  # empty if the status names none
    is_on_same_node = not shown_node or shown_node == short(node_of(outage.cause.record))
    return is_on_same_node and status.at - outage.noticed_at <= STATUS_LAG_SECONDS


def _close(outage: Outage, at: float, *, is_exact: bool) -> None:
    outage.end = max(at, outage.start)
    outage.is_exact = outage.is_exact and is_exact
