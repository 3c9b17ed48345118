"""Why a resource does not run, or not on a node: from its configuration and its history.

The rules are those of Pacemaker's scheduler (Pacemaker Explained, "Resource Constraints", "Responding to
Resource Failure"). This is the quick estimate of the checks; labctl.diagnose.why asks the scheduler.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from labctl.base.host_names import short
from labctl.base.text import Joined, Text
from labctl.diagnose.checks.resource_state import find, is_held, names_of, where
from labctl.pacemaker.cib.elements import INFINITY
from labctl.pacemaker.cib.policy import ClusterPolicy
from labctl.pacemaker.status import ClusterNode, ClusterView, Resource

# An agent's answers that bar a resource from every node (Pacemaker Explained, "How OCF return codes are
# interpreted": fatal errors). Pacemaker 3 capitalises them.
FATAL = frozenset({"not configured"})
# Which reason's remedy is named first: what somebody did, before what went wrong by itself.
ORDER = (
    "quorum", "lost", "stop-all", "maintenance", "disabled", "ticket", "unmanaged", "ban", "blocked",
    "failed", "promotion", "standby", "node-maintenance", "health", "constraint", "opt-in", "with",
    "after", "apart", "room", "offline", "unfencing", "busy",
)  # fmt: skip


@dataclass(frozen=True)
class PlacementReason:
    """Why a resource does not run: on a node, or (node "") anywhere.

    code: stable, one of ORDER.  text: a clause.  argv: the command in a node that ends it, if there is one.
    """

    code: str
    text: str
    argv: tuple[str, ...] = ()
    node: str = ""


# Before a start, every node is asked whether it runs already: crm_mon(8) does not show that.
BUSY = PlacementReason(
    "busy",
    Text("the cluster is still running actions and may be about to start the resource"),
    ("crm_resource", "--wait"),
)


def anywhere(view: ClusterView, config: ClusterPolicy, resource: Resource) -> Iterator[PlacementReason]:
    """The reasons that keep a resource from running on any node."""
    yield from _by_cluster_state(view, resource)
    name = resource.id
    if is_held(view, resource):
        yield PlacementReason("lost", _lost(view, resource.nodes[0]))
        return
    cleanup = ("pcs", _kind(resource), "cleanup", name)
    if resource.blocked:
        yield PlacementReason("blocked", _blocked(view, name), cleanup)
    for failure in view.failures:
        if failure.resource == name and failure.status.lower() in FATAL:
            yield PlacementReason("failed", _failed(view, name, failure.node), cleanup)
            break
    wanted = [ticket for name in names_of(resource) for ticket in config.tickets.get(name, ())]
    for ticket in dict.fromkeys(wanted):
        if ticket not in view.tickets:
            yield PlacementReason(
                "ticket", Text("ticket {ticket} is not granted to this cluster", ticket=ticket)
            )
    yield from _by_others(view, config, resource)


def _by_others(view: ClusterView, config: ClusterPolicy, resource: Resource) -> Iterator[PlacementReason]:
    """Reasons from resources that this one depends on and that are stopped or not promoted."""
    for other, promoted in dict.fromkeys(_before(view, config, resource)):
        if not where(view, other):
            text = (
                Text("the resource must start after {other}, which is disabled", other=other)
                if _is_disabled(view, other)
                else Text("the resource must start after {other}, which is stopped", other=other)
            )
            yield PlacementReason("after", text)
        elif promoted and not where(view, other, promoted=True):
            yield PlacementReason(
                "after",
                Text(
                    "the resource must start after {other} is promoted, but {other} is not promoted on any"
                    " node",
                    other=other,
                ),
            )
    for tie in config.together:
        must_follow = tie.resource in names_of(resource) and tie.score >= INFINITY
        if not must_follow or tie.other in names_of(resource):
            continue
        if not where(view, tie.other):
            text = (
                Text("the resource is colocated with {other}, which is disabled", other=tie.other)
                if _is_disabled(view, tie.other)
                else Text("the resource is colocated with {other}, which is stopped", other=tie.other)
            )
            yield PlacementReason("with", text)
        elif not where(view, tie.other, promoted=tie.promoted):
            text = Text(
                "the resource is colocated with the promoted instance of {other}, but no instance is"
                " promoted",
                other=tie.other,
            )
            yield PlacementReason("with", text)


def _is_disabled(view: ClusterView, name: str) -> bool:
    resources = find(view, name)
    return bool(resources) and all(resource.disabled for resource in resources)


def _by_cluster_state(view: ClusterView, resource: Resource) -> Iterator[PlacementReason]:
    """Reasons from missing quorum and from an administrator's settings."""
    if not view.quorate and view.no_quorum in ("stop", "demote", "freeze", "suicide"):
        yield PlacementReason("quorum", Text("the cluster has no quorum, so it starts no resources"))
    if view.stops_all:
        argv = ("pcs", "property", "set", "stop-all-resources=false")
        yield PlacementReason("stop-all", Text("the cluster property stop-all-resources is true"), argv)
    if view.maintenance:
        argv = ("pcs", "property", "set", "maintenance-mode=false")
        yield PlacementReason(
            "maintenance", Text("the cluster is in maintenance mode, so it starts no resources"), argv
        )
    elif not resource.managed:
        argv = ("pcs", "resource", "manage", _outermost(resource))
        yield PlacementReason("unmanaged", Text("the resource is unmanaged"), argv)
    if resource.disabled:
        # pcs enables a group without its members (pcs/lib/cib/resource/common.py), and one may be disabled.
        whole = dict.fromkeys([*resource.parents, names_of(resource)[0]])
        yield PlacementReason(
            "disabled", Text("the resource is disabled"), ("pcs", _kind(resource), "enable", *whole)
        )


