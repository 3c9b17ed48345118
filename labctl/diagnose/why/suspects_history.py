"""Suspects in the operation history: failures, unfinished operations and shutdown locks.

Pacemaker Explained, "Handling Resource Failure" and "How OCF return codes are interpreted".
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from labctl.base.text import Joined, Text
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.suspect import Edit, Suspect
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.configuration import CibPair
from labctl.pacemaker.cib.elements import INFINITY, is_true, score, score_text
from labctl.pacemaker.cib.status import PENDING, OperationRecord, ResourceRecord

FAILURE_ATTRIBUTE = re.compile(r"(fail-count|last-failure)-([^#:]+)")
# Pacemaker's own words for rc-code and op-status (include/crm/common/results.h).
RESULTS = {
    "1": "error", "2": "invalid parameter", "3": "unimplemented feature", "4": "insufficient privileges",
    "5": "not installed", "6": "not configured", "7": "not running", "8": "promoted",
    "9": "promoted (failed)",
}  # fmt: skip
STATUSES = {"2": "timed out", "3": "not supported", "7": "not installed"}
HARD = ("invalid parameter", "insufficient privileges", "not installed", "not supported")
FATAL = "not configured"


def of_history(cluster: ExplainedCluster, node: str) -> Iterator[Suspect]:
    """Yield the suspects in a node's history: failures, pending operations and shutdown locks.

    A suspect is a possible reason why a resource does not run. Its edits would remove it from the CIB.
    """
    record = cluster.node_record(node)
    if record is None:
        return
    histories: dict[str, list[ResourceRecord]] = {}
    for instance in record.resources:
        histories.setdefault(primitive_of(instance.id), []).append(instance)
    failure_attributes = _failure_attributes(cluster, node)
    fence_devices = {primitive_of(resource.id) for resource in cluster.view.resources if resource.fences}
    # A resource can have a fail count without a history, and the other way round.
    for name in dict.fromkeys([*histories, *failure_attributes]):
        history = histories.get(name, [])
        attributes = failure_attributes.get(name, [])
        operations = [operation for instance in history for operation in instance.operations]
        failed = sorted(
            (operation for operation in operations if operation.has_failed),
            key=lambda operation: operation.call,
        )
        fail_count = sum(score(pair.value) for pair in attributes if pair.name.startswith("fail-count"))
        if failed or fail_count:
            text, keeps_off_node = _describe_failure(cluster, name, node, failed, fail_count)
            cleanup = ("pcs", "stonith" if name in fence_devices else "resource", "cleanup", name)
            edits = _removal_edits([*history, *attributes])  # as that cleanup would do
            yield Suspect(
                "failed",
                text,
                edits,
                resources=(name,),
                nodes=(node,),
                removal_command=cleanup,
                keeps_off_nodes=keeps_off_node,
            )
        yield from _of_pending_operations(cluster, name, node, operations)
        yield from _of_shutdown_lock(cluster, name, node, history)


def _of_pending_operations(
    cluster: ExplainedCluster, name: str, node: str, operations: Sequence[OperationRecord]
) -> Iterator[Suspect]:
    """Yield a suspect if any of these operations of the resource `name` has not finished."""
    if pending := [operation for operation in operations if operation.status == PENDING]:
        text = Text(
            "the {task} operation of {name} has not finished on {nodes}",
            task=pending[0].task,
            name=name,
            nodes=cluster.short_name(node),
        )
        wait = ("crm_resource", "--wait")
        yield Suspect(
            "busy", text, _removal_edits(pending), resources=(name,), nodes=(node,), removal_command=wait
        )


def _of_shutdown_lock(
    cluster: ExplainedCluster, name: str, node: str, history: Sequence[ResourceRecord]
) -> Iterator[Suspect]:
    """Yield a suspect if the resource `name` is locked to a node that was shut down."""
    locks = [instance for instance in history if instance.is_locked]
    if locks and is_true(cluster.properties.get("shutdown-lock")):
        text = Text(
            "{name} is locked to {nodes}, which was shut down (shutdown-lock=true)",
            name=name,
            nodes=cluster.short_name(node),
        )
        refresh = ("pcs", "resource", "refresh", name, f"node={node}")
        yield Suspect(
            "locked",
            text,
            _removal_edits(locks),
            resources=(name,),
            id="shutdown-lock",
            removal_command=refresh,
        )


def _failure_attributes(cluster: ExplainedCluster, node: str) -> dict[str, list[CibPair]]:
    """Return a node's attributes fail-count-* and last-failure-*, by the primitive that they are about."""
    by_primitive: dict[str, list[CibPair]] = {}
    for pair in cluster.attribute_pairs(node):
        if match := FAILURE_ATTRIBUTE.match(pair.name):
            primitive = match[2]
            by_primitive.setdefault(primitive, []).append(pair)
    return by_primitive


