"""The cluster as its members see it: pcs, Corosync and host names."""

from __future__ import annotations

import pytest

from labctl.pacemaker.status import parse_crm_mon
from tests.rig.driver import ALL, FQDN

pytestmark = [pytest.mark.usefixtures("image"), pytest.mark.lab(readonly=True), pytest.mark.minutes(2)]
each_node = pytest.mark.parametrize("node", ALL)

HOSTNAMES = [name + FQDN for name in ALL]
INTERNAL = {name: f"192.168.90.{110 + 10 * index}" for index, name in enumerate(ALL)}
STORAGE = {name: f"192.168.100.{110 + 10 * index}" for index, name in enumerate(ALL)}


@each_node
def test_pcs_status_on_every_node(lab, node):
    status = lab.node(node).run("pcs", "status").stdout
    assert "Cluster name: ha_cluster_lab" in status
    assert "partition with quorum" in status
    assert f"Online: [ {' '.join(HOSTNAMES)} ]" in status


@each_node
def test_every_node_is_authorised_at_every_pcsd(lab, node):
    lines = lab.node(node).run("pcs", "status", "pcsd").stdout.splitlines()
    assert sorted(line.strip() for line in lines if line.strip()) == [f"{name}: Online" for name in HOSTNAMES]


def test_all_nodes_agree_on_one_dc(lab):
    views = [parse_crm_mon(node.run("crm_mon", "--output-as=xml").stdout) for node in lab.nodes]
    assert len({view.dc for view in views}) == 1
    assert all(view.quorate and view.healthy == frozenset(HOSTNAMES) for view in views)


@each_node
def test_corosync_listens_on_the_internal_network_only(lab, node):
    lines = lab.node(node).run("ss", "-H", "-l", "-u", "-n", "-p").stdout.splitlines()
    bound = {line.split()[3].rsplit(":", 1)[0] for line in lines if '"corosync"' in line}
    assert bound == {INTERNAL[node]}


def test_corosync_knows_every_member_by_its_internal_address(lab):
    cmap = lab.node("node1").run("corosync-cmapctl", "runtime.members.").stdout
    assert [address for address in INTERNAL.values() if f"ip({address})" not in cmap] == []
    assert cmap.count("= joined") == 4


@each_node
def test_names_resolve_and_answer(lab, node):
    run = lab.node(node).run
    for name in ALL:
        entries = run("getent", "hosts", name + FQDN, name).stdout
        assert {line.split()[0] for line in entries.splitlines()} == {INTERNAL[name]}, entries
        for target in (name, name + FQDN, INTERNAL[name], STORAGE[name]):
            run("ping", "-c1", "-W5", target)


def online(lab):
    for node in ALL:
        lab.wait_for_node(node)
    lab.wait_for_quorum()
    return sorted(lab.status().cluster.online)


@pytest.mark.lab(readonly=False)
def test_cluster_stop_and_start_all(lab):
    lab.node("node2").run("pcs", "cluster", "stop", "--all")
    assert [node.run("pgrep", "-x", "corosync", check=False).rc for node in lab.nodes] == [1] * 4
    lab.node("node3").run("pcs", "cluster", "start", "--all", "--wait")
    assert online(lab) == HOSTNAMES


@pytest.mark.lab(readonly=False)
def test_cluster_node_remove_and_add(lab):
    run = lab.node("node1").run
    run("pcs", "cluster", "node", "remove", "node4.example.com")
    lab.wait_for_node("node4", state="offline")
    assert sorted(lab.status().cluster.online) == HOSTNAMES[:3]
    lab.node("node4").run("test", "!", "-e", "/etc/corosync/corosync.conf")
    run("pcs", "cluster", "node", "add", "node4.example.com", "--start", "--wait", "--enable")
    assert online(lab) == HOSTNAMES
