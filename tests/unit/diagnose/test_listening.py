"""A server that does not listen on its service address is found, and no sound design is blamed."""

from dataclasses import replace

import pytest

from labctl.diagnose.checks.lab_checks import validate
from labctl.labfile.load import load_lab
from labctl.nodes.listeners import parse_listeners
from labctl.pacemaker.cib.service_addresses import parse_addresses
from labctl.pacemaker.status import Resource
from tests.fakes.recorded import edited, view

NODE = "node1.example.com"
VIP = """<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="a"><nvpair id="b" name="ip" value="{ip}"/></instance_attributes></primitive>"""
SERVER = '<primitive id="server" class="ocf" provider="heartbeat" type="apache"/>'
GROUPED = f'<resources><group id="site">{VIP}{SERVER}</group></resources>'
APART = f'<resources>{VIP}<clone id="all">{SERVER}</clone></resources>'
COLOCATED = APART + '<constraints><rsc_colocation id="c" rsc="vip" with-rsc="all" score="%s"/></constraints>'


def ss(*sockets):
    """Lines as iproute2 6.1 prints them. A socket is its address and, after a space, its program."""
    lines = []
    for socket in ("0.0.0.0:22 sshd", "[::]:2224 pcsd", *sockets):
        address, _, program = socket.partition(" ")
        users = f'users:(("{program}",pid=71,fd=3),("{program}",pid=70,fd=3))' if program else ""
        lines.append(f"LISTEN 0      511    {address}  0.0.0.0:* {users}")
    return "\n".join(lines)


def verdict(
    *sockets, cib=GROUPED, ip="192.168.90.200", agent="ocf:heartbeat:apache", role="Started", on=NODE
):
    def edit(facts):
        vip = Resource("vip", "ocf:heartbeat:IPaddr2", "Started", (on,), True, True, False, False, False, "")
        server = replace(vip, id="server", agent=agent, role=role, nodes=(NODE,))
        return replace(
            view(resources=(*facts.cluster.resources, vip, server))(facts),
            addresses=parse_addresses(f"<configuration>{cib.format(ip=ip)}</configuration>"),
            listeners=parse_listeners(ss(*sockets)),
        )

    results = validate(load_lab("spike", environment={}), edited(edit))
    return next((result for result in results if result.id == "resources.listening"), None)


@pytest.mark.parametrize(
    ("socket", "design"),
    [
        ("127.0.0.1:80 apache2", {}),
        ("192.168.90.110:80 httpd", {"agent": "systemd:httpd"}),
        ("[::1]:80 apache2", {}),
        ("0.0.0.0:80 apache2", {"ip": "fd00::5"}),
        ("127.0.0.1:5432 postgres", {"agent": "ocf:heartbeat:pgsqlms", "role": "Promoted"}),
        ("127.0.0.1:80 apache2", {"cib": COLOCATED % "INFINITY"}),
    ],
)
def test_a_server_on_another_address_fails(socket, design):
    result = verdict(socket, **design)
    assert result.failed
    assert socket.split()[0] in result.message


@pytest.mark.parametrize(
    ("sockets", "design"),
    [
        (["0.0.0.0:80 apache2"], {}),
        (["*:80 apache2"], {}),
        (["0.0.0.0%eth0:80 apache2"], {}),
        (["127.0.0.1:80 apache2", "192.168.90.200:443 apache2"], {}),
        (["[::ffff:192.168.90.200]:8080 java"], {"agent": "ocf:heartbeat:tomcat"}),
        (["[fd00::5]:80 apache2"], {"ip": "FD00:0::5"}),
        (["127.0.0.1:8080 apache2", "0.0.0.0:80 varnishd"], {}),
        (["127.0.0.1:80 apache2", "0.0.0.0:2049"], {}),
    ],
)
def test_any_program_on_the_address_passes(sockets, design):
    assert not verdict(*sockets, **design).failed


@pytest.mark.parametrize(
    "design",
    [
        {"cib": APART},
        {"cib": COLOCATED % "-INFINITY"},
        {"cib": COLOCATED % "100"},
        {"role": "Starting"},
        {"cib": GROUPED.replace("</group>", SERVER.replace("server", "stopped_proxy") + "</group>")},
        {"on": "node2.example.com"},
        {"agent": "ocf:heartbeat:anything"},
        {"ip": "www.example.com"},
    ],
)
def test_there_is_no_verdict_without_a_known_server_at_its_address(design):
    assert verdict("127.0.0.1:80 apache2", **design) is None
