"""Runs Pacemaker's scheduler (crm_simulate) on a modified copy of the CIB."""

from __future__ import annotations

import copy
import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.engine.base import Node
from labctl.errors import ActionFailed
from labctl.text import Text

SIMULATE = ("crm_simulate", "--xml-pipe", "--simulate", "--show-scores", "--output-as=xml")
# Pacemaker 3.0.0 omits everything after an injected event from its XML output. So a first run only applies
# the events to the CIB, and the simulation starts from the result.
INJECT = """
cib=$(mktemp) && trap 'rm -f "$cib"' EXIT &&
crm_simulate --xml-pipe --quiet --save-input "$cib" "$@" >/dev/null && cat "$cib"
"""
SECONDS = 20.0
FAILURES = re.compile("fail-count-|last-failure-")
GONE = frozenset({"stop", "migrate_to"})
NEVER = "-INFINITY"
RESOURCES = ("primitive", "group", "clone")
PRIMITIVES = ("primitive",)  # has operations, and can fail
ACTIVE = ("Started", "Promoted", "Unpromoted", "Master", "Slave")
PROMOTED = ("Promoted", "Master")


@dataclass(frozen=True)
class Simulation:
    """The result of a simulation, with Pacemaker's names for nodes and resources.

    where: the nodes of each resource, group and clone; for a promotable clone, those where it is promoted.
    steps: the actions in order, such as "web stop"; "web monitor" is a recurring monitor.
    scores: by resource and node.
    """

    where: Mapping[str, frozenset[str]]
    steps: tuple[str, ...]
    scores: Mapping[str, Mapping[str, str]]


def configuration(node: Node) -> ET.Element:
    """The live CIB, including its status section. Raises LabError."""
    return ET.fromstring(node.run(["cibadmin", "--query"], timeout=SECONDS).stdout)  # noqa: S314 - our own nodes'


def resource_of(cib: ET.Element, name: str, kinds: Collection[str] = RESOURCES) -> str:
    """The id of the resource with this id, agent type or parameter value; "" if there is none."""
    every = [one for one in cib.iterfind("configuration/resources//*") if one.tag in kinds]
    if any(one.get("id") == name for one in every):
        return name
    for one in every:
        values = [pair.get("value") for pair in one.iterfind("instance_attributes/nvpair")]
        # systemd:mariadb.service is the same agent as systemd:mariadb.
        if name in (one.get("type", "").removesuffix(".service"), *values):
            return one.get("id", "")
    return ""


def simulate(node: Node, cib: ET.Element, events: Sequence[str] = ()) -> Simulation:
    """Run the scheduler on a node. events: options of crm_simulate, e.g. --node-down. Raises LabError."""
    text = ET.tostring(cib, encoding="unicode")
    if events:
        text = node.run(["sh", "-c", INJECT, "inject", *events], timeout=SECONDS, stdin=text).stdout
    return parsed(node.run(SIMULATE, timeout=SECONDS, stdin=text).stdout)


def parsed(xml: str) -> Simulation:
    """Parse `crm_simulate --simulate --show-scores --output-as=xml`. Raises ActionFailed."""
    root = ET.fromstring(xml)  # noqa: S314 - our own nodes' Pacemaker
    if root.find("revised_cluster_status") is None:  # must not be read as "nothing would run"
        raise ActionFailed(Text("crm_simulate did not report the resulting cluster status."))
    where: dict[str, set[str]] = {}
    for element in root.iterfind("revised_cluster_status/resources/*"):
        _active_nodes(element, where)
    scores: dict[str, dict[str, str]] = {}
    for one in root.iterfind("allocations/node_weight"):
        scores.setdefault(_plain(one), {})[one.get("node", "")] = one.get("score", "")
    done = root.iterfind("transition/rsc_action")
    return Simulation(
        {name: frozenset(nodes) for name, nodes in where.items()},
        tuple(f"{_plain(one, 'resource')} {_action(one)}" for one in done),
        scores,
    )


def _plain(element: ET.Element, key: str = "id") -> str:
    """The resource id without a clone's instance number, as in web:0."""
    return element.get(key, "").partition(":")[0]