def _kind(resource: Resource) -> str:
    """The pcs command group for the resource: stonith or resource."""
    return "stonith" if resource.fences else "resource"


def _outermost(resource: Resource) -> str:
    """The id to pass to pcs: the enclosing clone or group, if any."""
    return (*resource.parents, resource.id)[0]


def _before(view: ClusterView, config: ClusterPolicy, resource: Resource) -> Iterator[tuple[str, bool]]:
    """The resources that must start first, by group order or constraint; True if they must be promoted."""
    for other in view.resources:
        if other.id == resource.id:
            break
        # A clone that is no group has one member.
        if resource.parents and other.parents == resource.parents:
            yield other.id, False
    yield from ((tie.other, tie.promoted) for tie in config.orders if tie.resource in names_of(resource))


def on_node(
    view: ClusterView, config: ClusterPolicy, resource: Resource, host: str
) -> Iterator[PlacementReason]:
    """The reasons that keep a resource from running on this node."""
    yield from _by_state(view, host)
    yield from _by_policy(view, config, resource, host)
    yield from _by_rule(config, names_of(resource), host)
    yield from by_utilization(view, config, resource, host)
    if any(count.bars and count.node == host and count.resource == resource.id for count in view.counts):
        argv = ("pcs", _kind(resource), "cleanup", resource.id)
        yield PlacementReason("failed", _failed(view, resource.id, host), argv, host)
    for tie in config.together:
        there = where(view, tie.other, promoted=tie.promoted)
        if tie.resource not in names_of(resource) or not there:
            continue
        if tie.score >= INFINITY and host not in there:
            values = {"other": tie.other, "nodes": ", ".join(map(short, there))}
            text = (
                Text("the resource is colocated with {other}, which is promoted on {nodes}", **values)
                if tie.promoted
                else Text("the resource is colocated with {other}, which is running on {nodes}", **values)
            )
            yield PlacementReason("with", text, node=host)
        elif tie.score <= -INFINITY and host in there:
            yield PlacementReason(
                "apart",
                Text(
                    "a colocation constraint keeps the resource off the node that runs {other}",
                    other=tie.other,
                ),
                node=host,
            )


