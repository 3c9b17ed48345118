"""Real fencing: a failed node is powered off, boots and rejoins the cluster by itself."""

from __future__ import annotations

import json
from xml.etree import ElementTree as ET

import pytest

from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.nodes.engine.container import mac
from tests.rig.driver import ALL, FQDN, TIMEOUT

pytestmark = [pytest.mark.usefixtures("image"), pytest.mark.lab(reset="cib"), pytest.mark.minutes(4)]
readonly = pytest.mark.lab(readonly=True)

BMC = ("ipmitool", "-I", "lanplus", "-H", "192.168.122.1", "-U", "centos", "-N", "5", "-R", "1")

# A node's kernel closes PID 1's sockets before it kills the other processes.
NOTICE_END_OF_SYSTEMD = """
import os, socket
connection = socket.socket(socket.AF_UNIX)
connection.connect("/run/systemd/private")
os.mkdir("/root/connected")
connection.recv(1)
os.mkdir("/root/noticed")
"""


def boots(lab):
    """When each node was last powered on."""
    with lab.engine() as engine:
        return {name: machine.started for name, machine in engine.observe().items() if name in ALL}


def states(lab):
    return {node.name: node.state for node in lab.status().nodes}


def is_on(lab, node):
    with lab.engine() as engine:
        return engine.is_on(node)


def fence_results(lab, node):
    """The status of each fence action against a node."""
    history = lab.node("node1").run("stonith_admin", "--history", node + FQDN, "--verbose", "--output-as=xml")
    return [event.get("status") for event in ET.fromstring(history.stdout).iter("fence_event")]


def assert_only_this_node_reboots(lab, fenced, before):
    wait_until(f"{fenced} to boot again", lambda: boots(lab)[fenced] != before[fenced], timeout=TIMEOUT)
    for node in ALL:
        lab.wait_for_node(node)
    lab.wait_for_quorum()
    assert [node for node, started in boots(lab).items() if started != before[node]] == [fenced]


@readonly
@pytest.mark.parametrize("client", ["node1", "node4"])
def test_every_bmc_answers_from_a_node(lab, client):
    for port in range(7751, 7755):
        answer = lab.node(client).run(*BMC, "-p", str(port), "-P", "centos", "chassis", "power", "status")
        assert answer.stdout.strip() == "Chassis Power is on"


@readonly
def test_the_bmcs_have_a_fixed_mac_address(lab):
    """By default a bridge takes the address of one of its ports, and changes it when that port is removed."""
    node = lab.node("node1")
    node.run("ping", "-c", "1", "-W", "5", "192.168.122.1")
    [neighbour] = json.loads(node.run("ip", "-json", "neigh", "show", "192.168.122.1").stdout)
    assert neighbour["lladdr"] == mac("bridge", "default")


@readonly
def test_a_wrong_password_is_refused(lab):
    before = boots(lab)
    answer = lab.node("node1").run(*BMC, "-p", "7752", "-P", "wrong", "chassis", "power", "off", check=False)
    assert answer.rc != 0
    assert boots(lab) == before
    assert states(lab)["node2"] == "on"


@readonly
def test_no_bmc_listens_on_the_host(lab):
    lines = run(["ss", "-H", "-l", "-u", "-n"], timeout=10).stdout.splitlines()
    assert not [line for line in lines if line.split()[3].endswith((":7751", ":7752", ":7753", ":7754"))]


@readonly
@pytest.mark.parametrize("node", ALL)
def test_a_node_never_runs_its_own_fence_device(lab, node):
    assert lab.wait_for_resource(f"fence-{node}").node != node
    rules = lab.node("node1").run(
        "pcs", "constraint", "location", "show", "resources", f"fence-{node}", check=False
    )
    assert f"{node}{FQDN} (score:-INFINITY)" in rules.stdout


@readonly
def test_every_node_has_its_level_of_the_topology(lab):
    lines = [line.strip() for line in lab.node("node1").run("pcs", "stonith", "level").stdout.splitlines()]
    for node in ALL:
        assert lines[lines.index(f"Target: {node}{FQDN}") + 1] == f"Level 1 - fence-{node}"


def test_pcs_stonith_fence_power_cycles_and_the_node_is_back(lab):
    before = boots(lab)
    lab.node("node1").run("pcs", "stonith", "fence", "node2.example.com")
    assert_only_this_node_reboots(lab, "node2", before)
    assert set(fence_results(lab, "node2")) == {"success"}


def test_no_process_outlives_systemd_when_the_power_is_cut(lab):
    """Pacemaker would report the node's systemd resources as failed."""
    before, node2 = boots(lab), lab.node("node2")
    node2.run("systemd-run", "python3", "-c", NOTICE_END_OF_SYSTEMD)
    wait_until(
        "the connection", lambda: node2.run("rmdir", "/root/connected", check=False).rc == 0, timeout=TIMEOUT
    )
    lab.node("node1").run("stonith_admin", "--reboot", "node2.example.com")
    assert_only_this_node_reboots(lab, "node2", before)
    assert "noticed" not in node2.run("ls", "/root").stdout


def test_a_power_on_during_fencing_does_not_fail_the_fence_agent(lab):
    """power_wait is the time between the agent's "off" and its query of the power state."""
    before, node1 = boots(lab), lab.node("node1")
    wait = ("crm_resource", "--resource=fence-node2")
    node1.run(*wait, "--set-parameter=power_wait", "--parameter-value=10")
    try:
        lab.wait_for_idle()
        node1.run("systemd-run", "stonith_admin", "--reboot", "node2.example.com")
        wait_until("node2 to be off", lambda: not is_on(lab, "node2"), timeout=TIMEOUT)
        lab.node("node2").power("on")
        assert_only_this_node_reboots(lab, "node2", before)
        assert set(fence_results(lab, "node2")) == {"success"}
    finally:
        node1.run(*wait, "--set-parameter=power_wait", "--parameter-value=0")


def test_a_node_can_request_its_own_fencing(lab):
    """Its fence device runs elsewhere, so another node does it."""
    before = boots(lab)
    lab.node("node1").run("systemd-run", "stonith_admin", "--reboot", "node1.example.com")
    assert_only_this_node_reboots(lab, "node1", before)
