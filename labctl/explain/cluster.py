"""An index of one CIB and its status, for the modules that look for causes."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from xml.etree import ElementTree as ET

from labctl.cibfile.elements import Configuration, is_true, score
from labctl.probe.facts import ClusterView, Resource
from labctl.probe.facts.clones import primitive_of
from labctl.scheduler.placement import Placement

RESOURCES = ("primitive", "group", "clone", "master", "bundle")


class Cluster:
    """cib: with its status section.  view: Pacemaker's status for it.

    now: where the resources run.  after: where they run after the scheduler's transition, if that is known.
    """

    def __init__(self, cib: ET.Element, view: ClusterView, after: Placement | None = None) -> None:
        self.cib, self.configuration = cib, Configuration(next(cib.iter("configuration")))
        self.view = view = replace(view, resources=(*view.resources, *_omitted(self.configuration, view)))
        self.now = Placement.of(view)
        self.after = after or self.now
        self.status = next(cib.iter("status"), cib)
        self.nodes = {node.name: node for node in view.nodes}
        section = self.configuration.section("resources")
        self.elements = {one.get("id", ""): one for one in section.iter() if one.tag in RESOURCES}
        # From the status, which also has the resources that Pacemaker derives from bundles and guest nodes.
        self.parents = {primitive_of(one.id): one.parents for one in view.resources}
        self._members: dict[str, list[str]] = {}
        for primitive in self.parents:
            for name in self.names(primitive):
                self._members.setdefault(name, []).append(primitive)
        self._attributes: dict[str, dict[str, str]] = {}

    def names(self, primitive: str) -> tuple[str, ...]:
        """The ids by which a constraint can refer to a primitive: its own, then those around it."""
        return (primitive, *reversed(self.parents.get(primitive, ())))

    def members(self, name: str) -> list[str]:
        """The primitives in a resource, in their order."""
        return self._members.get(name, [])

    def top(self, name: str) -> str:
        """The outermost resource around this one."""
        return self.names(members[0])[-1] if (members := self.members(name)) else name

    def where(self, name: str, *, promoted: bool = False) -> tuple[str, ...]:
        """The nodes that run a part of the resource after the transition."""
        return self.after.any_nodes(self.members(name), promoted=promoted)

    def runs(self, name: str, *, promoted: bool = False) -> bool:
        """Whether all of the resource runs, or any of it is promoted, after the transition."""
        if promoted:
            return bool(self.where(name, promoted=True))
        return all(map(self.after.nodes, self.members(name)))

    def referred(self, name: str) -> list[str]:
        """The resources that a constraint means by an id, which can be that of a tag or a template."""
        return self.configuration.referred(name)

    # -- options ------------------------------------------------------------------------------------

    def pairs(self, owner: ET.Element | None, kind: str) -> Iterator[ET.Element]:
        """The nvpair elements in the owner's sets of this kind, by precedence. Rules are not evaluated."""
        for block in self.configuration.sets(owner, kind):
            yield from map(self.configuration.resolved, block.iterfind("nvpair"))

    @cached_property
    def properties(self) -> dict[str, str]:
        return self.configuration.properties()

    @cached_property
    def defaults(self) -> list[ET.Element]:
        return list(self.pairs(self.cib.find("configuration/rsc_defaults"), "meta_attributes"))

    def meta(self, name: str, *options: str) -> str:
        """The value of a meta-attribute, inherited if necessary. options: its name and former names."""
        members = self.members(name)
        lineage = self.names(members[0]) if members else (name,)
        owners = [self.elements.get(each) for each in lineage[lineage.index(name) :]]
        pairs = [pair for owner in owners for pair in self.pairs(owner, "meta_attributes")]
        return next((one.get("value", "") for one in pairs + self.defaults if one.get("name") in options), "")

    def number(self, name: str, *options: str, default: int) -> int:
        value = self.meta(name, *options)
        return score(value) if value else default

    def is_clone(self, name: str) -> bool:
        return name in self.elements and self.elements[name].tag in ("clone", "master")

    def is_unique(self, name: str) -> bool:
        """Whether each instance of a clone is a resource of its own, called NAME:NUMBER.

        The status must agree: Pacemaker ignores the option for LSB and systemd agents (pe__force_anon()), and
        its default depends on the version (detect_unique() in lib/pengine/complex.c of 3.0).
        """
        value = self.meta(name, "globally-unique")
        is_set = is_true(value) if value else self.number(name, "clone-node-max", default=1) > 1
        return is_set and all(":" in one.id for one in self.view.resources if name in one.parents)

    def most_promoted(self, name: str) -> int | None:
        """The promoted-max of the clone or bundle around a resource; None if it is not promotable."""
        top = self.top(name)
        element = self.elements.get(top)
        if element is not None and element.tag == "bundle":
            values = (one.get("promoted-max") or one.get("masters") for one in element)
            return score(next(filter(None, values), "0")) or None
        if element is None or not self.is_clone(top):
            return None
        promotable = element.tag == "master" or is_true(self.meta(top, "promotable"))
        return self.number(top, "promoted-max", "master-max", default=1) if promotable else None

    # -- nodes --------------------------------------------------------------------------------------

    def node_element(self, node: str) -> ET.Element | None:
        return self._by_node["node"].get(node.lower())

    def node_state(self, node: str) -> ET.Element | None:
        return self._by_node["node_state"].get(node.lower())

    @cached_property
    def _by_node(self) -> dict[str, dict[str, ET.Element]]:
        return {
            tag: {(one.get("uname") or one.get("id", "")).lower(): one for one in self.cib.iter(tag)}
            for tag in ("node", "node_state")
        }

    def attribute_pairs(self, node: str) -> list[ET.Element]:
        """A node's transient attributes, then its permanent ones."""
        state = self.node_state(node)
        transient = [] if state is None else state.findall("transient_attributes//nvpair")
        return [*transient, *self.pairs(self.node_element(node), "instance_attributes")]

    def attributes(self, node: str) -> dict[str, str]:
        """The attributes that rules see (Pacemaker Explained, "Built-in Node Attributes")."""
        if node not in self._attributes:
            own = self.nodes[node]
            kind = "container" if node in self.guests else "remote" if own.remote else "cluster"
            values = {one.get("name", ""): one.get("value", "") for one in self.attribute_pairs(node)[::-1]}
            values |= {"#uname": node, "#id": own.id, "#kind": kind}
            values["#is_dc"] = str(own.id == self.cib.get("dc-uuid")).lower()
            self._attributes[node] = values
        return self._attributes[node]

    @cached_property
    def guests(self) -> dict[str, str]:
        """The resource that provides each guest node: a primitive with remote-node, or a bundle."""
        found = {name: self.top(name) for name, node in self.nodes.items() if node.remote}
        found = {name: top for name, top in found.items() if self.is_bundle(top)}
        for name, element in self.elements.items():
            for pair in self.pairs(element, "meta_attributes"):
                if pair.get("name") == "remote-node":
                    found[pair.get("value", "")] = name
        return found

    def is_connection(self, primitive: str) -> bool:
        """Whether it provides a remote or guest node, and so runs only on cluster nodes."""
        node = self.nodes.get(primitive)
        return bool(node and node.remote) or primitive in self.guests.values()

    def inseparable(self, primitive: str) -> list[str]:
        """The primitives that are tied to this one: those of a bundle, or a guest and its connection."""
        if self.is_bundle(top := self.top(primitive)):
            return self.members(top)
        return [
            one for pair in self.guests.items() if primitive in pair for one in pair if one in self.parents
        ]

    def is_bundle(self, name: str) -> bool:
        return name in self.elements and self.elements[name].tag == "bundle"

    def short(self, node: str) -> str:
        """A node's name without its domain, unless that is ambiguous or the name is an address."""
        return self._short.get(node, node)

    @cached_property
    def _short(self) -> dict[str, str]:
        names = {node: node.partition(".")[0] for node in self.nodes if not re.fullmatch(r"[\d.]+", node)}
        return names if len(set(names.values())) == len(names) else {}


def _omitted(configuration: Configuration, view: ClusterView) -> Iterator[Resource]:
    """The configured primitives that the status lacks; e.g. a clone that is blocked on a lost node."""
    listed = {primitive_of(one.id) for one in view.resources}

    def below(element: ET.Element, parents: tuple[str, ...]) -> Iterator[Resource]:
        for one in element:
            name = one.get("id", "")
            if one.tag == "primitive" and name not in listed:
                yield Resource(
                    name, str(configuration.agent(one)), "Stopped", nodes=(), active=False, managed=True,
                    failed=False, blocked=False, disabled=False, pending="", parents=parents,
                )  # fmt: skip
            elif one.tag != "primitive" and one.tag in RESOURCES:
                yield from below(one, (*parents, name))

    return below(configuration.section("resources"), ())
