"""Carries a cluster's state over to its twin: where resources run, node attributes, and tickets.

Failures, offline nodes and pending actions are left behind (Pacemaker Explained, "Status").
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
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
    """Convert a production CIB's status section into that of its lab copy, in which all nodes are online.

    It keeps the running resources, node attributes and granted tickets, but no failures. Call it after the
    agents are replaced with stubs (dummy agents).
    measured: attributes such as pingd. They become permanent, so that `pcs node attribute` can change them.
    """
    new_status = ET.Element("status")
    old_states = node_records(status)
    resources = configuration.resources()
    globally_unique = _globally_unique(configuration)
    # The attributes that the stubs set themselves stay transient, as do promotion scores.
    set_by_stubs = attributes.maintained(configuration) - measured
    offline = set()
    for machine in machines:
        if machine.role == "qnetd":  # not a Pacemaker node
            continue
        new_state = _add_online_state(new_status, machine)
        old_state = old_states.get(machine.name.lower(), NodeRecord(ET.Element("node_state")))
        was_offline = bool(old_states) and not old_state.is_online  # a CIB may have no status at all
        if machine.role == "member" and was_offline:  # it starts without attributes and resources
            report.add("status", machine.name, "offline", "online")
            offline.add(machine.name)
            continue
        old_attributes = _transient_attributes(old_state, globally_unique)
        still_transient, to_make_permanent = {}, {}
        for name, value in old_attributes.items():
            if stays_transient(name, set_by_stubs):
                still_transient[name] = value
            else:
                to_make_permanent[name] = value
        _add_transient_attributes(configuration, new_state, still_transient)
        _make_permanent(configuration, to_make_permanent, new_state, machine, report)
        _add_running_resources(configuration, old_state, new_state, resources, globally_unique)
    _warn_of_missing_attributes(configuration, offline, report)
    if granted := granted_tickets(status):
        tickets = ET.SubElement(new_status, "tickets")
        tickets.extend(ET.Element("ticket_state", id=ticket, granted="true") for ticket in granted)
    return new_status


def _add_transient_attributes(
    configuration: CibConfiguration, node_state: ET.Element, values: dict[str, str]
) -> None:
    if values:
        transient = ET.SubElement(node_state, "transient_attributes", id=node_state.get("id", ""))
        configuration.add_set(transient, PARAMETERS, f"status-{node_state.get('id')}", values)


def _add_running_resources(
    configuration: CibConfiguration,
    old_state: NodeRecord,
    new_state: ET.Element,
    resources: Mapping[str, ET.Element],
    globally_unique: set[str],
) -> None:
    """Record each resource that ran on a production node as running in the lab's node_state element.

    resources: the configured resources, by id. The history of any other is dropped.
    globally_unique: the primitives whose clone instances keep their numbers, e.g. ip:0 and ip:1.
    """
    lrm = ET.SubElement(new_state, "lrm", id=new_state.get("id", ""))
    history = ET.SubElement(lrm, "lrm_resources")
    for resource in old_state.resources:
        name = re.sub(r":[0-9]+$", "", resource.id)  # without a clone's instance number
        if name in resources and (result := resource.last_result):  # empty unless it is running
            instance = resource.id if name in globally_unique else name
            lrm_resource = _add_probe(history, instance, result)
            configuration.agent(resources[name]).assign(lrm_resource)  # sets its class, provider and type


def stays_transient(attribute: str, maintained: Collection[str]) -> bool:
    """Whether a node attribute stays transient in the twin: a promotion score, or one that a stub maintains.

    A permanent promotion score would return the role to a failed node as soon as it is back.
    """
    return attribute.startswith("master-") or attribute in maintained


def _globally_unique(configuration: CibConfiguration) -> set[str]:
    """Return the primitives of globally unique clones, whose instances differ by number, e.g. ip:0, ip:1."""
    return {
        member
        for clone in configuration.section("resources")
        if is_true(configuration.meta(clone).get("globally-unique"))
        for member in configuration.members(clone)
    }


def _add_online_state(status: ET.Element, machine: TwinNode) -> ET.Element:
    if machine.role == "remote":
        return ET.SubElement(status, "node_state", id=machine.name, uname=machine.name, remote_node="true")
    return ET.SubElement(status, "node_state", {"id": str(machine.id), "uname": machine.name, **ONLINE})


def _transient_attributes(record: NodeRecord, unique: set[str]) -> dict[str, str]:
    """Return a node's transient attributes, without instance numbers in anonymous clones' promotion scores.

    Pacemaker 1.1 numbered these scores, as in master-db:1, and the lab's instance numbers would differ.
    unique: the primitives of globally unique clones, whose scores keep their numbers.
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

    In production, agents set these attributes again after a reboot. The lab's dummy agents do not.
    state: the node's node_state element.
    """
    for name, value in values.items():
        if FAILURE.match(name) and value != "0":
            report.add("status", f"{machine.name}: {name}", value)
    permanent = {name: value for name, value in values.items() if not INTERNAL.match(name)}
    if not permanent:
        return
    # Only a remote node can lack an entry in the nodes section.
    if (node := configuration.nodes().get(machine.name)) is None:
        nodes = configuration.section("nodes")
        node = ET.SubElement(nodes, "node", id=machine.name, uname=machine.name, type="remote")
    # Drop the node's permanent attributes of the same names, so that the transient values apply.
    for attribute_set in node.iterfind("instance_attributes"):
        attribute_set[:] = [pair for pair in attribute_set if pair.get("name") not in permanent]
    # limits.py recognizes the set by this id, and warns if a constraint tests one of its attributes.
    configuration.add_set(node, PARAMETERS, f"{limits.FROZEN}-{state.get('id')}", permanent)
    for name in permanent:
        report.add("attribute", f"{machine.name}: {name}", "transient", "permanent")


def _warn_of_missing_attributes(
    configuration: CibConfiguration, offline: set[str], report: TwinReport
) -> None:
    """Warn of attributes that constraints test, and that some nodes have but offline nodes lack.

    In production an agent sets them, but the CIB has no status for a node that was offline.
    """
    nodes = {name: configuration.declared(node, PARAMETERS) for name, node in configuration.nodes().items()}
    for name in limits.unmaintained(configuration):  # set neither by Pacemaker nor by an agent of the lab
        lacking = [node for node, values in nodes.items() if name not in values]
        is_set_somewhere = len(lacking) < len(nodes)
        lacking_offline = [node for node in lacking if node in offline]
        if is_set_somewhere and lacking_offline:
            report.warn("import.missing_attribute", limits.missing_attribute(name, lacking_offline))


def _add_probe(history: ET.Element, instance: str, result: str) -> ET.Element:
    """Add a made-up probe that found the resource running to a node's history; return the lrm_resource.

    nodes/cluster/lab_file_cib.py finds these probes by their crm-debug-origin, to start each resource where
    it ran in production.
    result: the OCF exit code, "0" for running or "8" for promoted.
    """
    resource = ET.SubElement(history, "lrm_resource", id=instance)
    key = f"1:0:{result}:00000000-0000-0000-0000-000000000000"
    probe = {
        "id": f"{instance}_last_0", "operation": "monitor", "operation_key": f"{instance}_monitor_0",
        "crm-debug-origin": "labctl", "transition-key": key, "transition-magic": f"0:{result};{key}",
        "call-id": "1", "rc-code": result, "op-status": "0", "interval": "0",
    }  # fmt: skip
    ET.SubElement(resource, "lrm_rsc_op", probe)
    return resource
