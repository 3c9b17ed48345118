"""The command line of the client's program, labctl/guest/scripts/client.py."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from ipaddress import ip_address
from typing import Final, Literal, NamedTuple
from urllib.parse import urlsplit

from labctl.base.errors import UsageError
from labctl.base.text import Text
from labctl.labfile.model import LabSpec

SCHEMES: Final = ("http", "https", "postgresql", "mysql", "tcp")


class Requests(NamedTuple):
    """What a client sends. The program describes each mode and its arguments."""

    mode: Literal["run", "pipe", "udp", "post", "ask", "visit"]
    arguments: Sequence[str]
    first: int = 1

    def words(self, timeout_factor: float) -> list[str]:
        return [self.mode, str(timeout_factor), str(self.first), *self.arguments]


def asking(url: str, lab: LabSpec, expected: Literal["same", "ok"]) -> Requests:
    """Return the requests for a URL. Raises UsageError unless it names a node or an address of the lab."""
    addresses = {
        name.lower(): node.interfaces[0].address for node in lab.nodes for name in (node.name, node.hostname)
    }
    subnets = [network.subnet for network in lab.networks]
    with contextlib.suppress(ValueError):  # a malformed URL, port or address
        parts = urlsplit(url)
        host = parts.hostname or ""
        is_complete = parts.scheme in SCHEMES and (parts.port or parts.scheme != "tcp") and not parts.username
        if is_complete and (host in addresses or any(ip_address(host) in subnet for subnet in subnets)):
            hosts = [f"{name}={address}" for name, address in addresses.items()]
            return Requests("ask", [url, expected, *map(str, subnets), *hosts])
    raise UsageError(
        Text("{url} is not an address in this lab.", url=url),
        fix=Text(
            "write e.g. http://HOST/ or tcp://HOST:PORT, with a node's name or an address in {subnets}",
            subnets=", ".join(map(str, subnets)),
        ),
        code="service.outside_lab",
    )
