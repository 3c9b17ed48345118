"""The cluster's first CIB: properties, one fence_ipmilan per node, and the topology for them.

Put in place before the daemons start, so that fencing is on from the first transition.
Pacemaker Explained, https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/
"""

from __future__ import annotations

from xml.etree import ElementTree as ET

from labctl.description.model import Lab, NodeSpec

MONITOR = "60s"  # what pcs gives a fence device
# Above this load average Pacemaker runs fewer actions at a time (pacemaker-controld(7)). A container reads
# that of the whole host, so a busy host, or another lab, would hold a recovery up.
LOAD_THRESHOLD = "10000%"
AWAITING = "labctl-awaiting-cib"  # marks a cluster that has yet to get the lab's own CIB


def fence_device(node: NodeSpec) -> str:
    """The id of the node's fence device."""
    return f"fence-{node.name}"


def first_cib(lab: Lab, empty: str) -> str:
    """A CIB to start the lab's cluster with.

    empty: what `cibadmin --empty` of the nodes' own Pacemaker prints, so that feature set and
    schema are its own.
    """
    cib = ET.fromstring(empty)  # noqa: S314 (our own image's words, no stranger's)
    configuration = _child(cib, "configuration")
    if lab.cib_text:  # without fence devices, an early transition must not wait for a fencing
        waiting = ET.SubElement(_child(configuration, "crm_config"), "cluster_property_set", id=AWAITING)
        _nvpairs(waiting, AWAITING, {**cluster_properties(lab), "stonith-enabled": "false"})
        return ET.tostring(cib, encoding="unicode") + "\n"
    properties = ET.SubElement(
        _child(configuration, "crm_config"), "cluster_property_set", id="cib-bootstrap-options"
    )
    _nvpairs(properties, "cib-bootstrap-options", cluster_properties(lab))
    if lab.cluster.op_timeout:
        defaults = ET.SubElement(_child(configuration, "op_defaults"), "meta_attributes", id="op-defaults")
        _nvpairs(defaults, "op-defaults", {"timeout": lab.cluster.op_timeout})
    if lab.fencing.enabled:
        _fence_devices(lab, configuration)
    ET.indent(cib)
    return ET.tostring(cib, encoding="unicode") + "\n"


def cluster_properties(lab: Lab) -> dict[str, str]:
    """The properties that the lab's description asks for."""
    return {
        # Nodes start together, so the first election need not wait the default 20 s for more of them.
        "dc-deadtime": lab.cluster.dc_deadtime,
        **({"load-threshold": LOAD_THRESHOLD} if lab.has_containers else {}),
        "stonith-enabled": "true" if lab.fencing.enabled else "false",
        **lab.cluster.properties,
    }


def fence_devices(lab: Lab) -> str:
    """The part of a configuration that holds the fence devices, for `cibadmin --modify`."""
    configuration = ET.Element("configuration")
    _fence_devices(lab, configuration)
    return ET.tostring(configuration, encoding="unicode")


def remote_fence_device(lab: Lab, node: NodeSpec, configuration: ET.Element) -> None:
    """Add the device of a remote node, which is not in the first CIB (labctl.lab.remotes)."""
    sections = (_child(configuration, name) for name in ("resources", "constraints", "fencing-topology"))
    _fence_device(lab, node, *sections)


def fence_monitor(lab: Lab, node: NodeSpec) -> str:
    """The id of the operation that looks at the node's fence device; its interval is in it."""
    return f"{fence_device(node)}-monitor-interval-{lab.fencing.monitor or MONITOR}"


def fence_options(lab: Lab, node: NodeSpec) -> dict[str, str]:
    """The options of fence_ipmilan(8) for one node."""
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


def _fence_devices(lab: Lab, configuration: ET.Element) -> None:
    resources, constraints = _child(configuration, "resources"), _child(configuration, "constraints")
    topology = ET.SubElement(configuration, "fencing-topology")
    for node in lab.nodes:
        _fence_device(lab, node, resources, constraints, topology)
        if lab.is_large:
            _without_probes(fence_device(node), constraints)


def _without_probes(device: str, constraints: ET.Element) -> None:
    """Probing every device on every node takes a third of the start of 16 nodes, and finds nothing.

    Only Pacemaker can start a fence device. The score leaves the placement as it is (Pacemaker Explained,
    "Location Properties": resource-discovery).
    """
    name = f"no-probes-{device}"
    location = ET.SubElement(
        constraints, "rsc_location", {"id": name, "rsc": device, "resource-discovery": "never"}
    )
    rule = ET.SubElement(location, "rule", id=f"{name}-rule", score="0")
    ET.SubElement(rule, "expression", id=f"{name}-rule-expr", attribute="#uname", operation="defined")


def _fence_device(
    lab: Lab, node: NodeSpec, resources: ET.Element, constraints: ET.Element, topology: ET.Element
) -> None:
    name = fence_device(node)
    device = {"id": name, "class": "stonith", "type": "fence_ipmilan"}
    primitive = ET.SubElement(resources, "primitive", device)
    attributes = ET.SubElement(primitive, "instance_attributes", id=f"{name}-instance_attributes")
    _nvpairs(attributes, f"{name}-instance_attributes", fence_options(lab, node))
    operations = ET.SubElement(primitive, "operations")
    interval = lab.fencing.monitor or MONITOR
    ET.SubElement(operations, "op", id=fence_monitor(lab, node), interval=interval, name="monitor")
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


def _nvpairs(parent: ET.Element, prefix: str, pairs: dict[str, str]) -> None:
    for name in sorted(pairs):
        ET.SubElement(parent, "nvpair", id=f"{prefix}-{name}", name=name, value=pairs[name])


def _child(parent: ET.Element, name: str) -> ET.Element:
    found = parent.find(name)
    return found if found is not None else ET.SubElement(parent, name)
