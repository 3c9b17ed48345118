"""What the cluster is configured to do: the configuration section of the CIB.

Pacemaker Explained, https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from itertools import pairwise, product
from xml.etree import ElementTree as ET

from labctl.cibfile import elements
from labctl.cibfile.elements import INFINITY, is_true, score
from labctl.probe.facts.elements import PROMOTED, read_configuration


@dataclass(frozen=True)
class Location:
    """How much a resource wants to be on a node.  node: "" where a rule chooses the nodes.

    promoted: it only says where the resource is promoted.  limited: it ends at some time, or has ended.
    """

    id: str
    resource: str
    node: str
    score: int
    promoted: bool = False
    limited: bool = False

    @property
    def by_command(self) -> bool:
        """Whether `pcs resource ban` or `move` made it, and `pcs resource clear` removes it."""
        return self.id.startswith(("cli-ban-", "cli-prefer-", "cli-standby-"))


@dataclass(frozen=True)
class Dependency:
    """A colocation (score > 0: with the other resource, else apart) or an ordering (after the other).

    promoted: it refers to the promoted instance of the other resource.
    """

    id: str
    resource: str
    other: str
    score: int
    promoted: bool = False


@dataclass(frozen=True)
class FenceDevice:
    """A configured fence device: the hosts it says it covers and the nodes banned from running it."""

    id: str
    hosts: tuple[str, ...]
    banned: tuple[str, ...]
    options: Mapping[str, str] = field(default_factory=dict)

    def covers(self, node: str) -> bool:
        """Without a list of hosts, Pacemaker asks the agent, so the device may cover any."""
        return not self.hosts or node.lower() in map(str.lower, self.hosts)


@dataclass(frozen=True)
class FenceSetup:
    """The fencing part. topology: target → its levels in order, each a tuple of device ids.

    A target is a node's name, regexp%PATTERN or attrib%NAME=VALUE, as in pcs.  attributes: by node.
    watchdog: a lost node counts as fenced after a timeout, without any device (SBD).
    switch: the property that enables it, by the name that is set.
    """

    enabled: bool
    devices: tuple[FenceDevice, ...] = ()
    topology: Mapping[str, tuple[tuple[str, ...], ...]] = field(default_factory=dict)
    cluster_name: str = ""
    switch: str = "stonith-enabled"
    attributes: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    watchdog: bool = False

    def target_of(self, node: str) -> str | None:
        """The topology's target for a node (Pacemaker, daemons/fenced, find_topology_for_host)."""
        if node in self.topology:
            return node
        return next((target for target in self.topology if self._matches(target, node)), None)

    def _matches(self, target: str, node: str) -> bool:
        kind, _, rest = target.partition("%")
        if kind == "attrib":
            name, _, value = rest.partition("=")
            return self.attributes.get(node, {}).get(name) == value
        try:
            return bool(re.search(rest, node)) if kind == "regexp" else target.lower() == node.lower()
        except re.error:
            return False


@dataclass(frozen=True)
class Configuration:
    """properties: those that somebody has set.  together: colocations.  orders: the mandatory ones.

    tickets: resource → the tickets without which it does not run.
    to_promote: the resources that are promoted only with a ticket.
    needs, room: what a resource uses, and what a node has, where the property placement-strategy counts it.
    """

    properties: Mapping[str, str] = field(default_factory=dict)
    locations: tuple[Location, ...] = ()
    together: tuple[Dependency, ...] = ()
    orders: tuple[Dependency, ...] = ()
    tickets: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    to_promote: frozenset[str] = frozenset()
    needs: Mapping[str, Mapping[str, int]] = field(default_factory=dict)
    room: Mapping[str, Mapping[str, int]] = field(default_factory=dict)

    @property
    def is_opt_in(self) -> bool:
        """Whether a resource runs only where a constraint allows it; so do fence devices."""
        return not is_true(self.properties.get("symmetric-cluster", "true"))

    def allows(self, names: Collection[str], node: str = "") -> bool:
        """Whether a constraint may allow one of these resources on a node, on any when none is named."""
        return any(
            rule.resource in names and rule.score >= 0 and (rule.node == node or not (rule.node and node))
            for rule in self.locations
        )


