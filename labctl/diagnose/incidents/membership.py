"""Who has seen which node leave and join. Corosync logs node ids, and Pacemaker names."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from labctl.diagnose.incidents.index import ORDER, RecordIndex, with_event
from labctl.pacemaker.logs.events import (
    CorosyncStarted,
    FencingEvent,
    MembersListed,
    NodeEvent,
    PeerJoined,
    PeerLost,
    RingFormed,
    UnfencingFailed,
)
from labctl.pacemaker.logs.records import EventRecord, LogRecord

SAME_RING_SECONDS = 2.0  # between corosync's report and Pacemaker's
FENCING_SECONDS = 60.0  # the default of stonith-timeout
UNNAMED = "node "  # precedes the id of a node whose name is unknown


def membership_changes(index: RecordIndex, configured: Mapping[int, str]) -> list[LogRecord]:
    """List all PeerLost and PeerJoined records: Pacemaker's, and those that corosync's memberships imply.

    configured: the names of node ids in the CIB or corosync.conf.
    """
    # Corosync logs only node ids. The two calls add to `names` those that can be inferred from the logs.
    names = _names_from_pacemaker(index) | dict(configured)
    _name_ids_by_log_hosts(index, names)
    _name_ids_by_fence_targets(index, names)
    records: list[LogRecord] = []
    for ring in index.all(RingFormed):
        lost = _node_names(index, ring, ring.event.left, PeerLost, names)
        joined = _node_names(index, ring, ring.event.joined, PeerJoined, names)
        records += [with_event(ring, PeerLost(node, ring.event.ring)) for node in lost]
        records += [with_event(ring, PeerJoined(node)) for node in joined]
    return sorted([*records, *index.all(PeerLost), *index.all(PeerJoined)], key=ORDER)


def _node_names(
    index: RecordIndex,
    ring: EventRecord[RingFormed],
    ids: Sequence[int],
    kind: type[NodeEvent],
    names: Mapping[int, str],
) -> list[str]:
    """Translate the ids of the nodes that have left or joined a corosync ring into names.

    kind: PeerLost if they have left, PeerJoined if they have joined.  names: the known names, by id.

    An id without a known name becomes "node ID". It is omitted if Pacemaker has logged the same change,
    because Pacemaker's record already has the real name.
    """
    nodes = []
    for node_id in ids:
        if node_id in names:
            nodes.append(names[node_id])
        elif not _reported_by_pacemaker(index, ring, kind):
            nodes.append(f"{UNNAMED}{node_id}")
    return nodes


def _reported_by_pacemaker(
    index: RecordIndex, ring: EventRecord[RingFormed], kind: type[NodeEvent]
) -> set[str]:
    """Find the nodes that Pacemaker on the same host has seen leave or join (`kind`) with this ring."""
    records = index.between(ring.at - 1, ring.at + SAME_RING_SECONDS, kind, ring.host)
    return {record.event.node for record in records}


def _names_from_pacemaker(index: RecordIndex) -> dict[int, str]:
    """Learn the name of each id that has left or joined alone, from Pacemaker's report of that change."""
    names: dict[int, str] = {}

    def learn(ring: EventRecord[RingFormed], ids: Sequence[int], kind: type[NodeEvent]) -> None:
        """Name the id, if corosync and Pacemaker each report exactly one node."""
        if len(ids) == 1 and ids[0] not in names:
            reported = _reported_by_pacemaker(index, ring, kind)
            if len(reported) == 1:
                names[ids[0]] = reported.pop()

    for ring in index.all(RingFormed):
        learn(ring, ring.event.left, PeerLost)
        # On a node that starts, Pacemaker reports all members as joined, so its names do not match the ids.
        is_starting = bool(index.between(ring.at - 30, ring.at, CorosyncStarted, ring.host))
        if not is_starting:
            learn(ring, ring.event.joined, PeerJoined)
    return names


def _name_ids_by_fence_targets(index: RecordIndex, names: dict[int, str]) -> None:
    """Add to `names` (by node id) the lost nodes that can be recognised by their fencing.

    If exactly one id without a name leaves a ring, and exactly one node without an id is to be fenced at that
    time, they are the same node. This helps with excerpts that lack Pacemaker's report of the loss.
    """
    for ring in index.all(RingFormed):
        unnamed_ids = set(ring.event.left) - names.keys()
        if len(unnamed_ids) != 1:
            continue
        targets = set()
        for record in index.between(ring.at - FENCING_SECONDS, ring.at + FENCING_SECONDS, FencingEvent):
            if record.host == ring.host and not isinstance(record.event, UnfencingFailed):
                targets.add(record.event.target)
        unknown_targets = targets - {ring.host, *names.values()}
        if len(unknown_targets) == 1:
            names[unnamed_ids.pop()] = unknown_targets.pop()


def _name_ids_by_log_hosts(index: RecordIndex, names: dict[int, str]) -> None:
    """Add to `names` the node id of each host that has written a log, if only one id can be that host's."""
    possible_ids = _possible_ids(index)
    # Naming one id can leave a single id for another host, so there are as many rounds as hosts.
    for _round in range(len(possible_ids)):
        for host, ids in possible_ids.items():
            unnamed_ids = ids - names.keys()
            if host and host not in names.values() and len(unnamed_ids) == 1:
                names[unnamed_ids.pop()] = host


def _possible_ids(index: RecordIndex) -> dict[str, set[int]]:
    """Find, for each host that logs corosync's members, the node ids that can be its own.

    A host's own id is in every list of members that it logs, and never among the ids that it sees leave.
    """
    possible_ids: dict[str, set[int]] = {}
    for members in index.all(MembersListed):
        ids = set(members.event.ids)
        if ids:
            possible_ids[members.host] = possible_ids.get(members.host, ids) & ids
    for ring in index.all(RingFormed):
        remaining = possible_ids.get(ring.host, set()) - set(ring.event.left)
        if remaining:
            possible_ids[ring.host] = remaining
    return possible_ids
