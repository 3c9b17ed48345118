"""Chooses the ports of the host's 127.0.0.1 that are forwarded to a lab's nodes."""

from __future__ import annotations

import hashlib

from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.bubble.settings import BubbleForward
from labctl.host import relay
from labctl.labfile.model import LabSpec
from labctl.nodes.cluster.passwords import IMAGE_PASSWORD, passwords_of
from labctl.nodes.cluster.pcs import PCSD_PORT

SSH_PORT = 22
# This range lies below the kernel's ephemeral ports (ip(7), ip_local_port_range).
SSH_PORTS = (20000, 32767)


def published(lab: LabSpec) -> list[BubbleForward]:
    """Return a forwarding rule for each port that the lab file publishes, except a pcsd open to strangers."""
    withheld = PCSD_PORT if could_strangers_log_in(lab) else None
    return [
        BubbleForward(*port.host_ports, str(node.address(lab.cluster.links[0])), port.port)
        for node in lab.nodes
        for port in node.ports
        if port.port != withheld
    ]


def for_ssh(lab: LabSpec, paths: LabPaths) -> dict[str, BubbleForward]:
    """Choose the host port that is forwarded to each node's sshd.

    The ports are derived from a hash of the lab's cgroup path, so they usually stay the same after a restart:
    the user may have written them down. If a node's port is taken, it gets the next free one up to `highest`.
    """
    lowest, highest = SSH_PORTS
    ports_per_lab = lab.scale.max  # the most nodes that the lab can have
    block_count = (highest + 1 - lowest) // ports_per_lab
    block = int(hashlib.sha256(bytes(paths.cgroup)).hexdigest(), 16) % block_count
    first = lowest + block * ports_per_lab
    link = lab.cluster.links[0]
    source = relay.LOCAL_SOURCE if could_strangers_log_in(lab) else None
    return {
        node.name: BubbleForward(first + number, highest, str(node.address(link)), SSH_PORT, source)
        for number, node in enumerate(lab.nodes)
    }


def notes(lab: LabSpec) -> list[str]:
    """Return a note for the user if a port of the lab file is not forwarded."""
    if len(published(lab)) == sum(len(node.ports) for node in lab.nodes):
        return []
    return [
        Text(
            "pcsd is not forwarded, because every account of this computer could log in with the default"
            " password. To use it from a browser, set `credentials` in a lab file."
        )
    ]


def could_strangers_log_in(lab: LabSpec) -> bool:
    """Whether a node has the documented password, on a host that cannot tell who connects."""
    passwords = {
        password or IMAGE_PASSWORD for node in lab.nodes for password in passwords_of(lab, node).values()
    }
    return IMAGE_PASSWORD in passwords and relay.is_loopback_relayed()
