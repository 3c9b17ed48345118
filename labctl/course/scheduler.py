"""Modifies a copy of the live CIB, for checks that simulate the scheduler on it."""

from __future__ import annotations

import copy
import re
from collections.abc import Collection
from xml.etree import ElementTree as ET

from labctl.cibfile.elements import Configuration
from labctl.engine.base import Node
from labctl.scheduler.simulation import simulate

FAILURES = re.compile("fail-count-|last-failure-")
GONE = frozenset({"stop", "migrate_to"})
NEVER = "-INFINITY"
RESOURCES = ("primitive", "group", "clone")
PRIMITIVES = ("primitive",)  # has operations, and can fail


def resource_of(cib: ET.Element, name: str, kinds: Collection[str] = RESOURCES) -> str:
    """The id of the resource with this id, agent type or parameter value; "" if there is none."""
    every = [one for one in cib.iterfind("configuration/resources//*") if one.tag in kinds]
    if any(one.get("id") == name for one in every):
        return name
    configuration = Configuration(next(cib.iter("configuration"), cib))
    for one in every:
        values = configuration.values(one, "instance_attributes").values()
        # systemd:mariadb.service is the same agent as systemd:mariadb.
        if name in (configuration.agent(one).type.removesuffix(".service"), *values):
            return one.get("id", "")
    return ""


def primitives_of(cib: ET.Element, name: str) -> frozenset[str]:
    """The id of the primitive that resource_of() finds, or the ids of those in a group or clone."""
    resource = resource_of(cib, name)
    named = [one for one in cib.iterfind("configuration/resources//*") if one.get("id") == resource]
    return frozenset(primitive.get("id", "") for one in named for primitive in one.iter("primitive"))


def can_run(node: Node, cib: ET.Element, resource: str, there: str) -> bool:
    """Whether the resource would run on a node if it were banned from all others. Raises LabError.

    A node that is down counts as online, so that the answer depends on the configuration.
    """
    alone = copy.deepcopy(cib)
    bring_online(alone, there)
    move(alone, resource, there)
    return simulate(node, alone).where.get(resource, frozenset()) == {there}


# -- changes of the copy ----------------------------------------------------------------------------


def forget(cib: ET.Element, names: re.Pattern[str]) -> None:
    """Remove all matching options and attributes, also from the status section."""
    for parent in cib.iter():
        for pair in [one for one in parent if one.tag == "nvpair" and names.match(one.get("name", ""))]:
            parent.remove(pair)


def bring_online(cib: ET.Element, node: str) -> None:
    """As `crm_simulate --node-up` does (pcmk__inject_node_state_change() in pcmk_injections.c)."""
    for state in cib.iterfind("status/node_state"):
        if state.get("uname") == node:
            state.attrib.update(in_ccm="true", crmd="online", join="member", expected="member")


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