def parse_cib(text: str) -> FenceSetup | None:
    """From a whole CIB or its configuration section; None when there is neither."""
    cib = read_configuration(text)
    if cib is None:
        return None
    properties = cib.properties()
    banned: dict[str, list[str]] = {}
    for rule in _locations(cib):
        if rule.score <= -INFINITY:
            banned.setdefault(rule.resource, []).append(rule.node)
    devices = [
        FenceDevice(
            id=item.get("id", ""),
            hosts=_hosts(options := cib.values(item, "instance_attributes")),
            banned=tuple(banned.get(item.get("id", ""), ())),
            options=options,
        )
        for item in cib.primitives()
        if cib.agent(item).standard == "stonith"
    ]
    timeout = properties.get("fencing-watchdog-timeout", properties.get("stonith-watchdog-timeout", ""))
    return FenceSetup(
        enabled=is_fencing_on(properties),
        devices=tuple(devices),
        topology=_topology(cib.element),
        cluster_name=properties.get("cluster-name", ""),
        switch="fencing-enabled" if "fencing-enabled" in properties else "stonith-enabled",
        attributes={
            node.get("uname", ""): cib.values(node, "instance_attributes")
            for node in cib.element.iterfind("nodes/node")
        },
        watchdog=is_true(properties.get("have-watchdog")) and bool(re.match("-?0*[1-9]", timeout)),
    )


def parse_configuration(text: str) -> Configuration | None:
    """The properties and constraints, from the same text."""
    cib = read_configuration(text)
    return None if cib is None else configuration_of(cib)


def configuration_of(cib: elements.Configuration) -> Configuration:
    properties = cib.properties()
    counts = properties.get("placement-strategy", "default") != "default"
    return Configuration(
        properties=properties,
        locations=tuple(_locations(cib)),
        together=tuple(_together(cib)),
        orders=tuple(_orders(cib)),
        tickets=_tickets(cib),
        to_promote=frozenset(
            name
            for item in cib.element.iterfind("constraints/rsc_ticket")
            if item.get("rsc-role") in PROMOTED
            for name in _resources(cib, item)
        ),
        needs=_utilization(cib, "resources//primitive", "id") if counts else {},
        room=_utilization(cib, "nodes/node", "uname") if counts else {},
    )


def is_fencing_on(properties: Mapping[str, str]) -> bool:
    """Whether cluster properties leave fencing on. Pacemaker 3.0.2 has a new name for it."""
    return is_true(properties.get("fencing-enabled", properties.get("stonith-enabled", "true")))


def _locations(cib: elements.Configuration) -> Iterator[Location]:
    for item in cib.element.iterfind("constraints/rsc_location"):
        rule = next(map(cib.resolved, item.iterfind("rule")), None)
        weight = item.get("score") or (rule.get("score", "0") if rule is not None else "0")
        role = item.get("role") or (rule.get("role") if rule is not None else None)
        node = item.get("node") or _node(rule)
        limited = any(
            cib.resolved(each).find("date_expression") is not None for each in item.iterfind("rule")
        )
        for resource in _resources(cib, item):
            yield Location(item.get("id", ""), resource, node, score(weight), role in PROMOTED, limited)


def _node(rule: ET.Element | None) -> str:
    """The node that a rule names: alone, or until a time, as of `crm_resource --ban --lifetime`."""
    parts = [] if rule is None else list(rule)
    named = [one.get("value", "") for one in parts
             if (one.get("attribute"), one.get("operation")) == ("#uname", "eq")]  # fmt: skip
    others = [one for one in parts if one.tag != "date_expression"]
    return named[0] if len(named) == len(others) == 1 else ""


def _resources(cib: elements.Configuration, item: ET.Element) -> Iterator[str]:
    """The resources that a constraint is for."""
    for name in filter(None, [item.get("rsc")]):
        yield from cib.referred(name)
    for group in item.iterfind("resource_set"):
        yield from _members(cib, cib.resolved(group))


