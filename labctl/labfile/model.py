"""The frozen model of a lab: nodes, networks, cluster, storage and fencing.

Sizes are whole MiB, addresses are ipaddress objects, sequences are tuples.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from ipaddress import IPv4Address
from operator import not_
from pathlib import Path
from typing import Annotated, Literal

from pydantic import Field

from labctl.base.errors import UsageError, unknown
from labctl.base.text import Text
from labctl.labfile.family import AUTO
from labctl.labfile.family import Name as FamilyName
from labctl.labfile.sections import Frozen, LabSections, Mode, Role, Time
from labctl.labfile.values import Address, HostName, InterfaceName, Iqn, NodeName, Port, Subnet

MOST_NODES_WITH_DEFAULTS = 6


class Network(Frozen):
    """A network of the lab. Internal networks have no external connectivity."""

    name: str
    subnet: Subnet
    gateway: Address | None
    internal: bool
    mtu: int | None = Field(default=None, exclude_if=not_)  # stored only if it is set

    @property
    def bridge(self) -> IPv4Address:
        """The address that the bridge takes: the gateway, or the subnet's first."""
        return self.gateway or self.subnet[1]


class Interface(Frozen):
    """A node's interface in one network."""

    network: str
    name: InterfaceName
    address: Address


class PortForward(Frozen):
    """The first free port of host_ports (first, last) on host_ip leads to the node's port."""

    host_ip: Address
    host_ports: tuple[Port, Port]
    port: Port


class Volume(Frozen):
    """source: a path of the host, the name of one of podman's volumes, or nothing."""

    type: Literal["bind", "volume", "tmpfs"]
    source: str
    target: str
    read_only: bool


class Extras(Frozen):
    """A node's additions to the standard image.

    image: in a description the file's name for it; in a lab that was made the id, however it came about.
    build: the Containerfile that makes it, in the directory `context`.
    """

    volumes: tuple[Volume, ...] = ()
    environment: Mapping[str, str] = Field(default_factory=dict)
    sysctls: Mapping[str, str] = Field(default_factory=dict)
    packages: tuple[str, ...] = ()
    image: str = ""
    build: str = ""
    context: str = ""

    @property
    def needs_image(self) -> bool:
        """Whether the node may need a custom image."""
        return bool(self.packages or self.image or self.build)

    def for_machine(self) -> Extras:
        """The subset that applies to a virtual machine."""
        return Extras(environment=self.environment, sysctls=self.sysctls)


class NodeSpec(Frozen):
    """One machine of the lab; interfaces are in the order of their names.

    role: what it is if no member of a cluster.
    cluster: the name of a member's or remote node's cluster, "" for that of x-lab.cluster.
    node_name, node_id: in its cluster, if they are not its host name and its index.
    groups: its groups in the Ansible inventory.
    """

    name: NodeName
    hostname: HostName
    index: Annotated[int, Field(ge=1)]
    mode: Mode
    interfaces: tuple[Interface, ...]
    aliases: tuple[NodeName, ...]
    ports: tuple[PortForward, ...]
    initiator: Iqn
    bmc_port: Port
    memory_mib: int
    cpus: int
    extras: Extras = Extras()
    role: Role = "member"
    cluster: str = ""
    node_name: str = ""
    node_id: int | None = None
    votes: int = 1
    groups: tuple[str, ...] = Field(default=(), exclude_if=not_)

    @property
    def is_member(self) -> bool:
        """Whether it has the shared disks and, unless the lab has no cluster, runs corosync and Pacemaker."""
        return self.role == "member"

    @property
    def is_remote(self) -> bool:
        """Whether it is a Pacemaker Remote node: it runs its cluster's resources, but not corosync."""
        return self.role == "remote"

    @property
    def member_name(self) -> str:
        """The name that `up` gives it in its cluster; labctl.diagnose.checks.roster knows its actual one."""
        return self.node_name or self.hostname

    @property
    def corosync_id(self) -> int:
        return self.node_id or self.index

    def address(self, network: str) -> IPv4Address:
        """The node's address in a network; UsageError when it has none there."""
        for interface in self.interfaces:
            if interface.network == network:
                return interface.address
        raise unknown(
            Text("network of node {name}", name=self.name),
            network,
            [nic.network for nic in self.interfaces],
            code="network.not_found",
        )

    def spec_hash(self, lab: LabSpec) -> str:
        """16 hex digits over all that, when changed, requires a new machine.

        Family counts as lab.family says it: resolve "auto" before comparing.  Names in
        /etc/hosts, passwords, forwarded ports, BMC ports and initiator names are left out:
        a machine that stays gets them, too.
        """
        networks = [lab.network(nic.network) for nic in self.interfaces]
        facts: dict[str, object] = {
            "name": self.name,
            "hostname": self.hostname,
            "mode": self.mode,
            "family": lab.family,
            "interfaces": [nic.model_dump(mode="json") for nic in self.interfaces],
            "networks": [network.model_dump(mode="json") for network in networks],
            "vm": [self.memory_mib, self.cpus] if self.mode == "vm" else None,
        }
        if self.extras != Extras():  # labs of earlier releases have none
            facts["extras"] = self.extras.model_dump(mode="json")
        return hashlib.sha256(json.dumps(facts, sort_keys=True).encode()).hexdigest()[:16]


