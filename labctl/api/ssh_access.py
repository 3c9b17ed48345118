"""Access to the nodes for ssh and the tools built on it: an OpenSSH configuration, an Ansible inventory."""

from __future__ import annotations

import shlex
from collections.abc import Collection

from pydantic import ConfigDict, Field

from labctl.api.common.handle import LabHandle, operation
from labctl.api.common.result import Result
from labctl.base import callers
from labctl.base.errors import NotPermitted
from labctl.base.ssh_config import ssh_path
from labctl.base.text import Text
from labctl.bubble import start as bubble
from labctl.bubble.settings import BubbleSettings
from labctl.lab import lent_key
from labctl.lab.transport import UNKNOWN_HOSTS
from labctl.labfile.model import LabSpec

# Keep-alives end the session to a node that has lost power.
OPTIONS = {"IdentitiesOnly": "yes", "ServerAliveInterval": "15", "ServerAliveCountMax": "4", **UNKNOWN_HOSTS}
ANSIBLE_CONNECT_SECONDS = 60  # the sshd of a busy emulated VM is slow


class SshHost(Result):
    node: str
    names: list[str]
    address: str
    port: int


class SshConfig(Result):
    """How to reach the nodes with ssh from the host."""

    lab: str
    user: str
    identity_file: str
    options: dict[str, str]
    hosts: list[SshHost]

    @property
    def text(self) -> str:
        """The content of a file for `ssh -F`."""
        lines = []
        for host in self.hosts:
            connection = {"HostName": host.address, "Port": host.port, "User": self.user}
            settings = {**connection, "IdentityFile": ssh_path(self.identity_file), **self.options}
            lines += [
                f"Host {' '.join(host.names)}",
                *(f"  {name} {value}" for name, value in settings.items()),
            ]
        return "".join(f"{line}\n" for line in lines)


class Bmc(Result):
    """A node's IPMI 2.0 BMC, as the other nodes reach it: the options of fence_ipmilan(8)."""

    address: str
    port: int
    username: str
    password: str


class HostVariables(Result):
    """Ansible's connection variables for one node, and what a role needs to build a cluster on it."""

    ansible_host: str
    ansible_port: int
    ansible_user: str
    ansible_ssh_private_key_file: str
    ansible_ssh_common_args: str
    ansible_ssh_timeout: int
    ansible_pipelining: bool
    ansible_python_interpreter: str
    labctl_hostname: str
    labctl_addresses: dict[str, str] = Field(description="By network.")
    labctl_cluster_addresses: list[str] = Field(description="Those meant for corosync, by link.")
    labctl_bmc: Bmc


class InventoryGroup(Result):
    hosts: list[str]


class InventoryMeta(Result):
    hostvars: dict[str, HostVariables]


class Inventory(Result):
    """Every key but _meta is a group: https://docs.ansible.com/ansible/latest/dev_guide/developing_inventory.html"""

    model_config = ConfigDict(extra="allow", json_schema_extra=None)
    __pydantic_extra__: dict[str, InventoryGroup] = Field(init=False)

    meta: InventoryMeta = Field(serialization_alias="_meta")


