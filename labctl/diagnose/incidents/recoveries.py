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
from labctl.diagnose.incidents.index import TIME, RecordIndex, node_of, resource_of
from labctl.diagnose.incidents.lab_history import apply_history
from labctl.diagnose.incidents.linking import find_incidents
from labctl.diagnose.incidents.losses import NodeLoss
from labctl.diagnose.incidents.recovery_outcome import SKEW_SECONDS
from labctl.nodes.fault_history import FaultHistory
from labctl.pacemaker.log_events import OF_NODES, LogEvent, logged_events, reported_event
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.merge import MergedLogs
from labctl.pacemaker.logs.records import EventRecord, LogRecord
from labctl.pacemaker.status import ClusterView

DETECTIONS = frozenset({"left", "failed", "quorum-lost", "to-fence", "fenced"})
MAX_GAP_SECONDS = 180.0  # a recovery without progress for this long is over


@dataclass(frozen=True)
class KnownResources:
    """devices: fence devices, which are no services.  clones: the primitives that have several instances."""

    devices: frozenset[str] = frozenset()
    clones: frozenset[str] = frozenset()

    @classmethod
    def of(cls, views: Iterable[ClusterView]) -> Self:
        devices: set[str] = set()
        clones: set[str] = set()
        for view in views:
            devices.update(resource.id for resource in view.resources if resource.fences)
            clones.update(resource.id for resource in view.resources if view.is_cloned(resource))
        return cls(frozenset(devices), frozenset(clones))


class EndedOutage(NamedTuple):
    """The time for which a resource was down. is_measured: by a lesson or drill."""

    resource: str
    start: float
    end: float
    is_measured: bool


@dataclass(frozen=True)
class Recovery:
    """An incident, as far as the timeline needs it.

    start: the time that `why` gives it.  last: that of its latest step or transition.
    events: oldest first.  detection: the one with which the cluster has noticed a fault, if any.
    settled_at: when the cluster was idle again; None until then.
    """

    start: float
    last: float
    events: tuple[LogEvent, ...]
    detection: LogEvent | None
    outages: tuple[EndedOutage, ...]
    settled_at: float | None
    is_intended: bool


def find_recoveries(
    journals: Mapping[str, Sequence[str]],
    ids: Mapping[int, str],
    resources: KnownResources,
    history: FaultHistory,
) -> list[Recovery]:
    """Find the incidents of one cluster, oldest first.

    journals: by node, its lines with INCIDENT_MARKERS, in order and on the host's clock.
    ids: the nodes' names by corosync's id.
    """
    index = _index(journals)
    drafts = find_incidents(index, ids, resources.devices, resources.clones)
    apply_history(drafts, history)
    linked = {step.record for draft in drafts for step in draft.steps}
    return [_recovery(draft, index, linked, resources) for draft in drafts]


def _index(journals: Mapping[str, Sequence[str]]) -> RecordIndex:
    """Index the lines' events. Unlike the files of a report, they need no common clock or names first."""
    records: list[LogRecord] = []
    spans = {}
    for node, lines in journals.items():
        of_node = [EventRecord(line.event, line.at, 0, node, "", 0, b"") for line in logged_events(lines)]
        if of_node:
            spans[node] = of_node[0].at, of_node[-1].at
        records += of_node
    records.sort(key=TIME)
    for position, record in enumerate(records):
        record.position = position
    return RecordIndex(MergedLogs(records, spans=spans), journals)


def _recovery(
    draft: IncidentDraft, index: RecordIndex, linked: set[LogRecord], resources: KnownResources
) -> Recovery:
    """Summarize an incident. linked: the records that are a step of any incident."""
    origin = draft.origin
    steps = dict.fromkeys([origin, *(entry.step for entry in listed_steps(draft, resources.devices))])
    listed = _as_events(step.record for step in steps)
    detection = _detection(draft, listed)
    noticed_at = detection.at if detection else origin.at

    loss = next((step.loss for step in draft.steps if step.loss), None)
    sides = _Sides(draft, loss, index, noticed_at)
    if loss and detection:
        for record in index.between(noticed_at, noticed_at + MAX_GAP_SECONDS, events.OperationSucceeded):
            # Without fencing, no log shows that a lost node's resources have ended, so the starts that
            # replace them end no outage, and are no steps.
            is_start = record.event.operation in ("start", "promote") and record not in linked
            is_reaction = is_start and record.at <= sides.idle_at(record.event.node)
            if is_reaction and resource_of(record) not in resources.devices:
                listed += _as_events([record])

    # An earlier restart of the node, as in a restore, is not the time of the fault.
    first_sign = noticed_at if isinstance(origin.event, events.NodeStarted) else origin.since
    settled_at = max(_idle_after_last_reaction(draft, index, noticed_at), sides.all_idle_at())
    # What a node starts when it returns can be a step, too, but has not delayed the recovery.
    in_time = [event for event in listed if event.kind in OF_NODES or event.at <= settled_at + SKEW_SECONDS]
    return Recovery(
        start=draft.fault_at or first_sign,
        last=draft.last,
        events=tuple(sorted(in_time, key=TIME)),
        detection=detection,
        outages=tuple(
            EndedOutage(outage.resource, outage.start, outage.end, outage.is_measured)
            for outage in draft.outages
            if outage.end is not None
        ),
        settled_at=None if settled_at == math.inf else settled_at,
        is_intended=draft.is_intended,
    )


def _detection(draft: IncidentDraft, listed: Sequence[LogEvent]) -> LogEvent | None:
    """Choose the event with which the cluster has noticed a fault. listed: the first cause comes first."""
    if draft.is_faultless_change:
        return None
    detections = [event for event in listed if event.kind in DETECTIONS]
    if isinstance(draft.origin.event, events.FenceRequested):  # the node's loss is only its effect
        detections = [event for event in detections if event.kind == "fenced"] or detections
    return detections[0] if detections else None


def _as_events(records: Iterable[LogRecord]) -> list[LogEvent]:
    """Convert the records that the timeline has a sentence for."""
    found = []
    for record in records:
        at, node = record.at, node_of(record)
        match record.event:
            case events.PeerLost():
                found.append(LogEvent(at, "left", node))
            case events.PeerJoined():
                found.append(LogEvent(at, "joined", node))
            case events.QuorumLost():
                found.append(LogEvent(at, "quorum-lost", node, node))
            case events.OperationFailed(resource, _, operation) as failure:
                found.append(LogEvent(at, "failed", resource, node, operation, failure.outcome))
            case other:
                if event := reported_event(at, other, has_quorum=True):
                    found.append(event)
    return found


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
        """Find when the DC on this node's side was first idle; infinity if not yet."""
        joins = [record.at for record in self._draft.of(events.PeerJoined) if record.at > self._since]
        reunited_at = min(joins, default=math.inf)
        for idle in self._index.between(self._since, math.inf, events.ControllerIdle):
            is_other_side = self._loss and self._loss.has_reported_loss(node, idle.host)
            if not is_other_side or idle.at > reunited_at:
                return idle.at
        return math.inf

    def all_idle_at(self) -> float:
        """Find when the remaining side was idle; after a split without a loser, both sides."""
        if self._loss is None:
            return self._since
        survivors = set(self._loss.observers) - {record.event.target for record in self._draft.fencings}
        winners = survivors.difference(self._loss.affected)
        return max(map(self.idle_at, winners or survivors), default=self._since)