class LabSpec(LabSections):
    """A whole lab.  source: the main file it was read from.  nodes: the members come first.

    What is written for one cluster takes that cluster's view of the lab (docs/adr/0021-cluster-views.md).
    """

    name: str
    # Any well-formed name: a stored lab must load, for `down`, even if its family's directory is gone.
    family: FamilyName = AUTO
    source: Path | None
    nodes: tuple[NodeSpec, ...]
    networks: tuple[Network, ...]
    cib_text: str = Field(default="", repr=False)  # the content of cluster.cib
    # Set only in a cluster's view, whose nodes are the members; never stored.
    remotes_of_view: tuple[NodeSpec, ...] = Field(default=(), exclude=True, repr=False)

    @property
    def members(self) -> tuple[NodeSpec, ...]:
        """The nodes of all clusters, without the machines that belong to none."""
        return tuple(node for node in self.nodes if node.is_member)

    @property
    def others(self) -> tuple[NodeSpec, ...]:
        """The machines that do not run corosync, remote nodes among them."""
        return tuple(node for node in self.nodes if not node.is_member)

    @property
    def remotes(self) -> tuple[NodeSpec, ...]:
        """The Pacemaker Remote nodes of all clusters, or in a cluster's view those of that cluster."""
        return self.remotes_of_view or tuple(node for node in self.nodes if node.is_remote)

    @property
    def is_one_cluster(self) -> bool:
        """Whether all nodes are members of the same cluster, as in most labs."""
        return not self.others and len(self.clusters) == 1

    @property
    def clusters(self) -> tuple[LabSpec, ...]:
        """One view of the lab per cluster, in the order of the clusters' first nodes."""
        if not self.cluster.enabled:
            return ()
        names = dict.fromkeys(node.cluster for node in self.members)
        return tuple(self._cluster(name) for name in names)

    def cluster_of(self, node: NodeSpec) -> LabSpec:
        """The view of the lab that contains only this member's cluster."""
        return self._cluster(node.cluster)

    def _cluster(self, name: str) -> LabSpec:
        """With the members of one cluster alone, and its name; the lab itself where there is nothing else."""
        nodes = tuple(node for node in self.members if node.cluster == name)
        if len(nodes) == len(self.nodes):
            return self
        cluster = self.cluster.model_copy(update={"name": name or self.cluster.name})
        remotes = tuple(node for node in self.remotes if node.cluster == name)
        return self.model_copy(update={"nodes": nodes, "cluster": cluster, "remotes_of_view": remotes})

    @property
    def bmc_address(self) -> IPv4Address:
        """Where the nodes' BMCs listen."""
        return self.network(self.fencing.network).bridge

    @property
    def is_large(self) -> bool:
        """Whether the nodes compete for the host's CPUs so much that the cluster's defaults do not fit."""
        return len(self.nodes) > MOST_NODES_WITH_DEFAULTS

    @property
    def has_machines(self) -> bool:
        """Whether any node is a virtual machine; the target is one, too, then."""
        return any(node.mode == "vm" for node in self.nodes)

    @property
    def has_containers(self) -> bool:
        """Whether any node is a container; together with machines it is a mixed lab."""
        return any(node.mode == "container" for node in self.nodes)

    def node(self, name: str) -> NodeSpec:
        """A node by any name that the lab file gives it; UsageError names the nearest and lists all."""
        for node in self.nodes:
            if name in (node.name, node.hostname):
                return node
        for node in self.nodes:
            if name.lower() in map(str.lower, (*self.host_names(node), node.member_name)):
                return node
        raise unknown(Text("node"), name, [node.name for node in self.nodes], code="node.not_found")

    def network(self, name: str) -> Network:
        """A network by name; UsageError names the nearest and lists all."""
        for network in self.networks:
            if network.name == name:
                return network
        raise unknown(
            Text("network"), name, [network.name for network in self.networks], code="network.not_found"
        )

    def host_names(self, node: NodeSpec) -> tuple[str, ...]:
        """The names that resolve to a node; the first label of its host name only if that is unambiguous."""
        short = node.hostname.partition(".")[0]
        is_taken = short != node.name and any(
            name.lower() == short.lower()
            for other in self.nodes
            if other.name != node.name
            for name in (other.name, other.hostname.partition(".")[0], *other.aliases)
        )
        names = (node.hostname, node.name, *node.aliases, *([] if is_taken else [short]))
        return tuple(dict.fromkeys(names))

    @property
    def has_arbitrator(self) -> bool:
        """Whether Booth may run in the lab: then any node may, and its commands may be called anywhere."""
        return any(node.role == "arbitrator" for node in self.others)

    def hosts_table(self) -> str:
        """/etc/hosts of every node: names lead to the cluster's first link, so corosync binds there."""
        # Booth's labs have no IPv6, and EL's Postfix exits if it cannot bind every address of localhost.
        localhost6 = "" if self.has_arbitrator else "localhost "
        lines = ["127.0.0.1 localhost", f"::1 {localhost6}ip6-localhost ip6-loopback"]
        link = self.cluster.links[0]
        lines += [f"{node.address(link)} {' '.join(self.host_names(node))}" for node in self.nodes]
        return "\n".join(lines) + "\n"

    def with_mode(self, mode: Mode) -> LabSpec:
        """The same lab with every node a container, or every node a VM."""
        return self.model_copy(
            update={"nodes": tuple(node.model_copy(update={"mode": mode}) for node in self.nodes)}
        )


