"""What the cluster is configured to do: the configuration section of the CIB.

Pacemaker Explained, https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from itertools import product
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib import constraints
from labctl.pacemaker.cib.configuration import PARAMETERS, CibConfiguration, read_configuration
from labctl.pacemaker.cib.elements import INFINITY, PROMOTED, REMOTE_AGENT, is_true
from labctl.pacemaker.cib.rules import RuleContext

# Parameters that may name the target of a fence agent. Some agents take a plug or an address there instead.
TARGET_PARAMETERS = ("hostname", "nodename", "port", "plug")
HOST_MAP_ENTRY = r"(?<![^\s;])([^\s;:=]+)[:=]((?:\\.|[^\s;])*)"


@dataclass(frozen=True)
class LocationScore:
    """One resource's score on one node, from a location constraint.

    promoted: it only says where the resource is promoted.
    conditional: whether it applies depends on the time, or on a node attribute.
    """

    id: str
    resource: str
    node: str
    score: int
    promoted: bool = False
    conditional: bool = False

    @property
    def by_command(self) -> bool:
        """Whether `pcs resource ban` or `move` made it, and `pcs resource clear` removes it."""
        return self.id.startswith(constraints.MOVE_AND_BAN_PREFIXES)


@dataclass(frozen=True)
class Dependency:
    """A colocation (score > 0: with the other resource, else apart) or an ordering (after the other)."""

    id: str
    resource: str
    other: str
    score: int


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
class ClusterPolicy:
    """properties: those that somebody has set.  together: colocations.  orders: the mandatory ones.

    tickets: resource → the tickets without which it does not run.
    to_promote: the resources that are promoted only with a ticket.
    mounts: the parameters of each Filesystem resource.
    """

    properties: Mapping[str, str] = field(default_factory=dict)
    locations: tuple[LocationScore, ...] = ()
    together: tuple[Dependency, ...] = ()
    orders: tuple[Dependency, ...] = ()
    tickets: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    to_promote: frozenset[str] = frozenset()
    mounts: Mapping[str, Mapping[str, str]] = field(default_factory=dict)

    @property
    def is_opt_in(self) -> bool:
        """Whether a resource runs only where a constraint allows it; so do fence devices."""
        return not is_true(self.properties.get("symmetric-cluster", "true"))

    def allows(self, names: Collection[str], node: str = "") -> bool:
        """Whether a constraint may allow one of these resources on a node, on any when none is named."""
        return any(
            rule.resource in names and rule.score >= 0 and node in ("", rule.node) for rule in self.locations
        )


def parse_cib(text: str) -> FenceSetup | None:
    """From a whole CIB or its configuration section; None when there is neither."""
    cib = read_configuration(text)
    if cib is None:
        return None
    properties = cib.properties()
    banned: dict[str, list[str]] = {}
    for rule in _parse_locations(text):
        if rule.score <= -INFINITY and not rule.conditional:
            banned.setdefault(rule.resource, []).append(rule.node)
    devices = [
        FenceDevice(
            id=item.get("id", ""),
            hosts=fence_hosts(options := cib.parameters(item)),
            banned=tuple(banned.get(item.get("id", ""), ())),
            options=options,
        )
        for item in cib.fence_devices()
    ]
    timeout = properties.get("fencing-watchdog-timeout", properties.get("stonith-watchdog-timeout", ""))
    return FenceSetup(
        enabled=is_fencing_on(properties),
        devices=tuple(devices),
        topology=_topology(cib.element),
        cluster_name=properties.get("cluster-name", ""),
        switch="fencing-enabled" if "fencing-enabled" in properties else "stonith-enabled",
        attributes={name: cib.values(node, PARAMETERS) for name, node in cib.nodes().items()},
        watchdog=is_true(properties.get("have-watchdog")) and bool(re.match("-?0*[1-9]", timeout)),
    )


def parse_configuration(text: str) -> ClusterPolicy | None:
    """The properties and constraints, from the same text."""
    cib = read_configuration(text)
    return None if cib is None else configuration_of(cib, _parse_locations(text))


def configuration_of(cib: CibConfiguration, locations: tuple[LocationScore, ...]) -> ClusterPolicy:
    links = [
        link
        for link in constraints.links(cib)
        if link.is_about_start and link.needs_all and not link.affects_only_promotion
    ]
    primitives = {primitive.get("id", ""): primitive for primitive in cib.primitives()}
    return ClusterPolicy(
        properties=cib.properties(),
        locations=locations,
        together=_dependencies(links, "with"),
        orders=_dependencies(links, "after"),
        tickets=_tickets(cib),
        to_promote=frozenset(
            name
            for item in cib.constraints("rsc_ticket")
            if item.get("rsc-role") in PROMOTED
            for name in constraints.constrained(cib, item)
        ),
        mounts={
            name: cib.parameters(item)
            for name, item in primitives.items()
            if cib.agent(item).type == "Filesystem"
        },
    )


def is_fencing_on(properties: Mapping[str, str]) -> bool:
    """Whether cluster properties leave fencing on. Pacemaker 3.0.2 has a new name for it."""
    return is_true(properties.get("fencing-enabled", properties.get("stonith-enabled", "true")))


@lru_cache(maxsize=4)
def _parse_locations(text: str) -> tuple[LocationScore, ...]:
    """Every node reports the same CIB. Unlike its options, the result does not depend on the time."""
    cib = read_configuration(text)
    return () if cib is None else tuple(_locations(cib))


def _locations(cib: CibConfiguration) -> Iterator[LocationScore]:
    """Of a node's attributes only the name is known: the status section can override the others."""
    named = (name for item in cib.constraints("rsc_location") for name in constraints.named_nodes(item))
    remote = (item.get("id", "") for item in cib.primitives() if cib.agent(item) == REMOTE_AGENT)
    names = {name.lower(): name for name in (*named, *remote, *cib.nodes())}.values()
    nodes = {name: RuleContext(attributes={"#uname": name}, is_partial=True) for name in names}
    tops = tuple(resource.get("id", "") for resource in cib.section("resources"))
    for location in constraints.locations(cib, nodes, tops):
        promoted = location.role == "promoted"
        for resource, (node, weight) in product(location.resources, location.scores.items()):
            yield LocationScore(location.id, resource, node, weight, promoted, not location.is_certain)