def _removal_edits(records: Sequence[ResourceRecord | OperationRecord | CibPair]) -> tuple[Edit, ...]:
    return tuple(Edit(record.element) for record in records)


def _result_text(operation: OperationRecord) -> str:
    """Return the result of a failed operation in Pacemaker's words, e.g. "timed out"."""
    return STATUSES.get(operation.status) or RESULTS.get(operation.code, "error")


def failed_results(cluster: ExplainedCluster, name: str, node: str) -> list[str]:
    """List the results of a primitive's failed operations on a node, in Pacemaker's words."""
    record = cluster.node_record(node)
    if record is None:
        return []
    results = []
    for instance in record.resources:
        if primitive_of(instance.id) == name:
            results += [_result_text(operation) for operation in instance.operations if operation.has_failed]
    return results


def _describe_failure(
    cluster: ExplainedCluster, name: str, node: str, failed: Sequence[OperationRecord], fail_count: int
) -> tuple[str, bool]:
    """Describe a resource's last failure on a node, and any lasting consequence of it.

    Returns the text, and whether there is such a consequence, which keeps the resource off the node.
    failed: the resource's failed operations there, oldest first.  fail_count: its fail count there.
    """
    values = {"name": name, "nodes": cluster.short_name(node)}
    failure = Text("{name} failed on {nodes}", **values)
    consequence = ""
    if failed:
        last = failed[-1]
        reason = ": ".join(filter(None, (_result_text(last), last.element.get("exit-reason"))))
        failure = Text(
            "the {task} operation of {name} failed on {nodes} ({reason})",
            task=last.task,
            reason=reason,
            **values,
        )
        consequence = _lasting_consequence(cluster, name, last, fail_count)
    threshold = cluster.numeric_meta(name, "migration-threshold", default=INFINITY)
    if not consequence and 0 < threshold <= fail_count:
        consequence = Text(
            "its fail count {count} has reached migration-threshold={threshold}",
            count=score_text(fail_count),
            threshold=score_text(threshold),
        )
    return Joined("; ", filter(None, (failure, consequence))), bool(consequence)


def _lasting_consequence(
    cluster: ExplainedCluster, name: str, operation: OperationRecord, fail_count: int
) -> str:
    """Say why Pacemaker does not simply restart a resource after this failed operation; "" if it does.

    fail_count: the resource's fail count on the node.
    """
    task = operation.task
    result = _result_text(operation)
    element = cluster.element_of(name)
    policy = cluster.configuration.operation(element, operation.name, operation.interval).get("on-fail")
    if policy == "ignore":
        return ""
    if result == FATAL:
        return Text("this error keeps the resource off all nodes")
    if policy in ("stop", "block", "standby", "fence"):
        return Text("the operation has on-fail={policy}", policy=policy)
    if delay := cluster.configuration.parameters(element).get("reconnect_interval"):
        return Text("the cluster waits before it reconnects (reconnect_interval={delay})", delay=delay)
    if task == "stop":
        return Text("the resource may still be active there")
    if result in HARD:
        return Text("this error keeps the resource off the node")
    if task == "start" and fail_count >= INFINITY:
        return Text("a failed start is not repeated on the same node (start-failure-is-fatal)")
    return ""