def resized(lab: LabSpec, count: int) -> LabSpec:
    """The lab with its first `count` members, or with members added after its last; at most one cluster.

    Aliases and the time service of a node that goes fall to the last that stays.
    Raises UsageError outside cluster.min_nodes to scale.max, or when the subnets have no free space.
    """
    least, most = lab.cluster.min_nodes, lab.scale.max - len(lab.others)
    if not least <= count <= most:
        raise UsageError(
            Text(
                "A lab must have {least} to {most} nodes, not {count}.",
                least=least,
                most=most,
                count=count,
            ),
            fix=f"labctl up --nodes {min(max(count, least), most)}",
            code="lab.invalid_node_count",
        )
    kept, cut = list(lab.members[:count]), lab.members[count:]
    last = kept[-1]
    if cut:
        inherited = tuple(alias for node in cut for alias in node.aliases)
        kept[-1] = last.model_copy(update={"aliases": last.aliases + inherited})
    while len(kept) < count:
        kept.append(_next_node(lab, kept, last))
    time = Time(server=last.name) if lab.time.server in {node.name for node in cut} else lab.time
    for index, node in enumerate(lab.others, start=count + 1):
        number = {"index": index, "bmc_port": lab.fencing.first_port + index - 1}
        kept.append(node.model_copy(update=number))
    return lab.model_copy(update={"nodes": tuple(kept), "time": time})


def _next_node(lab: LabSpec, nodes: list[NodeSpec], template: NodeSpec) -> NodeSpec:
    """One more node after the given ones, like `template`, at the next free addresses."""
    index = len(nodes) + 1
    name = f"node{index}"
    taken_names = {word for node in (*nodes, *lab.others) for word in (node.name, *node.aliases)}
    if name in taken_names:
        raise UsageError(
            Text("Cannot add a node: the name {name} is already in use.", name=name),
            code="lab.cannot_add_node",
        )
    bmc_port = lab.fencing.first_port + index - 1
    if bmc_port > 65535:
        raise UsageError(
            Text(
                "Cannot add node {name}: its BMC port would be {port}, and the maximum is 65535.",
                name=name,
                port=bmc_port,
            ),
            code="lab.cannot_add_node",
        )
    domain = template.hostname.partition(".")[2]
    return template.model_copy(
        update={
            "name": name,
            "hostname": f"{name}.{domain}" if domain else name,
            "index": index,
            "interfaces": tuple(_next_interface(lab, nodes, nic, name) for nic in template.interfaces),
            "aliases": (),
            "node_name": "",
            "node_id": template.node_id and max(node.corosync_id for node in nodes) + 1,
            "ports": (),
            "initiator": lab.storage.initiator.replace("{node}", name),
            "bmc_port": bmc_port,
        }
    )


def _next_interface(lab: LabSpec, nodes: list[NodeSpec], nic: Interface, name: str) -> Interface:
    """An interface at the last node's address in that network plus the step, past any taken address."""
    network = lab.network(nic.network)
    taken = {other.address for node in (*nodes, *lab.others) for other in node.interfaces}
    taken |= {lab.vips.nfs, lab.vips.web, lab.vips.mariadb, lab.vips.web_exercise}
    taken |= {lab.storage.address, network.bridge}
    candidate = int(nodes[-1].address(nic.network)) + lab.scale.address_step
    while candidate < int(network.subnet.broadcast_address):
        if IPv4Address(candidate) not in taken:
            return nic.model_copy(update={"address": IPv4Address(candidate)})
        candidate += lab.scale.address_step
    raise UsageError(
        Text(
            "Cannot add node {name}: subnet {subnet} of network {network} has no free address left with an"
            " address step of {step}.",
            name=name,
            subnet=network.subnet,
            network=network.name,
            step=lab.scale.address_step,
        ),
        fix=Text("set a smaller x-lab.scale.address_step or a larger subnet in the lab file"),
        code="lab.cannot_add_node",
    )
