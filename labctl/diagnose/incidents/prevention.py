"""What would have prevented an incident. No advice weakens fencing, quorum or another protection."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from labctl.base.text import Text, listed
from labctl.diagnose.incidents.draft import IncidentDraft
from labctl.diagnose.incidents.index import RecordIndex
from labctl.diagnose.incidents.reasons import StepReason
from labctl.diagnose.incidents.sentences import fill_from_record
from labctl.diagnose.incidents.symptoms import BAN_CODES, SYMPTOM_MEANINGS
from labctl.diagnose.why.failed import is_misconfigured, parameter_advice
from labctl.pacemaker.corosync_conf import CorosyncConf
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.records import LogRecord

BY_CAUSE = {
    "node-paused": Text(
        "Reserve CPU and memory for the node. If pauses cannot be avoided, increase the token timeout in"
        " corosync.conf, which also delays every failover."
    ),
    "node-unseen": Text("Start the cluster on all nodes together, or set wait_for_all in corosync.conf."),
    "daemon-crashed": Text(
        "Find why the daemon ended: look for a core dump, and for a lack of memory or CPU."
    ),
    "unfencing-failed": Text("Make sure that the device with provides=unfencing works on every node."),
}


def is_race(draft: IncidentDraft) -> bool:
    """Whether two nodes have decided to fence each other before either was fenced."""
    first_fencing = min((record.at for record in draft.fencings), default=draft.last_progress_at)
    decisions = set()  # pairs of the deciding DC and its target
    for record in draft.of(events.FenceDecided):
        if record.at <= first_fencing:
            decisions.add((record.host, record.event.target))
    return any(dc != target and (target, dc) in decisions for dc, target in decisions)


def is_loop(draft: IncidentDraft) -> bool:
    """Whether a node has come back from its fencing, and decided to fence a peer that it could not see."""
    first_fenced_at: dict[str, float] = {}
    for fencing in draft.fencings:
        first_fenced_at.setdefault(fencing.event.target, fencing.at)
    for decision in draft.of(events.FenceDecided):
        was_dc_fenced = decision.host in first_fenced_at and first_fenced_at[decision.host] < decision.at
        if was_dc_fenced and events.UNSEEN in decision.event.reason:
            return True
    return False


def advice_for(record: LogRecord, devices: Collection[str]) -> str:
    """Give the advice for one symptom or pause; empty if there is none. devices: the known fence devices."""
    event = record.event
    if isinstance(event, events.CorosyncPaused):
        return BY_CAUSE["node-paused"]
    if not isinstance(event, events.Symptom):
        return ""
    if event.code == "no-fence-device" and devices:  # the usual advice, to configure a device, does not fit
        return fill_from_record(
            Text("Make sure that a fence device covers {node}, and that another node can use it."), record
        )
    advice = SYMPTOM_MEANINGS[event.code].advice
    return fill_from_record(advice, record) if advice else ""


def prevention(
    draft: IncidentDraft,
    code: str,
    reasons: Sequence[StepReason],
    corosync: CorosyncConf | None,
    devices: Collection[str],
    *,
    index: RecordIndex,
) -> Iterator[str]:
    """Yield the advice on how to prevent an incident.

    General advice for the cause (BY_CAUSE) is left out if one of the logged reasons has more specific advice.
    code: the code of the incident's cause.  devices: the known fence devices.
    """
    reasons_with_advice = [reason for reason in reasons if _needs_advice(reason, draft, devices)]
    # A ban only follows from a failure, and does not explain it.
    is_explained = any(reason.code not in BAN_CODES for reason in reasons_with_advice)
    yield from _advice_for_failures(draft, is_explained=is_explained)
    if code in BY_CAUSE and not is_explained:
        yield BY_CAUSE[code]
    for reason in reasons_with_advice:
        yield advice_for(reason.record, devices)
    if code in ("split", "isolated"):
        yield _advice_for_links(corosync)
    if draft.of(events.QuorumLost) and code in ("node-lost", "node-left", "shutdown") and not is_explained:
        yield _advice_for_quorum(corosync, index)
    yield from _advice_for_fencing(draft)


def _needs_advice(reason: StepReason, draft: IncidentDraft, devices: Collection[str]) -> bool:
    """Whether a reason has advice that applies. A node that was fenced after all does not lack a device."""
    if reason.code == "no-fence-device":
        return all(fencing.event.target != reason.record.event.node for fencing in draft.fencings)
    return bool(advice_for(reason.record, devices))


def _advice_for_failures(draft: IncidentDraft, *, is_explained: bool) -> Iterator[str]:
    """Yield the advice for an incident's failed operations.

    A resource with wrong parameters gets only the advice to correct them. The other failures get general
    advice, unless `is_explained` says that a logged reason already has more specific advice.
    """
    failures = [record.event for record in draft.of(events.OperationFailed)]
    misconfigured = [failure.resource for failure in failures if is_misconfigured(failure.result)]
    yield from map(parameter_advice, dict.fromkeys(misconfigured))
    for failure in failures:
        if not is_explained and failure.resource not in misconfigured:
            yield _advice_for_failure(failure)


def _advice_for_quorum(corosync: CorosyncConf | None, index: RecordIndex) -> str:
    """Advise more votes, unless the cluster already counts a node that is never there."""
    seen_ids = {node_id for record in index.all(events.MembersListed) for node_id in record.event.ids}
    for ring in index.all(events.RingFormed):
        seen_ids.update(ring.event.joined, ring.event.left)
    nodelist = corosync.nodelist if corosync and index.all(events.MembersListed) else ()
    if absent := [node.node_name for node in nodelist if node.id and node.id not in seen_ids]:
        return Text(
            "corosync.conf also counts {nodes}, which the logs never show as a member. Start it, or remove it"
            " from the cluster if it is gone for good.",
            nodes=listed(absent),
        )
    return Text("Add a node or a quorum device, so that the remaining nodes keep quorum.")


def _advice_for_links(corosync: CorosyncConf | None) -> str:
    """Advise a second link for corosync, or more independent ones if it has several."""
    if corosync and corosync.has_several_links:
        return Text(
            "Separate corosync's links, so that they share no switch or firewall: all failed together."
        )
    return Text("Make sure that corosync has a second link, on an independent network.")


def _advice_for_fencing(draft: IncidentDraft) -> Iterator[str]:
    """Advise against the incident's failed fencing, fence race or fence loop."""
    if draft.failed_fence_targets:
        yield Text("Test the fence device of every node, and add a second fencing level.")
    if is_race(draft) and not draft.of(events.FenceDelayed):
        yield Text("Set priority-fencing-delay or pcmk_delay_base, so that one side wins the race.")
    if is_loop(draft):
        yield Text(
            "To end the fence loop, set wait_for_all in corosync.conf, or do not start the cluster at boot."
        )


def _advice_for_failure(failure: events.OperationFailed) -> str:
    """Give general advice for a failed operation, by its result."""
    values = {"task": failure.operation, "resource": failure.resource}
    result = failure.result.lower()
    if failure.is_timeout:
        return Text(
            "Find why the {task} of {resource} took so long. If that is normal, increase its timeout.",
            **values,
        )
    if failure.exit_reason:
        return Text("Correct the error that the agent reports.")
    if result.startswith("not installed"):
        return Text("Install what {resource} needs on every node that may run it.", **values)

    return Text("Look for the error in the service's own log, and repair {resource}.", **values)
