"""The TCP sockets on which a node's programs listen, from the output of ss(8)."""

from __future__ import annotations

import re
from dataclasses import dataclass

FIRST_RANDOM_PORT = 32768  # the default of net.ipv4.ip_local_port_range
# A line of `ss -Hltnp`: state, two queues, ADDRESS[%INTERFACE]:PORT, the peer, and the first process.
LINE = re.compile(
    r"^LISTEN +\d+ +\d+ +\[?(?P<address>[^\s\]%]+)\]?(?:%\S+)?:(?P<port>\d+) +\S+ *"
    r'(?:users:\(\("(?P<program>.*?)",)?',
    re.MULTILINE,
)


@dataclass(frozen=True, order=True)
class ListeningSocket:
    """address: * for all of IPv4 and IPv6.  program: empty for a server in the kernel."""

    address: str
    port: int
    program: str

    def __str__(self) -> str:
        return f"[{self.address}]:{self.port}" if ":" in self.address else f"{self.address}:{self.port}"

    def accepts(self, ip: str) -> bool:
        any_of_its_version = "::" if ":" in ip else "0.0.0.0"  # noqa: S104 - only compared
        return self.address.removeprefix("::ffff:") in (ip, any_of_its_version, "*")


def parse_listeners(output: str) -> tuple[ListeningSocket, ...]:
    sockets = {
        ListeningSocket(line["address"], int(line["port"]), line["program"] or "")
        for line in LINE.finditer(output)
    }
    return tuple(sorted(sockets))
