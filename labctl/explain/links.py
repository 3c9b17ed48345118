"""How resources depend on each other: constraints, sets, groups, and the resources behind remote nodes.

Sets are read as unpack_colocation_set(), colocate_rsc_sets() and order_rsc_sets() in Pacemaker's
lib/pacemaker read them.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import Literal
from xml.etree import ElementTree as ET

from labctl.cibfile.elements import is_true, score
from labctl.explain.cluster import Cluster
from labctl.probe.facts import INFINITY, PROMOTED
from labctl.text import Text


@dataclass(frozen=True, eq=False)
class Link:
    """Each of the dependents depends on each of the primaries.

    kind: a colocation, an ordering, the order in a group, the meta-attribute container, or a node that the
    primary provides.
    id: of the constraint, group or node.  score: negative for a colocation that keeps them apart.
    promoted: the primary must be promoted.  to_promote: only the dependent's promotion depends on it.
    starts: False for an ordering of other actions than start and promote.
    """

    kind: Literal["with", "after", "group", "container", "node"]
    id: str
    dependents: tuple[str, ...]
    primaries: tuple[str, ...]
    score: int = INFINITY
    promoted: bool = False
    to_promote: bool = False
    starts: bool = True
    element: ET.Element | None = None

    @property
    def is_needed(self) -> bool:
        return self.score >= INFINITY and self.starts

    def describe(self, name: str, other: str) -> Text:
        """The link between a dependent and a primary, as a clause."""
        values = {"name": name, "other": other, "id": self.id}
        if self.kind == "group":
            return Text("{name} comes after {other} in the group {id}", **values)
        if self.kind == "container":
            return Text("{name} runs inside {other}", name=name, other=other)
        if self.kind == "node":
            return Text("{name} could run on the node {id}, which the resource {other} provides", **values)
        if self.to_promote:
            values["name"] = Text("the promoted instance of {name}", name=name)
        if self.promoted:
            values["other"] = Text("the promoted instance of {name}", name=other)
        if self.kind == "after":
            if self.starts:
                return Text("{name} must start after {other} (constraint {id})", **values)
            return Text("an action of {name} must wait for one of {other} (constraint {id})", **values)
        if self.score < 0:
            return Text("{name} is kept apart from {other} (constraint {id})", **values)
        return Text("{name} is colocated with {other} (constraint {id})", **values)


@dataclass(frozen=True)
class Step:
    """One link on the way from a resource to a cause. source: the primitive at which the step begins."""

    link: Link
    dependent: str
    primary: str
    source: str
    forward: bool = True

    @property
    def target(self) -> str:
        return self.primary if self.forward else self.dependent


class Links:
    """All links of a cluster, by the names at their ends."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self.all = [*_groups(cluster), *_constraints(cluster)]
        self._from: dict[str, list[Link]] = {}
        self._to: dict[str, list[Link]] = {}
        for link in self.all:
            for index, names in ((self._from, link.dependents), (self._to, link.primaries)):
                for name in names:
                    index.setdefault(name, []).append(link)

    def primaries(self, primitive: str) -> Iterator[Step]:
        """The steps to the resources that a primitive depends on."""
        names = self._cluster.names(primitive)
        for name in names:
            for link in self._from.get(name, ()):
                yield from (Step(link, name, one, primitive) for one in link.primaries if one not in names)

    def dependents(self, primitive: str) -> Iterator[Step]:
        names = self._cluster.names(primitive)
        for name in names:
            for link in self._to.get(name, ()):
                others = (one for one in link.dependents if one not in names)
                yield from (Step(link, one, name, primitive, forward=False) for one in others)

    def providers(self, primitive: str, only: str = "") -> Iterator[Step]:
        """The steps to the resources behind the remote and guest nodes that might run a primitive."""
        if self._cluster.is_connection(primitive):
            return
        cluster, top = self._cluster, self._cluster.top(primitive)
        for name, node in cluster.nodes.items():
            guest = cluster.guests.get(name, "")
            if node.remote and only in ("", name) and not cluster.is_bundle(guest):
                for other in filter(None, (name, guest)):
                    yield Step(Link("node", name, (top,), (other,)), top, other, primitive)


