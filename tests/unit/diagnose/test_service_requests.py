"""A request is derived only for a server that belongs to the service."""

from dataclasses import replace

import pytest

from labctl.diagnose.checks.roster import rosters
from labctl.diagnose.service_requests import derived_requests
from labctl.labfile.load import load_lab
from labctl.nodes.listeners import ListeningSocket
from labctl.pacemaker.cib.service_addresses import parse_addresses
from labctl.pacemaker.status import Resource
from tests.fakes.recorded import edited, view

CIB = """<configuration><resources><group id="site">
<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
  <instance_attributes id="a"><nvpair id="b" name="ip" value="192.168.90.200"/></instance_attributes>
</primitive><primitive id="server" class="systemd" type="any"/></group></resources></configuration>"""
VIP = Resource(
    "vip", "ocf:heartbeat:IPaddr2", "Started", ("node1.example.com",), True, True, False, False, False, ""
)


def derived(agent, *sockets, also_elsewhere=False, other_service=False):
    listeners = tuple(ListeningSocket(*socket) for socket in (("*", 22, "sshd"), *sockets))
    running = [VIP, replace(VIP, id="server", agent=agent), *[replace(VIP, id="other")] * other_service]

    def edit(facts):
        return replace(
            view(resources=(*facts.cluster.resources, *running))(facts), addresses=parse_addresses(CIB)
        )

    facts = {
        name: replace(node, listeners=listeners if name == "node1" or also_elsewhere else ())
        for name, node in edited(edit).items()
    }
    return derived_requests(rosters(load_lab("spike", environment={}), facts)[0], facts)


@pytest.mark.parametrize(
    ("agent", "sockets", "url"),
    [
        ("ocf:heartbeat:apache", [("*", 443, "apache2"), ("*", 80, "apache2")], "http://192.168.90.200/"),
        ("systemd:nginx", [("*", 81, "nginx")], "http://192.168.90.200:81/"),
        (
            "systemd:tomcat10",
            [("127.0.0.1", 8005, "java"), ("*", 8080, "java")],
            "http://192.168.90.200:8080/",
        ),
        ("ocf:heartbeat:pgsqlms", [("*", 5433, "postgres")], "postgresql://192.168.90.200:5433"),
        ("systemd:haproxy", [("*", 3306, "haproxy")], "mysql://192.168.90.200:3306"),
        (
            "ocf:heartbeat:nfsserver",
            [("*", 2049, ""), ("*", 20048, "rpc.mountd")],
            "tcp://192.168.90.200:2049",
        ),
    ],
)
def test_the_request_fits_the_server(agent, sockets, url):
    assert derived(agent, *sockets) == dict.fromkeys(("site", "vip", "server"), url)


@pytest.mark.parametrize(
    ("socket", "design"),
    [
        (("*", 25, "master"), {"also_elsewhere": True}),
        (("*", 80, "apache2"), {"other_service": True}),
        (("*", 41234, "rpc.statd"), {}),
        (("127.0.0.1", 80, "apache2"), {}),
    ],
    ids=["runs on every node", "may be another service's", "random port", "another address"],
)
def test_a_socket_that_may_not_belong_to_the_service_is_not_asked(socket, design):
    assert derived("ocf:pacemaker:Dummy", socket, **design) == {}
