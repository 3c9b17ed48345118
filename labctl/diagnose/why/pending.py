"""Operations that have begun and not ended."""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator, Sequence

from labctl.base.text import Text, listed
from labctl.diagnose.checks.obstacles import BUSY, PlacementReason, unfencing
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
    """One for each instance that is changing its role. Its id is the operation's name."""
    for resource in resources:
        for node in resource.nodes if resource.role in TASKS else ():
            if node not in cluster.view.lost:
                yield _pending(cluster, resource, node, is_live=is_live)


def awaited_unfencing(cluster: ExplainedCluster, nodes: Sequence[str]) -> PlacementReason | None:
    """Return the unfinished or failed unfencing for which a start on these nodes waits, if there is one."""
    devices = [name for name in cluster.parents if cluster.meta(name, "provides") == "unfencing"]
    return unfencing(cluster.view, nodes, listed(devices))


def _pending(cluster: ExplainedCluster, resource: Resource, node: str, *, is_live: bool) -> Suspect:
    name, task, began = primitive_of(resource.id), TASKS[resource.role], ""
    record = cluster.node_record(node)
    for history in record.resources if record else ():
        for operation in history.operations if history.id in (name, resource.id) else ():
            if operation.status == PENDING and operation.name not in ("monitor", "notify"):
                task, began = operation.name, operation.element.get("last-rc-change", "")
    options = cluster.configuration.operation(cluster.element_of(name), task, 0)
    timeout = seconds(options.get("timeout")) or DEFAULT_TIMEOUT
    text = Text(
        "the {task} operation of {name} has not finished on {nodes}",
        task=task,
        name=name,
        nodes=cluster.short(node),
    )
    values = {"operation": text, "timeout": timeout}
    if not began.isdecimal() or len(began) > len(str(2**32)):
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
    return Suspect("busy", text, (), (name,), (node,), id=task, argv=BUSY.argv)
