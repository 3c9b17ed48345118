"""Queries about resource state: where resources run, and which are stopped, unmanaged or unpromoted."""

from __future__ import annotations

from labctl.pacemaker.cib.elements import PROMOTED, UNPROMOTED
from labctl.pacemaker.cib.policy import ClusterPolicy
from labctl.pacemaker.status import CHANGING, ClusterView, Resource


def names_of(resource: Resource) -> tuple[str, ...]:
    """Return the ids by which a constraint can refer to a resource: its own, its group's and its clone's."""
    return (resource.id.partition(":")[0], *resource.parents)


def find_instances(view: ClusterView, name: str) -> list[Resource]:
    """The primitives that go by a name: one resource, a clone's instances, a group's members."""
    return [resource for resource in view.resources if name in names_of(resource) or name == resource.id]


def is_starting(resource: Resource) -> bool:
    """Whether the resource's start has begun and not ended. Pacemaker already counts it as active then."""
    return resource.role == "Starting"


def is_up(resource: Resource) -> bool:
    return resource.runs and not is_starting(resource)


def active_nodes_of(view: ClusterView, name: str) -> tuple[str, ...]:
    """The nodes on which a resource is known to run, excluding unreachable nodes."""
    active = [instance for instance in find_instances(view, name) if instance.runs]
    nodes = [node for instance in active for node in instance.nodes if node not in view.lost]
    return tuple(dict.fromkeys(nodes))


def is_held(view: ClusterView, resource: Resource) -> bool:
    """Whether the resource last ran on an unreachable node, and so cannot start before that is fenced."""
    return resource.runs and bool(resource.nodes) and view.lost.issuperset(resource.nodes)


def stopped_resources_in(view: ClusterView) -> list[Resource]:
    """The resources that run on no node, excluding fence devices, which have their own check."""
    resource_by_id = {resource.id: resource for resource in view.resources if not resource.fences}
    # A resource that is only listed on unreachable nodes (is_held) does not count as running.
    running_ids = {
        resource.id for resource in view.resources if resource.runs and not is_held(view, resource)
    }
    return [resource for name, resource in resource_by_id.items() if name not in running_ids]


def changing_resources(view: ClusterView) -> list[Resource]:
    """List the services that are down until an action ends, such as their start or their promotion.

    A service is up if another of its instances has the role, and during a live migration.
    """
    wanted = [item for item in view.resources if not (item.fences or item.disabled or is_held(view, item))]
    up_ids = {item.id for item in wanted if item.is_settled or item.role == "Migrating"}
    promoted_ids = {item.id for item in wanted if item.role in PROMOTED}

    def is_down(resource: Resource) -> bool:
        if resource.role in ("Promoting", "Demoting"):
            return resource.id not in promoted_ids and resource.target not in UNPROMOTED
        return resource.role in ("Starting", "Stopping") and resource.id not in up_ids

    return list({resource.id: resource for resource in wanted if is_down(resource)}.values())


def resources_in_action(view: ClusterView) -> list[Resource]:
    """List the instances with an unfinished action. The controller begins no new transition until it ends."""
    return [item for item in view.resources if item.role in CHANGING and not is_held(view, item)]


def unmanaged_resources(view: ClusterView) -> list[Resource]:
    """Running resources that are explicitly unmanaged, rather than blocked or in maintenance mode."""
    in_maintenance = {node.name for node in view.nodes if node.maintenance or view.maintenance}
    running_by_id = {  # the instances of a clone share their id, and are listed once
        resource.id: resource
        for resource in view.resources
        if resource.runs and in_maintenance.isdisjoint(resource.nodes)
    }
    return [resource for resource in running_by_id.values() if not (resource.managed or resource.blocked)]


def unpromoted_clones(view: ClusterView, config: ClusterPolicy) -> list[Resource]:
    """Return the running promotable clones that should have a promoted instance, but have none.

    A clone need not have one if its target role is unpromoted, or if its promotion depends on a ticket.
    """
    unpromoted_by_id = {
        resource.id: resource
        for resource in view.resources
        if resource.role in UNPROMOTED and resource.target not in UNPROMOTED
    }
    # A promoted instance on a lost node counts, too, because no other is promoted until that node is fenced.
    promoted_ids = {
        resource.id for resource in view.resources if resource.role in (*PROMOTED, "Promoting", "Demoting")
    }
    promoted_only_with_ticket = config.to_promote  # from the ticket constraints
    return [
        resource
        for name, resource in unpromoted_by_id.items()
        if name not in promoted_ids and promoted_only_with_ticket.isdisjoint(names_of(resource))
    ]
