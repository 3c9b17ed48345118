"""Derives a cluster's configuration and initial state from a lab's CIB (x-lab.cluster.cib), without I/O."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.labfile.model import LabSpec
from labctl.labfile.twin.attributes import maintained
from labctl.labfile.twin.state import stays_transient
from labctl.nodes.cluster.cib import AWAITING, cluster_properties
from labctl.pacemaker.cib.configuration import PROPERTIES, CibConfiguration
from labctl.pacemaker.cib.elements import REMOTE_AGENT, STUB_PROVIDER, ResourceAgent
from labctl.pacemaker.cib.status import RUNNING_PROMOTED, node_records

# Pacemaker writes these itself (daemons/controld/controld_election.c, do_dc_takeover).
OF_RUNNING_CLUSTER = ("dc-version", "cluster-infrastructure", "cluster-name", "have-watchdog")


def for_lab(element: ET.Element, lab: LabSpec, live: Mapping[str, str]) -> ET.Element:
    """Adapt the <configuration> of a user's CIB to the lab's cluster, in place, and return it.

    live: that cluster's current properties, of which those that Pacemaker sets itself are kept.
    The lab file's properties take precedence over the CIB's, and those over labctl's defaults.
    """
    configuration = CibConfiguration(element)
    _set_properties(configuration, lab, live)
    if lab.cluster.op_timeout:
        timeout = {"timeout": lab.cluster.op_timeout}
        configuration.add_set(configuration.section("op_defaults"), "meta_attributes", "op-defaults", timeout)
    _set_nodes(configuration, lab)
    return element


def _set_properties(configuration: CibConfiguration, lab: LabSpec, live: Mapping[str, str]) -> None:
    """Write the cluster properties into the configuration.

    Those that Pacemaker maintains, such as dc-version, are copied from the running cluster (`live`). They and
    the lab file's properties replace existing values; labctl's defaults only fill gaps.
    """
    overrides = {name: live[name] for name in OF_RUNNING_CLUSTER if name in live}
    overrides |= dict(lab.cluster.properties)
    section = configuration.section("crm_config")
    configuration.remove(set(configuration.property_pairs(*overrides)))
    present = configuration.declared(section, PROPERTIES)
    defaults = {name: value for name, value in cluster_properties(lab).items() if name not in present}
    # pcs reads and writes only this set.
    bootstrap = section.find("cluster_property_set[@id='cib-bootstrap-options']")
    if bootstrap is None:
        bootstrap = configuration.add(section, "cluster_property_set", "cib-bootstrap-options")
    for name, value in (defaults | overrides).items():
        configuration.add(bootstrap, "nvpair", f"cib-bootstrap-options-{name}", name=name, value=value)


def _set_nodes(configuration: CibConfiguration, lab: LabSpec) -> None:
    """List every member of the lab in the nodes section, with its corosync id and its name in the cluster."""
    section = configuration.section("nodes")
    listed = {name.lower(): node for name, node in configuration.nodes().items()}
    for member in lab.members:
        node = listed.get(member.member_name.lower())
        if node is None:
            node = ET.SubElement(section, "node")
        node.attrib.update(id=str(member.corosync_id), uname=member.member_name)


def stages(element: ET.Element, cib: ET.Element) -> list[ET.Element]:
    """Return the configurations to load in turn, so that resources run where the CIB's status shows them.

    element: the final <configuration>, which is the last stage.
    cib: the user's whole CIB, of which the status section is read.
    The first stage only probes most resources. A stub (a placeholder agent) is already marked as running on
    its node, where the probe finds it. Fence devices, remote connections and real agents have to be started,
    so temporary constraints pin them to their nodes.
    """
    configuration = CibConfiguration(copy.deepcopy(element))
    # This marker makes the next `up` repeat the load if it is interrupted before the last stage.
    configuration.add(configuration.section("crm_config"), PROPERTIES, AWAITING)
    has_real_agents = _pin_running_resources(configuration, cib)
    pinned = configuration.element
    # Real agents are unmanaged in the first stage, so they need a second one to start while pinned.
    if has_real_agents:
        return [_unmanaged(pinned), pinned, element]
    return [_unmanaged(pinned), element]


def _pin_running_resources(configuration: CibConfiguration, cib: ET.Element) -> bool:
    """Add constraints that keep each resource on the node where the status section of `cib` shows it running.

    Stubs, the placeholder agents of an imported cluster, are skipped. Returns whether any running resource
    has a real agent: one that is not a stub, a fence device or a remote connection.
    """
    outermost_by_id = {}  # the outermost group or clone of each resource, or the resource itself, by its id
    for outermost in configuration.section("resources"):
        for member in configuration.members(outermost):
            outermost_by_id[member] = outermost
    has_real_agents = False
    for node in node_records(cib).values():
        for resource in node.resources:
            agent, pin_target = ResourceAgent.of(resource.element), outermost_by_id.get(resource.id)
            # last_result is empty unless the resource is running on this node.
            if pin_target is None or agent.provider == STUB_PROVIDER or not resource.last_result:
                continue
            if not _is_remote_or_fence_device(agent):
                has_real_agents = True
            location = {"rsc": pin_target.get("id", ""), "node": node.name, "score": "INFINITY"}
            if resource.last_result == RUNNING_PROMOTED:
                location["role"] = "Promoted"
            elif configuration.is_promotable(pin_target):
                continue  # of a promotable clone, only the promoted instances are pinned
            constraints = configuration.section("constraints")
            configuration.add(constraints, "rsc_location", f"{AWAITING}-{resource.id}", **location)
    return has_real_agents


def _is_remote_or_fence_device(agent: ResourceAgent) -> bool:
    """Whether this is a remote connection or a fence device, which stay managed in the first stage."""
    return agent == REMOTE_AGENT or agent.standard == "stonith"


def _unmanaged(element: ET.Element) -> ET.Element:
    """Return a copy in which Pacemaker only probes the resources, so that none moves before all are probed.

    Unlike maintenance-mode, this still lets remote nodes connect and be probed.
    """
    configuration = CibConfiguration(copy.deepcopy(element))
    for primitive in configuration.primitives():
        if not _is_remote_or_fence_device(configuration.agent(primitive)):
            name = f"{primitive.get('id')}-{AWAITING}"
            meta_attributes = configuration.add_set(
                primitive, "meta_attributes", name, {"is-managed": "false"}
            )
            # The highest score makes this set override the resource's own meta attributes.
            meta_attributes.set("score", "INFINITY")
    return configuration.element


@dataclass(frozen=True)
class NodeState:
    """The state in which a node of a twin starts.

    roles: "started" or "promoted", by resource instance.
    attributes: its transient node attributes.
    """

    roles: dict[str, str]
    attributes: dict[str, str]


def initial_state(cib: ET.Element) -> dict[str, NodeState]:
    """Return the resource roles and transient attributes with which each node starts, by lowercase name.

    Roles are returned only for stubs, the placeholder agents that replace those of an imported cluster. They
    are read from the probe records that the import has written into the status section.
    """
    # The names of the node attributes that stubs set. Only these and promotion scores are restored.
    maintained_by_stubs = maintained(CibConfiguration(cib))
    states = {}
    for name, node in node_records(cib).items():
        roles = {}
        for resource in node.resources:
            is_stub = resource.element.get("provider") == STUB_PROVIDER
            for probe in resource.operations:
                is_written_by_import = probe.element.get("crm-debug-origin") == "labctl"
                if is_stub and is_written_by_import:
                    roles[resource.id] = "promoted" if probe.code == RUNNING_PROMOTED else "started"
        transient = [pair for pair in node.attributes if stays_transient(pair.name, maintained_by_stubs)]
        states[name] = NodeState(roles=roles, attributes={pair.name: pair.value for pair in transient})
    return states
