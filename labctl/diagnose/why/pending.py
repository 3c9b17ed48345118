"""Operations that have begun and not ended."""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator, Sequence

from labctl.base.text import Text, listed
from labctl.diagnose.checks.obstacles import BUSY, PlacementReason, unfinished_unfencing
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import DEFAULT_TIMEOUT
from labctl.pacemaker.cib.status import PENDING
from labctl.pacemaker.fencer import seconds
from labctl.pacemaker.status import Resource

TASKS = {
    "Starting": "start",
    "Stopping": "stop",
    "Promoting": "promote",
    "Demoting": "demote",
    "Migrating": "migrate_to",
}


def pending_operations(
    cluster: ExplainedCluster, resources: Iterable[Resource], *, is_live: bool
) -> Iterator[Suspect]:
    """Yield a suspect for each instance that is starting, stopping or otherwise changing its role.

    A suspect's id is the operation's name. is_live: the cluster is running, and not a saved CIB.
    """
    for resource in resources:
        if resource.role not in TASKS:
            continue
        for node in resource.nodes:
            if node not in cluster.view.lost:
                yield _pending_suspect(cluster, resource, node, is_live=is_live)


def awaited_unfencing(cluster: ExplainedCluster, nodes: Sequence[str]) -> PlacementReason | None:
    """Return the unfinished or failed unfencing for which a start on these nodes waits, if there is one."""
    devices = [name for name in cluster.parents if cluster.meta(name, "provides") == "unfencing"]
    return unfinished_unfencing(cluster.view, nodes, listed(devices))


def _unfinished_operation(cluster: ExplainedCluster, resource: Resource, node: str) -> tuple[str, str]:
    """Return the name of an instance's unfinished operation on a node, and its start as a Unix time.

    If the node's history has no such operation, the name follows from the role, and the time is "".
    """
    task = TASKS[resource.role]
    began = ""
    record = cluster.node_record(node)
    histories = record.resources if record else ()
    for history in histories:
        if history.id not in (primitive_of(resource.id), resource.id):
            continue
        for operation in history.operations:
            if operation.status == PENDING and operation.name not in ("monitor", "notify"):
                task, began = operation.name, operation.element.get("last-rc-change", "")
    return task, began


def _pending_suspect(cluster: ExplainedCluster, resource: Resource, node: str, *, is_live: bool) -> Suspect:
    """Describe an instance's unfinished operation on a node, with its start and its timeout.

    is_live: the cluster is running, so the time since the start is given instead of the start itself.
    """
    name = primitive_of(resource.id)
    task, began = _unfinished_operation(cluster, resource, node)
    options = cluster.configuration.operation(cluster.element_of(name), task, interval=0)
    timeout = seconds(options.get("timeout")) or DEFAULT_TIMEOUT
    operation = Text(
        "the {task} operation of {name} has not finished on {nodes}",
        task=task,
        name=name,
        nodes=cluster.short_name(node),
    )
    values = {"operation": operation, "timeout": timeout}
    # A saved CIB can contain any text there. Ten digits are enough until the year 2286.
    is_unix_time = began.isdecimal() and len(began) <= 10
    if not is_unix_time:
        text = Text("{operation}; its timeout is {timeout:g} s", **values)
    elif is_live:
        elapsed = max(0, time.time() - int(began))
        text = Text(
            "{operation}; it began {elapsed:.0f} s ago, and its timeout is {timeout:g} s",
            elapsed=elapsed,
            **values,
        )
    else:
        moment = time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(int(began)))
        text = Text(
            "{operation}; it began at {time}, and its timeout is {timeout:g} s", time=moment, **values
        )
    return Suspect(
        "busy", text, edits=(), resources=(name,), nodes=(node,), id=task, removal_command=BUSY.argv
    )