@operation
def ssh_config(lab: LabHandle) -> SshConfig:
    """How to reach the nodes with ssh; the result's `text` is a file for `ssh -F`.

    The key file is readable by the context's owner. Raises NotPermitted if that user may not connect.
    """
    lab.require_running()
    nodes = lab.description().nodes
    port_by_node = bubble.ssh_ports(lab.paths)
    caller_uid = callers.caller()
    restart = f"labctl down --keep{lab.flag} && labctl up{lab.flag}"
    if caller_uid not in bubble.callers_of(lab.paths):
        raise NotPermitted(
            Text("Only root and the user who started lab {lab} can connect to it.", lab=lab.name),
            fix=restart,
            code="lab.not_owner",
        )
    # A node that was added while the lab was running has no port yet.
    if nodes_without_port := [node.name for node in nodes if node.name not in port_by_node]:
        lab.context.warn(
            Text(
                "No ssh port is forwarded to {nodes}. To add one: {command}",
                nodes=", ".join(nodes_without_port),
                command=restart,
            )
        )
    hosts = [
        SshHost(
            node=node.name,
            names=list(dict.fromkeys((node.name, node.hostname, f"{node.name}.{lab.name}"))),
            address="127.0.0.1",
            port=port_by_node[node.name],
        )
        for node in nodes
        if node.name in port_by_node
    ]
    key_file = str(lent_key.lend(lab.paths, caller_uid))  # a key file that this user can read
    listeners = BubbleSettings.load(lab.paths.conf / "bubble.json").ssh.values()
    source = next((listener.source for listener in listeners), None)  # the same for all nodes
    options = OPTIONS | ({"BindAddress": source, "PreferredAuthentications": "publickey"} if source else {})
    return SshConfig(lab=lab.name, user="root", identity_file=key_file, options=options, hosts=hosts)


@operation
def inventory(lab: LabHandle) -> Inventory:
    """An Ansible dynamic inventory of the nodes."""
    config = ssh_config(lab)
    description = lab.description()
    options = shlex.join(word for name, value in config.options.items() for word in ("-o", f"{name}={value}"))
    hostvars = {}
    for host in config.hosts:
        node = description.node(host.node)
        hostvars[host.node] = HostVariables(
            ansible_host=host.address,
            ansible_port=host.port,
            ansible_user=config.user,
            ansible_ssh_private_key_file=config.identity_file,
            ansible_ssh_common_args=options,
            ansible_ssh_timeout=ANSIBLE_CONNECT_SECONDS,
            ansible_pipelining=True,  # one connection per task; root needs no terminal for sudo
            ansible_python_interpreter="/usr/bin/python3",
            labctl_hostname=node.hostname,
            labctl_addresses={nic.network: str(nic.address) for nic in node.interfaces},
            labctl_cluster_addresses=[str(node.address(link)) for link in description.cluster.links],
            labctl_bmc=Bmc(
                address=str(description.bmc_address),
                port=node.bmc_port,
                username=description.fencing.user,
                password=description.fencing.password,
            ),
        )
    groups = {name: {"hosts": hosts} for name, hosts in inventory_groups(description, hostvars).items()}
    return Inventory.model_validate({"meta": InventoryMeta(hostvars=hostvars), **groups})


@operation
def host_variables(lab: LabHandle, node: str) -> HostVariables | None:
    """Return a node's variables from the inventory, or None if no ssh port is forwarded to it."""
    return inventory(lab).meta.hostvars.get(lab.description().node(node).name)


def inventory_groups(description: LabSpec, reachable: Collection[str]) -> dict[str, list[str]]:
    """Return Ansible's groups, each with its nodes. reachable: the nodes that have an ssh port.

    These are the lab file's groups, and groups by mode. Unless all nodes form one cluster, there are also
    groups by cluster and by role.
    """
    nodes = [node for node in description.nodes if node.name in reachable]
    groups = {
        "nodes": [node.name for node in nodes],
        "containers": [node.name for node in nodes if node.runtime.engine == "podman"],
        "machines": [node.name for node in nodes if node.runtime.engine == "libvirt"],
    }
    if not description.is_one_cluster:
        for cluster_spec in description.clusters:  # Ansible does not allow dashes in group names
            groups[cluster_spec.cluster.name.replace("-", "_")] = [node.name for node in cluster_spec.nodes]
        for node in description.others:
            groups.setdefault(node.role, []).append(node.name)
    for node in nodes:
        for name in node.groups:
            members = groups.setdefault(name, [])
            if node.name not in members:
                members.append(node.name)
    # Hosts and groups share one namespace in Ansible, so a group with a node's name gets a suffix.
    return {
        f"{name}_nodes" if name in reachable else name: hosts
        for name, members in groups.items()
        if (hosts := [member for member in members if member in reachable])
    }
