"""The port check between two network namespaces, with the kernel's firewall."""

import contextlib
import os
import subprocess
import sys

import pytest

from labctl.base.run import run
from labctl.course.port_check import try_port

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="namespaces need root")

CLIENT, SERVER, PORT = "192.168.90.4", "192.168.90.1", 80
ANY = ""  # to bind(), all addresses of the namespace
SERVICE = """
import socket, sys
protocol, address, port = sys.argv[1:]
service = socket.socket(type=socket.SOCK_STREAM if protocol == "tcp" else socket.SOCK_DGRAM)
service.bind((address, int(port)))
if protocol == "tcp":
    service.listen()
print(flush=True)
sys.stdin.read()
"""


@contextlib.contextmanager
def started(*argv):
    """A process that prints a line when it is ready, and ends with its input."""
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout.readline(), f"{argv[-3:]} did not start"
        yield process


class NamespaceNode:
    def __init__(self, pid):
        self.pid, self.enter = pid, ["nsenter", f"--target={pid}", "--net"]
        self.after_command = lambda: None

    def run(self, argv, *, timeout=30, check=True):
        argv = [sys.executable if word == "python3" else word for word in argv]
        result = run([*self.enter, *argv], timeout=timeout, check=check)
        self.after_command()
        return result

    def service(self, protocol, address=ANY):
        return started(*self.enter, sys.executable, "-IS", "-c", SERVICE, protocol, address, str(PORT))

    def firewall(self, rule):
        self.run(
            ["nft", f"table inet test {{ chain input {{ type filter hook input priority 0; {rule}; }}; }}"]
        )


@pytest.fixture
def nodes():
    namespace = ("unshare", "--net", "sh", "-c", "echo; exec cat")
    with started(*namespace) as first, started(*namespace) as second:
        client, server = NamespaceNode(first.pid), NamespaceNode(second.pid)
        client.run(f"ip link add eth0 type veth peer name eth0 netns {server.pid}".split())
        for node, address in ((client, CLIENT), (server, SERVER)):
            node.run(
                ["sh", "-ec", f"ip addr add {address}/24 dev eth0; ip link set eth0 up; ip link set lo up"]
            )
        yield client, server


def state(nodes, protocol):
    return try_port(*nodes, SERVER, PORT, protocol)[0]


@pytest.mark.parametrize(
    ("protocol", "rule", "expected"),
    [
        ("tcp", "tcp dport 81 reject", "open"),
        ("tcp", "tcp dport 80 reject with icmpx admin-prohibited", "closed"),
        ("tcp", "tcp dport 80 reject with icmpx port-unreachable", "closed"),
        ("tcp", "tcp dport 80 reject with tcp reset", "closed"),
        ("udp", "tcp dport 80 reject", "open"),
        ("udp", "udp dport 80 reject", "closed"),
    ],
)
def test_without_a_service_the_firewall_decides(nodes, protocol, rule, expected):
    nodes[1].firewall(rule)
    assert state(nodes, protocol) == expected


@pytest.mark.parametrize(
    ("protocol", "address", "expected"),
    [
        ("tcp", ANY, "open"),
        ("tcp", SERVER, "open"),
        ("tcp", "127.0.0.1", "closed"),
        ("udp", SERVER, "open"),
    ],
)
def test_a_port_with_a_service(nodes, protocol, address, expected):
    with nodes[1].service(protocol, address):
        assert state(nodes, protocol) == expected


@pytest.mark.parametrize("protocol", ["tcp", "udp"])
@pytest.mark.parametrize(("rule", "expected"), [("accept", "open"), ("th dport 80 reject", "closed")])
def test_the_service_can_start_during_the_check(nodes, protocol, rule, expected):
    client, server = nodes
    server.firewall(rule)
    starts = []

    def start_and_stop():
        with server.service(protocol) as service:
            starts.append(service)

    client.after_command = server.after_command = start_and_stop
    assert state(nodes, protocol) == expected
    assert starts


def test_the_packets_of_another_client_do_not_count(nodes):
    client, server = nodes
    server.firewall(f"ip saddr {CLIENT} udp dport 80 reject")
    client.after_command = lambda: run(
        [*server.enter, "bash", "-c", f"echo >/dev/udp/127.0.0.1/{PORT}"], timeout=30
    )
    assert state(nodes, "udp") == "closed"
