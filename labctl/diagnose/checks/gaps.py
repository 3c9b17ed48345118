"""Finds the resources that do not run where, or in the role in which, they should."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from labctl.diagnose.checks.resource_state import (
    active_nodes_of,
    names_of,
    stopped_resources_in,
    unpromoted_clones,
)
from labctl.pacemaker.cib.elements import INFINITY
from labctl.pacemaker.cib.policy import ClusterPolicy
from labctl.pacemaker.status import ClusterView, Resource


@dataclass(frozen=True)
class PlacementGap:
    """Primitives of one top-level resource that are stopped, lack an instance, or are not promoted.

    nodes: those on which the instance is missing.
    """

    kind: Literal["stopped", "missing", "unpromoted"]
    resources: tuple[Resource, ...]
    nodes: tuple[str, ...] = ()

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(resource.id for resource in self.resources)

    @property
    def key(self) -> str:
        return " ".join([self.kind, *self.names])


def placement_gaps(view: ClusterView, config: ClusterPolicy) -> list[PlacementGap]:
    """List the resources that are stopped, lack an instance, or are not promoted.

    A resource does not count as stopped if it is disabled, or if its site lacks a ticket that it needs.
    """
    stopped_by_top_resource: dict[str, list[Resource]] = {}
    for resource in stopped_resources_in(view):
        if not resource.disabled and _has_tickets(view, config, resource):
            stopped_by_top_resource.setdefault(resource.top, []).append(resource)
    return [
        *(PlacementGap("stopped", tuple(resources)) for resources in stopped_by_top_resource.values()),
        *_missing_instances(view, config),
        *(PlacementGap("unpromoted", (resource,)) for resource in unpromoted_clones(view, config)),
    ]


def _has_tickets(view: ClusterView, config: ClusterPolicy, resource: Resource) -> bool:
    needed = [ticket for name in names_of(resource) for ticket in config.tickets.get(name, ())]
    return view.tickets.issuperset(needed)


def _missing_instances(view: ClusterView, config: ClusterPolicy) -> Iterator[PlacementGap]:
    """Yield the running clones that a failure or a leftover ban keeps off a healthy node.

    Only a fail count and a constraint from `pcs resource ban` count. If an instance is absent for any other
    reason, the clone is probably not meant to run on that node.
    """
    # Only a resource with parents (a clone, group or bundle) can be a clone's instance.
    stopped_instances = {
        instance.id: instance for instance in view.resources if instance.parents and not instance.runs
    }
    for resource in stopped_instances.values():
        running_nodes = active_nodes_of(view, resource.id)
        if not running_nodes:
            continue
        # A fail count bars a resource from a node once it reaches the migration threshold.
        barred_nodes = {
            count.node for count in view.fail_counts if count.resource == resource.id and count.bars
        }
        for rule in config.locations:
            is_ban = rule.by_command and rule.score <= -INFINITY and not (rule.promoted or rule.conditional)
            if is_ban and rule.resource in names_of(resource):
                barred_nodes.add(rule.node)
        if nodes_without_instance := sorted((barred_nodes & view.healthy).difference(running_nodes)):
            yield PlacementGap("missing", (resource,), tuple(nodes_without_instance))
