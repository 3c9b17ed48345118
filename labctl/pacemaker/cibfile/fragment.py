"""Supplies what a posted fragment of a configuration lacks for a prediction: nodes and fencing."""

from __future__ import annotations

import copy
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from xml.etree import ElementTree as ET

from labctl.base.errors import BadFile
from labctl.base.not_judged import NotJudged
from labctl.base.text import Joined, Text, listed
from labctl.pacemaker.cib import constraints
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import is_true
from labctl.pacemaker.cib.policy import fence_hosts, is_fencing_on, plugin_hosts
from labctl.pacemaker.cib.status import has_status
from labctl.pacemaker.cibfile import CibFile
from labctl.pacemaker.corosync_conf import parse_corosync_conf

MIN_NODES = 2
ASSUMED_DEVICE = "assumed-fencing"


@dataclass(frozen=True)
class FragmentAssumptions:
    """What is assumed about a configuration. An audit that rests on any of it is no pass.

    nodes: all nodes' ids by name, if the configuration does not list them.
    adds_fencing: it has no fence device.  is_excerpt: it is only a part of `pcs config`.
    """

    nodes: dict[str, str] = field(default_factory=dict)
    adds_fencing: bool = False
    is_excerpt: bool = False

    @classmethod
    def of(cls, source: CibFile) -> FragmentAssumptions:
        """Decide which nodes and fencing must be assumed so that a file's resources can be scheduled.

        Only a fragment gets a fence device. In a whole cluster, the lack of one is a fault to report.
        """
        configuration = CibConfiguration(source.root)
        is_excerpt = source.extent == "excerpt"
        if has_status(source.root) or not configuration.primitives():
            return cls(is_excerpt=is_excerpt)
        nodes = {}
        if source.has_guessed_nodes or not configuration.cluster_nodes():
            names = _at_least_two(named_nodes(configuration))
            nodes = nodes_of_corosync_conf(source.corosync_conf) or numbered(names)
        is_fragment = bool(nodes) or source.extent != "whole"
        adds_fencing = is_fragment and _lacks_fence_device(configuration)
        return cls(nodes, adds_fencing, is_excerpt)

    def applied(self, cib: ET.Element) -> ET.Element:
        """A copy of the CIB with the assumed nodes and fence device."""
        cib = copy.deepcopy(cib)
        if self.nodes:
            set_nodes(CibConfiguration(cib), self.nodes)
        if self.adds_fencing:
            _add_fence_device(CibConfiguration(cib))
        return cib

    def not_judged(self) -> NotJudged | None:
        """Why the audit cannot pass, and what its predictions assume; None for a complete configuration."""
        gaps = []
        if self.nodes:
            message = Text(
                "The input does not list its nodes; the predictions assume {names}.",
                names=listed(list(self.nodes)),
            )
            fix = Text(
                "Add the nodes; in a text of pcs, with this line: pcs cluster setup CLUSTER NODE1 NODE2"
            )
            gaps.append(NotJudged(code="audit.no_nodes", message=message, fix=fix))
        if self.adds_fencing:
            message = Text(
                "The input has no fence device, and Pacemaker starts nothing without one;"
                " the predictions assume that every node can be fenced."
            )
            gaps.append(
                NotJudged(code="audit.no_fencing", message=message, fix=Text("Add the fence devices."))
            )
        if self.is_excerpt:
            message = Text("The input is only a part of `pcs config`; the predictions assume that it is all.")
            fix = Text("On a cluster node, run: pcs cluster cib > cib.xml")
            gaps.append(NotJudged(code="audit.excerpt", message=message, fix=fix))
        if not gaps:
            return None
        return NotJudged(
            code=gaps[0].code, message=Joined(" ", [gap.message for gap in gaps]), fix=gaps[0].fix
        )


def with_named_nodes(cib: CibFile) -> CibFile:
    """Add the nodes that the configuration refers to. They are a guess unless fence devices list them all."""
    configuration = CibConfiguration(cib.root)
    names = named_nodes(configuration)
    set_nodes(configuration, numbered(names))
    if len(names) < MIN_NODES:
        return replace(cib, has_guessed_nodes=True)
    note = Text(
        "There is no `pcs cluster setup`; the nodes are assumed to be {names}.", names=", ".join(names)
    )
    is_guess = not fenced_nodes(configuration).issuperset(names)
    return replace(cib, notes=(note, *cib.notes), has_guessed_nodes=is_guess)


