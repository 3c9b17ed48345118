"""A resource that has failed on a node. Pacemaker counts it as active there until it has been stopped."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from labctl.base.text import Joined, Text
from labctl.diagnose.checks.resource_state import find_instances, is_up
from labctl.diagnose.why.answer import AnswerLine, merge_by_nodes, reason_line
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.inquiry import Inquiry
from labctl.diagnose.why.suspects_history import failed_results
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.scheduler.decision import Change
from labctl.pacemaker.status import Resource

MAX_FAILURES = 3
MISCONFIGURED = ("not configured", "invalid parameter")  # OCF_ERR_CONFIGURED and OCF_ERR_ARGS


def failed_nodes(
    cluster: ExplainedCluster, parts: Sequence[Resource], active: Sequence[str]
) -> tuple[str, ...]:
    """Select the nodes on which a part of a resource has failed, and no other part runs.

    parts: the resource's entries in the status.  active: the nodes on which Pacemaker counts it as active.
    """
    failed: set[str] = set()
    running: set[str] = set()
    for part in parts:
        failed_on: set[str] = set()
        if part.failed:
            # A part that is active on several nodes may have failed on only some of them. If the history
            # does not say on which, all of them count.
            primitive = primitive_of(part.id)
            with_failed_operation = {node for node in part.nodes if failed_results(cluster, primitive, node)}
            failed_on = with_failed_operation or set(part.nodes)
        failed.update(failed_on)
        if is_up(part):
            running.update(set(part.nodes) - failed_on)
    return tuple(node for node in active if node in failed - running)


def failure_lines(
    inquiry: Inquiry, parts: Sequence[Resource], nodes: Sequence[str], earlier: Sequence[AnswerLine]
) -> list[AnswerLine]:
    """Say how a resource has failed on these nodes, and whether its parameters are at fault.

    parts: the resource's entries in the status.  earlier: the answer so far, whose failures are not repeated.
    """
    if not nodes:
        return []
    primitives = sorted({primitive_of(part.id) for part in parts if part.failed})
    failures = [suspect for suspect in inquiry.suspects.of(primitives) if suspect.code == "failed"]
    failures = [failure for failure in failures if failure.nodes[0] in nodes]
    lines = []
    for failure in merge_by_nodes(failures)[:MAX_FAILURES]:
        is_already_said = any(failure.text in line.text for line in earlier)
        if not is_already_said:
            lines.append(reason_line(failure.text))
    for primitive in primitives:
        results = [result for node in nodes for result in failed_results(inquiry.cluster, primitive, node)]
        if any(map(is_misconfigured, results)):
            lines.append(AnswerLine(parameter_advice(primitive)))
    return lines


def is_misconfigured(result: str) -> bool:
    """Whether the result of an operation, in Pacemaker's words, blames the resource's parameters."""
    return result.lower().startswith(MISCONFIGURED)


def parameter_advice(resource: str) -> str:
    """Give the advice for a resource whose agent has rejected its parameters."""
    return Text(
        "Correct the parameters of {resource}, and test them with `crm_resource --validate`.",
        resource=resource,
    )


def recovery_line(inquiry: Inquiry, primitives: Collection[str]) -> AnswerLine | None:
    """Say why the scheduler restarts one of these primitives on its node, or else why it recovers one.

    The result is None if the scheduler does neither.
    """
    cluster = inquiry.cluster
    changes = [change for change in inquiry.changes if change.subject in primitives]
    for change in changes:
        name = change.subject
        stays_on_its_node = not set(cluster.current_placement.nodes(name)).isdisjoint(
            cluster.scheduled_placement.nodes(name)
        )
        if change.action in ("restart", "recover") and stays_on_its_node:
            why = (
                _recovered_failures(inquiry, change)
                or change.reason
                or Text("it has failed, or its node has")
            )
            return AnswerLine(
                Text("The scheduler decides to restart {name}: {reason}.", name=name, reason=why)
            )
    # No primitive restarts on its node, but one may be recovered on another node.
    for change in changes:
        if failures := _recovered_failures(inquiry, change):
            return AnswerLine(Text("It has to be recovered: {reason}.", reason=failures))
    return None


def _recovered_failures(inquiry: Inquiry, change: Change) -> str:
    """Describe the failures from which the scheduler recovers a resource; "" if the change is no recovery.

    Older failures are left out: only the nodes on which the status shows the resource as failed count.
    """
    if change.action != "recover":
        return ""
    instances = find_instances(inquiry.cluster.view, change.subject)
    nodes = {node for instance in instances if instance.failed for node in instance.nodes}
    failures = [suspect for suspect in inquiry.suspects.of([change.subject]) if suspect.code == "failed"]
    return Joined("; ", [failure.text for failure in failures if nodes.intersection(failure.nodes)])
