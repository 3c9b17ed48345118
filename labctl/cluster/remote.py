"""A Pacemaker Remote node: its files, its daemon's state, and its connection resource.

Together they are what `pcs cluster node add-remote` sets up. Options: Pacemaker Explained, "Pacemaker Remote
nodes".
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.cluster.cib import remote_fence_device
from labctl.deadline import scaled
from labctl.description.model import Lab, NodeSpec
from labctl.engine.base import Node
from labctl.probe.facts import parse_cib, parse_configuration
from labctl.probe.facts.elements import parse

UNIT = "pacemaker_remote.service"
KEY = "/etc/pacemaker/authkey"
ASK_SECONDS = 20.0
# Without a reconnect interval, a node that boots later than the start timeout needs a manual cleanup.
RECONNECT_SECONDS = 15
MONITOR_SECONDS, TIMEOUT_SECONDS = 10, 20

# On a remote node, cibadmin works only through the cluster's connection.
ASK = f"""
echo "key $(sha256sum 2>/dev/null <{KEY})"
command -v pacemaker-remoted >/dev/null && echo installed
systemctl -q is-enabled {UNIT} && echo enabled
systemctl -q is-active {UNIT} || exit 0
echo running
timeout "$1" cibadmin --query --scope=crm_config >/dev/null 2>&1 && echo connected
exit 0
"""


@dataclass(frozen=True)
class Daemon:
    """The state of pacemaker-remoted on a machine. key: the digest of the machine's key, "" without one."""

    key: str = ""
    installed: bool = False
    enabled: bool = False
    running: bool = False
    connected: bool = False


def ask(node: Node, pace: float) -> Daemon:
    """Raises LabError if the machine does not respond."""
    seconds = f"{scaled(5, pace):.0f}"
    lines = node.run(["sh", "-c", ASK, "sh", seconds], timeout=ASK_SECONDS).stdout.splitlines()
    key = next((line.removeprefix("key").strip() for line in lines if line.startswith("key")), "")
    return Daemon(key, *(word in lines for word in ("installed", "enabled", "running", "connected")))


def has_resource(configuration: str, name: str) -> bool:
    """Whether anything in the resources section has this id."""
    root = parse(configuration)
    return root is not None and any(item.get("id") == name for item in root.iterfind("resources//*"))


def additions(lab: Lab, node: NodeSpec, configuration: str, lengthen: Callable[[float], int]) -> ET.Element:
    """The part of a configuration that makes a machine a remote node, for `cibadmin --modify`.

    configuration: the cluster's. The node gets a fence device unless one names it already.
    lengthen: adjusts a number of seconds for the lab's pace.
    """
    name, added = node.member_name, ET.Element("configuration")
    resources, constraints = ET.SubElement(added, "resources"), ET.SubElement(added, "constraints")
    fencing, settings = parse_cib(configuration), parse_configuration(configuration)
    covered = {host.lower() for device in (fencing.devices if fencing else ()) for host in device.hosts}
    if lab.fencing.enabled and name.lower() not in covered:
        remote_fence_device(lab, node, added)
    kind = {"id": name, "class": "ocf", "provider": "pacemaker", "type": "remote"}
    connection = ET.SubElement(resources, "primitive", kind)
    options = {"server": node.hostname, "reconnect_interval": f"{lengthen(RECONNECT_SECONDS)}s"}
    attributes = ET.SubElement(connection, "instance_attributes", id=f"{name}-instance_attributes")
    for option, value in options.items():
        ET.SubElement(
            attributes, "nvpair", id=f"{name}-instance_attributes-{option}", name=option, value=value
        )
    operations, timeout = ET.SubElement(connection, "operations"), lengthen(TIMEOUT_SECONDS)
    for action, interval in (("start", 0), ("monitor", lengthen(MONITOR_SECONDS))):
        times = {"interval": f"{interval}s", "timeout": f"{timeout}s"}
        ET.SubElement(operations, "op", {"id": f"{name}-{action}", "name": action, **times})
    for resource in resources if settings and settings.is_opt_in else ():
        _allow_on_members(resource.get("id", ""), constraints)
    return added


def _allow_on_members(resource: str, constraints: ET.Element) -> None:
    name = f"location-{resource}-members"
    location = ET.SubElement(constraints, "rsc_location", id=name, rsc=resource)
    rule = ET.SubElement(location, "rule", id=f"{name}-rule", score="0")
    ET.SubElement(rule, "expression", id=f"{name}-kind", attribute="#kind", operation="eq", value="cluster")
