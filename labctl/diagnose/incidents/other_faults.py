"""The faults that were read, but belong to no incident."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence

from labctl.diagnose.incidents.draft import IncidentDraft, IncidentStep
from labctl.diagnose.incidents.failures import operation_key
from labctl.diagnose.incidents.index import RecordIndex, node_of, reports
from labctl.diagnose.incidents.losses import DETECTION_SECONDS, QUORUM_SECONDS
from labctl.diagnose.incidents.plans import find_plans
from labctl.diagnose.incidents.reasons import ReasonFinder, SymptomRecord, depth, symptom_key
from labctl.diagnose.incidents.symptoms import BANS, MEANINGS, PEER_EFFECTS
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.records import LogRecord

CODES: dict[type[events.LoggedEvent], str] = {
    events.OperationFailed: "operation-failed",
    events.TokenLost: "token-lost",
    events.LeaveMessageMissed: "node-lost",
    events.CorosyncPaused: "node-paused",
    events.DaemonFailed: "daemon-crashed",
    events.FenceRequested: "fence-requested",
    events.FenceImpossible: "node-unclean",
    events.FenceDeviceFailed: "fencing-failed",
    events.FenceAbandoned: "fencing-failed",
    events.StatusProblem: "status",
    events.ActionPlanned: "blocked",
    events.CorosyncStopped: "shutdown",
    events.ShutdownRequested: "shutdown",
    events.StandbyRequested: "standby",
}
REQUESTS = (events.ShutdownRequested, events.CorosyncStopped, events.StandbyRequested)
# The symptom that is as basic as another kind of fault.
AS_DEEP_AS: dict[str, events.SymptomCode] = {
    "node-paused": "stall",
    "operation-failed": "other-error",
    "fencing-failed": "other-error",
    "daemon-crashed": "other-error",
}


def fault_code(event: events.LoggedEvent) -> str:
    """Return an event's code as a fault; empty if it is none, or always a step of an incident."""
    return event.code if isinstance(event, events.Symptom) else CODES.get(type(event), "")


def other_faults(
    index: RecordIndex, drafts: Sequence[IncidentDraft], finder: ReasonFinder, *, is_excerpt: bool
) -> list[list[LogRecord]]:
    """List the faults that no incident tells, oldest first; each as its records, with all repeats."""
    steps = [step for draft in drafts for step in draft.steps]
    left_out = _told_by_incidents(steps, finder)
    left_out.update(_uninformative(index, steps, is_excerpt=is_excerpt))
    left_out.update(_superseded_actions(index))
    lasting = _lasting_faults(steps, finder)
    lost_nodes = _lost_or_fenced(steps)

    faults: dict[Hashable, list[LogRecord]] = {}
    for record in index.logs.records:
        if record in left_out or not fault_code(record.event):
            continue
        if reports(record, events.Symptom):
            is_listed = _is_notable(index, record, is_excerpt=is_excerpt)
        else:
            is_listed = not _is_part_of_loss(index, record, lost_nodes)
        if is_listed and _key(record) not in lasting:
            faults.setdefault(_key(record), []).append(record)
    return sorted(faults.values(), key=lambda repeats: (repeats[0].at, repeats[0].file, repeats[0].line))


def _told_by_incidents(steps: Sequence[IncidentStep], finder: ReasonFinder) -> set[LogRecord]:
    """Collect the records that are an incident's steps, reasons or proof."""
    records: set[LogRecord] = set(finder.explained)
    for step in steps:
        records.add(step.record)
        if step.loss:
            records.update(step.loss.proof, step.loss.sightings)
    return records


def _lasting_faults(steps: Sequence[IncidentStep], finder: ReasonFinder) -> set[Hashable]:
    """Collect the keys of the incidents' failures and bans, which are logged again while they last."""
    keys = set()
    for step in steps:
        if isinstance(step.event, events.OperationFailed | events.FenceDeviceFailed):
            keys.add(_key(step.record))
    for record in finder.explained:
        if record.event.code in BANS:
            keys.add(_key(record))
    return keys


def _lost_or_fenced(steps: Sequence[IncidentStep]) -> set[str]:
    """Collect the nodes that were lost, or were to be fenced, in any incident."""
    nodes = set()
    for step in steps:
        if step.loss:
            nodes.update(step.loss.nodes)
        if isinstance(step.event, events.FencingEvent):
            nodes.add(step.event.target)
    return nodes


