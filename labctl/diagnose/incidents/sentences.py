"""Log records as clauses."""

from __future__ import annotations

import re
from collections.abc import Iterable

from labctl.base.text import Text
from labctl.diagnose.checks.timeline import why_fenced
from labctl.diagnose.incidents.draft import Outage, node_of
from labctl.diagnose.why.suspects_constraints import listed
from labctl.pacemaker.logs.records import LogRecord


def short(node: str) -> str:
    """Without its domain, unless the name is an address."""
    return node if re.fullmatch(r"[\d.]+", node) else node.partition(".")[0]


def names(nodes: Iterable[str]) -> str:
    return listed(list(dict.fromkeys(map(short, nodes))), 8)


def is_timeout(failure: LogRecord) -> bool:
    return failure.reason.lower().startswith("timed out") or "did not complete within" in failure.reason


def duration(seconds: float) -> str:
    if seconds < 1:
        return Text("less than 1 s")
    if seconds < 180:
        return Text("{seconds} s", seconds=round(seconds))
    minutes = round(seconds / 60)
    if minutes < 180:
        return Text("{minutes} min", minutes=minutes)
    return Text("{hours} h {minutes} min", hours=minutes // 60, minutes=minutes % 60)


def clause(record: LogRecord) -> str:
    """Empty for a kind that only serves as evidence."""
    kind, about, reason = record.kind, record.about, record.reason
    node, host = short(node_of(record)), short(record.host)
    match kind:
        case "failed" if reason:
            return Text(
                "the {task} of {resource} failed on {node}: {reason}",
                task=record.task, resource=about, node=node, reason=reason,
            )  # fmt: skip
        case "failed":
            return Text("the {task} of {resource} failed on {node}", task=record.task, resource=about, node=node)
        case "started":
            return Text("{about} started on {node}", about=about, node=node)
        case "stopped":
            return Text("{about} stopped on {node}", about=about, node=node)
        case "promoted":
            return Text("{about} was promoted on {node}", about=about, node=node)
        case "demoted":
            return Text("{about} was demoted on {node}", about=about, node=node)
        case "lost":
            return Text("{about} left the cluster", about=node)
        case "member":
            return Text("{about} joined the cluster", about=node)
        case "quorum-lost":
            return Text("{about} lost quorum", about=node)
        case "booted":
            return Text("{node} booted", node=node)
        case "corosync-started":
            return Text("corosync started on {node}", node=node)
        case "shutdown":
            return Text("the cluster software on {node} was told to shut down", node=node)
        case "crashed":
            return Text("{daemon} failed on {node}: {reason}", daemon=about, node=node, reason=reason)
        case "corosync-gone":
            return Text("Pacemaker lost its connection to corosync on {node}", node=node)
    return _of_fencing(record, node, host)


def _of_fencing(record: LogRecord, node: str, host: str) -> str:
    reason = record.reason
    match record.kind:
        case "to-fence" if record.task == "is unclean":
            return Text("{host} could not decide to fence {node}: it had no quorum, or no fencing", host=host, node=node)
        case "to-fence":
            return Text("{host} decided to fence {node}: {reason}", host=host, node=node, reason=why_fenced(reason))
        case "fence-requested":
            return Text("{client} on {host} asked to fence {node}", client=reason, host=host, node=node)
        case "fence-delayed":
            return Text("{host} delayed the fencing of {node} by {seconds} s", host=host, node=node, seconds=reason)
        case "fenced":
            by = short(record.node)
            return Text("node {about} was fenced by {node} (action: {task})", about=node, node=by, task=record.task)
        case "not-fenced":
            return Text(
                "node {about} could not be fenced (action: {task}): {reason}", about=node, task=record.task, reason=reason
            )
        case "device-failed":
            return Text("fence device {device} failed for {node}: {reason}", device=record.detail, node=node, reason=reason)
        case "gave-up":
            return Text("{host} gave up fencing {node}", host=host, node=node)
        case "not-unfenced":
            return Text("the unfencing of {node} failed: {reason}", node=node, reason=reason)
        case "outlived-fencing":
            return Text("{node} was still running when it learned of its own fencing", node=node)
    return ""


def outage_clause(outage: Outage) -> str:
    if outage.end is None:
        if not outage.is_exact:
            return Text("the logs do not show when {resource} recovered", resource=outage.resource)
        if outage.promoted:
            return Text("the logs show no later promotion of {resource}", resource=outage.resource)
        return Text("the logs show no later start of {resource}", resource=outage.resource)
    time = duration(outage.end - outage.start)
    if not outage.is_exact and outage.end - outage.start >= 1:
        time = Text("at most {time}", time=time)
    if outage.promoted:
        return Text("{resource} had no promoted instance for {time}", resource=outage.resource, time=time)
    return Text("{resource} was down for {time}", resource=outage.resource, time=time)
