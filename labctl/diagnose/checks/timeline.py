"""The cluster's history in sentences."""

from __future__ import annotations

import re
from collections.abc import Sequence

from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.pacemaker.log_events import NODE_EVENT_KINDS, LogEvent

# Why Pacemaker fences a node, as its scheduler logs it (lib/pengine/unpack.c).
REASONS = {
    "peer is no longer part of the cluster": Text("the other nodes lost contact with the node"),
    "peer process is no longer available": Text("Pacemaker exited on the node"),
    "peer has not been seen by the cluster": Text("the node has not been seen since the cluster started"),
    "peer is unexpectedly down": Text("the node went down without leaving the cluster cleanly"),
    "cluster does not have quorum": Text("the cluster has no quorum"),
    "termination was requested": Text("fencing was requested"),
    "fencing was requested": Text("fencing was requested"),  # Pacemaker 3
}


def event_sentence(event: LogEvent) -> str:
    """Describe an event in one sentence."""
    values = {
        "about": short(event.about) if event.kind in NODE_EVENT_KINDS else event.about,
        "node": short(event.node),
        "task": event.task,
        "reason": why_fenced(event.reason) if event.kind == "to-fence" else event.reason,
    }
    if event.kind == "fenced" and event.reason:
        return Text("{about} was fenced by {node} (action: {task}) on request ({reason})", **values)
    return {
        "started": Text("{about} started on {node}", **values),
        "stopped": Text("{about} stopped on {node}", **values),
        "promoted": Text("{about} was promoted on {node}", **values),
        "demoted": Text("{about} was demoted on {node}", **values),
        "failed": Text("the {task} operation of {about} failed on {node}: {reason}", **values),
        "joined": Text("{about} joined the cluster", **values),
        "left": Text("{about} left the cluster", **values),
        "quorum-lost": Text("{about} lost quorum", **values),
        "to-fence": Text("{about} is scheduled for fencing: {reason}", **values),
        "fenced": Text("{about} was fenced by {node} (action: {task})", **values),
        "not-fenced": Text("{about} could not be fenced (action: {task}): {reason}", **values),
    }[event.kind]


def why_fenced(reason: str) -> str:
    """Pacemaker's reason for a fencing, in plain words."""
    if match := re.fullmatch(r"(.+) failed there", reason):
        return Text("{resource} failed on the node", resource=match[1])
    if match := re.fullmatch(r"(.+) is thought to be active there", reason):
        return Text("{resource} may still be active on the node", resource=match[1])
    return REASONS.get(reason, reason)


def events_concerning(events: Sequence[LogEvent], name: str, also: Sequence[str] = ()) -> list[LogEvent]:
    """Return the events that concern a resource or node. also: other names of that resource or node."""
    wanted = {name, *also}
    return [
        event
        for event in events
        if event.about in wanted or (event.node in wanted and event.kind in NODE_EVENT_KINDS)
    ]


def last_fencing(events: Sequence[LogEvent], host: str) -> tuple[LogEvent, str] | None:
    """Return the event of a node's last fencing with its reason, or None if it was not fenced.

    The reason names the client that requested it, or else the scheduler's decision before it.
    """
    fenced = [event for event in events if (event.kind, event.about) == ("fenced", host)]
    if not fenced:
        return None
    last = fenced[-1]
    decisions = [
        event for event in events if (event.kind, event.about) == ("to-fence", host) and event.at <= last.at
    ]
    client = last.reason  # a "fenced" event has the requesting client as its reason
    # A node that must fence itself passes the request on to another node's fencer, which then is the client.
    # The real reason is the scheduler's decision, if there was one in the five minutes before.
    is_recently_decided = bool(decisions) and last.at - decisions[-1].at < 300
    is_passed_on = client == "pacemaker-fenced" and is_recently_decided
    if client and not is_passed_on:
        return last, Text("fencing was requested by {client}", client=client)
    if decisions:
        return last, why_fenced(decisions[-1].reason)
    return last, Text("the cluster scheduled the fencing automatically")