def _dependencies(links: Iterable[constraints.ResourceLink], kind: str) -> tuple[Dependency, ...]:
    return tuple(
        Dependency(link.id, resource, other, link.score)
        for link in links
        for resource, other in product(link.dependents, link.primaries)
        if link.kind == kind and resource != other
    )


def _tickets(cib: CibConfiguration) -> dict[str, tuple[str, ...]]:
    needed: dict[str, list[str]] = {}
    for item in cib.constraints("rsc_ticket"):
        if item.get("rsc-role") in PROMOTED:  # without it, it runs unpromoted
            continue
        for resource in constraints.constrained(cib, item):
            needed.setdefault(resource, []).append(item.get("ticket", ""))
    return {resource: tuple(tickets) for resource, tickets in needed.items()}


def _topology(configuration: ET.Element) -> dict[str, tuple[tuple[str, ...], ...]]:
    levels: dict[str, list[tuple[int, tuple[str, ...]]]] = {}
    for level in configuration.iterfind("fencing-topology/fencing-level"):
        devices = tuple(level.get("devices", "").replace(",", " ").split())
        index = level.get("index", "")
        place = int(index) if index.isdecimal() else 0
        levels.setdefault(_target(level), []).append((place, devices))
    return {target: tuple(devices for _, devices in sorted(indexed)) for target, indexed in levels.items()}


def _target(level: ET.Element) -> str:
    if pattern := level.get("target-pattern"):
        return f"regexp%{pattern}"
    if name := level.get("target-attribute"):
        return f"attrib%{name}={level.get('target-value', '')}"
    return level.get("target", "")


def fence_hosts(options: Mapping[str, str]) -> tuple[str, ...]:
    """pcmk_host_list, and the names of pcmk_host_map ("node1:1;node2:2"), pacemaker-fenced(7)."""
    listed = options.get("pcmk_host_list", "").replace(",", " ").replace(";", " ").split()
    mapped = [node for node, _ in re.findall(HOST_MAP_ENTRY, options.get("pcmk_host_map", ""))]
    return tuple(dict.fromkeys([*listed, *mapped]))


def host_map(options: Mapping[str, str]) -> dict[str, str]:
    """The plugs of pcmk_host_map by node, in lowercase. A backslash escapes a separator.

    build_port_aliases() in Pacemaker's daemons/fenced/fenced_commands.c.
    """
    entries = re.findall(HOST_MAP_ENTRY, options.get("pcmk_host_map", ""))
    return {node.lower(): plugs.replace("\\", "") for node, plugs in entries}


def plugin_hosts(parameters: Mapping[str, str]) -> tuple[str, ...]:
    """The hosts in `hostlist`, which are all that a plugin of cluster-glue offers to the fencer.

    An entry may continue with `:DOMAIN` or `=MACHINE`, and AUTO asks the hardware (`gethosts` of libvirt,
    vcenter and rackpdu, in cluster-glue's lib/plugins/stonith/external).
    """
    value = parameters.get("hostlist") or parameters.get("HOSTLIST", "")
    if value == "AUTO":
        return ()
    return tuple(re.findall(r"(?<![^\s,;])[^\s,;:=]+", value))


def nodes_in(value: str, nodes: Iterable[str]) -> list[str]:
    """The nodes that a parameter's value names, in any case."""
    words = re.findall(r"[^\s,;]+", value.lower())
    return [node for node in nodes if node.lower() in words]


def fence_targets(parameters: Mapping[str, str], nodes: Sequence[str]) -> list[str]:
    """The hosts that a device can fence. Those of a list need not be among the nodes.

    A device without a list asks its hardware, which is assumed to know every node.
    """
    check, listed = parameters.get("pcmk_host_check", "").lower(), fence_hosts(parameters)
    if check == "static-list" or (listed and check not in ("none", "dynamic-list", "status")):
        return list(listed)
    if hosts := plugin_hosts(parameters):
        return list(hosts)
    named = " ".join(parameters.get(key, "") for key in TARGET_PARAMETERS)
    return nodes_in(named, nodes) or list(nodes)