def _action(element: ET.Element) -> str:
    """The action's name; a monitor without an interval is a probe."""
    name = element.get("op", "")
    return "probe" if name == "monitor" and element.get("interval", "0") == "0" else name


def _active_nodes(element: ET.Element, found: dict[str, set[str]]) -> set[str]:
    """The nodes of a status element. Adds it and its children to `found`."""
    inner = [_active_nodes(each, found) for each in element if each.tag in ("resource", "group", "clone")]
    if element.tag == "resource":
        active = element.get("role") in ACTIVE
        nodes = {one.get("name", "") for one in element.iterfind("node")} if active else set()
    elif element.tag == "group":
        nodes = set.intersection(*inner) if inner else set()
    elif element.get("multi_state") == "true":
        masters = [one for one in element.iter("resource") if one.get("role") in PROMOTED]
        nodes = {node.get("name", "") for one in masters for node in one.iterfind("node")}
    else:
        nodes = set().union(*inner)
    found.setdefault(_plain(element), set()).update(nodes)
    return nodes


def can_run(node: Node, cib: ET.Element, resource: str, there: str) -> bool:
    """Whether the resource would run on a node if it were banned from all others. Raises LabError."""
    alone = copy.deepcopy(cib)
    move(alone, resource, there)
    return simulate(node, alone).where.get(resource, frozenset()) == {there}


# -- changes of the copy ----------------------------------------------------------------------------


def forget(cib: ET.Element, names: re.Pattern[str]) -> None:
    """Remove all matching options and attributes, also from the status section."""
    for parent in cib.iter():
        for pair in [one for one in parent if one.tag == "nvpair" and names.match(one.get("name", ""))]:
            parent.remove(pair)


def stop(cib: ET.Element, resource: str) -> None:
    """As `pcs resource disable` would."""
    for element in cib.iterfind(f"configuration/resources//*[@id='{resource}']"):
        for pair in element.iterfind("meta_attributes/nvpair[@name='target-role']"):
            pair.set("value", "Stopped")
        options = ET.SubElement(element, "meta_attributes", id="labctl-stop")
        ET.SubElement(options, "nvpair", id="labctl-stop-it", name="target-role", value="Stopped")


def never_ran(cib: ET.Element, resource: str) -> None:
    """Remove the resource's operation history."""
    for known in cib.iterfind("status/node_state/lrm/lrm_resources"):
        for one in known.findall(f"lrm_resource[@id='{resource}']"):
            known.remove(one)


def never_failed(cib: ET.Element, resource: str) -> None:
    """As `pcs resource cleanup` would: drop the resource's fail counts, and its history where it failed."""
    forget(cib, re.compile(f"({FAILURES.pattern}){re.escape(resource)}#"))
    for known in cib.iterfind("status/node_state/lrm/lrm_resources"):
        for one in known.findall(f"lrm_resource/lrm_rsc_op[@id='{resource}_last_failure_0']/.."):
            known.remove(one)


def move(cib: ET.Element, resource: str, node: str) -> None:
    """Ban the resource from all other nodes."""
    constraints = cib.find("configuration/constraints")
    for number, other in enumerate(members(cib)):
        if constraints is not None and other != node:
            ban = {"id": f"labctl-ban-{number}", "rsc": resource, "node": other, "score": NEVER}
            ET.SubElement(constraints, "rsc_location", ban)


def members(cib: ET.Element) -> list[str]:
    """The names of the nodes that the cluster knows."""
    return [one.get("uname", "") for one in cib.iterfind("configuration/nodes/node")]


def failure(cib: ET.Element, resource: str) -> list[str]:
    """The crm_simulate option that fails the resource's recurring monitor where it runs; [] without one.

    Nodes that the resource has left still have the monitor in their history, and are skipped.
    """
    for state in cib.iterfind("status/node_state"):
        for known in state.iterfind(f".//lrm_resource[@id='{resource}']"):
            last = known.find(f"lrm_rsc_op[@id='{resource}_last_0']")
            if last is not None and last.get("operation") in GONE:
                continue
            for one in known.iterfind("lrm_rsc_op[@operation='monitor']"):
                if one.get("interval", "0") != "0":
                    name = f"{resource}_monitor_{one.get('interval')}@{state.get('uname')}=7"
                    return ["--op-inject", name]
    return []
