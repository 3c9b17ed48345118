"""Recognizes input that shows only one part of a cluster, so that its verdict can name that part."""

from __future__ import annotations

from labctl.base.text import Text
from labctl.diagnose.incidents.index import RecordIndex
from labctl.pacemaker.logs import events

MEMBERSHIP = {events.RingFormed, events.MembersListed}
START_OF_COROSYNC = {events.KernelBooted, events.CorosyncStarted, events.QuorumLost, events.QuorumGained}


def partial_scope(index: RecordIndex) -> str:
    """Say which part of a cluster files without a fault show at work; "" if they show more, or none."""
    if any(log.status_lines for log in index.logs.files):
        return ""
    kinds = {type(record.event) for record in index.logs.records} - {events.Logged}
    if kinds == {events.StatusRunning}:
        return Text("Only the listed resources were judged: the text shows neither the nodes nor quorum.")
    if events.QuorumGained in kinds and kinds <= MEMBERSHIP | START_OF_COROSYNC:
        return Text("Only corosync's messages were judged: they show quorum, but not the resources.")
    # Corosync starts without quorum and logs only a change (exec/vsf_quorum.c), so a log with its start
    # must also have the gain of quorum.
    if kinds <= MEMBERSHIP and _has_only_grown(index):
        return Text("Only corosync's messages were judged: they show neither quorum nor the resources.")
    return ""


def _has_only_grown(index: RecordIndex) -> bool:
    """Whether each new ring has added nodes, and no node is listed as alone in the end.

    A new ring with the same members follows a lost token.
    """
    rings = [record.event for record in index.all(events.RingFormed)]
    members_by_host = {record.host: record.event.ids for record in index.all(events.MembersListed)}
    is_alone = any(len(ids) < 2 for ids in members_by_host.values())
    return bool(rings) and all(ring.joined and not ring.left for ring in rings) and not is_alone