class Reach:
    """The primitives that are linked with some, nearest first, and the step that led to each."""

    def __init__(self, cluster: Cluster, start: Iterable[str]) -> None:
        self._cluster = cluster
        self.found: dict[str, Step | None] = dict.fromkeys(start)
        self.promoted: set[str] = set()  # those that another one needs to be promoted

    def extend(self, steps: Callable[[str], Iterable[Step]]) -> None:
        cluster, waiting = self._cluster, deque(self.found)
        while waiting:
            current = waiting.popleft()
            reached: dict[str, Step | None] = dict.fromkeys(cluster.inseparable(current), self.found[current])
            for step in steps(current):
                members = cluster.members(step.target)
                reached.update((name, step) for name in members if name not in reached)
                if step.forward and step.link.promoted:
                    self.promoted.update(members)
            for name, via in reached.items():
                if name not in self.found:
                    self.found[name] = via
                    waiting.append(name)

    def path(self, name: str) -> tuple[Step, ...]:
        """The shortest way to a resource; empty if it is one of the first, or was not reached."""
        members = set(self._cluster.members(name))
        step = next((via for one, via in self.found.items() if one in members), None)
        steps = []
        while step:
            steps.append(step)
            step = self.found[step.source]
        return tuple(reversed(steps))


def _groups(cluster: Cluster) -> Iterator[Link]:
    for name, element in cluster.elements.items():
        for pair in cluster.pairs(element, "meta_attributes"):
            if pair.get("name") == "container":
                yield Link("container", name, (name,), (pair.get("value", ""),))
        if element.tag == "group":
            for before, after in pairwise(cluster.members(name)):
                yield Link("group", name, (after,), (before,), element=element)


def _constraints(cluster: Cluster) -> Iterator[Link]:
    for item in cluster.configuration.section("constraints"):
        if item.tag == "rsc_colocation":
            yield from _colocations(cluster, item)
        elif item.tag == "rsc_order" and _is_mandatory(item):
            yield from _orderings(cluster, item)


def _is_mandatory(item: ET.Element) -> bool:
    if kind := item.get("kind"):
        return kind.lower() == "mandatory"
    return score(item.get("score", "INFINITY")) != 0


@dataclass(frozen=True)
class _Set:
    element: ET.Element
    names: tuple[str, ...]
    sequential: bool

    @property
    def first(self) -> tuple[str, ...]:
        return self.names[:1] if self.sequential else self.names

    @property
    def last(self) -> tuple[str, ...]:
        return self.names[-1:] if self.sequential else self.names


def _sets(cluster: Cluster, item: ET.Element) -> list[_Set]:
    found = []
    for one in map(cluster.configuration.resolved, item.iterfind("resource_set")):
        names = [name for ref in one.iterfind("resource_ref") for name in cluster.referred(ref.get("id", ""))]
        found.append(_Set(one, tuple(names), is_true(one.get("sequential", "true"))))
    return found


def _colocations(cluster: Cluster, item: ET.Element) -> Iterator[Link]:
    def link(own: Sequence[str], other: Sequence[str], weight: int, *roles: str | None) -> Link:
        to_promote, promoted = (role in PROMOTED for role in roles)
        name = item.get("id", "")
        return Link("with", name, tuple(own), tuple(other), weight, promoted, to_promote, element=item)

    weight, sets = score(item.get("score", "0")), _sets(cluster, item)
    if item.get("rsc"):
        own, other = (cluster.referred(item.get(key, "")) for key in ("rsc", "with-rsc"))
        yield link(own, other, weight, item.get("rsc-role"), item.get("with-rsc-role"))
    for one in sets:
        inner, role = score(one.element.get("score", str(weight))), one.element.get("role")
        if one.sequential and inner < 0:
            yield link(one.names, one.names, inner, role, role)
        elif one.sequential:
            names = one.names if one.element.get("ordering", "group") == "group" else one.names[::-1]
            yield from (link([after], [before], inner, role, role) for before, after in pairwise(names))
    for one, following in pairwise(sets):
        yield link(one.first, following.last, weight, one.element.get("role"), following.element.get("role"))


def _orderings(cluster: Cluster, item: ET.Element) -> Iterator[Link]:
    def links(first: Sequence[str], then: Sequence[str], *actions: str) -> Iterator[Link]:
        """The ordering, and its inverse if that is the one about starting."""
        inverse = {"stop": "start", "demote": "promote"}
        if is_true(item.get("symmetrical", "true")) and set(actions) <= set(inverse):
            first, then, actions = then, first, tuple(inverse[each] for each in reversed(actions))
        promoted, to_promote = (action == "promote" for action in actions)
        starts = set(actions) <= {"start", "promote"}
        name = item.get("id", "")
        yield Link("after", name, tuple(then), tuple(first), INFINITY, promoted, to_promote, starts, item)

    if item.get("then"):
        first, then = (cluster.referred(item.get(key, "")) for key in ("first", "then"))
        action = item.get("first-action", "start")
        yield from links(first, then, action, item.get("then-action", action))
    sets = [(one, one.element.get("action", "start")) for one in _sets(cluster, item)]
    for one, action in sets:
        for before, after in pairwise(one.names) if one.sequential else ():
            yield from links([before], [after], action, action)
    for (one, action), (following, next_action) in pairwise(sets):
        yield from links(one.last, following.first, action, next_action)
