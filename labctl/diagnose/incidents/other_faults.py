"""The faults that were read, but belong to no incident."""

from __future__ import annotations

import math
from collections.abc import Hashable, Sequence

from labctl.diagnose.incidents.aftermath import Aftermath
from labctl.diagnose.incidents.draft import IncidentDraft, IncidentStep
from labctl.diagnose.incidents.failures import has_failed_probe, operation_key
from labctl.diagnose.incidents.index import RecordIndex, node_of, reports, resource_of
from labctl.diagnose.incidents.losses import DETECTION_SECONDS, QUORUM_SECONDS
from labctl.diagnose.incidents.plans import find_plans
from labctl.diagnose.incidents.reasons import ReasonFinder, SymptomRecord, root_cause_order, symptom_key
from labctl.diagnose.incidents.symptoms import BANS, MEANINGS, PEER_EFFECTS
from labctl.diagnose.incidents.windows import LOOKBACK_SECONDS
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
    index: RecordIndex, drafts: Sequence[IncidentDraft], finder: ReasonFinder, aftermath: Aftermath
) -> list[list[LogRecord]]:
    """List the faults that no incident tells, oldest first; each as its records, with all repeats."""
    steps = [step for draft in drafts for step in draft.steps]
    left_out = _told_by_incidents(steps, finder)
    left_out.update(_unlisted_requests(index, steps, aftermath))
    left_out.update(_harmless_standbys(index))
    left_out.update(_superseded_actions(index))
    keys_of_incidents = _lasting_faults(steps, finder)
    lost_nodes = _lost_or_fenced(steps)
    notability = _Notability(index, drafts, aftermath)

    faults: dict[Hashable, list[LogRecord]] = {}
    for record in index.logs.records:
        if record in left_out or not fault_code(record.event):
            continue
        if reports(record, events.Symptom):
            is_listed = notability.is_notable(record)
        else:
            is_listed = not _is_part_of_loss(index, record, lost_nodes)
        if is_listed and _fault_key(record) not in keys_of_incidents:
            faults.setdefault(_fault_key(record), []).append(record)
    return sorted(faults.values(), key=lambda repeats: (repeats[0].at, repeats[0].line))


class _Notability:
    """Decides which symptoms outside the incidents are worth listing, by what has followed them."""

    def __init__(self, index: RecordIndex, drafts: Sequence[IncidentDraft], aftermath: Aftermath) -> None:
        self._index, self._aftermath = index, aftermath
        self._left_down: set[str] = set()  # the resources that an incident already reports as still down
        for draft in drafts:
            self._left_down.update(outage.resource for outage in draft.outages if outage.end is None)

    def is_notable(self, record: SymptomRecord) -> bool:
        """Whether a symptom that belongs to no incident is worth listing as a fault."""
        code = record.event.code
        if code == "cluster-notice":
            return self._is_notice_notable(record)
        if code == "multiple-active":  # after a failed probe, the resource only counts as active there
            return not has_failed_probe(self._index, record)
        if code == "fencing-unconfigured":  # a new cluster logs it until its first device is created
            return not self._aftermath.has_started_any_after(record.at)
        if code == "waiting-for-all" and self._aftermath.has_gained_quorum_after(record):
            return False
        if code == "high-load" and self._aftermath.has_worked:
            return False  # it can explain a fault, but is none
        if self._is_side_effect(record):
            return False
        if code in PEER_EFFECTS:  # no node has left, so the connection itself has failed
            return True
        if MEANINGS[code].is_minor:
            return not self._was_harmless(record)
        return True

    def _is_notice_notable(self, record: SymptomRecord) -> bool:
        """Whether a notice of the cluster, about one resource or about all, still matters."""
        if record.event.resource:
            return self._is_resource_held_back(record)
        if self._aftermath.has_outlasted_fault(record.at):
            return False
        return not self._is_in_noisy_period(record)

    def _was_harmless(self, record: SymptomRecord) -> bool:
        """Whether the cluster's later work shows that a minor symptom has had no effect."""
        if self._aftermath.has_outlasted_fault(record.at):
            return True
        # Where such messages are expected, any later sign of work is enough.
        return self._is_in_noisy_period(record) and self._aftermath.has_worked_after(record.at)

    def _is_in_noisy_period(self, record: SymptomRecord) -> bool:
        """Whether a symptom was logged near an incident, which says more, or while its host was starting."""
        is_near_incident = bool(self._aftermath.incidents_near(record.at))
        return is_near_incident or self._aftermath.is_during_startup(record.host, record.at)

    def _is_resource_held_back(self, record: SymptomRecord) -> bool:
        """Whether a scheduler's notice against a resource still applies, and no incident reports it."""
        resource = record.event.resource
        if resource in self._left_down or self._aftermath.has_run_after(resource, record.at):
            return False
        is_clone_instance = f"{resource}:" in record.event.words
        has_ever_run = self._aftermath.has_run_after(resource, 0)
        if is_clone_instance and has_ever_run:
            return False  # a clone has a spare instance for each absent node
        return not any(_accounts_for(draft, record) for draft in self._aftermath.incidents_near(record.at))

    def _is_side_effect(self, record: SymptomRecord) -> bool:
        """Whether a symptom only accompanies the loss or the fencing of a node.

        If it precedes the loss, or the logs end with it, it may be all that they say about the reason.
        """
        code, at = record.event.code, record.at
        has_recovered = self._aftermath.has_worked_after(at)
        if code in PEER_EFFECTS:
            # A later loss hides the symptom only if the cluster has recovered from it.
            end = at + QUORUM_SECONDS if has_recovered else at
            return _has_lost_peer(self._index, at - QUORUM_SECONDS, end)
        if code == "sbd-message" and has_recovered:
            fencings = self._index.between(at - DETECTION_SECONDS, at, events.FencingEvent)
            return any(fencing.event.target == record.host for fencing in fencings)
        return False


