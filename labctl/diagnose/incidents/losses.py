"""Combines the nodes' reports of a change of membership, and decides what kind of loss it was."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from typing import Literal

from labctl.diagnose.incidents.index import ORDER, RecordIndex, has_event
from labctl.diagnose.incidents.membership import SAME_RING_SECONDS, UNNAMED
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.events import CorosyncPaused, PeerJoined, PeerLost, TokenLost
from labctl.pacemaker.logs.records import EventRecord, LogRecord

SAME_LOSS_SECONDS = 20.0  # between the reports of different nodes
DETECTION_SECONDS = 90.0  # from the lost token to the new membership; clouds use a consensus of 36 s
QUORUM_UPDATE_SECONDS = 35.0  # until quorum is recalculated; a quorum device has a sync_timeout of 30 s
SLACK_SECONDS = 1.0  # records this close to an event may belong to it, whatever their order
LONGEST_PAUSE_SECONDS = 86400.0
MAX_RECENT = 8  # losses that a further report can belong to

LossKind = Literal["node-paused", "split", "isolated", "node-lost", "node-left"]
LossReports = list[EventRecord[PeerLost]]


@dataclass(eq=False)
class NodeLoss:
    """The loss of one or more nodes, as all nodes have reported it.

    kind: "isolated" if only the side without quorum has logs, "node-left" if no timeout is logged.
    since: when the first node missed the token.  proof: the records that decide the kind.
    last_heard_at: when that node last had the token; None if its log does not state the timeout.
    affected: the nodes that are out of the cluster; both sides of a split if neither alone has lost quorum.
    """

    sightings: LossReports
    kind: LossKind = "node-lost"
    since: float = 0.0
    last_heard_at: float | None = None
    proof: list[LogRecord] = field(default_factory=list)
    affected: list[str] = field(default_factory=list)
    pause: EventRecord[CorosyncPaused] | None = None

    @property
    def at(self) -> float:
        return self.sightings[0].at

    @property
    def position(self) -> int:
        return self.sightings[0].position

    @property
    def nodes(self) -> list[str]:
        """The nodes that any side has lost."""
        return sorted({record.event.node for record in self.sightings})

    @property
    def observers(self) -> list[str]:
        """The nodes that have reported the loss."""
        return sorted({record.host for record in self.sightings})

    @property
    def is_partition(self) -> bool:
        """Whether the affected nodes keep running."""
        return self.kind in ("split", "isolated")

    def has_reported_loss(self, observer: str, node: str) -> bool:
        """Whether `observer` has reported the loss of `node`."""
        return any((record.host, record.event.node) == (observer, node) for record in self.sightings)


def find_losses(index: RecordIndex, changes: list[LogRecord]) -> list[NodeLoss]:
    """Combine the nodes' reports of lost peers into losses, and decide the kind of each loss.

    changes: all PeerLost and PeerJoined records, oldest first.
    """
    sightings = [record for record in changes if has_event(record, PeerLost)]
    losses: list[NodeLoss] = []
    for batch in _report_batches(sightings):  # a batch has the peers that one node has lost at once
        newest_first = reversed(losses[-MAX_RECENT:])
        same_loss = next((loss for loss in newest_first if _is_same_loss(index, loss, batch)), None)
        if same_loss is None:
            losses.append(NodeLoss(batch))
        else:
            same_loss.sightings += batch
    for loss in losses:
        _classify(index, loss)
    return losses


def _report_batches(sightings: LossReports) -> list[LossReports]:
    """Group the reports of lost nodes into batches: each has the nodes that one host has lost at once.

    Corosync and Pacemaker both report a lost node, but a batch keeps only the first report.
    """
    batches: list[LossReports] = []
    latest_batch_by_host: dict[str, LossReports] = {}
    for record in sightings:
        if record.event.node == record.host:
            continue  # a node's report of its own leaving observes no other node
        batch = latest_batch_by_host.get(record.host)
        if batch is None or record.at - batch[0].at > SAME_RING_SECONDS:
            batch = []
            latest_batch_by_host[record.host] = batch
            batches.append(batch)
        if all(record.event.node != other.event.node for other in batch):
            batch.append(record)
    return batches


def _is_same_loss(index: RecordIndex, loss: NodeLoss, batch: LossReports) -> bool:
    """Whether one observer's later reports of lost nodes (`batch`) describe a loss that is already known.

    They do if they have its corosync ring id, if they name one of its nodes soon afterwards, or if they are
    the view of the other side. That view can come much later, as after a pause.
    """
    observer = batch[0].host
    at = batch[0].at
    ring = batch[0].event.ring
    if at - loss.at > LONGEST_PAUSE_SECONDS:
        return False
    if index.between(loss.at, at, events.CorosyncStarted, observer):
        return False  # the observer has restarted since
    if ring and ring == loss.sightings[0].event.ring:
        return True
    # The margins leave out the rings that the loss and the batch have formed themselves.
    rings_between = index.between(
        loss.at + SLACK_SECONDS, at - SAME_RING_SECONDS, events.RingFormed, observer
    )
    if any(record.event.joined for record in rings_between):
        return False  # a node has joined since, so this is a later change of membership

    lost = {record.event.node for record in batch}
    joins_since_loss = index.between(loss.at, at - SLACK_SECONDS, PeerJoined, observer)
    rejoined = {record.event.node for record in joins_since_loss}
    names_same_node = not lost.isdisjoint(loss.nodes)
    is_soon_afterwards = at - loss.at <= QUORUM_UPDATE_SECONDS  # the cluster may still be deciding on quorum
    if names_same_node and is_soon_afterwards:
        return rejoined.isdisjoint(lost)
    return _is_view_of_other_side(loss, observer, lost) and rejoined.isdisjoint(loss.observers)


def _is_view_of_other_side(loss: NodeLoss, observer: str, lost: set[str]) -> bool:
    """Whether `observer` is itself a lost node, and now reports nodes (`lost`) that have lost it.

    A node that is only known by its id (UNNAMED) is assumed to be one of those.
    """
    is_other_side = observer in loss.nodes and observer not in loss.observers
    is_mutual = any(loss.has_reported_loss(node, observer) or node.startswith(UNNAMED) for node in lost)
    return is_other_side and is_mutual


def _first_lost_tokens(index: RecordIndex, hosts: list[str], at: float) -> list[EventRecord[TokenLost]]:
    """Find each host's first report of a lost token since its last change of membership before this time."""
    tokens: list[EventRecord[TokenLost]] = []
    for host in hosts:
        # Move the start of the period forward to the host's last change of membership, if it has had one.
        # Records in the last SAME_RING_SECONDS belong to the change at `at` itself, so they do not count.
        membership_start = at - DETECTION_SECONDS
        for kind in (events.RingFormed, events.CorosyncStarted, PeerLost):
            changes = index.between(membership_start, at - SAME_RING_SECONDS, kind, host)
            if changes:
                membership_start = changes[-1].at
        tokens += index.between(membership_start, at, TokenLost, host)[:1]
    return tokens


