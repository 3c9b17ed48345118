"""A rolling upgrade from Pacemaker 2.1 to 3.0: one node at a time, while a client measures the outage."""

import json
import re
from itertools import pairwise
from pathlib import Path

import pytest

from labctl import Lab

LAB_FILE = Path(__file__).with_name("lab.yaml")
MEMBERS = ("node1", "node2", "node3")
LONGEST_OUTAGE = 5.0  # seconds

pytestmark = pytest.mark.lab(file=LAB_FILE)


def version(node):
    return node.run("pacemakerd", "--version").stdout.split()[1]


def reply_times(client):
    """When the client got its replies. `ping -D` begins each with the time in brackets."""
    replies = client.run("cat", "/root/replies").stdout
    return [float(time) for time in re.findall(r"\[([\d.]+)\] \d+ bytes from", replies)]


def await_reply(lab, client):
    before = len(reply_times(client))
    lab.wait_for(lambda: len(reply_times(client)) > before, "a reply of the service")


def test_the_service_survives_a_rolling_upgrade(lab, tmp_path):
    client, first = lab.node("client"), lab.node(MEMBERS[0])
    address = "10.77.1.210"
    first.run("pcs", "resource", "create", "service", "ocf:heartbeat:IPaddr2", f"ip={address}")
    lab.wait_for_resource("service")
    client.run("systemd-run", "sh", "-c", f"exec ping -D -i 0.1 {address} >/root/replies")
    client.wait_for_command("grep", "-q", "bytes from", "/root/replies")
    assert version(first).startswith("2.1")

    override, upgraded = tmp_path / "upgraded.yaml", {}
    for name in MEMBERS:
        node = lab.node(name)
        node.run("pcs", "cluster", "stop", timeout=180)  # its resources move away first
        upgraded[name] = {"x-lab": {"family": "debian13"}}
        override.write_text(json.dumps({"services": upgraded}))
        Lab.up(lab.name, overrides=[override])  # replaces only this node, which then joins the cluster
        lab.wait_for_node(name)
        lab.wait_for_idle()
        assert version(node).startswith("3.0")

    await_reply(lab, client)
    outage = max(later - earlier for earlier, later in pairwise(reply_times(client)))
    assert outage < LONGEST_OUTAGE
    assert "fence_event" not in first.run("stonith_admin", "--history", "*", "--output-as=xml").stdout
    assert not lab.validate().failed
