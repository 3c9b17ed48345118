"""Combines the nodes' reports of a change of membership, and decides what kind of loss it was."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Literal

from labctl.diagnose.incidents.index import ORDER, RecordIndex
from labctl.pacemaker.logs.records import LogRecord

SAME_LOSS_SECONDS = 20.0  # between the reports of different nodes
SAME_RING_SECONDS = 2.0  # between corosync's report and Pacemaker's
DETECTION_SECONDS = 90.0  # from the lost token to the new membership; clouds use a consensus of 36 s
LONGEST_PAUSE_SECONDS = 3600.0

LossKind = Literal["node-paused", "split", "isolated", "node-lost", "node-left"]


@dataclass(eq=False)
class NodeLoss:
    """sightings: records of the kind "lost".  since: when the first node missed the token.

    proof: the records that decide the kind. "isolated": only the side without quorum has logs.
    "node-left": no node has reported a timeout.
    """

    sightings: list[LogRecord]
    kind: LossKind = "node-lost"
    since: float = 0.0
    proof: list[LogRecord] = field(default_factory=list)

    @property
    def at(self) -> float:
        return self.sightings[0].at

    @property
    def position(self) -> int:
        return self.sightings[0].position

    @property
    def nodes(self) -> list[str]:
        return sorted({record.about for record in self.sightings})

    @property
    def observers(self) -> list[str]:
        return sorted({record.host for record in self.sightings})

    def saw(self, observer: str, node: str) -> bool:
        return any((record.host, record.about) == (observer, node) for record in self.sightings)


def membership(index: RecordIndex, ids: Mapping[str, str]) -> list[LogRecord]:
    """All records of the kinds "lost" and "member", also those that corosync logs with node ids."""
    rings, names = index.all("ring"), dict(ids)

    def named(ring: LogRecord, kind: str) -> set[str]:
        near = index.between(ring.at - 1, ring.at + SAME_RING_SECONDS, kind, host=ring.host)
        return {record.about for record in near}

    changes = [
        (ring, kind, numbers.split())
        for ring in rings
        for kind, numbers in (("lost", ring.reason), ("member", ring.task))
    ]
    for ring, kind, numbers in changes:
        if len(numbers) != 1 or numbers[0] in names:
            continue
        # A node that starts sees itself join, and Pacemaker then lists all members.
        starts = index.between(ring.at - 30, ring.at, "corosync-started", host=ring.host)
        if not (kind == "member" and starts) and len(candidates := named(ring, kind)) == 1:
            names[numbers[0]] = candidates.pop()
    records = [
        replace(ring, kind=kind, about=names.get(number, f"node {number}"), task="", reason="")
        for ring, kind, numbers in changes
        for number in numbers
        if number in names or not named(ring, kind)
    ]
    return sorted([*records, *index.all("lost", "member")], key=ORDER)


def find_losses(index: RecordIndex, records: list[LogRecord]) -> list[NodeLoss]:
    """records: those of membership()."""
    losses: list[NodeLoss] = []
    for batch in _batches([record for record in records if record.kind == "lost"]):
        loss = next((loss for loss in reversed(losses[-8:]) if _belongs(index, loss, batch)), None)
        if loss is None:
            losses.append(NodeLoss(batch))
        else:
            loss.sightings += batch
    for loss in losses:
        _classify(index, loss)
    return losses


def _batches(sightings: list[LogRecord]) -> Iterator[list[LogRecord]]:
    """The nodes that one node has lost at once."""
    batches: list[list[LogRecord]] = []
    latest: dict[str, list[LogRecord]] = {}
    for record in sightings:
        if record.about == record.host:
            continue
        batch = latest.get(record.host)
        if batch is None or record.at - batch[0].at > SAME_RING_SECONDS:
            batch = latest[record.host] = []
            batches.append(batch)
        if all(record.about != other.about for other in batch):
            batch.append(record)
    return iter(batches)


def _belongs(index: RecordIndex, loss: NodeLoss, batch: list[LogRecord]) -> bool:
    """Another node's report of the same nodes, or the view of the other side, which can come much later."""
    observer, at = batch[0].host, batch[0].at
    if at - loss.at > LONGEST_PAUSE_SECONDS or index.between(loss.at, at, "corosync-started", host=observer):
        return False
    if at - loss.at <= SAME_LOSS_SECONDS and any(record.about in loss.nodes for record in batch):
        return not any(
            record.about == batch[0].about
            for record in index.between(loss.at, at - 1, "member", host=observer)
        )
    has_met_again = any(
        record.about in loss.observers for record in index.between(loss.at, at - 1, "member", host=observer)
    )
    is_mutual = any(loss.saw(record.about, observer) for record in batch)
    return is_mutual and observer not in loss.observers and not has_met_again


def _token_lost(index: RecordIndex, host: str, at: float) -> list[LogRecord]:
    """The node's first report of a lost token in the membership that ends at this time."""
    start = at - DETECTION_SECONDS
    earlier = index.between(start, at - SAME_RING_SECONDS, "ring", "corosync-started", host=host)
    return index.between(earlier[-1].at if earlier else start, at, "token-lost", host=host)[:1]


def _classify(index: RecordIndex, loss: NodeLoss) -> None:
    at, nodes, observers = loss.at, loss.nodes, loss.observers
    tokens = sorted((token for host in observers for token in _token_lost(index, host, at)), key=ORDER)
    silence = index.between(at - 1, at + SAME_RING_SECONDS, "no-goodbye")
    loss.since, loss.proof = tokens[0].at if tokens else at, [*tokens[:1], *silence[:1]]
    pauses = [
        pause
        for pause in index.between(loss.since - 2, at + LONGEST_PAUSE_SECONDS, "paused")
        if pause.host in (*nodes, *observers) and pause.at - int(pause.reason) / 1000 <= loss.since - 0.5
    ]
    logged = [node for node in nodes if index.has_log(node, at)]
    alive = [token for node in logged for token in _token_lost(index, node, at + SAME_RING_SECONDS)]
    quorum = index.between(at - 1, at + SAME_LOSS_SECONDS, "quorum-lost")
    if pauses and loss.proof:
        loss.kind, loss.proof = "node-paused", [max(pauses, key=lambda pause: int(pause.reason)), *loss.proof]
    elif set(nodes) & set(observers) or (logged and len(alive) == len(logged)):
        loss.kind, loss.proof = "split", list(dict.fromkeys([*loss.proof, *alive]))
    elif not loss.proof:
        loss.kind = "node-left"
    elif not logged and len(nodes) > 1 and {record.host for record in quorum} >= set(observers):
        loss.kind = "isolated"
