"""An incident's first cause as the logs show it, and what they leave open."""

from __future__ import annotations

from dataclasses import dataclass, field, replace

from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.diagnose.incidents.draft import RESTARTS, IncidentDraft, node_of
from labctl.diagnose.incidents.index import RecordIndex
from labctl.diagnose.incidents.losses import NodeLoss
from labctl.diagnose.incidents.plans import awaits_unfencing
from labctl.diagnose.incidents.result import IncidentCause
from labctl.diagnose.incidents.sentences import clause, duration, is_timeout, names
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.logs.records import LogRecord

CLUSTER_CLIENTS = ("", "pacemaker-fenced", "stonith-ng")  # a fencer also passes on requests to fence its node


@dataclass
class LoggedCause:
    """proof: records besides the incident's own."""

    cause: IncidentCause
    unknown: list[str] = field(default_factory=list)
    proof: list[LogRecord] = field(default_factory=list)


def _cause(code: str, message: str, node: str = "", resource: str = "") -> LoggedCause:
    return LoggedCause(IncidentCause(code=code, message=message, resource=resource, node=node))


def logged_cause(draft: IncidentDraft, index: RecordIndex) -> LoggedCause:
    origin = draft.origin
    node = node_of(origin)
    if loss := draft.loss:
        return _of_loss(draft, loss, index)
    if origin.kind == "failed":
        code = "operation-timeout" if is_timeout(origin) else "operation-failed"
        result = _cause(code, clause(origin), node, origin.about)
        if not index.has_log(node, origin.at):
            result.unknown.append(
                Text("The log of {node} would have the agent's messages.", node=short(node))
            )
        return result
    if origin.kind in ("crashed", "corosync-gone"):
        result = _cause("daemon-crashed", clause(origin), node)
        killed = index.between(origin.at - 30, origin.at + 3, "out-of-memory", host=node)
        result.proof = [own for own in killed if (origin.about or "corosync").startswith(own.about)]
        if result.proof:
            text = Text("{crash}, because the node ran out of memory", crash=clause(origin))
            result.cause = result.cause.model_copy(update={"message": text})
        return result
    if origin.kind in ("to-fence", "fenced", "not-fenced", "outlived-fencing"):
        return _of_fencing(origin)
    if origin.kind in RESTARTS:
        return _of_restart(draft, index)
    codes = {
        "fence-requested": "fence-requested", "not-unfenced": "unfencing-failed", "shutdown": "shutdown",
        "quorum-lost": "quorum-lost",
    }  # fmt: skip
    if origin.kind not in codes:
        return _of_change(draft, index)
    result = _cause(codes[origin.kind], clause(origin), node)
    if origin.kind == "quorum-lost":
        result.unknown.append(Text("No node left at that time. Check the quorum device and expected_votes."))
    elif origin.kind == "not-unfenced":
        failures = index.between(origin.at - 60, origin.at + 1, "device-failed")
        result.proof = [own for own in failures if (own.task, own.about) == ("on", node)][-1:]
    return result


def _of_restart(draft: IncidentDraft, index: RecordIndex) -> LoggedCause:
    """No node has logged a loss or a fencing before it."""
    nodes = sorted({record.host for record in draft.of(*RESTARTS)})
    text = Text("{node} restarted without a clean shutdown of the cluster software", node=names(nodes))
    result = _cause("node-restarted", text, nodes[0] if len(nodes) == 1 else "")
    if missing := index.without_log(draft.origin.at):
        question = Text("The log of {nodes} would tell whether it was a fencing.", nodes=names(missing))
    elif len(nodes) > 1 and nodes == index.nodes:
        question = Text(
            "No node outlived the others. That fits a power loss of all machines, or a restored snapshot of"
            " them; the logs cannot tell these apart."
        )
    else:
        question = Text("No fencing is logged. The console, crash dump or BMC would tell why.")
    result.unknown.append(question)
    return result


def _of_change(draft: IncidentDraft, index: RecordIndex) -> LoggedCause:
    if any(map(awaits_unfencing, draft.plans[:1])):
        text = Text("resources were restarted to unfence their nodes, as for a new or changed fence device")
        return _cause("unfencing", text)
    origin = draft.origin
    resource, node = primitive_of(origin.about), origin.node
    if standby := [
        own for own in index.between(origin.at - 15, origin.at + 2, "standby") if own.about == node
    ]:
        result = _cause("standby", Text("{node} is in standby", node=short(node)), node)
        result.proof = standby[:1]
        return result
    if "definition change" in origin.reason:
        text = Text("the parameters of {resource} were changed", resource=resource)
        return _cause("reconfigured", text, resource=resource)
    text = Text(
        "the cluster took {resource} off {node}; the cause is unknown", resource=resource, node=short(node)
    )
    result = _cause("unknown", text, node, resource)
    result.unknown.append(
        Text("No failure is logged. The DC's log and the transition's input would tell why.")
    )
    return result


