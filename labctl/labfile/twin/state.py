"""Carries a cluster's state over to its twin: where resources run, node attributes, and tickets.

Failures, offline nodes and pending actions are left behind (Pacemaker Explained, "Status").
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from xml.etree import ElementTree as ET

from labctl.labfile.twin import attributes, limits
from labctl.labfile.twin.nodes import TwinNode
from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.cib.configuration import PARAMETERS, CibConfiguration
from labctl.pacemaker.cib.elements import ONLINE, is_true
from labctl.pacemaker.cib.status import NodeRecord, granted_tickets, node_records

FAILURE = re.compile(r"fail-count-")
# Pacemaker's own bookkeeping.
INTERNAL = re.compile(r"#(?!health)|(fail-count|last-failure)-|(shutdown|terminate|probe_complete)$")


def carry_over(
    configuration: CibConfiguration,
    status: ET.Element,
    machines: Sequence[TwinNode],
    report: TwinReport,
    measured: set[str],
) -> ET.Element:
    """The twin's status section. Call it after the agents are replaced.

    measured: attributes such as pingd. They become permanent, so that `pcs node attribute` can change them.
    """
    new = ET.Element("status")
    states = node_records(status)
    resources = configuration.resources()
    unique = _globally_unique(configuration)
    maintained, offline = attributes.maintained(configuration) - measured, set()
    for machine in machines:
        if machine.role == "qnetd":
            continue
        state = _online(new, machine)
        old = states.get(machine.name.lower(), NodeRecord(ET.Element("node_state")))
        if machine.role == "member" and states and not old.is_online:
            report.add("status", machine.name, "offline", "online")
            offline.add(machine.name)
            continue
        values = _transient(old, unique)
        kept = {name: values.pop(name) for name in list(values) if stays_transient(name, maintained)}
        if kept:
            transient = ET.SubElement(state, "transient_attributes", id=state.get("id", ""))
            configuration.add_set(transient, PARAMETERS, f"status-{state.get('id')}", kept)
        _make_permanent(configuration, values, state, machine, report)
        history = ET.SubElement(ET.SubElement(state, "lrm", id=state.get("id", "")), "lrm_resources")
        for resource in old.resources:
            name = re.sub(r":[0-9]+$", "", resource.id)
            if name in resources and (result := resource.last_result):
                agent = configuration.agent(resources[name])
                agent.assign(_probed(history, resource.id if name in unique else name, result))
    _warn_of_missing_attributes(configuration, offline, report)
    if granted := granted_tickets(status):
        tickets = ET.SubElement(new, "tickets")
        tickets.extend(ET.Element("ticket_state", id=ticket, granted="true") for ticket in granted)
    return new


def stays_transient(attribute: str, maintained: Collection[str]) -> bool:
    """Whether a node attribute stays transient in the twin: a promotion score, or one that a stub maintains.

    A permanent promotion score would return the role to a failed node as soon as it is back.
    """
    return attribute.startswith("master-") or attribute in maintained


def _globally_unique(configuration: CibConfiguration) -> set[str]:
    """The primitives whose instances are told apart by a number."""
    return {
        member
        for clone in configuration.section("resources")
        if is_true(configuration.meta(clone).get("globally-unique"))
        for member in configuration.members(clone)
    }


def _online(status: ET.Element, machine: TwinNode) -> ET.Element:
    if machine.role == "remote":
        return ET.SubElement(status, "node_state", id=machine.name, uname=machine.name, remote_node="true")
    return ET.SubElement(status, "node_state", {"id": str(machine.id), "uname": machine.name, **ONLINE})


def _transient(record: NodeRecord, unique: set[str]) -> dict[str, str]:
    """Return a node's transient attributes, without instance numbers in anonymous clones' promotion scores.

    Pacemaker 1.1 numbered these scores, and the twin's instance numbers would differ.
    """
    values = {}
    for pair in record.attributes:
        numbered = re.fullmatch(r"master-(.+):[0-9]+", pair.name)
        if numbered and numbered[1] not in unique:
            values[f"master-{numbered[1]}"] = pair.value
        else:
            values[pair.name] = pair.value
    return values


def _make_permanent(
    configuration: CibConfiguration,
    values: dict[str, str],
    state: ET.Element,
    machine: TwinNode,
    report: TwinReport,
) -> None:
    """Store transient attributes as permanent ones, except Pacemaker's own, and report dropped fail counts.

    In production, agents set these attributes again after a reboot. The twin's stubs do not.
    """
    for name, value in values.items():
        if FAILURE.match(name) and value != "0":
            report.add("status", f"{machine.name}: {name}", value)
    others = {name: value for name, value in values.items() if not INTERNAL.match(name)}
    if not others:
        return
    if (node := configuration.nodes().get(machine.name)) is None:
        nodes = configuration.section("nodes")
        node = ET.SubElement(nodes, "node", id=machine.name, uname=machine.name, type="remote")
    for block in node.iterfind("instance_attributes"):
        block[:] = [pair for pair in block if pair.get("name") not in others]
    configuration.add_set(node, PARAMETERS, f"{limits.FROZEN}-{state.get('id')}", others)
    for name in others:
        report.add("attribute", f"{machine.name}: {name}", "transient", "permanent")


def _warn_of_missing_attributes(
    configuration: CibConfiguration, offline: set[str], report: TwinReport
) -> None:
    """Warn of attributes that constraints test, and that some nodes have but offline nodes lack.

    In production an agent sets them, but the CIB has no status for a node that was offline.
    """
    nodes = {name: configuration.declared(node, PARAMETERS) for name, node in configuration.nodes().items()}
    for name in limits.unmaintained(configuration):
        lacking = [node for node, values in nodes.items() if name not in values]
        is_set_somewhere = len(lacking) < len(nodes)
        lacking_offline = [node for node in lacking if node in offline]
        if is_set_somewhere and lacking_offline:
            report.warn("import.missing_attribute", limits.missing_attribute(name, lacking_offline))


def _probed(history: ET.Element, instance: str, result: str) -> ET.Element:
    """Add the record of a probe that found the resource running. labctl.nodes.cluster.own_cib reads it."""
    resource = ET.SubElement(history, "lrm_resource", id=instance)
    key = f"1:0:{result}:00000000-0000-0000-0000-000000000000"
    probe = {
        "id": f"{instance}_last_0", "operation": "monitor", "operation_key": f"{instance}_monitor_0",
        "crm-debug-origin": "labctl", "transition-key": key, "transition-magic": f"0:{result};{key}",
        "call-id": "1", "rc-code": result, "op-status": "0", "interval": "0",
    }  # fmt: skip
    ET.SubElement(resource, "lrm_rsc_op", probe)
    return resource
