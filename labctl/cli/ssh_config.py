"""The nodes for ssh, and for all that is built on it: ssh-config, inventory."""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from types import MappingProxyType
from typing import TYPE_CHECKING, Annotated, Any

import typer

from labctl import console
from labctl.cli.frame import LabOption, known_lab, require_root, require_running
from labctl.cli.helping import add
from labctl.errors import OK, NotPermitted
from labctl.lab.ssh import UNKNOWN_HOSTS
from labctl.paths import DEFAULT_LAB, LabPaths, lab_flag
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.description.model import Lab, NodeSpec

HOST = "127.0.0.1"
# A node whose power was cut says nothing any more.
OPTIONS = {
    "IdentitiesOnly": "yes", "ServerAliveInterval": "15", "ServerAliveCountMax": "4", **UNKNOWN_HOSTS
}  # fmt: skip
ANSIBLE_SECONDS = 60  # until ssh is connected: an emulated machine's sshd, next to other work
PYTHON = "/usr/bin/python3"  # in every node


def register(app: typer.Typer) -> None:
    """Add these commands to the app."""
    add(app, "ssh-config", ssh_config)
    add(app, "inventory", inventory)


def ssh_config(lab: LabOption = DEFAULT_LAB) -> int:
    """Print an OpenSSH configuration for the nodes: ssh -F <(labctl ssh-config) node1."""
    require_root("ssh-config")
    known, ports, key = _ways_in(lab)
    for node in known.nodes:
        if node.name in ports:
            names = dict.fromkeys((node.name, node.hostname, f"{node.name}.{lab}"))
            console.line(f"Host {' '.join(names)}")
            at = {"HostName": HOST, "Port": ports[node.name], "User": "root", "IdentityFile": f'"{key}"'}
            for name, value in {**at, **OPTIONS}.items():
                console.line(f"  {name} {value}")
    return OK


def inventory(
    lab: LabOption = DEFAULT_LAB,
    host: Annotated[
        str | None, typer.Option("--host", metavar="NODE", help="Only this node's variables.")
    ] = None,
    _all: Annotated[
        bool, typer.Option("--list", help="All nodes, which is the default; Ansible passes this option.")
    ] = False,
) -> int:
    """Print the nodes as JSON for Ansible, in the format of its inventory scripts."""
    require_root("inventory")
    known, ports, key = _ways_in(lab)
    nodes = [node for node in known.nodes if node.name in ports]
    hosts = {node.name: variables(ports[node.name], key) for node in nodes}
    console.document(hosts.get(known.node(host).name, {}) if host else document(nodes, hosts, groups(known)))
    return OK


def groups(lab: Lab) -> dict[str, list[str]]:
    """By cluster and by role, in a lab whose nodes are not all members of one cluster."""
    if lab.is_one_cluster:
        return {}
    # Ansible wants names of letters, digits and underscores.
    found = {each.cluster.name.replace("-", "_"): [node.name for node in each.nodes] for each in lab.clusters}
    for node in lab.others:
        found.setdefault(node.role, []).append(node.name)
    return found


def document(
    nodes: list[NodeSpec], hosts: dict[str, Any], more: Mapping[str, list[str]] = MappingProxyType({})
) -> dict[str, Any]:
    """https://docs.ansible.com/ansible/latest/dev_guide/developing_inventory.html

    more: further groups.  With _meta Ansible does not ask for each host.
    """
    groups = {
        "nodes": [node.name for node in nodes],
        "containers": [node.name for node in nodes if node.mode == "container"],
        "machines": [node.name for node in nodes if node.mode == "vm"],
        **more,
    }
    # Ansible has one namespace for hosts and groups.
    names = {name: f"{name}_nodes" if name in hosts else name for name in groups}
    return {
        **{names[name]: {"hosts": members} for name, members in groups.items() if members},
        "_meta": {"hostvars": hosts},
    }


def variables(port: int, key: str) -> dict[str, Any]:
    """What Ansible's ssh connection needs to know of a node."""
    options = [word for name, value in OPTIONS.items() for word in ("-o", f"{name}={value}")]
    return {
        "ansible_host": HOST,
        "ansible_port": port,
        "ansible_user": "root",
        "ansible_ssh_private_key_file": key,
        "ansible_ssh_common_args": shlex.join(options),
        "ansible_ssh_timeout": ANSIBLE_SECONDS,
        "ansible_pipelining": True,  # one connection for a task instead of several; root needs no terminal
        "ansible_python_interpreter": PYTHON,
    }


def _ways_in(name: str) -> tuple[Lab, dict[str, int], str]:
    """A running lab, its nodes' ports on the host, and the file of a key that the caller can read.

    Raises NotPermitted for a user whom the ports refuse.
    """
    from labctl.bubble import start as bubble
    from labctl.host.callers import caller

    paths, _ = require_running(name)
    known, ports = known_lab(paths), bubble.ssh_ports(paths)
    again = f"labctl down --keep{lab_flag(name)} && labctl up{lab_flag(name)}"
    user = caller()
    if user not in bubble.callers_of(paths):
        raise NotPermitted(
            Text("Lab {lab} is open to root and to the user who started it.", lab=name), fix=again
        )
    if without := [node.name for node in known.nodes if node.name not in ports]:
        # Added while the lab ran, or that by an older labctl.
        console.warning(
            Text("No port leads to {nodes} yet. For one: {command}", nodes=", ".join(without), command=again)
        )
    return known, ports, _key(paths, user)


def _key(paths: LabPaths, user: int) -> str:
    from labctl.lab import lent_key

    return str(lent_key.lend(paths, user))
