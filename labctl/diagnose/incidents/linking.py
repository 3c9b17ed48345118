"""Goes through the occurrences in order, and links each to its cause. Linked occurrences are one incident."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping

from labctl.diagnose.incidents.draft import IncidentDraft, IncidentGraph
from labctl.diagnose.incidents.failures import find_failures
from labctl.diagnose.incidents.fence_links import FenceLinker
from labctl.diagnose.incidents.index import ORDER, RecordIndex, has_event
from labctl.diagnose.incidents.losses import NodeLoss, find_losses
from labctl.diagnose.incidents.membership import membership_changes
from labctl.diagnose.incidents.node_conditions import NodeConditions
from labctl.diagnose.incidents.node_links import NodeLinker
from labctl.diagnose.incidents.order import Occurrence, with_plans_before_fencings, with_plans_before_stops
from labctl.diagnose.incidents.outages import OutageTracker
from labctl.diagnose.incidents.plans import LoggedPlan, find_plans
from labctl.diagnose.incidents.resource_links import ResourceLinker
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.records import LogRecord

# The records of these events are combined into occurrences of their own.
COMBINED = (events.OperationFailed, events.PeerLost, events.PeerJoined, events.ActionPlanned)


def find_incidents(
    index: RecordIndex,
    ids: Mapping[int, str],
    devices: Collection[str],
    clones: Collection[str],
) -> list[IncidentDraft]:
    """Link the logs' occurrences into incidents, oldest first.

    ids: the nodes' names by corosync's id.  devices: the fence devices.  clones: the primitives that are
    known to be cloned; the logs may show more.
    """
    all_clones = set(clones)
    for record in index.all(events.ActionPlanned):
        if ":" in record.event.instance:  # only a clone's instances have numbers
            all_clones.add(record.event.resource)
    linker = _Linker(index, devices, all_clones)
    for occurrence in _occurrences(index, ids):
        linker.add(occurrence)
    incidents = linker.finish()
    return [draft for draft in incidents if _is_worth_reporting(draft) or _is_unfinished_change(draft, index)]


class _Linker:
    """Passes each occurrence to the rules for its kind, which share one graph and the nodes' conditions."""

    def __init__(self, index: RecordIndex, devices: Collection[str], clones: Collection[str]) -> None:
        self._graph = IncidentGraph()
        self._tracker = tracker = OutageTracker(index, devices, clones)
        conditions: dict[str, NodeConditions] = defaultdict(NodeConditions)
        self._nodes = NodeLinker(self._graph, tracker, index, conditions)
        self._fencing = FenceLinker(self._graph, tracker, conditions)
        self._resources = ResourceLinker(self._graph, tracker, index, conditions, devices)

    def add(self, occurrence: Occurrence) -> None:
        """Pass the next occurrence to the linker for its kind: that of nodes, of resources or of fencing."""
        if isinstance(occurrence, NodeLoss):
            self._nodes.on_loss(occurrence)
        elif isinstance(occurrence, LoggedPlan):
            self._resources.on_plan(occurrence)
        elif has_event(occurrence, events.OperationFailed):
            self._resources.on_failure(occurrence)
        elif has_event(occurrence, events.OperationSucceeded):
            if occurrence.event.operation == "start":  # it also shows that its node is in the cluster
                self._nodes.on_resource_start(occurrence)
            self._resources.on_success(occurrence)
        elif has_event(occurrence, events.StatusRunning):
            self._tracker.seen_in_status(occurrence)
        else:
            self._add_other_record(occurrence)

    def finish(self) -> list[IncidentDraft]:
        """Return all incidents, after the last occurrence."""
        self._resources.on_end_of_logs()
        return self._graph.incidents

    def _add_other_record(self, record: LogRecord) -> None:
        """Pass a record about nodes, fencing or the DC to the linker for its kind. Ignore any other."""
        match record.event:
            case events.ControllerIdle():
                self._resources.on_idle(record)
                self._nodes.on_idle(record)
            case events.MonitorRequested():
                self._resources.on_monitor_request(record)
            case events.UnfencingFailed():
                self._resources.on_unfencing_failure(record)
            case events.FencingEvent():
                self._fencing.on_fencing(record)
            case events.PeerJoined():
                self._nodes.on_join(record)
            case events.NodeStarted():
                self._nodes.on_start(record)
            case events.CorosyncStopped():
                self._nodes.on_corosync_stop(record)
            case events.DaemonFailed() | events.SelfReset() | events.FencingOutlived():
                self._nodes.on_crash(record)
            case events.ShutdownRequested():
                self._nodes.on_shutdown(record)
            case events.QuorumLost():
                self._nodes.on_quorum_lost(record)


def _occurrences(index: RecordIndex, ids: Mapping[int, str]) -> list[Occurrence]:
    """List what has happened, in the order of the logs. ids: the nodes' names by corosync's id.

    The many records of one failure, loss of nodes or plan are combined into one occurrence. Any other record
    is an occurrence by itself.
    """
    joins_and_losses = membership_changes(index, ids)
    occurrences: list[Occurrence] = [*find_failures(index), *find_losses(index, joins_and_losses)]
    occurrences += [record for record in joins_and_losses if has_event(record, events.PeerJoined)]
    single_records = [record for record in index.logs.records if not isinstance(record.event, COMBINED)]
    occurrences += single_records
    occurrences += find_plans(index)
    occurrences.sort(key=ORDER)
    # In logs with whole seconds, a stop or a fencing can be sorted before the plan that has caused it.
    return with_plans_before_fencings(with_plans_before_stops(occurrences))


def _is_unfinished_change(draft: IncidentDraft, index: RecordIndex) -> bool:
    """Whether a stop or move was planned, and the logs end before they could show its effects."""
    idle_reports = index.all(events.ControllerIdle)
    is_complete = bool(idle_reports) and idle_reports[-1].at >= draft.origin.at
    return not is_complete and any(plan.disruptions for plan in draft.plans)


def _is_worth_reporting(draft: IncidentDraft) -> bool:
    """Whether an incident has a fault or an outage, or has stopped or demoted a resource."""
    if not draft.is_faultless_change or draft.outages:
        return True
    return any(record.event.operation in ("stop", "demote") for record in draft.of(events.OperationSucceeded))