def _of_fencing(origin: LogRecord) -> LoggedCause:
    """Nothing precedes the decision, or even the result."""
    node, reason = node_of(origin), origin.reason
    if origin.kind == "to-fence" and "was requested" in reason:
        text = Text("the fencing of {node} was requested through its attribute terminate", node=short(node))
        return _cause("fence-requested", text, node)
    if origin.kind == "to-fence":
        return _cause("node-unseen" if "not been seen" in reason else "fencing", clause(origin), node)
    if origin.kind == "fenced" and reason not in CLUSTER_CLIENTS:
        text = Text("{client} asked to fence {node}", client=reason, node=short(node))
        return _cause("fence-requested", text, node)
    result = _cause("unknown", Text("{fencing}; the cause is unknown", fencing=clause(origin)), node)
    result.unknown.append(Text("The log of the DC, or of the fenced node, would tell who decided it."))
    return result


def _of_loss(draft: IncidentDraft, loss: NodeLoss, index: RecordIndex) -> LoggedCause:
    nodes, single = names(loss.nodes), loss.nodes[0] if len(loss.nodes) == 1 else ""
    if loss.kind == "node-paused":
        pause = loss.proof[0]
        time = duration(int(pause.reason) / 1000)
        text = Text("corosync on {node} did not run for {time}", node=short(pause.host), time=time)
        result = _cause("node-paused", text, pause.host)
        result.unknown.append(
            Text("The logs do not say why: e.g. a paused or migrated virtual machine, swapping, or CPU load.")
        )
        return result
    if loss.kind == "split":
        return _of_split(draft, loss)
    if loss.kind == "isolated":
        text = Text("{node} lost contact with {nodes}", node=names(loss.observers), nodes=nodes)
        result = _cause("isolated", text, loss.observers[0] if len(loss.observers) == 1 else "")
        result.unknown.append(
            Text("The logs of {nodes} would tell whether they failed or the network did.", nodes=nodes)
        )
        return result
    stops = [
        own for own in index.between(loss.at - 30, loss.at + 2, "corosync-stopped") if own.host == single
    ]
    if stops:
        result = _cause("shutdown", Text("corosync was stopped on {node}", node=nodes), single)
        result.proof = stops[:1]
        return result
    # The requester's or the DC's log is missing, and the fencing itself may have caused the loss.
    fenced = [own for own in draft.of("fenced") if own.about == single][:1]
    if fenced and not any(own.at <= fenced[0].at for own in draft.of("to-fence", "fence-requested")):
        was_at_once = fenced[0].at - loss.at < 1.5
        if was_at_once or fenced[0].reason not in CLUSTER_CLIENTS:
            result = _of_fencing(fenced[0] if was_at_once else replace(fenced[0], reason=""))
            result.unknown.append(Text("The logs do not show whether {node} failed before that.", node=nodes))
            return result
    if loss.kind == "node-left":
        result = _cause("node-left", Text("{about} left the cluster", about=nodes), single)
        result.unknown.append(Text("The logs of corosync on {nodes} would tell why.", nodes=nodes))
        return result
    text = Text("{node} lost contact with {nodes}", node=names(loss.observers), nodes=nodes)
    result = _cause("node-lost", text, single)
    for node in loss.nodes:
        result.unknown.append(_silence(draft, loss, node, index))
    return result


def _silence(draft: IncidentDraft, loss: NodeLoss, node: str, index: RecordIndex) -> str:
    restart = index.following(loss.since, "booted", node) or index.following(
        loss.since, "corosync-started", node
    )
    if not index.has_log(node, loss.at):
        return Text(
            "A power loss, a crash and a cut network look the same from outside. The log of {node} would tell"
            " them apart.",
            node=short(node),
        )
    decisions = [own.at for own in draft.of("to-fence", "fenced") if own.about == node]
    if restart and restart.kind == "booted" and restart.at < min(decisions, default=restart.at + 1):
        return Text(
            "{node} rebooted without being fenced. Its console, crash dump or BMC would tell why.",
            node=short(node),
        )
    return Text(
        "The log of {node} shows no fault and no lost contact. That fits a power loss, a crash or a hang, but"
        " a fenced node can also lose its last lines. Its console, crash dump or BMC would tell.",
        node=short(node),
    )


def _of_split(draft: IncidentDraft, loss: NodeLoss) -> LoggedCause:
    first = loss.sightings[0].host
    others = [node for node in loss.nodes if loss.saw(first, node)]
    side = sorted({*loss.nodes, *loss.observers} - set(others))
    text = Text("the network between {side} and {others} failed while both sides were running",
                side=names(side), others=names(others))  # fmt: skip
    losers = {own.host for own in draft.of("quorum-lost")} or {own.about for own in draft.of("fenced")[:1]}
    result = _cause("split", text, losers.pop() if len(losers) == 1 else "")
    result.unknown.append(
        Text("The logs do not say which part failed: an interface, a switch or a firewall.")
    )
    return result
