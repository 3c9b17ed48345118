"""The port check between two network namespaces, with the kernel's firewall."""

import sys

import pytest

from labctl.base.run import run
from labctl.course.checks.port_check import try_port
from tests.rig.markers import needs_root
from tests.rig.namespaces import IDLE, enter, ip, isolated, started

pytestmark = [needs_root, pytest.mark.needs("up")]

CLIENT, SERVER, PORT = "192.168.90.4", "192.168.90.1", 80
ANY = ""  # to bind(), all addresses of the namespace
SERVICE = """
import socket, sys
protocol, address, port = sys.argv[1:]
service = socket.socket(type=socket.SOCK_STREAM if protocol == "tcp" else socket.SOCK_DGRAM)
service.bind((address, int(port)))
if protocol == "tcp":
    service.listen()
print("ready", flush=True)
sys.stdin.read()
"""


class NamespaceNode:
    def __init__(self, pid):
        self.enter = enter(pid)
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
    with isolated(*IDLE) as client, isolated(*IDLE) as server:
        ip(client, f"link add eth0 type veth peer name eth0 netns {server}")
        for pid, address in ((client, CLIENT), (server, SERVER)):
            ip(pid, f"address add {address}/24 dev eth0", "link set eth0 up", "link set lo up")
        yield NamespaceNode(client), NamespaceNode(server)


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
