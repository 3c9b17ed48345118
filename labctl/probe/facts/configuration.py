"""What the cluster is configured to do: the configuration section of the CIB.

Pacemaker Explained, https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from itertools import pairwise
from xml.etree import ElementTree as ET

from labctl.probe.facts.elements import PROMOTED, pairs, parse

INFINITY = 1_000_000
YES = frozenset({"true", "yes", "on", "y", "1"})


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
        return self.properties.get("symmetric-cluster", "true").lower() not in YES

    def allows(self, names: Collection[str], node: str = "") -> bool:
        """Whether a constraint may allow one of these resources on a node, on any when none is named."""
        return any(
            rule.resource in names and rule.score >= 0 and (rule.node == node or not (rule.node and node))
            for rule in self.locations
        )


def parse_cib(text: str) -> FenceSetup | None:
    """From a whole CIB or its configuration section; None when there is neither."""
    configuration = _section(text)
    if configuration is None:
        return None
    properties = pairs(configuration, "crm_config//nvpair")
    banned: dict[str, list[str]] = {}
    for rule in _locations(configuration):
        if rule.score <= -INFINITY:
            banned.setdefault(rule.resource, []).append(rule.node)
    devices = [
        FenceDevice(
            id=item.get("id", ""),
            hosts=_hosts(options := pairs(item, "instance_attributes/nvpair")),
            banned=tuple(banned.get(item.get("id", ""), ())),
            options=options,
        )
        for item in configuration.iterfind("resources//primitive")
        if item.get("class") == "stonith"
    ]
    timeout = properties.get("fencing-watchdog-timeout", properties.get("stonith-watchdog-timeout", ""))
    return FenceSetup(
        enabled=is_fencing_on(properties),
        devices=tuple(devices),
        topology=_topology(configuration),
        cluster_name=properties.get("cluster-name", ""),
        switch="fencing-enabled" if "fencing-enabled" in properties else "stonith-enabled",
        attributes={
            node.get("uname", ""): pairs(node, "instance_attributes/nvpair")
            for node in configuration.iterfind("nodes/node")
        },
        watchdog=properties.get("have-watchdog") in YES and bool(re.match("-?0*[1-9]", timeout)),
    )


def parse_configuration(text: str) -> Configuration | None:
    """The properties and constraints, from the same text."""
    configuration = _section(text)
    return None if configuration is None else configuration_of(configuration)


def configuration_of(configuration: ET.Element) -> Configuration:
    properties = pairs(configuration, "crm_config//nvpair")
    counts = properties.get("placement-strategy", "default") != "default"
    return Configuration(
        properties=properties,
        locations=tuple(_locations(configuration)),
        together=tuple(_together(configuration)),
        orders=tuple(_orders(configuration)),
        tickets=_tickets(configuration),
        to_promote=frozenset(
            name
            for item in configuration.iterfind("constraints/rsc_ticket")
            if item.get("rsc-role") in PROMOTED
            for name in _resources(item)
        ),
        needs=_utilization(configuration, "resources//primitive", "id") if counts else {},
        room=_utilization(configuration, "nodes/node", "uname") if counts else {},
    )


def is_fencing_on(properties: Mapping[str, str]) -> bool:
    """Whether cluster properties leave fencing on. Pacemaker 3.0.2 has a new name for it."""
    said = properties.get("fencing-enabled", properties.get("stonith-enabled", "true"))
    return said.lower() in YES


def _section(text: str) -> ET.Element | None:
    root = parse(text)
    return root if root is None or root.tag == "configuration" else root.find("configuration")


def _locations(configuration: ET.Element) -> Iterator[Location]:
    for item in configuration.iterfind("constraints/rsc_location"):
        rule = item.find("rule")
        weight = item.get("score") or (rule.get("score", "0") if rule is not None else "0")
        role = item.get("role") or (rule.get("role") if rule is not None else None)
        node = item.get("node") or _node(rule)
        limited = item.find("rule/date_expression") is not None
        for resource in _resources(item):
            yield Location(item.get("id", ""), resource, node, score(weight), role in PROMOTED, limited)


def _node(rule: ET.Element | None) -> str:
    """The node that a rule names: alone, or until a time, as of `crm_resource --ban --lifetime`."""
    parts = [] if rule is None else list(rule)
    named = [one.get("value", "") for one in parts
             if (one.get("attribute"), one.get("operation")) == ("#uname", "eq")]  # fmt: skip
    others = [one for one in parts if one.tag != "date_expression"]
    return named[0] if len(named) == len(others) == 1 else ""


def _resources(item: ET.Element) -> Iterator[str]:
    """The resources that a constraint is for."""
    yield from filter(
        None, [item.get("rsc", ""), *(each.get("id", "") for each in item.iterfind(".//resource_ref"))]
    )


def _together(configuration: ET.Element) -> Iterator[Dependency]:
    for item in configuration.iterfind("constraints/rsc_colocation"):
        own, weight = item.get("id", ""), score(item.get("score", "0"))
        if item.get("rsc") and item.get("rsc-role") not in PROMOTED:  # else it runs elsewhere, unpromoted
            promoted = item.get("with-rsc-role") in PROMOTED
            yield Dependency(own, item.get("rsc", ""), item.get("with-rsc", ""), weight, promoted)
        for before, after in _sets(item):
            yield Dependency(own, after, before, weight or INFINITY)


def _orders(configuration: ET.Element) -> Iterator[Dependency]:
    for item in configuration.iterfind("constraints/rsc_order"):
        if item.get("kind", "Mandatory") != "Mandatory" or item.get("score") == "0":
            continue
        first = item.get("first-action", "start")
        if item.get("then") and first in ("start", "promote") and item.get("then-action", first) == "start":
            own, promoted = item.get("id", ""), first == "promote"
            yield Dependency(own, item.get("then", ""), item.get("first", ""), INFINITY, promoted)
        for before, after in _sets(item):
            yield Dependency(item.get("id", ""), after, before, INFINITY)


def _tickets(configuration: ET.Element) -> dict[str, tuple[str, ...]]:
    found: dict[str, list[str]] = {}
    for item in configuration.iterfind("constraints/rsc_ticket"):
        if item.get("rsc-role") in PROMOTED:  # without it, it runs unpromoted
            continue
        for resource in _resources(item):
            found.setdefault(resource, []).append(item.get("ticket", ""))
    return {resource: tuple(tickets) for resource, tickets in found.items()}


def _utilization(configuration: ET.Element, path: str, name: str) -> dict[str, dict[str, int]]:
    return {
        item.get(name, ""): {key: score(value) for key, value in pairs(item, "utilization/nvpair").items()}
        for item in configuration.iterfind(path)
    }


def _sets(item: ET.Element) -> Iterator[tuple[str, str]]:
    """Neighbours in a constraint's sets: the later one depends on the earlier."""
    for group in item.iterfind("resource_set"):
        if group.get("sequential", "true") in YES:
            yield from pairwise(each.get("id", "") for each in group.iterfind("resource_ref"))


def score(text: str) -> int:
    """Pacemaker's infinity is a million, and nothing is beyond it."""
    if text.lstrip("+-") == "INFINITY":
        return -INFINITY if text.startswith("-") else INFINITY
    try:
        return max(-INFINITY, min(INFINITY, int(text)))
    except ValueError:
        return 0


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
