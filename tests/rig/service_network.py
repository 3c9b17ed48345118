"""A lab's internal network without the lab: a bridge and two web servers, each in its own namespace."""

from __future__ import annotations

import contextlib
import subprocess
import sys
from pathlib import Path

from labctl.base.run import run
from labctl.nodes.engine.container import mac

VIP = "192.168.90.210"
SITE = Path(__file__).with_name("service_site.py")


def _ip(pid, *commands):
    run(
        ["nsenter", "--target", str(pid), "--net", "ip", "-batch", "-"], stdin="\n".join(commands), timeout=60
    )


class ServiceNetwork(contextlib.ExitStack):
    """bridge: the id of the process that stands for the bubble."""

    def start(self, lab):
        self.bridge = self._isolated("sh", "-c", "echo ready; exec cat")
        address = lab.network("internal").bridge
        _ip(
            self.bridge,
            "link add name lab type bridge",
            f"address add {address}/24 dev lab",
            "link set lab up",
        )
        self._nodes, self._holder = {}, None
        for node in lab.nodes[:2]:
            [nic] = (interface for interface in node.interfaces if interface.network == "internal")
            pid = self._nodes[node.name] = self._isolated(sys.executable, str(SITE), node.name)
            peer = f"peer name eth address {mac(node.name, nic.name)} netns {pid}"
            _ip(self.bridge, f"link add {node.name} type veth {peer}", f"link set {node.name} master lab up")
            _ip(pid, f"address add {nic.address}/24 dev eth", "link set eth up")

    def move(self, node):
        """Give the virtual address to this node, or to none."""
        if self._holder:
            _ip(self._nodes[self._holder], f"address delete {VIP}/24 dev eth")
        if node:
            _ip(self._nodes[node], f"address add {VIP}/24 dev eth")
            _ip(self.bridge, f"neighbour flush to {VIP}")  # instead of IPaddr2's announcement
        self._holder = node

    def _isolated(self, *argv):
        process = subprocess.Popen(["unshare", "--net", *argv], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.enter_context(process)
        self.callback(process.kill)
        assert process.stdout.readline() == b"ready\n"
        return process.pid
