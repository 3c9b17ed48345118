"""A web service behind a virtual IP address: installed once, and restored for each test."""

import pytest

VIP = "192.168.90.210"
URL = f"http://{VIP}:8080/"
UNIT = """\
[Service]
ExecStart=/usr/bin/python3 -m http.server 8080 --directory /srv/web
"""


def install_web(lab):
    for node in lab.nodes:
        node.run("tee", "/etc/systemd/system/web.service", stdin=UNIT)
        node.run("sh", "-c", "mkdir -p /srv/web && hostname -s >/srv/web/index.html")
        node.run("systemctl", "daemon-reload")
    run = lab.node("node1").run
    run("pcs", "resource", "create", "vip", "ocf:heartbeat:IPaddr2", f"ip={VIP}", "--disabled")
    run("pcs", "resource", "create", "web", "systemd:web", "op", "monitor", "interval=2s", "--disabled")
    run("pcs", "resource", "group", "add", "site", "vip", "web")
    run("pcs", "resource", "enable", "vip", "web")
    lab.wait_for_resource("web")


pytestmark = pytest.mark.lab(nodes=3, setup=install_web)


def served_by(client):
    """The name of the node that answers at the virtual IP address."""
    return client.run("curl", "-fsS", "--retry", "5", "--retry-all-errors", URL).stdout.strip()


@pytest.mark.lab(readonly=True)
def test_it_runs_on_exactly_one_node(lab, lab_hosts):
    active = lab.wait_for_resource("web").node
    assert [name for name, host in lab_hosts.items() if host.service("web").is_running] == [active]
    assert served_by(lab.node("node1")) == active


def test_it_moves_when_its_node_hangs(lab):
    first = lab.wait_for_resource("web").node
    client = next(node for node in lab.nodes if node.name != first)
    with lab.fault("freeze", first):
        second = lab.wait_for_resource("web", not_on=first).node
        assert served_by(client) == second