def by_utilization(
    view: ClusterView, config: ClusterPolicy, resource: Resource, host: str
) -> Iterator[PlacementReason]:
    """Reasons from utilization attributes: the node's remaining capacity is too small."""
    there = [
        other.id for other in view.resources if other.runs and host in other.nodes and other.id != resource.id
    ]
    for name, needed in config.needs.get(resource.id, {}).items():
        free = config.room.get(host, {}).get(name, 0) - sum(
            config.needs.get(other, {}).get(name, 0) for other in there
        )
        if needed > free:
            values = {"name": name, "needed": needed, "free": max(0, free)}
            yield PlacementReason(
                "room",
                Text(
                    "utilization attribute {name}: the resource needs {needed}, but the node has only"
                    " {free} left",
                    **values,
                ),
                node=host,
            )


def _by_state(view: ClusterView, host: str) -> Iterator[PlacementReason]:
    """Reasons from the node's state: offline, unclean, standby or maintenance."""
    node = next((member for member in view.nodes if member.name == host), None)
    if node is None or not node.online or node.pending:
        yield PlacementReason("offline", Text("the node is offline or has not joined the cluster"), node=host)
    elif node.unclean:
        yield PlacementReason("offline", Text("the node is unclean and must be fenced first"), node=host)
    if node is not None and node.standby:
        yield PlacementReason("standby", Text("the node is in standby"), out_of_standby(node), host)
    if node is not None and node.maintenance and not view.maintenance:
        argv = ("pcs", "node", "unmaintenance", host)
        yield PlacementReason("node-maintenance", Text("the node is in maintenance mode"), argv, host)


def _by_policy(
    view: ClusterView, config: ClusterPolicy, resource: Resource, host: str
) -> Iterator[PlacementReason]:
    """Reasons from cluster properties: node health and symmetric-cluster."""
    health = next((node.health for node in view.nodes if node.name == host), "green")
    only_green = config.properties.get("node-health-strategy", "").lower() == "only-green"
    if health == "red" or (health == "yellow" and only_green):
        yield PlacementReason(
            "health", Text("the node's health attribute is {health}", health=health), node=host
        )
    if config.is_opt_in and not config.allows(names_of(resource), host):
        argv = ("pcs", "constraint", "location", _outermost(resource), "prefers", f"{host}=0")
        yield PlacementReason(
            "opt-in",
            Text("symmetric-cluster is false, and no location constraint allows the resource on this node"),
            argv,
            host,
        )


def out_of_standby(node: ClusterNode) -> tuple[str, ...]:
    """The command that takes a node out of standby."""
    return ("pcs", "resource", "cleanup") if node.failed_there else ("pcs", "node", "unstandby", node.name)


def _by_rule(config: ClusterPolicy, names: Sequence[str], host: str) -> Iterator[PlacementReason]:
    """Reasons from location constraints."""
    for rule in config.locations:
        if rule.resource not in names or rule.node != host or rule.score > -INFINITY:
            continue
        if rule.promoted or rule.conditional:  # it may run there
            continue
        if rule.by_command:
            argv = ("pcs", "resource", "clear", rule.resource)
            yield PlacementReason(
                "ban",
                Text("a constraint left by `pcs resource ban` or `move` bans the resource from this node"),
                argv,
                host,
            )
        else:
            argv = ("pcs", "constraint", "delete", rule.id)
            yield PlacementReason(
                "constraint",
                Text("location constraint {id} bans the resource from this node", id=rule.id),
                argv,
                host,
            )


def why_stopped(view: ClusterView, config: ClusterPolicy, resource: Resource) -> list[PlacementReason]:
    """Why a resource runs nowhere: the cluster-wide reasons if there are any, otherwise those per node."""
    if found := list(anywhere(view, config, resource)):
        return found
    nodes = [list(on_node(view, config, resource, node.name)) for node in view.nodes]
    able = [node.name for node, reasons in zip(view.nodes, nodes, strict=True) if not reasons]
    if waiting := unfencing(view, able):
        return [waiting]
    if view.busy and able:
        return [BUSY]
    return [reason for reasons in nodes for reason in reasons]


