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
    if link.to_promote:
        values["name"] = Text("the promoted instance of {name}", name=name)
    if link.promoted:
        values["other"] = Text("the promoted instance of {name}", name=other)
    if link.kind == "after":
        if link.starts:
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
    # With node-attribute, another node with the same value of that attribute does as well.
    by_attribute = link.element is not None and "node-attribute" in link.element.attrib
    return (
        link.kind in ("with", "group", "container")
        and link.score > 0
        and not (link.to_promote or by_attribute)
    )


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
        own_names = self._cluster.names(primitive)
        for name in own_names:
            for link in self._by_dependent.get(name, ()):
                for primary in link.primaries:
                    if primary not in own_names:
                        yield DependencyStep(link, name, primary, primitive)

    def dependents(self, primitive: str) -> Iterator[DependencyStep]:
        """Yield a step to each resource that depends on a primitive, or on its group or clone."""
        own_names = self._cluster.names(primitive)
        for name in own_names:
            for link in self._by_primary.get(name, ()):
                for dependent in link.dependents:
                    if dependent not in own_names:
                        yield DependencyStep(link, dependent, name, primitive, forward=False)

    def providers(self, primitive: str, only: str = "") -> Iterator[DependencyStep]:
        """Yield a step to each resource that provides a remote or guest node on which a primitive might run.

        only: consider just the node of this name.
        """
        if self._cluster.is_connection(primitive):
            return
        cluster, top = self._cluster, self._cluster.top(primitive)
        for name, node in cluster.nodes.items():
            guest_resource = cluster.guests.get(name, "")
            # The nodes of a bundle run only the bundle's own primitive.
            if node.remote and only in ("", name) and not cluster.is_bundle(guest_resource):
                # The connection resource has the node's name. Only a guest node has a second resource.
                for provider in filter(None, (name, guest_resource)):
                    link = ResourceLink("node", name, (top,), (provider,))
                    yield DependencyStep(link, top, provider, primitive)


class Reach:
    """The primitives that can be reached from some starting primitives by following dependencies.

    `steps` maps each one, nearest first, to the step that led to it; that is None for the starting ones.
    """

    def __init__(self, cluster: ExplainedCluster, start: Iterable[str]) -> None:
        self._cluster = cluster
        self.steps: dict[str, DependencyStep | None] = dict.fromkeys(start)
        self.promoted: set[str] = set()  # those that another one needs to be promoted

    def extend(self, steps: Callable[[str], Iterable[DependencyStep]]) -> None:
        """Add all primitives that can be reached from the known ones, by a breadth-first search.

        steps: gives the dependencies to follow from a primitive.
        """
        cluster, waiting = self._cluster, deque(self.steps)
        while waiting:
            current = waiting.popleft()
            # The parts of a bundle or guest node are reached together, by the same step.
            reached: dict[str, DependencyStep | None] = dict.fromkeys(
                cluster.inseparable(current), self.steps[current]
            )
            for step in steps(current):
                members = cluster.members(step.target)
                reached.update((name, step) for name in members if name not in reached)
                if step.forward and step.link.promoted:
                    self.promoted.update(members)
            for name, via in reached.items():
                if name not in self.steps:
                    self.steps[name] = via
                    waiting.append(name)

    def path(self, name: str) -> tuple[DependencyStep, ...]:
        """Return the steps that lead to a resource; none if it is a starting one, or was not reached."""
        members = set(self._cluster.members(name))
        step = next((via for primitive, via in self.steps.items() if primitive in members), None)
        steps = []
        # Walk back from the resource to a starting primitive.
        while step:
            steps.append(step)
            step = self.steps[step.source]
        return tuple(reversed(steps))


def _implicit_links(cluster: ExplainedCluster) -> Iterator[ResourceLink]:
    """Yield the links that are not constraints: the meta-attribute container, and the order within groups."""
    for name, element in cluster.elements.items():
        if container := cluster.configuration.declared(element, META).get("container"):
            yield ResourceLink("container", name, (name,), (container,))
        if element.tag == "group":
            for before, after in pairwise(cluster.members(name)):
                yield ResourceLink("group", name, (after,), (before,), element=element)
