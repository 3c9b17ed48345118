"""Log records as clauses."""

from __future__ import annotations

from collections.abc import Iterable

from labctl.base.host_names import short
from labctl.base.text import Joined, Text, listed
from labctl.diagnose.checks.timeline import sentence, why_fenced
from labctl.diagnose.incidents.draft import Outage, node_of
from labctl.pacemaker.log_events import LogEvent
from labctl.pacemaker.logs.messages import DONE
from labctl.pacemaker.logs.records import LogRecord

CLAUSES = {
    "booted": Text("{node} booted"),
    "corosync-started": Text("corosync started on {node}"),
    "shutdown": Text("the cluster software on {node} was told to shut down"),
    "crashed": Text("{about} failed on {node}: {reason}"),
    "corosync-gone": Text("Pacemaker lost its connection to corosync on {node}"),
    "to-fence": Text("{host} decided to fence {node}: {reason}"),
    "fence-requested": Text("{reason} on {host} asked to fence {node}"),
    "fence-delayed": Text("{host} delayed the fencing of {node} by {reason} s"),
    "device-failed": Text("fence device {device} failed for {node}: {reason}"),
    "gave-up": Text("{host} gave up fencing {node}"),
    "not-unfenced": Text("the unfencing of {node} failed: {reason}"),
    "outlived-fencing": Text("{node} was still running when it learned of its own fencing"),
}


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
    kind, node, reason = record.kind, short(node_of(record)), record.reason
    if kind in (*DONE.values(), "not-fenced"):
        return sentence(LogEvent(record.at, *record.key[:5]))
    values = {"node": node, "host": short(record.host), "about": record.about, "task": record.task}
    if kind == "failed":
        text = Text("the {task} of {about} failed on {node}", **values)
        return Joined(": ", [text, reason]) if reason else text
    if kind == "fenced":
        return sentence(LogEvent(record.at, kind, record.about, record.node, record.task))
    if kind in ("lost", "member", "quorum-lost"):
        return sentence(LogEvent(record.at, {"lost": "left", "member": "joined"}.get(kind, kind), node))
    if record.task == "is unclean":
        return Text("{host} could not decide to fence {node}: it had no quorum, or no fencing", **values)
    reason = why_fenced(reason) if kind == "to-fence" else reason
    return CLAUSES[kind].with_values(**values, reason=reason, device=record.detail) if kind in CLAUSES else ""


def outage_clause(outage: Outage) -> str:
    if outage.end is None:
        if not outage.is_exact:
            return Text("the available logs show no later start of {resource}", resource=outage.resource)
        if outage.promoted:
            return Text("the logs show no later promotion of {resource}", resource=outage.resource)
        return Text("the logs show no later start of {resource}", resource=outage.resource)
    time = duration(outage.end - outage.start)
    if not outage.is_exact and outage.end - outage.start >= 1:
        time = Text("at most {time}", time=time)
    if outage.promoted:
        return Text("{resource} had no promoted instance for {time}", resource=outage.resource, time=time)
    return Text("{resource} was down for {time}", resource=outage.resource, time=time)