def require_nodes(cib: CibFile, name: str) -> None:
    """Raise BadFile if the nodes are a guess, and too few for a cluster."""
    if cib.has_guessed_nodes and len(CibConfiguration(cib.root).cluster_nodes()) < MIN_NODES:
        raise BadFile(
            Text("{path} does not name the cluster's nodes.", path=name),
            fix=Text("Add this line, with your names: pcs cluster setup CLUSTER NODE1 NODE2"),
            code="cib.no_nodes",
        )


def nodes_of_corosync_conf(text: str) -> dict[str, str]:
    """The ids of a corosync.conf's nodes by name. One without a name is called by its first address."""
    nodes = {}
    for number, entry in enumerate(parse_corosync_conf(text).nodelist, 1):
        nodes[entry.node_name] = str(entry.id or number)
    return nodes


def numbered(names: Iterable[str]) -> dict[str, str]:
    """Give nodes their ids, from 1 on."""
    return {name: str(number) for number, name in enumerate(names, 1)}


def named_nodes(configuration: CibConfiguration) -> list[str]:
    """The cluster nodes that a configuration lists or refers to, sorted."""
    root = configuration.element
    names = {*configuration.cluster_nodes(), *fenced_nodes(configuration)}
    names.update(item.get("node", "") for item in root.iter("rsc_location"))
    names.update(item.get("target", "") for item in root.iter("fencing-level"))
    names.update(constraints.named_nodes(root, ("eq", "ne")))
    for primitive in configuration.primitives():
        names.update(configuration.parameters(primitive).get("node_list", "").replace(",", " ").split())
    return sorted(names - configuration.remote_nodes() - {""})


def fenced_nodes(configuration: CibConfiguration) -> set[str]:
    """The nodes in the host lists of the fence devices."""
    names: set[str] = set()
    for device in configuration.fence_devices():
        parameters = configuration.parameters(device)
        names.update(fence_hosts(parameters) or plugin_hosts(parameters))
        # The plugins of cluster-glue for one machine name it in this parameter.
        if configuration.agent(device).type.startswith("external/") and "hostname" in parameters:
            names.add(parameters["hostname"])
    return names


def set_nodes(configuration: CibConfiguration, nodes: dict[str, str]) -> None:
    """Add the missing nodes to a configuration, and give all these ids. nodes: the ids by name."""
    existing = configuration.nodes()
    section = configuration.section("nodes")
    elements = []
    for name, number in nodes.items():
        element = existing.pop(name) if name in existing else ET.Element("node", uname=name)
        element.set("id", number)
        elements.append(element)
    for name, element in existing.items():  # with attributes, but not in the list: remote nodes
        element.attrib.update(id=name, type="remote")
        elements.append(element)
    section[:] = elements


def _at_least_two(names: list[str]) -> list[str]:
    """Fill a list of nodes up with node1 and node2."""
    spare_names = [name for name in ("node1", "node2") if name not in names]
    return names + spare_names[: max(MIN_NODES - len(names), 0)]


def _lacks_fence_device(configuration: CibConfiguration) -> bool:
    """Whether fencing is enabled, but there is neither a device nor SBD's watchdog."""
    properties = configuration.properties()
    has_watchdog = is_true(properties.get("have-watchdog"))
    return is_fencing_on(properties) and not has_watchdog and not configuration.fence_devices()


def _add_fence_device(configuration: CibConfiguration) -> None:
    """Add a monitored power switch for all nodes, with a delay that decides a race between two of them."""
    resources = configuration.section("resources")
    agent = {"class": "stonith", "type": "fence_apc"}
    device = configuration.add(resources, "primitive", ASSUMED_DEVICE, **agent)
    nodes = [*configuration.cluster_nodes(), *sorted(configuration.remote_nodes())]
    parameters = {"pcmk_host_list": " ".join(nodes), "pcmk_delay_base": f"{nodes[0]}:15s"}
    configuration.add_set(device, "instance_attributes", f"{ASSUMED_DEVICE}-parameters", parameters)
    operations = ET.SubElement(device, "operations")
    configuration.add(operations, "op", f"{ASSUMED_DEVICE}-monitor", name="monitor", interval="60s")
