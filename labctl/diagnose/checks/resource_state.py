"""Queries about resource state: where resources run, and which are stopped, unmanaged or unpromoted."""

from __future__ import annotations

from labctl.pacemaker.cib.elements import PROMOTED, UNPROMOTED
from labctl.pacemaker.cib.policy import ClusterPolicy
from labctl.pacemaker.status import ClusterView, Resource


def names_of(resource: Resource) -> tuple[str, ...]:
    """Return the ids by which a constraint can refer to a resource: its own, its group's and its clone's."""
    return (resource.id.partition(":")[0], *resource.parents)


def find(view: ClusterView, name: str) -> list[Resource]:
    """The primitives that go by a name: one resource, a clone's instances, a group's members."""
    return [resource for resource in view.resources if name in names_of(resource) or name == resource.id]


def is_starting(resource: Resource) -> bool:
    """Whether the resource's start has begun and not ended. Pacemaker already counts it as active then."""
    return resource.role == "Starting"


def is_up(resource: Resource) -> bool:
    return resource.runs and not is_starting(resource)


def where(view: ClusterView, name: str, *, promoted: bool = False) -> tuple[str, ...]:
    """The nodes on which a resource is known to run, excluding unreachable nodes.

    promoted: count only promoted instances.
    """
    active = [
        instance
        for instance in find(view, name)
        if instance.runs and (instance.role in PROMOTED or not promoted)
    ]
    return tuple(
        dict.fromkeys(node for instance in active for node in instance.nodes if node not in view.lost)
    )


def is_held(view: ClusterView, resource: Resource) -> bool:
    """Whether the resource last ran on an unreachable node, and so cannot start before that is fenced."""
    return resource.runs and bool(resource.nodes) and view.lost.issuperset(resource.nodes)


def stopped(view: ClusterView) -> list[Resource]:
    """The resources that run on no node, excluding fence devices, which have their own check."""
    found = {resource.id: resource for resource in view.resources if not resource.fences}
    running = {resource.id for resource in view.resources if resource.runs and not is_held(view, resource)}
    return [resource for name, resource in found.items() if name not in running]


def unmanaged(view: ClusterView) -> list[Resource]:
    """Running resources that are explicitly unmanaged, rather than blocked or in maintenance mode."""
    in_maintenance = {node.name for node in view.nodes if node.maintenance or view.maintenance}
    found = {
        resource.id: resource
        for resource in view.resources
        if resource.runs and in_maintenance.isdisjoint(resource.nodes)
    }
    return [resource for resource in found.values() if not (resource.managed or resource.blocked)]


def unpromoted(view: ClusterView, config: ClusterPolicy) -> list[Resource]:
    """Running promotable clones without a promoted instance, unless the configuration asks for that."""
    found = {
        resource.id: resource
        for resource in view.resources
        if resource.role in UNPROMOTED and resource.target not in UNPROMOTED
    }
    # An instance on a lost node counts, too, because no other is promoted until that node is fenced.
    promoted = {
        resource.id for resource in view.resources if resource.role in (*PROMOTED, "Promoting", "Demoting")
    }
    return [
        resource
        for name, resource in found.items()
        if name not in promoted and config.to_promote.isdisjoint(names_of(resource))
    ]
