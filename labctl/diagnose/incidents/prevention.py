"""What would have prevented an incident, as far as that follows from its records."""

from __future__ import annotations

from collections.abc import Iterator

from labctl.base.text import Text
from labctl.diagnose.incidents.draft import IncidentDraft
from labctl.diagnose.incidents.sentences import is_timeout
from labctl.pacemaker.corosync_conf import CorosyncConf
from labctl.pacemaker.logs.records import LogRecord

BY_CAUSE = {
    "node-paused": Text(
        "A token timeout in corosync.conf that exceeds the pause, or reserved CPU and memory."
    ),
    "node-unseen": Text("Starting the cluster on all nodes together, or wait_for_all in corosync.conf."),
    "daemon-crashed": Text(
        "Finding why the daemon ended: look for a core dump, and for a lack of memory or CPU."
    ),
    "unfencing-failed": Text("A device with provides=unfencing that works on every node."),
}


def is_race(draft: IncidentDraft) -> bool:
    """Whether two nodes have decided to fence each other before either was fenced."""
    end = min((record.at for record in draft.of("fenced")), default=draft.last)
    pairs = {
        (own.host, own.about) for own in draft.of("to-fence") if own.task != "is unclean" and own.at <= end
    }
    return any(host != node and (node, host) in pairs for host, node in pairs)


def is_loop(draft: IncidentDraft) -> bool:
    """Whether a node has come back from its fencing, and fenced the node that it could not see."""
    fenced = [(record.at, record.about) for record in draft.of("fenced")]
    unseen = (record for record in draft.of("to-fence") if "not been seen" in record.reason)
    return any(at < record.at and node == record.host for record in unseen for at, node in fenced)


def prevention(draft: IncidentDraft, code: str, corosync: CorosyncConf | None) -> Iterator[str]:
    """code: of its cause. For a fault outside the cluster, such as a power loss, there may be nothing."""
    for failure in draft.of("failed"):
        yield from _of_failure(failure, has_fenced=bool(draft.of("to-fence", "fenced")))
    if code in BY_CAUSE:
        yield BY_CAUSE[code]
    links = max((len(node.addresses) for node in corosync.nodelist), default=0) if corosync else 0
    if code in ("split", "isolated"):
        yield (
            Text("Corosync links that share no switch or firewall: all of them failed together.")
            if links > 1
            else Text("A second corosync link on an independent network, unless there is one.")
        )
    if draft.of("quorum-lost") and code not in ("split", "isolated", "node-paused", "quorum-lost"):
        yield Text("More votes, e.g. from a quorum device, so that the remaining nodes keep quorum.")
    if draft.of("not-fenced", "gave-up"):
        yield Text("A tested fence device for every node, and a second fencing level.")
    if is_race(draft) and not draft.of("fence-delayed"):
        yield Text(
            "A quorum device, priority-fencing-delay or pcmk_delay_base, so that one side wins the race."
        )
    if is_loop(draft):
        yield Text(
            "wait_for_all in corosync.conf, or not starting the cluster at boot, to end the fence loop."
        )


def _of_failure(failure: LogRecord, *, has_fenced: bool) -> Iterator[str]:
    values, result = {"task": failure.task, "resource": failure.about}, failure.reason.lower()
    if is_timeout(failure):
        yield Text("A longer timeout for the {task} of {resource}, if it was only slow.", **values)
    elif result.startswith("not installed"):
        yield Text("Installing what {resource} needs on every node that may run it.", **values)
    elif result.startswith(("not configured", "invalid parameter")):
        yield Text("Testing the parameters of {resource} with `crm_resource --validate`.", **values)
    elif failure.task == "start":
        yield Text("Testing the start of {resource} on every node that may run it.", **values)
    elif failure.task == "monitor":
        yield Text("Repairing {resource} itself: its own log should say why it failed.", **values)
    if failure.task == "stop" and has_fenced:
        yield Text(
            "A stop of {resource} that always succeeds. With on-fail=block, a failed stop blocks the"
            " resource instead of fencing its node.",
            **values,
        )
