"""A lab's internal network without the lab: a bridge and two web servers, each in its own namespace."""

from __future__ import annotations

import contextlib
import sys
from pathlib import Path

from labctl.nodes.engine.container import mac
from tests.rig.namespaces import IDLE, ip, isolated

VIP = "192.168.90.210"
SITE = Path(__file__).with_name("service_site.py")


class ServiceNetwork(contextlib.ExitStack):
    """bridge: the id of the process that stands for the bubble."""

    def start(self, lab):
        self.bridge = self.enter_context(isolated(*IDLE))
        address = lab.network("internal").bridge
        ip(
            self.bridge,
            "link add name lab type bridge",
            f"address add {address}/24 dev lab",
            "link set lab up",
        )
        self._nodes, self._holder = {}, None
        for node in lab.nodes[:2]:
            [nic] = (interface for interface in node.interfaces if interface.network == "internal")
            pid = self._nodes[node.name] = self.enter_context(isolated(sys.executable, str(SITE), node.name))
            peer = f"peer name eth address {mac(node.name, nic.name)} netns {pid}"
            ip(self.bridge, f"link add {node.name} type veth {peer}", f"link set {node.name} master lab up")
            ip(pid, f"address add {nic.address}/24 dev eth", "link set eth up")

    def move(self, node):
        """Give the virtual address to this node, or to none."""
        if self._holder:
            ip(self._nodes[self._holder], f"address delete {VIP}/24 dev eth")
        if node:
            ip(self._nodes[node], f"address add {VIP}/24 dev eth")
            ip(self.bridge, f"neighbour flush to {VIP}")  # instead of IPaddr2's announcement
        self._holder = node
