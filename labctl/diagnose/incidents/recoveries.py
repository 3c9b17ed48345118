"""The incidents in the journal lines of a watched lab, and whether the cluster has completed each.

They are found as those of `why` are. failovers.py selects and formats them for the timeline. Pure: no I/O.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple, Self

from labctl.diagnose.incidents.consequences import listed_steps
from labctl.diagnose.incidents.draft import IncidentDraft
from labctl.diagnose.incidents.incident_outage import IncidentOutage, incident_outage
from labctl.diagnose.incidents.index import TIME, RecordIndex, node_of, resource_of
from labctl.diagnose.incidents.lab_history import apply_history
from labctl.diagnose.incidents.linking import find_incidents
from labctl.diagnose.incidents.losses import NodeLoss
from labctl.diagnose.incidents.recovery_outcome import SKEW_SECONDS
from labctl.diagnose.incidents.recovery_steps import Milestone, detection_of, milestones_of, tenths
from labctl.nodes.fault_history import FaultHistory
from labctl.pacemaker.log_events import NODE_EVENT_KINDS, LogEvent, logged_events, reported_event
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.merge import MergedLogs
from labctl.pacemaker.logs.records import EventRecord, LogRecord
from labctl.pacemaker.status import ClusterView

MAX_GAP_SECONDS = 180.0  # a recovery without progress for this long is over


@dataclass(frozen=True)
class KnownResources:
    """devices: fence devices, which are no services.  clones: the primitives that have several instances."""

    devices: frozenset[str] = frozenset()
    clones: frozenset[str] = frozenset()

    @classmethod
    def of(cls, views: Iterable[ClusterView]) -> Self:
        """Collect the fence devices and the cloned primitives that any of these statuses shows."""
        devices: set[str] = set()
        clones: set[str] = set()
        for view in views:
            devices.update(resource.id for resource in view.resources if resource.fences)
            clones.update(resource.id for resource in view.resources if view.is_cloned(resource))
        return cls(frozenset(devices), frozenset(clones))


@dataclass(frozen=True)
class Recovery:
    """An incident, as far as the timeline and a drill need it.

    start: the time that `why` gives it.  last: that of its latest step or transition.
    events: oldest first.  detection: the one with which the cluster has noticed a fault, if any.
    milestones: the ends of its steps, oldest first.  outage: None if no resource was down.
    settled_at: when the cluster was idle again; None until then.
    is_in_place: each resource that was down has come back on the node on which it ran.
    """

    start: float
    last: float
    events: tuple[LogEvent, ...]
    detection: LogEvent | None
    milestones: tuple[Milestone, ...]
    outage: IncidentOutage | None
    settled_at: float | None
    is_intended: bool
    is_in_place: bool


def find_recoveries(
    journals: Mapping[str, Sequence[str]],
    ids: Mapping[int, str],
    resources: KnownResources,
    history: FaultHistory,
) -> list[Recovery]:
    """Find the incidents of one cluster, oldest first.

    journals: for each node, the journal lines that can report an incident, in order and on the host's clock.
    ids: the nodes' names by corosync's id.  history: the lab's injected faults and measured outages.
    """
    index = _index(journals)
    drafts = find_incidents(index, ids, resources.devices, resources.clones)
    apply_history(drafts, history)
    step_records = {step.record for draft in drafts for step in draft.steps}
    return [_recovery(draft, index, step_records, resources) for draft in drafts]


class FaultReaction(NamedTuple):
    """When a cluster first detected a fault, and when it fenced each node, in seconds after the fault."""

    detected: float | None = None
    fencings: tuple[float, ...] = ()


def reaction_to_fault(
    journals: Mapping[str, Sequence[str]], ids: Mapping[int, str], began: float
) -> FaultReaction:
    """Find the times for a drill or a lesson. The arguments are those of find_recoveries()."""

    def is_after_fault(line: str) -> bool:
        return any(entry.at >= math.floor(began) for entry in logged_events([line]))

    def after_fault(times: Iterable[float]) -> tuple[float, ...]:
        return tuple(tenths(max(0.0, at - began)) for at in sorted(times))  # a VM's clock may be behind

    since_fault = {node: list(filter(is_after_fault, lines)) for node, lines in journals.items()}
    recoveries = find_recoveries(since_fault, ids, KnownResources(), FaultHistory())
    detections = after_fault(recovery.detection.at for recovery in recoveries if recovery.detection)
    fencings = (event.at for recovery in recoveries for event in recovery.events if event.kind == "fenced")
    return FaultReaction(min(detections, default=None), after_fault(fencings))


def _index(journals: Mapping[str, Sequence[str]]) -> RecordIndex:
    """Merge the events in the nodes' journal lines into one index, sorted by time.

    Unlike the files of a report, these lines already share one clock and have the nodes' real names.
    """
    records: list[LogRecord] = []
    spans = {}  # by node: the times of its first and last event
    for node, lines in journals.items():
        node_records = [
            EventRecord(entry.event, entry.at, zone=0, host=node, file="", line=0, text=b"")
            for entry in logged_events(lines)
        ]
        if node_records:
            spans[node] = node_records[0].at, node_records[-1].at
        records += node_records
    records.sort(key=TIME)
    for position, record in enumerate(records):
        record.position = position
    return RecordIndex(MergedLogs(records, spans=spans), nodes=journals.keys())


def _recovery(
    draft: IncidentDraft, index: RecordIndex, step_records: set[LogRecord], resources: KnownResources
) -> Recovery:
    """Summarize an incident for the timeline. step_records: the records that are a step of any incident."""
    origin = draft.origin
    consequences = [entry.step for entry in listed_steps(draft, resources.devices)]
    steps = dict.fromkeys([origin, *consequences])
    timeline_events = _as_events(step.record for step in steps)
    detection_record = detection_of(draft)
    detection = _as_events([detection_record])[0] if detection_record else None
    noticed_at = detection.at if detection else origin.at

    loss = next((step.loss for step in draft.steps if step.loss), None)
    sides = _Sides(draft, loss, index, noticed_at)
    unlinked_starts = []
    if loss and detection:
        # Without fencing, no log shows that a lost node's resources have stopped. The starts that replace
        # them are then no steps of the incident, and have to be added.
        starts = _service_starts_until_idle(index, sides, noticed_at, resources.devices)
        unlinked_starts = [record for record in starts if record not in step_records]
        timeline_events += _as_events(unlinked_starts)

    # If the incident begins with a node's restart, as after a restore, that is not the time of the fault.
    first_sign = noticed_at if isinstance(origin.event, events.NodeStarted) else origin.since
    settled_at = max(_idle_after_last_reaction(draft, index, noticed_at), sides.all_idle_at())
    # Once the cluster has settled, only events of nodes count: a later start has not delayed the recovery.
    kept_events = [
        event
        for event in timeline_events
        if event.kind in NODE_EVENT_KINDS or event.at <= settled_at + SKEW_SECONDS
    ]
    return Recovery(
        start=draft.fault_at or first_sign,  # fault_at is known only if labctl has caused the fault
        last=draft.last_progress_at,
        events=tuple(sorted(kept_events, key=TIME)),
        detection=detection,
        milestones=tuple(milestones_of(draft, index, resources.devices, unlinked_starts)),
        outage=incident_outage(draft),
        settled_at=None if settled_at == math.inf else settled_at,
        is_intended=draft.is_intended,
        is_in_place=bool(draft.outages) and all(downtime.is_in_place for downtime in draft.outages),
    )


def _service_starts_until_idle(
    index: RecordIndex, sides: _Sides, noticed_at: float, fence_devices: frozenset[str]
) -> list[LogRecord]:
    """List the starts and promotions after a loss of nodes, until the DC of their node's side was idle."""
    starts: list[LogRecord] = []
    for record in index.between(noticed_at, noticed_at + MAX_GAP_SECONDS, events.OperationSucceeded):
        is_start = record.event.operation in ("start", "promote")
        is_service = resource_of(record) not in fence_devices
        if is_start and is_service and record.at <= sides.idle_at(record.event.node):
            starts.append(record)
    return starts