def _members(cib: elements.Configuration, group: ET.Element) -> Iterator[str]:
    for reference in group.iterfind("resource_ref"):
        yield from cib.referred(reference.get("id", ""))


def _together(cib: elements.Configuration) -> Iterator[Dependency]:
    for item in cib.element.iterfind("constraints/rsc_colocation"):
        own, weight = item.get("id", ""), score(item.get("score", "0"))
        if item.get("rsc") and item.get("rsc-role") not in PROMOTED:  # else it runs elsewhere, unpromoted
            promoted = item.get("with-rsc-role") in PROMOTED
            for resource, other in _ends(cib, item, "rsc", "with-rsc"):
                yield Dependency(own, resource, other, weight, promoted)
        for before, after in _sets(cib, item):
            yield Dependency(own, after, before, weight or INFINITY)


def _orders(cib: elements.Configuration) -> Iterator[Dependency]:
    for item in cib.element.iterfind("constraints/rsc_order"):
        if item.get("kind", "Mandatory") != "Mandatory" or item.get("score") == "0":
            continue
        first = item.get("first-action", "start")
        if item.get("then") and first in ("start", "promote") and item.get("then-action", first) == "start":
            own, promoted = item.get("id", ""), first == "promote"
            for resource, other in _ends(cib, item, "then", "first"):
                yield Dependency(own, resource, other, INFINITY, promoted)
        for before, after in _sets(cib, item):
            yield Dependency(item.get("id", ""), after, before, INFINITY)


def _tickets(cib: elements.Configuration) -> dict[str, tuple[str, ...]]:
    found: dict[str, list[str]] = {}
    for item in cib.element.iterfind("constraints/rsc_ticket"):
        if item.get("rsc-role") in PROMOTED:  # without it, it runs unpromoted
            continue
        for resource in _resources(cib, item):
            found.setdefault(resource, []).append(item.get("ticket", ""))
    return {resource: tuple(tickets) for resource, tickets in found.items()}


def _utilization(cib: elements.Configuration, path: str, name: str) -> dict[str, dict[str, int]]:
    return {
        item.get(name, ""): {key: score(value) for key, value in cib.values(item, "utilization").items()}
        for item in cib.element.iterfind(path)
    }


def _sets(cib: elements.Configuration, item: ET.Element) -> Iterator[tuple[str, str]]:
    """Neighbours in a constraint's sets: the later one depends on the earlier."""
    for group in map(cib.resolved, item.iterfind("resource_set")):
        if is_true(group.get("sequential", "true")):
            yield from pairwise(_members(cib, group))


def _ends(cib: elements.Configuration, item: ET.Element, own: str, other: str) -> Iterator[tuple[str, str]]:
    """Each pair of resources that these two attributes of a constraint refer to."""
    return product(cib.referred(item.get(own, "")), cib.referred(item.get(other, "")))


def _topology(configuration: ET.Element) -> dict[str, tuple[tuple[str, ...], ...]]:
    levels: dict[str, list[tuple[int, tuple[str, ...]]]] = {}
    for level in configuration.iterfind("fencing-topology/fencing-level"):
        devices = tuple(level.get("devices", "").replace(",", " ").split())
        index = level.get("index", "")
        place = int(index) if index.isdecimal() else 0
        levels.setdefault(_target(level), []).append((place, devices))
    return {target: tuple(devices for _, devices in sorted(found)) for target, found in levels.items()}


def _target(level: ET.Element) -> str:
    if pattern := level.get("target-pattern"):
        return f"regexp%{pattern}"
    if name := level.get("target-attribute"):
        return f"attrib%{name}={level.get('target-value', '')}"
    return level.get("target", "")


def _hosts(options: Mapping[str, str]) -> tuple[str, ...]:
    """pcmk_host_list, and the names of pcmk_host_map ("node1:1;node2:2"), pacemaker-fenced(7)."""
    listed = options.get("pcmk_host_list", "").replace(",", " ").replace(";", " ").split()
    mapped = re.findall(r"([^\s;:=]+)[:=]", options.get("pcmk_host_map", ""))
    return tuple(dict.fromkeys([*listed, *mapped]))
