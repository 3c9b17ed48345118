"""How resources depend on each other: constraints, sets, groups, and the resources behind remote nodes."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from itertools import pairwise

from labctl.base.text import Text
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.pacemaker.cib import constraints
from labctl.pacemaker.cib.configuration import META
from labctl.pacemaker.cib.constraints import ResourceLink


def describe_link(link: ResourceLink, name: str, other: str) -> Text:
    """Describe a link as a clause such as "web is colocated with vip".

    name: the dependent. other: its primary.
    """
    values = {"name": name, "other": other, "id": link.id}
    if link.kind == "group":
        return Text("{name} comes after {other} in the group {id}", **values)
    if link.kind == "container":
        return Text("{name} runs inside {other}", name=name, other=other)
    if link.kind == "node":
        return Text("{name} could run on the node {id}, which the resource {other} provides", **values)
    if link.affects_only_promotion:  # only the dependent's promotion depends on the primary
        values["name"] = Text("the promoted instance of {name}", name=name)
    if link.needs_promoted_primary:  # the primary must be promoted
        values["other"] = Text("the promoted instance of {name}", name=other)
    if link.kind == "after":
        if link.is_about_start:
            return Text("{name} must start after {other} (constraint {id})", **values)
        return Text("an action of {name} must wait for one of {other} (constraint {id})", **values)
    if link.score < 0:
        return Text("{name} is kept apart from {other} (constraint {id})", **values)
    return Text("{name} is colocated with {other} (constraint {id})", **values)


@dataclass(frozen=True)
class DependencyStep:
    """One link on the way from a resource to a cause.

    source: the primitive at which the step begins. forward: the step leads from the dependent to its primary,
    and not the other way.
    """

    link: ResourceLink
    dependent: str
    primary: str
    source: str
    forward: bool = True

    @property
    def target(self) -> str:
        """The resource to which the step leads."""
        return self.primary if self.forward else self.dependent


def is_colocation(step: DependencyStep) -> bool:
    """Whether a link draws two resources to the same node, as a colocation or a group does."""
    link = step.link
    draws_together = link.kind in ("with", "group", "container") and link.score > 0
    # With node-attribute, any node that has the same value of that attribute satisfies the colocation.
    allows_other_nodes = link.element is not None and "node-attribute" in link.element.attrib
    # A link with `affects_only_promotion` concerns the promoted role, and not where the instances run.
    return draws_together and not allows_other_nodes and not link.affects_only_promotion


class DependencyGraph:
    """All links of a cluster, by the names at their ends."""

    def __init__(self, cluster: ExplainedCluster) -> None:
        self._cluster = cluster
        self.all = [*_implicit_links(cluster), *constraints.links(cluster.configuration)]
        self._by_dependent: dict[str, list[ResourceLink]] = {}
        self._by_primary: dict[str, list[ResourceLink]] = {}
        for link in self.all:
            for name in link.dependents:
                self._by_dependent.setdefault(name, []).append(link)
            for name in link.primaries:
                self._by_primary.setdefault(name, []).append(link)

    def primaries(self, primitive: str) -> Iterator[DependencyStep]:
        """Yield a step to each resource on which a primitive, or its group or clone, depends."""
        names_with_parents = self._cluster.names_with_parents(primitive)
        for name in names_with_parents:
            for link in self._by_dependent.get(name, ()):
                for primary in link.primaries:
                    if primary not in names_with_parents:
                        yield DependencyStep(link, name, primary, primitive)

    def dependents(self, primitive: str) -> Iterator[DependencyStep]:
        """Yield a step to each resource that depends on a primitive, or on its group or clone."""
        names_with_parents = self._cluster.names_with_parents(primitive)
        for name in names_with_parents:
            for link in self._by_primary.get(name, ()):
                for dependent in link.dependents:
                    if dependent not in names_with_parents:
                        # The step is not `forward`, because it leads from the primary to its dependent.
                        yield DependencyStep(link, dependent, primary=name, source=primitive, forward=False)

    def providers(self, primitive: str, only: str = "") -> Iterator[DependencyStep]:
        """Yield a step to each resource that provides a remote or guest node on which a primitive might run.

        only: consider just the node of this name.
        """
        cluster = self._cluster
        if cluster.is_connection(primitive):
            return  # a resource that provides such a node runs only on cluster nodes
        top = cluster.outermost(primitive)
        for node_name, node in cluster.nodes.items():
            if not node.remote or (only and node_name != only):
                continue
            # A guest node is provided by a resource, such as its virtual machine.
            guest_resource = cluster.guest_providers.get(node_name, "")
            if cluster.is_bundle(guest_resource):
                continue  # the nodes of a bundle run only the bundle's own primitive
            connection = node_name  # the connection resource has the node's name
            providers = [connection, guest_resource] if guest_resource else [connection]
            for provider in providers:
                link = ResourceLink("node", node_name, dependents=(top,), primaries=(provider,))
                yield DependencyStep(link, dependent=top, primary=provider, source=primitive)


class Reach:
    """The primitives that can be reached from some starting primitives by following dependencies.

    step_by_primitive: the step that led to each one, nearest first; None for the starting ones.
    """

    def __init__(self, cluster: ExplainedCluster, start: Iterable[str]) -> None:
        self._cluster = cluster
        self.step_by_primitive: dict[str, DependencyStep | None] = dict.fromkeys(start)
        self.promoted: set[str] = set()  # those that another one needs to be promoted

    def extend(self, steps: Callable[[str], Iterable[DependencyStep]]) -> None:
        """Add all primitives that can be reached from the known ones, by a breadth-first search.

        Each is entered in `step_by_primitive`, and also in `promoted` if a dependent needs it to be promoted.
        steps: a function that gives the dependencies to follow from a primitive.
        """
        cluster = self._cluster
        queue = deque(self.step_by_primitive)
        while queue:
            current = queue.popleft()
            # The other parts of a bundle or guest node count as reached by the same step as `current`.
            step_by_neighbor: dict[str, DependencyStep | None] = dict.fromkeys(
                cluster.inseparable(current), self.step_by_primitive[current]
            )
            for step in steps(current):
                members = cluster.primitives_in(step.target)
                for member in members:
                    step_by_neighbor.setdefault(member, step)
                depends_on_target = step.forward
                if depends_on_target and step.link.needs_promoted_primary:
                    self.promoted.update(members)
            for neighbor, leading_step in step_by_neighbor.items():
                if neighbor not in self.step_by_primitive:
                    self.step_by_primitive[neighbor] = leading_step
                    queue.append(neighbor)

    def path(self, name: str) -> tuple[DependencyStep, ...]:
        """Return the steps that lead to a resource; none if it is a starting one, or was not reached."""
        members = set(self._cluster.primitives_in(name))
        # The primitives are stored nearest first, so the first step leads to the nearest member.
        steps_to_members = [
            step for primitive, step in self.step_by_primitive.items() if primitive in members
        ]
        step = steps_to_members[0] if steps_to_members else None
        # Walk back to a starting primitive, whose step is None.
        backward_path = []
        while step:
            backward_path.append(step)
            step = self.step_by_primitive[step.source]
        return tuple(reversed(backward_path))


def _implicit_links(cluster: ExplainedCluster) -> Iterator[ResourceLink]:
    """Yield the links that are not constraints: the meta-attribute container, and the order within groups."""
    for name, element in cluster.elements.items():
        if container := cluster.configuration.declared(element, META).get("container"):
            yield ResourceLink("container", name, dependents=(name,), primaries=(container,))
        if element.tag == "group":
            for before, after in pairwise(cluster.primitives_in(name)):
                yield ResourceLink("group", name, dependents=(after,), primaries=(before,), element=element)