def _as_events(records: Iterable[LogRecord]) -> list[LogEvent]:
    """Convert log records to the timeline's events. Records of a kind that it does not show are dropped."""
    timeline_events = []
    for record in records:
        at, node = record.at, node_of(record)
        match record.event:
            case events.PeerLost():
                timeline_events.append(LogEvent(at, "left", node))
            case events.PeerJoined():
                timeline_events.append(LogEvent(at, "joined", node))
            case events.QuorumLost():
                timeline_events.append(LogEvent(at, "quorum-lost", about=node, node=node))
            case events.OperationFailed(resource, _, operation) as failure:
                timeline_events.append(LogEvent(at, "failed", resource, node, operation, failure.outcome))
            case other:
                if event := reported_event(at, other, has_quorum=True):
                    timeline_events.append(event)
    return timeline_events


def _idle_after_last_reaction(draft: IncidentDraft, index: RecordIndex, noticed_at: float) -> float:
    """Find when a DC was first idle after the incident's last failure and plan; infinity if not yet."""
    failures = [record.at for record in draft.of(events.OperationFailed)]
    last_reaction = max([noticed_at, *failures, *(plan.at for plan in draft.plans)])
    idle = index.between(last_reaction, math.inf, events.ControllerIdle)
    return idle[0].at if idle else math.inf


class _Sides:
    """After a loss of nodes, each side has a DC of its own, and one may be idle while the other acts."""

    def __init__(self, draft: IncidentDraft, loss: NodeLoss | None, index: RecordIndex, since: float) -> None:
        """since: when the cluster has noticed the incident."""
        self._draft, self._loss, self._index, self._since = draft, loss, index, since

    def idle_at(self, node: str) -> float:
        """Find when the DC on this node's side of the split was first idle; infinity if not yet.

        Once a node has rejoined, there is only one side, so any DC counts.
        """
        joins = [record.at for record in self._draft.of(events.PeerJoined) if record.at > self._since]
        reunited_at = min(joins, default=math.inf)
        for idle in self._index.between(self._since, math.inf, events.ControllerIdle):
            is_other_side = self._loss is not None and self._loss.has_reported_loss(node, idle.host)
            if not is_other_side or idle.at > reunited_at:
                return idle.at
        return math.inf

    def all_idle_at(self) -> float:
        """Find when the DC of the winning side was first idle. If no side has won, every side's DC counts.

        Without a loss of nodes there is nothing to wait for, so this is the time when the incident was
        noticed.
        """
        if self._loss is None:
            return self._since
        fenced_nodes = {record.event.target for record in self._draft.fencings}
        survivors = set(self._loss.observers) - fenced_nodes
        # `affected` has the nodes that are out of the cluster. In an undecided split, that is both sides.
        winners = survivors.difference(self._loss.affected)
        return max(map(self.idle_at, winners or survivors), default=self._since)
