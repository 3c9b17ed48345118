"""Checks of the quorum device host, which is not a cluster member."""

from __future__ import annotations

from labctl.base.text import Text
from labctl.diagnose.checks.causes import QUORUM_DEVICE, of_machines, of_unit
from labctl.diagnose.checks.result import CheckProblem, CheckResult, Fix, in_node, judged, skipped
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.facts import Facts, NodeFacts

PORT = 5403  # corosync-qnetd(8)


def check_qnetd(lab: LabSpec, facts: Facts, host: NodeSpec) -> CheckResult:
    """qnetd.answers: the corosync-qnetd on `host` answers every member that is running."""
    check = "qnetd.answers"
    address = str(host.address(lab.cluster.links[0]))
    error_by_member = {  # the error is empty if the member could connect
        node.name: member_facts.qnetd[address]
        for node in lab.members
        if isinstance(member_facts := facts.get(node.name), NodeFacts) and address in member_facts.qnetd
    }
    if not error_by_member:
        return skipped(
            check, host.name, Text("No cluster node is running, so the quorum server cannot be tested.")
        )
    members_by_error: dict[str, list[str]] = {}
    for member, error in error_by_member.items():
        if error:
            members_by_error.setdefault(error, []).append(member)
    values = {"host": host.name, "port": PORT}
    problems = [
        CheckProblem(
            Text(
                "{nodes} cannot connect to corosync-qnetd on {host}, TCP port {port}: {reason}",
                **values,
                nodes=", ".join(nodes),
                reason=reason,
            ),
            breaks=QUORUM_DEVICE,
            # Either end may be unreachable, or the daemon may be down.
            explained_by=of_machines([host.name, *nodes], "reach") | of_unit(host.name, "corosync-qnetd"),
        )
        for reason, nodes in members_by_error.items()
    ]
    host_facts = facts.get(host.name)
    daemon = host_facts.unit("corosync-qnetd") if isinstance(host_facts, NodeFacts) else None
    hint: str | Fix = "labctl up"
    # If the daemon runs, a packet filter is the likely cause.
    if daemon and daemon.active == "active":
        hint = in_node(host.name, "nft", "list", "ruleset")
    good = Text(
        "{count} cluster nodes can connect to corosync-qnetd on TCP port {port}.",
        count=len(error_by_member),
        port=PORT,
    )
    return judged(check, host.name, problems, good=good, hint=hint)
