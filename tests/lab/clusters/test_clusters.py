"""Machines that are no members, and several clusters in one lab."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from labctl.base.wait import wait_until
from labctl.nodes.engine.base import State
from tests.rig.driver import ALL, FQDN, TIMEOUT, Driver, dos

pytestmark = pytest.mark.minutes(3)

SITES = (ALL[:2], ALL[2:])


def brought_up(scenario: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    lab = Driver(f"t-{scenario}")
    lab.log = tmp_path_factory.mktemp(lab.name)
    lab.up("--scenario", scenario, "--storage", "none")
    yield lab
    lab.down()


@pytest.fixture(scope="class")
def qdevice(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    yield from brought_up("qdevice", tmp_path_factory)


@pytest.fixture(scope="class")
def dr(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    yield from brought_up("dr", tmp_path_factory)


class TestQuorumDeviceHost:
    def test_the_host_is_no_member_and_answers(self, qdevice: Driver) -> None:
        assert qdevice.failed_checks() == []
        document = qdevice.json("status")
        host = next(node for node in document["nodes"] if node["name"] == "qdevice")
        assert (host["role"], host["cluster"], host["cluster_name"]) == ("qnetd", None, None)
        assert document["state"] == "up"
        assert document["cluster"]["online"] == [name + FQDN for name in ALL]
        assert "clusters" not in document
        assert not qdevice.up_json()["changed"]

    @pytest.mark.timeout(600)
    def test_the_host_is_healed_and_the_cluster_left_alone(self, qdevice: Driver) -> None:
        before = {name: qdevice.started(name) for name in ALL}
        qdevice.on("qdevice", "systemctl", "disable", "--now", "corosync-qnetd")
        assert ("qnetd.answers", "qdevice") in qdevice.failed_checks()
        assert ("start-qnetd", "qdevice") in dos(qdevice.up_json())
        qdevice("power", "off", "qdevice")
        assert dos(qdevice.up_json())[0] == ("start-node", "qdevice")
        qdevice.engine.remove("qdevice")
        assert ("create-node", "qdevice") in dos(qdevice.up_json())
        assert qdevice.failed_checks() == []
        assert {name: qdevice.started(name) for name in ALL} == before

    @pytest.mark.timeout(600)
    def test_a_cluster_takes_the_device(self, qdevice: Driver) -> None:
        """pcs knows the host already, and its daemon has its certificates."""
        device = ("model", "net", "host=qdevice" + FQDN, "algorithm=ffsplit")
        qdevice.on("node1", "pcs", "quorum", "device", "add", *device)

        def votes() -> bool:
            return (
                "Total votes:      5" in qdevice.on("node1", "corosync-quorumtool", "-s", check=False).stdout
            )

        wait_until("the device to vote", votes, timeout=TIMEOUT)
        assert qdevice.failed_checks() == []
        qdevice.on("node1", "pcs", "quorum", "device", "remove")


class TestTwoClusters:
    def test_each_cluster_is_one_of_its_own(self, dr: Driver) -> None:
        assert dr.failed_checks() == []
        document = dr.json("status")
        assert [cluster["online"] for cluster in document["clusters"]] == [
            [name + FQDN for name in s] for s in SITES
        ]
        assert [cluster["name"] for cluster in document["clusters"]] == ["ha_cluster_lab", "DRsite"]
        assert document["cluster"] == document["clusters"][0]
        keys = [dr.on(name, "sha256sum", "/etc/corosync/authkey").stdout for name in ALL]
        assert keys[0] == keys[1] != keys[2] == keys[3]
        assert not dr.up_json()["changed"]

    @pytest.mark.timeout(600)
    def test_a_node_is_fenced_by_its_own_cluster_alone(self, dr: Driver) -> None:
        before = {name: dr.started(name) for name in ALL}
        dr.on("node4", "sh", "-c", "kill -9 $(pidof corosync)", check=False)
        dr.await_restart("node4", before["node4"])
        dr.await_online(*SITES[1])
        assert [dr.started(name) for name in ALL[:3]] == [before[name] for name in ALL[:3]]

    @pytest.mark.timeout(600)
    def test_a_lost_node_joins_its_own_cluster_again(self, dr: Driver) -> None:
        dr.engine.remove("node3")
        assert ("create-node", "node3") in dos(dr.up_json())
        assert dr.state("node3") is State.ON
        dr.await_online(*SITES[1])
        dr.await_online(*SITES[0])
        assert dr.failed_checks() == []

    @pytest.mark.timeout(600)
    def test_both_clusters_come_back_from_a_snapshot(self, dr: Driver) -> None:
        dr.snapshot("restore", "fresh")
        for site in SITES:
            dr.await_online(*site)
