"""The arguments with which the host's ssh reaches a lab's nodes."""

from __future__ import annotations

from typing import TYPE_CHECKING

from labctl.paths import LabPaths

if TYPE_CHECKING:
    from labctl.description.model import Lab, NodeSpec

# A node that was recreated has new host keys, and nobody else can be at its address.
UNKNOWN_HOSTS = {"StrictHostKeyChecking": "no", "UserKnownHostsFile": "/dev/null", "LogLevel": "ERROR"}


def root_at(lab: Lab, node: NodeSpec) -> str:
    """Root at a node's address on the cluster's first link, as ssh takes it."""
    return f"root@{node.address(lab.cluster.links[0])}"


def ssh_options(paths: LabPaths, *, shared: bool = False) -> list[str]:
    """Options of ssh for the lab's nodes.

    shared: over one connection for a minute's commands, kept by a process of the bubble.
    """
    from labctl.cluster.secrets import ssh_key_file

    options = [
        # The user's own may share connections by address, and all labs have the same addresses.
        "-F", "none",
        "-i", str(ssh_key_file(paths.secrets)),
        "-o", "IdentitiesOnly=yes",
        "-o", "ConnectTimeout=10",
        *(word for name, value in UNKNOWN_HOSTS.items() for word in ("-o", f"{name}={value}")),
    ]  # fmt: skip
    if shared:
        path = f"ControlPath={paths.logs}/ssh-%h"  # logs are in no snapshot
        options += ["-o", "ControlMaster=auto", "-o", "ControlPersist=60", "-o", path]
        # A connection whose other end was locked out must not be taken for one that works.
        options += ["-o", "ServerAliveInterval=15", "-o", "ServerAliveCountMax=4", "-o", "BatchMode=yes"]
    return options