def _last_token_at(report: EventRecord[TokenLost]) -> float | None:
    """Compute when the token last came by, which is the earliest time at which a node can have failed.

    Corosync logs the loss when its timeout expires (timer_function_orf_token_timeout() in totemsrp.c).
    """
    if not report.event.timeout:
        return None
    at = report.at - report.event.timeout
    has_whole_seconds = report.at % 1 == 0
    return math.floor(at) if has_whole_seconds else at


def _classify(index: RecordIndex, loss: NodeLoss) -> None:
    """Set the kind of a loss, its start, its proof and the affected nodes.

    The kind remains the default, "node-lost", if none of the more specific ones applies.
    """
    at, lost_nodes, observers = loss.at, loss.nodes, loss.observers
    lost_tokens = sorted(_first_lost_tokens(index, observers, at), key=ORDER)
    # Corosync also logs when a node has gone without announcing it, which an orderly stop would have done.
    missed_leaves = index.between(at - SLACK_SECONDS, at + SAME_RING_SECONDS, events.LeaveMessageMissed)
    has_timed_out = bool(lost_tokens or missed_leaves)
    loss.since = lost_tokens[0].at if lost_tokens else at
    loss.last_heard_at = _last_token_at(lost_tokens[0]) if lost_tokens else None
    loss.proof = [*lost_tokens[:1], *missed_leaves[:1]]
    loss.affected = lost_nodes

    if has_timed_out and (pause := _longest_pause(index, loss)):
        loss.kind = "node-paused"
        loss.pause = pause
        loss.proof.insert(0, pause)
        loss.affected = [pause.host]
        return

    quorum_losses = index.between(at - SLACK_SECONDS, at + QUORUM_UPDATE_SECONDS, events.QuorumLost)
    inquorate = {record.host for record in quorum_losses}
    # In a split, the lost nodes keep running. They then miss the token themselves, or report a loss, too.
    lost_with_log = [node for node in lost_nodes if index.has_cluster_log(node, at)]
    signs_of_life = _first_lost_tokens(index, lost_with_log, at + SAME_RING_SECONDS)
    were_all_running = bool(lost_with_log) and len(signs_of_life) == len(lost_with_log)
    is_mutual = not set(lost_nodes).isdisjoint(observers)
    if is_mutual or were_all_running:
        loss.kind = "split"
        loss.proof = list(dict.fromkeys([*loss.proof, *signs_of_life]))
        loss.affected = _losing_side(lost_nodes, observers, inquorate)
    elif not has_timed_out:
        loss.kind = "node-left"
    elif not lost_with_log and len(lost_nodes) > 1 and inquorate.issuperset(observers):
        # Only the side without quorum has logs, and it has lost several nodes at once: it was cut off.
        loss.kind = "isolated"
        loss.affected = observers


def _longest_pause(index: RecordIndex, loss: NodeLoss) -> EventRecord[CorosyncPaused] | None:
    """Find the longest pause of corosync, on either side, that began before the token was missed."""
    involved = {*loss.nodes, *loss.observers}
    token_missed_at = loss.since
    earliest_end = token_missed_at - 2  # a pause that was over before then does not explain the loss
    latest_start = token_missed_at - 0.5  # a pause needs some time to make a node miss the token
    pauses = []
    for pause in index.between(earliest_end, loss.at + LONGEST_PAUSE_SECONDS, CorosyncPaused):
        began = pause.at - pause.event.seconds  # corosync logs a pause at its end
        if pause.host in involved and began <= latest_start:
            pauses.append(pause)
    return max(pauses, key=lambda pause: pause.event.seconds, default=None)


def _losing_side(lost: list[str], observers: list[str], inquorate: set[str]) -> list[str]:
    """List the nodes that a split has put out of the cluster; all of them if the logs show no loser.

    lost: the nodes that were reported as lost.  observers: the nodes that have reported that.
    inquorate: the nodes that have logged a loss of quorum.
    """
    both_sides = {*lost, *observers}
    if without_quorum := inquorate & both_sides:
        return sorted(without_quorum)
    # A smaller side that has reported nothing has lost: it may have been fenced before it could log.
    if set(lost).isdisjoint(observers) and len(lost) < len(observers):
        return lost
    return sorted(both_sides)
