"""Labs whose file disables the cluster."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from tests.rig.driver import dos, labctl
from tests.rig.no_cluster import assert_healthy_without_cluster, daemons
from tests.rig.user import failed
from tests.rig.web import serving

pytestmark = pytest.mark.minutes(4)

NODES = ("node1", "node2")
DISABLED = "x-lab: {cluster: {enabled: false}}\n"


def start(lab, tmp_path, *options, text=DISABLED):
    override = tmp_path / "override.yaml"
    override.write_text(text)
    return lab.up_json("--override", str(override), *options)


def test_no_start_forms_a_cluster(make_lab, tmp_path):
    lab = make_lab("t-no-cluster")
    start(lab, tmp_path, "--nodes", "2")
    assert_healthy_without_cluster(lab)
    report = lab.json("validate")
    passed = {check["id"] for check in report["checks"] if check["status"] == "passed"}
    assert {"network.reachable", "login.key", "login.password", "storage.data", "bmc.answers"} <= passed
    assert dos(lab.up_json()) == []

    lab.on("node1", "touch", "/root/work")
    lab.power_off()
    lab.up()
    assert_healthy_without_cluster(lab)

    lab("power", "off", "node2")
    assert "x-lab.cluster.enabled" in start(lab, tmp_path, text="x-lab:\n")["held"]
    assert_healthy_without_cluster(lab)
    lab.on("node1", "test", "-e", "/root/work")

    lab.snapshot("restore", "fresh")
    assert_healthy_without_cluster(lab)
    assert not lab.on("node1", "test", "-e", "/root/work", check=False).ok

    labctl("fault", "inject", "unplug", "node2", "--lab", lab.name)
    problems = lab.json("status")["problems"]
    hints = {problem["hint"] for problem in problems if not problem.get("caused_by")}
    assert hints == {f"labctl fault heal unplug-1 --lab {lab.name}"}
    labctl("fault", "heal", "--lab", lab.name)
    assert failed(lab.json("validate", check=False)) == set()


def test_bare_nodes_are_kept_when_the_cluster_is_disabled(make_lab, tmp_path):
    lab = make_lab("t-no-cluster")
    start(lab, tmp_path, "--nodes", "2", "--storage", "none", "--until", "nodes", text="x-lab:\n")
    boots = [lab.started(node) for node in NODES]
    assert start(lab, tmp_path)["held"] == []
    assert [lab.started(node) for node in NODES] == boots
    assert "corosync" not in daemons(lab, "node1")
    assert lab.json("status")["state"] == "up"


def test_a_single_node_on_the_page(make_lab, tmp_path, tab):
    lab = make_lab("t-no-cluster")
    start(lab, tmp_path, "--nodes", "1", "--storage", "none")
    assert failed(lab.json("validate")) == set()
    with serving(lab.name) as server:
        tab.open(server.url)
        tab.see(summary="running")
        tab.see(view="faults")
        expect(tab.find(go=True)).to_have_count(3)
        tab.run("node1", "systemctl enable --now pcsd")  # it is off, but not blocked
        labctl("fault", "inject", "unplug", "node1", "--lab", lab.name)
        tab.see(summary="fault")
        tab.see(event="fault")
        expect(tab.find(failover=True)).to_have_count(0)
        tab.press("heal")
        tab.see(summary="running")
        tab.assert_accessible()
        tab.cut_power("node1")
        tab.see(summary="off")
