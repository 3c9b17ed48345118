"""testinfra hosts that use labctl's own transport, so they need no ssh and work during network faults."""

from __future__ import annotations

import base64
from typing import Any

from testinfra.backend.base import BaseBackend, CommandResult
from testinfra.host import Host

from labctl.api.node import Node

# Node.run returns text, and testinfra expects the exact bytes, e.g. for File.content.
_ENCODED = ("bash", "-o", "pipefail", "-c", '/bin/sh -c "$1" | base64', "testinfra")


class NodeBackend(BaseBackend):
    """Runs testinfra's shell commands as root on one node."""

    NAME = "labctl"

    def __init__(self, node: Node) -> None:
        super().__init__(node.name)
        self._node = node

    def run(self, command: str, *args: str, **_: Any) -> CommandResult:
        line = self.get_command(command, *args)
        done = self._node.run(*_ENCODED, line, check=False)
        return self.result(done.rc, self.encode(line), base64.b64decode(done.stdout), done.stderr)

    def get_encoding(self) -> str:
        return "utf-8"


def host_of(node: Node) -> Host:
    backend = NodeBackend(node)
    host = Host(backend)
    backend.set_host(host)
    return host
