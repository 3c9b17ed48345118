"""A Pacemaker Remote node: its files, its daemon's state, and its connection resource.

Together they are what `pcs cluster node add-remote` sets up. Options: Pacemaker Explained, "Pacemaker Remote
nodes".
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.base.deadline import scaled
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.cluster.cib import remote_fence_device
from labctl.nodes.engine.base import NodeAccess
from labctl.pacemaker.cib.building import primitive, rule_location
from labctl.pacemaker.cib.configuration import read_configuration
from labctl.pacemaker.cib.elements import REMOTE_AGENT
from labctl.pacemaker.cib.policy import parse_cib, parse_configuration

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
class RemoteDaemonState:
    """The state of pacemaker-remoted on a machine. key: the digest of the machine's key, "" without one."""

    key: str = ""
    installed: bool = False
    enabled: bool = False
    running: bool = False
    connected: bool = False


def ask(node: NodeAccess, timeout_factor: float) -> RemoteDaemonState:
    """Query the state of pacemaker-remoted. Raises LabError if the machine does not respond."""
    # ASK prints "key DIGEST" for the authkey, and a line for each flag below that is true. Its argument is
    # the timeout of the CIB query with which it tests the connection to the cluster.
    seconds = f"{scaled(5, timeout_factor):.0f}"
    lines = node.run(["sh", "-c", ASK, "sh", seconds], timeout=ASK_SECONDS).stdout.splitlines()
    key = next((line.removeprefix("key").strip() for line in lines if line.startswith("key")), "")
    return RemoteDaemonState(
        key=key,
        installed="installed" in lines,
        enabled="enabled" in lines,
        running="running" in lines,
        connected="connected" in lines,
    )


def has_resource(configuration: str, name: str) -> bool:
    """Whether any element of the configuration has this id, so that a new resource cannot use it."""
    cib = read_configuration(configuration)
    return cib is not None and cib.has_id(name)


def additions(
    lab: LabSpec, node: NodeSpec, configuration: str, lengthen: Callable[[float], int]
) -> ET.Element:
    """Return the part of a configuration that makes a machine a remote node, for `cibadmin --modify`.

    The node gets a fence device unless an existing one lists it.
    configuration: the XML of the cluster's current configuration.
    lengthen: adjusts a number of seconds for the lab's timeout factor.
    """
    name = node.member_name
    addition = ET.Element("configuration")
    resources, constraints = ET.SubElement(addition, "resources"), ET.SubElement(addition, "constraints")
    fenceable_nodes, policy = _fenceable_nodes(configuration), parse_configuration(configuration)
    if lab.fencing.enabled and name.lower() not in fenceable_nodes:
        remote_fence_device(lab, node, addition)
    # The resource that connects the cluster to the remote node.
    options = {"server": node.hostname, "reconnect_interval": f"{lengthen(RECONNECT_SECONDS)}s"}
    timeout = f"{lengthen(TIMEOUT_SECONDS)}s"
    operations = [
        {"id": f"{name}-{action}", "name": action, "interval": f"{interval}s", "timeout": timeout}
        for action, interval in (("start", 0), ("monitor", lengthen(MONITOR_SECONDS)))
    ]
    resources.append(primitive(name, REMOTE_AGENT, options, operations))
    if policy and policy.is_opt_in:  # in an opt-in cluster, a resource needs a constraint to run
        for resource in resources:
            resource_id = resource.get("id", "")
            constraints.append(
                rule_location(f"location-{resource_id}-members", resource_id, "#kind eq cluster")
            )
    return addition


def _fenceable_nodes(configuration: str) -> set[str]:
    """Return the lowercase names of the nodes that the fence devices in this configuration's XML list."""
    names: set[str] = set()
    if fence_setup := parse_cib(configuration):
        for device in fence_setup.devices:
            names.update(target.lower() for target in device.hosts)
    return names