def _superseded_actions(index: RecordIndex) -> set[LogRecord]:
    """Collect the scheduler's actions that are no fault: all but those that are blocked in its last plan."""
    actions: set[LogRecord] = set(index.all(events.ActionPlanned))
    if plans := find_plans(index):
        actions -= {record for record in plans[-1].actions if record.event.is_blocked}
    return actions


def fault_ranks(faults: Sequence[Sequence[LogRecord]]) -> list[int]:
    """Give each fault its rank: 1 for the most basic one, and of equal ones for the first."""
    depths = [_fault_depth(repeats[0].event) for repeats in faults]
    most_basic_first = sorted(range(len(faults)), key=lambda position: depths[position])
    return [most_basic_first.index(position) + 1 for position in range(len(faults))]


def _fault_depth(event: events.LoggedEvent) -> tuple[int, int, bool]:
    """Give the key that sorts the more basic faults first. Other events are rated as a comparable symptom."""
    if isinstance(event, events.Symptom):
        return depth(event)
    return depth(events.Symptom(AS_DEEP_AS.get(fault_code(event), "kernel-trace")))


def _uninformative(
    index: RecordIndex, steps: Sequence[IncidentStep], *, is_excerpt: bool
) -> Iterator[LogRecord]:
    """Find the requests and side remarks that are left out: in a whole log, or if an incident says more."""
    nodes = {node_of(step.record) for step in steps if not isinstance(step.event, events.OperationFailed)}
    for record in (record for kind in REQUESTS for record in index.all(kind)):
        if not is_excerpt or node_of(record) in nodes:
            yield record
        nodes.add(node_of(record))
    if steps or not is_excerpt or index.all(events.NodeStarted):  # a node starts without quorum
        yield from (record for record in index.all(events.Symptom) if record.event.code == "cluster-notice")
    states = index.all(events.StatusProblem)
    if all(record.event.state != "stopped" for record in states):
        yield from (record for record in states if record.event.state == "standby")


def _key(record: LogRecord) -> Hashable:
    """Identify a fault, so that its repeats have the same key."""
    if reports(record, events.Symptom):
        return symptom_key(record)
    if reports(record, events.OperationFailed):
        return operation_key(record)
    if reports(record, events.FenceRequested):
        program = record.event.client.partition(".")[0]  # without its process id
        return node_of(record), program
    if reports(record, events.CorosyncPaused):
        return node_of(record), events.CorosyncPaused  # however long it was
    return node_of(record), record.event


def _has_lost_peer(index: RecordIndex, start: float, end: float) -> bool:
    """Whether Pacemaker or corosync has seen any node leave in a period."""
    if index.between(start, end, events.PeerLost):
        return True
    return any(ring.event.left for ring in index.between(start, end, events.RingFormed))


def _is_notable(index: RecordIndex, record: SymptomRecord, *, is_excerpt: bool) -> bool:
    """Whether a symptom outside the incidents is worth listing."""
    code, at = record.event.code, record.at
    if code in PEER_EFFECTS:  # in an excerpt, one that precedes the loss is worth listing
        return not _has_lost_peer(index, at - QUORUM_SECONDS, at + (0 if is_excerpt else QUORUM_SECONDS))
    if code == "sbd-message" and not is_excerpt:
        return all(
            fencing.event.target != record.host
            for fencing in index.between(at - DETECTION_SECONDS, at, events.FencingEvent)
        )
    return is_excerpt or not MEANINGS[code].is_minor


def _is_part_of_loss(index: RecordIndex, record: LogRecord, lost_nodes: set[str]) -> bool:
    """Whether a lost token, or a message about an unclean node, only accompanies the loss of a node."""
    at, node = record.at, node_of(record)
    if isinstance(record.event, events.TokenLost | events.LeaveMessageMissed):
        # The next membership shows whether a node has left.
        rings = index.between(at, at + DETECTION_SECONDS, events.RingFormed, node)
        end = rings[0].at + 2 if rings else at + DETECTION_SECONDS
        return _has_lost_peer(index, at - 2, end)
    if isinstance(record.event, events.FenceImpossible | events.FenceRequested):
        return node in lost_nodes
    return False
