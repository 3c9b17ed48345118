"""The cluster's first CIB: properties, one fence_ipmilan per node, and the topology for them.

It is installed before the daemons start, so that fencing is enabled from the first transition.
Pacemaker Explained, https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/
"""

from __future__ import annotations

from xml.etree import ElementTree as ET

from labctl.labfile.model import LabSpec, NodeSpec
from labctl.pacemaker.cib.building import child, option_set, primitive, rule_location
from labctl.pacemaker.cib.elements import ResourceAgent, parse_xml

MONITOR = "60s"  # pcs's default monitor interval for a fence device
# Above this load average Pacemaker runs fewer actions at a time (pacemaker-controld(7)). A container reads
# the load of the whole host, so a busy host, or another lab, would delay a recovery.
LOAD_THRESHOLD = "10000%"
AWAITING = "labctl-awaiting-cib"  # marks a cluster that has yet to get the lab's own CIB


def fence_device(node: NodeSpec) -> str:
    """The id of the node's fence device."""
    return f"fence-{node.name}"


def first_cib(lab: LabSpec, empty: str) -> str:
    """Return the CIB with which the lab's cluster starts.

    empty: the output of `cibadmin --empty` in the node image, so that the feature set and the schema match
    the nodes' Pacemaker.
    """
    cib = parse_xml(empty)
    configuration = child(cib, "configuration")
    # If the lab file names its own CIB, that is loaded later, and the id AWAITING marks this one as a
    # placeholder. It has no fence devices, so an early transition must not wait for a fencing.
    if lab.cib_text:
        placeholder_properties = {**cluster_properties(lab), "stonith-enabled": "false"}
        _add_properties(configuration, AWAITING, placeholder_properties)
        return ET.tostring(cib, encoding="unicode") + "\n"
    _add_properties(configuration, "cib-bootstrap-options", cluster_properties(lab))
    if lab.cluster.op_timeout:
        defaults = option_set("meta_attributes", "op-defaults", {"timeout": lab.cluster.op_timeout})
        child(configuration, "op_defaults").append(defaults)
    if lab.fencing.enabled:
        _add_fence_devices(lab, configuration)
    ET.indent(cib)
    return ET.tostring(cib, encoding="unicode") + "\n"


def cluster_properties(lab: LabSpec) -> dict[str, str]:
    """Return the cluster properties of the lab: labctl's defaults, overridden by those of the lab file."""
    return {
        # Nodes start together, so the first election need not wait the default 20 s for more of them.
        "dc-deadtime": lab.cluster.dc_deadtime,
        # A container reads the whole host's load, which must not throttle Pacemaker.
        **({"load-threshold": LOAD_THRESHOLD} if lab.has_containers else {}),
        "stonith-enabled": "true" if lab.fencing.enabled else "false",
        **lab.cluster.properties,
    }


def fence_devices(lab: LabSpec, without_level: frozenset[str] = frozenset()) -> str:
    """Return the part of a configuration that holds the fence devices, for `cibadmin --modify`.

    without_level: the names in the cluster of the nodes whose fencing levels must not change.
    """
    configuration = ET.Element("configuration")
    _add_fence_devices(lab, configuration)
    topology = child(configuration, "fencing-topology")
    topology[:] = [level for level in topology if level.get("target") not in without_level]
    return ET.tostring(configuration, encoding="unicode")


def remote_fence_device(lab: LabSpec, node: NodeSpec, configuration: ET.Element) -> None:
    """Add the device of a remote node, which is not in the first CIB (labctl.lab.up.remotes)."""
    sections = (child(configuration, name) for name in ("resources", "constraints", "fencing-topology"))
    _add_fence_device(lab, node, *sections)


def fence_monitor(lab: LabSpec, node: NodeSpec) -> str:
    """Return the id of the monitor operation of the node's fence device. The id contains the interval."""
    return f"{fence_device(node)}-monitor-interval-{lab.fencing.monitor or MONITOR}"


def fence_options(lab: LabSpec, node: NodeSpec) -> dict[str, str]:
    """Return the options with which fence_ipmilan(8) switches this node's power through its BMC."""
    return {
        "ip": str(lab.bmc_address),
        "ipport": str(node.bmc_port),
        "lanplus": "1",
        "password": lab.fencing.password,
        "pcmk_host_list": node.member_name,
        # The BMC cuts the power before it answers, so there is nothing to wait for after a command.
        "power_wait": "0",
        "username": lab.fencing.user,
    }


def _add_fence_devices(lab: LabSpec, configuration: ET.Element) -> None:
    """Add the fence devices of all nodes to the configuration, with their constraints and fencing levels."""
    resources, constraints = child(configuration, "resources"), child(configuration, "constraints")
    topology = ET.SubElement(configuration, "fencing-topology")
    for node in lab.nodes:
        _add_fence_device(lab, node, resources, constraints, topology)
        if lab.is_large:
            _disable_probes(fence_device(node), constraints)


def _disable_probes(device: str, constraints: ET.Element) -> None:
    """Add a constraint that disables probes of a fence device.

    Probing every device on every node takes a third of the start of 16 nodes, and finds nothing, because only
    Pacemaker can start a fence device. The constraint's score does not affect the placement (Pacemaker
    Explained, "Location Properties": resource-discovery).
    """
    constraints.append(rule_location(f"no-probes-{device}", device, "#uname defined", discovery="never"))


def _add_fence_device(
    lab: LabSpec, node: NodeSpec, resources: ET.Element, constraints: ET.Element, topology: ET.Element
) -> None:
    """Add a node's fence device, a constraint that keeps it off that node, and its fencing level."""
    name = fence_device(node)
    monitor = {"id": fence_monitor(lab, node), "interval": lab.fencing.monitor or MONITOR, "name": "monitor"}
    resources.append(
        primitive(name, ResourceAgent("stonith", "", "fence_ipmilan"), fence_options(lab, node), [monitor])
    )
    ET.SubElement(
        constraints,
        "rsc_location",
        {"id": f"location-{name}-{node.name}", "rsc": name, "node": node.member_name, "score": "-INFINITY"},
    )
    ET.SubElement(
        topology,
        "fencing-level",
        id=f"fl-{node.member_name}-1",
        target=node.member_name,
        index="1",
        devices=name,
    )


def _add_properties(configuration: ET.Element, set_id: str, values: dict[str, str]) -> None:
    block = option_set("cluster_property_set", set_id, dict(sorted(values.items())))
    child(configuration, "crm_config").append(block)