def unfencing(view: ClusterView, nodes: Sequence[str], devices: str = "") -> PlacementReason | None:
    """A start on these nodes waits for it. The scheduler assumes success, so only the history tells."""
    history = sorted(view.fencings, key=lambda event: (event.status == "pending", event.at))
    last = {event.target: event for event in history if event.action == "on"}
    waiting = [last[node] for node in nodes if node in last and last[node].status != "success"]
    if not waiting:
        return None
    names = ", ".join(short(event.target) for event in waiting)
    subject = Text("{nodes} with {devices}", nodes=names, devices=devices) if devices else names
    if waiting[0].status == "pending":
        text = Text("the unfencing of {subject} has not finished", subject=subject)
        return PlacementReason("unfencing", text, BUSY.argv)
    text = Text("the unfencing of {subject} has failed", subject=subject)
    failure = Joined(": ", filter(None, (text, waiting[0].reason)))
    return PlacementReason("unfencing", failure, ("pcs", "stonith", "history"))


def missing_instances(
    view: ClusterView, config: ClusterPolicy
) -> Iterator[tuple[Resource, list[PlacementReason]]]:
    """Running clones that are missing on some node because of a failure or a ban."""
    for resource in {
        instance.id: instance for instance in view.resources if instance.parents and not instance.runs
    }.values():
        there = where(view, resource.id)
        able = [node.name for node in view.nodes if node.name in view.healthy and node.name not in there]
        found = [reason for host in able for reason in on_node(view, config, resource, host)]
        wrong = [reason for reason in found if reason.code in ("ban", "failed")]
        if there and wrong:
            yield resource, wrong


def first(reasons: Iterable[PlacementReason]) -> PlacementReason | None:
    """The reason whose fix should be suggested first."""
    return min(reasons, key=lambda reason: (not reason.argv, ORDER.index(reason.code)), default=None)


def summarise(reasons: Sequence[PlacementReason]) -> str:
    """All reasons as one text, with identical reasons of several nodes merged."""
    nodes: dict[str, list[str]] = {}
    for reason in reasons:
        nodes.setdefault(reason.text, []).extend([short(reason.node)] if reason.node else [])
    parts = [
        Text("{nodes}: {reason}", nodes=", ".join(on), reason=text) if on else text
        for text, on in nodes.items()
    ]
    return Joined("; ", parts)


def _failed(view: ClusterView, name: str, host: str) -> str:
    failure = next(
        (failure for failure in view.failures if (failure.resource, failure.node) == (name, host)), None
    )
    if failure is None:
        return Text("the resource has reached its failure limit on this node")
    reason = failure.reason or failure.status
    return Text("the resource's {task} operation failed: {reason}", task=failure.task, reason=reason)


def _lost(view: ClusterView, host: str) -> str:
    """After a failure the cluster tries again at once, so a pending attempt says nothing."""
    ended = [event for event in view.fencings if event.target == host and event.status != "pending"]
    last = max(ended, key=lambda event: event.at, default=None)
    if last and last.status == "failed" and last.reason:
        values = {"node": short(host), "reason": last.reason}
        return Text(
            "the resource may still be running on {node}, which is unreachable and could not be fenced:"
            " {reason}",
            **values,
        )
    return Text(
        "the resource may still be running on {node}, which is unreachable and has not been fenced yet",
        node=short(host),
    )


def _blocked(view: ClusterView, name: str) -> str:
    failure = next((failure for failure in view.failures if failure.resource == name), None)
    if failure is None:
        return Text("the resource is blocked: the cluster cannot start or stop it")
    return Text(
        "the resource is blocked: its {task} operation failed on {node} ({reason}), so it may still be"
        " running there",
        task=failure.task,
        node=short(failure.node),
        reason=failure.reason or failure.status,
    )
