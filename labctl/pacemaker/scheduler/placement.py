"""Where resources run, before and after a transition."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Mapping
from graphlib import CycleError, TopologicalSorter
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import PROMOTED
from labctl.pacemaker.status import ClusterView

# For each node, the id of each instance and whether it is promoted. Anonymous instances can share an id.
Instances = dict[str, list[tuple[str, bool]]]


class Placement:
    """The active instances of each primitive. Those on an unreachable node do not count."""

    def __init__(self, primitives: Mapping[str, Instances]) -> None:
        self._primitives = primitives

    @classmethod
    def of(cls, view: ClusterView) -> Placement:
        return cls(_active(view, view.lost))

    def nodes(self, resource: str, *, promoted: bool = False) -> tuple[str, ...]:
        """resource: a primitive, or one instance of a globally unique clone (NAME:NUMBER)."""
        whole = resource == primitive_of(resource)
        return tuple(
            node
            for node, instances in self._primitives.get(primitive_of(resource), {}).items()
            if any((whole or name == resource) and role >= promoted for name, role in instances)
        )

    def any_nodes(self, resources: Iterable[str], *, promoted: bool = False) -> tuple[str, ...]:
        """The nodes that run at least one of these."""
        nodes = (node for resource in resources for node in self.nodes(resource, promoted=promoted))
        return tuple(dict.fromkeys(nodes))

    def on(self, node: str) -> tuple[str, ...]:
        return tuple(name for name, nodes in self._primitives.items() if nodes.get(node))


def after(view: ClusterView, graph: ET.Element) -> Placement:
    """The placement once all actions of a transition graph have succeeded.

    The graph has only the actions that can run (Pacemaker, lib/pacemaker/pcmk_graph_producer.c). For one
    resource on one node their order is fixed: demote, stop, start, promote.
    """
    actions = carry_out(graph, lambda *_: True)
    # A lost remote node keeps its resources if its connection starts again.
    started = {action.get("operation_key", "").removesuffix("_start_0") for action in actions}
    primitives = _active(view, view.lost - started)
    for fencing in actions:
        is_unfencing = fencing.find("attributes[@CRM_meta_stonith_action='on']") is not None
        if fencing.get("operation") == "stonith" and not is_unfencing:
            for nodes in primitives.values():
                nodes.pop(fencing.get("on_node", ""), None)
    for operations in (("demote",), ("stop",), ("start", "migrate_from"), ("promote",)):
        for action in actions:
            primitive = action.find("primitive")
            if action.get("operation") in operations and primitive is not None:
                nodes = primitives.setdefault(primitive_of(primitive.get("id", "")), {})
                _apply(nodes.setdefault(action.get("on_node", ""), []), primitive, operations[0])
    return Placement(primitives)


def carry_out(graph: ET.Element, perform: Callable[[ET.Element, list[str]], bool]) -> list[ET.Element]:
    """Perform a graph's actions in order, and return those that have succeeded.

    perform: gets an action and the ids of those before it, and says whether it succeeds. An action waits
    forever after one that has not, or in a loop of the ordering.
    """
    actions, waiting = {}, TopologicalSorter[str]()
    for synapse in graph.iterfind("synapse"):
        for action in synapse.iterfind("action_set/*"):
            triggers = [trigger.get("id", "") for trigger in synapse.iterfind("inputs/trigger/*")]
            actions[action.get("id", "")] = action, triggers
            waiting.add(action.get("id", ""), *triggers)
    with contextlib.suppress(CycleError):  # it still hands out everything that the loop does not block
        waiting.prepare()
    executed = []
    while ready := [name for name in waiting.get_ready() if name in actions and perform(*actions[name])]:
        executed += [actions[name][0] for name in ready]
        waiting.done(*ready)
    return executed


def _apply(instances: list[tuple[str, bool]], primitive: ET.Element, operation: str) -> None:
    name = primitive.get("id", "")
    # An anonymous instance has a number in some places only.
    names = (name, primitive.get("long-id", ""), primitive_of(name))
    roles = (True, False) if operation == "demote" else (False, True)
    old = next(((alias, role) for alias in names for role in roles if (alias, role) in instances), None)
    if old:
        instances.remove(old)
    if operation in ("start", "promote") or (old and operation == "demote"):
        instances.append((old[0] if old else name, operation == "promote"))


def _active(view: ClusterView, lost: frozenset[str]) -> dict[str, Instances]:
    primitives: dict[str, Instances] = {}
    for resource in view.resources:
        for node in resource.nodes if resource.runs else ():
            if node not in lost:
                instances = primitives.setdefault(primitive_of(resource.id), {}).setdefault(node, [])
                instances.append((resource.id, resource.role in PROMOTED))
    return primitives