def _accounts_for(draft: IncidentDraft, remark: SymptomRecord) -> bool:
    """Whether an incident stops the resource of a scheduler's remark, or has cut off its writer."""
    for plan in draft.plans:
        if any(action.resource == remark.event.resource for action in plan.disruptions):
            return True
    return any(step.loss and remark.host in step.loss.affected for step in draft.steps)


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
            keys.add(_fault_key(step.record))
    for record in finder.explained:
        if record.event.code in BANS:
            keys.add(_fault_key(record))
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
    first_records = [repeats[0] for repeats in faults]
    bans = [record for record in first_records if fault_code(record.event) in BANS]
    depths = [_fault_depth(record, bans) for record in first_records]
    most_basic_first = sorted(range(len(faults)), key=lambda position: depths[position])
    return [most_basic_first.index(position) + 1 for position in range(len(faults))]


def _fault_depth(record: LogRecord, bans: Sequence[LogRecord]) -> tuple[int, int, bool]:
    """Give the key that sorts the more basic faults first. Other events are rated as a comparable symptom."""
    event = record.event
    if isinstance(event, events.Symptom):
        return root_cause_order(event)
    is_old_failure = isinstance(event, events.OperationFailed) and event.source in ("scheduler", "status")
    if is_old_failure and bans and not any(_may_cause_ban(record, ban) for ban in bans):
        return root_cause_order(events.Symptom("operation-timeout"))  # a ban that still holds matters more
    return root_cause_order(events.Symptom(AS_DEEP_AS.get(fault_code(event), "kernel-trace")))


def _may_cause_ban(failure: LogRecord, ban: LogRecord) -> bool:
    """Whether a failure is of the banned resource, and is fatal or on the node of the ban."""
    if resource_of(failure) != resource_of(ban):
        return False
    if fault_code(ban.event) == "fatal-failure":
        return reports(failure, events.OperationFailed) and "not configured" in failure.event.result.lower()
    return node_of(failure) == node_of(ban)


def _unlisted_requests(
    index: RecordIndex, steps: Sequence[IncidentStep], aftermath: Aftermath
) -> set[LogRecord]:
    """Collect the shutdown and standby requests that are not to be listed as faults.

    Those have been undone, are covered by an incident of their node, or repeat a request that still holds.
    """
    last_step_at: dict[str, float] = {}  # by node; a resource's failure says nothing about the node's state
    for step in steps:
        if not isinstance(step.event, events.OperationFailed):
            node = node_of(step.record)
            last_step_at[node] = max(step.at, last_step_at.get(node, step.at))
    standby_ended = {node_of(record): record.at for record in index.all(events.StandbyEnded)}

    unlisted: set[LogRecord] = set()
    nodes_with_open_request = set()
    for kind in REQUESTS:
        for record in index.all(kind):
            node = node_of(record)
            if kind is events.StandbyRequested:
                has_ended = standby_ended.get(node, -math.inf) > record.at
            else:
                has_ended = aftermath.has_joined_after(node, record.at)
            is_in_incident = last_step_at.get(node, -math.inf) >= record.at - LOOKBACK_SECONDS
            if has_ended or is_in_incident or node in nodes_with_open_request:
                unlisted.add(record)
            if not has_ended:
                nodes_with_open_request.add(node)
    return unlisted


def _harmless_standbys(index: RecordIndex) -> list[LogRecord]:
    """List a status's nodes in standby, unless it also has a stopped resource that they could explain."""
    states = index.all(events.StatusProblem)
    if any(record.event.state in ("stopped", "unpromoted") for record in states):
        return []
    return [record for record in states if record.event.state == "standby"]


def _fault_key(record: LogRecord) -> Hashable:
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
