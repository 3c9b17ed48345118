"""Tests a port without occupying it: a cluster may start the port's service at any moment.

    port.py connect tcp|udp ADDRESS PORT FACTOR    prints the client's port, then "open" or the error
    port.py watch tcp|udp PORT FACTOR              starts a watcher, and prints its name
    port.py ask WATCHER CLIENT_PORT FACTOR         prints "open" or "closed", and ends the watcher

FACTOR multiplies the timeouts.
"""

from __future__ import annotations

import array
import os
import select
import socket
import struct
import sys
import time
from pathlib import Path

KINDS = {"tcp": socket.SOCK_STREAM, "udp": socket.SOCK_DGRAM}
PROTOCOLS = {"tcp": socket.IPPROTO_TCP, "udp": socket.IPPROTO_UDP}
WATCH_SECONDS = 60  # longer than the timeouts of the two commands that follow
HEADER_BYTES = 64  # the longest IP header, and both ports
SO_ATTACH_FILTER = 26  # socket(7)
TCP_LISTEN = "0A"  # include/net/tcp_states.h of Linux


def connect(protocol: str, address: str, port: int, factor: float) -> tuple[int, str]:
    """The client's port, and "open" or the socket's error."""
    outcome = ""
    with socket.socket(socket.AF_INET, KINDS[protocol]) as client:
        client.bind(("", 0))
        client_port: int = client.getsockname()[1]
        client.settimeout(min(6, 1.5 * factor))
        for _ in range(2 if protocol == "udp" else 1):
            try:
                client.connect((address, port))
                if protocol == "udp":
                    client.send(b"labctl")
                    client.recv(64)
            except OSError as error:
                outcome = str(error)
            else:
                return client_port, "open"
    return client_port, outcome


def watch(protocol: str, port: int, factor: float) -> str:
    """Record in the background which clients get through the firewall. Returns the name for ask().

    A raw socket gets a copy of each packet that has passed netfilter's input hook, whether or not the port
    has a socket (ip_local_deliver() in net/ipv4/ip_input.c of Linux).
    """
    packets = socket.socket(socket.AF_INET, socket.SOCK_RAW, PROTOCOLS[protocol])
    _filter_by_port(packets, port)
    control = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    control.bind("")  # gets a free abstract name (unix(7))
    control.listen(1)
    if os.fork():
        return str(control.getsockname()[1:].decode())
    try:
        os.setsid()
        null = os.open(os.devnull, os.O_RDWR)
        for descriptor in (0, 1, 2):
            os.dup2(null, descriptor)
        _serve(packets, control, protocol, port, factor)
    finally:
        os._exit(0)


def _filter_by_port(packets: socket.socket, port: int) -> None:
    """Other traffic must not fill the socket's buffer (Documentation/networking/filter.rst of Linux)."""
    instructions = [
        (0xB1, 0, 0, 0),  # ldxb 4 * ([0] & 0xf): the length of the IP header
        (0x48, 0, 0, 2),  # ldh [x + 2]: the destination port
        (0x15, 0, 1, port),  # jeq #port
        (0x06, 0, 0, HEADER_BYTES),  # ret: keep the headers
        (0x06, 0, 0, 0),  # ret: drop
    ]
    program = array.array("B", b"".join(struct.pack("HBBI", *fields) for fields in instructions))
    pointer = struct.pack("HP", len(instructions), program.buffer_info()[0])
    packets.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, pointer)


def _serve(packets: socket.socket, control: socket.socket, protocol: str, port: int, factor: float) -> None:
    client_ports: set[int] = set()
    deadline = time.monotonic() + WATCH_SECONDS * factor
    while time.monotonic() < deadline:
        ready = select.select([packets, control], [], [], 1)[0]
        if packets in ready:  # first, so that the answer covers all earlier packets
            header = packets.recv(HEADER_BYTES)
            client_ports.update(struct.unpack_from("!H", header, 4 * (header[0] & 0xF)))
        elif ready:
            asker = control.accept()[0]
            asker.settimeout(5 * factor)
            has_arrived = int(asker.recv(16)) in client_ports
            is_open = has_arrived and not (protocol == "tcp" and _listens_elsewhere(port))
            asker.sendall(b"open" if is_open else b"closed")
            return


def _listens_elsewhere(port: int) -> bool:
    """Whether the port's service has chosen its addresses, such as 127.0.0.1 (proc_net(5))."""
    tables = [table for name in ("tcp", "tcp6") if (table := Path("/proc/net", name)).exists()]
    rows = [line.split() for table in tables for line in table.read_text().splitlines()[1:]]
    listeners = [row[1].split(":") for row in rows if row[3] == TCP_LISTEN]
    addresses = [int(address, 16) for address, number in listeners if int(number, 16) == port]
    return bool(addresses) and all(addresses)


def ask(watcher: str, client_port: int, factor: float) -> str:
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as control:
        control.settimeout(5 * factor)
        control.connect(f"\0{watcher}")
        control.sendall(str(client_port).encode())
        return control.recv(16).decode() or sys.exit("the watcher has ended")


def main(verb: str, *words: str) -> str:
    factor = float(words[-1])
    if verb == "watch":
        return watch(words[0], int(words[1]), factor)
    if verb == "ask":
        return ask(words[0], int(words[1]), factor)
    return " ".join(map(str, connect(words[0], words[1], int(words[2]), factor)))


if __name__ == "__main__":
    try:
        sys.stdout.write(main(*sys.argv[1:]) + "\n")
    except OSError as failure:
        sys.exit(str(failure))
