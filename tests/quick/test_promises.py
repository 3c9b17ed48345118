"""The main promises of labctl, proven on a real lab of four nodes, for a while with another one alongside.

The tests run in this order. Each has `up` or the cluster repair what it breaks.
"""

from __future__ import annotations

import contextlib
import json
import uuid
from collections.abc import Iterator
from pathlib import Path

import pytest

from ci.corpus.import_corpus import placement, simulate
from labctl import Context, Lab
from labctl.api.sandbox import pacemaker_sandbox
from labctl.base.wait import wait_until
from labctl.cli.resident import client
from labctl.labfile.family import auto_families
from labctl.nodes.engine.base import State
from labctl.pacemaker import cibfile
from tests.rig.driver import ALL, FAMILY, FQDN, TIMEOUT, Driver, dos, labctl
from tests.rig.host_snapshot import (
    MARK,
    OF_ALL_LABS,
    alive,
    assert_as_before,
    clock,
    down_leaves_nothing,
    loops_of,
    marked,
    namespaces_in,
    of_the_lab,
    snapshot,
)
from tests.rig.page import chromium, new_tab
from tests.rig.web import serving
from tests.rig.writer import Writer, digest

NAME = "t-quick"
BMC_OF_NODE3 = ("-a", "192.168.122.1", "--ipport=7753", "-P", "-l", "centos", "-p", "centos")
CHANGE = """
echo after >/root/kept; rm /root/twin; touch /root/made-since
rm -r /etc/corosync /usr/share/empty/made /usr/share/doc; mkdir /usr/share/bash-completion /usr/share/doc
echo after | dd of=/dev/sdc bs=512 count=1 conv=sync,fsync status=none
"""
# A group of three whose last member cannot start, and two other resources.
SHOP = """
pcs cluster cib /root/before.xml; cp /root/before.xml /root/shop.xml
create() { pcs -f /root/shop.xml resource create "$@"; }
create cache ocf:pacemaker:Dummy; create queue ocf:pacemaker:Dummy
create disk ocf:pacemaker:Dummy --group shop; create addr ocf:pacemaker:Dummy --group shop
create web ocf:heartbeat:apache configfile=/absent.conf --group shop
pcs cluster cib-push --config /root/shop.xml
"""


@pytest.fixture(scope="module")
def lab(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    made = Driver(NAME)
    made.log = tmp_path_factory.mktemp(NAME)
    made.up()
    yield made
    made.down()


# -- a lab that is whole ---------------------------------------------------------------------------


def test_up_makes_the_lab_that_status_shows(lab: Driver) -> None:
    document = lab.json("status")
    assert (document["lab"], document["mode"], document["state"]) == (NAME, "container", "up")
    assert document["family"] in (auto_families() if FAMILY == "auto" else [FAMILY])
    assert [(node["name"], node["state"]) for node in document["nodes"]] == [(name, "on") for name in ALL]
    assert document["nodes"][0]["addresses"]["internal"] == "192.168.90.110"
    assert all(all(node["addresses_set"].values()) for node in document["nodes"])
    cluster = document["cluster"]
    assert (cluster["configured"], cluster["found"]) == (True, "ha_cluster_lab")
    assert (cluster["name"], cluster["quorate"], cluster["fencing"]) == ("ha_cluster_lab", True, "enabled")
    assert sorted(cluster["online"]) == [name + FQDN for name in ALL]
    assert cluster["offline"] == []
    assert cluster["dc"] in cluster["online"]
    assert {resource["id"] for resource in cluster["resources"]} == {f"fence-{name}" for name in ALL}
    assert [disk["name"] for disk in document["storage"]["disks"]] == ["sdb", "sdc", "sdd"]


def test_the_command_server_runs_in_the_labs_cgroup(lab: Driver) -> None:
    """The first `status` has started it. The last test shows that it ends with the lab."""

    def server() -> int:
        with contextlib.suppress(OSError), client.connect(str(lab.paths.root), client.SOCKET) as connection:
            return client.peer(connection)
        return 0

    lab.json("status")
    pid = wait_until("the command server to listen", server, timeout=TIMEOUT)
    assert f"/{lab.paths.cgroup}/init\n" in Path(f"/proc/{pid}/cgroup").read_text()
    assert lab.json("status")["state"] == "up"
    assert server() == pid


def test_validate_passes(lab: Driver) -> None:
    document = lab.json("validate")
    assert [check for check in document["checks"] if check["status"] == "failed"] == []
    assert document["failed"] == 0
    assert document["passed"] > 70
    really_tried = ("login.key", "login.password", "login.pcsd", "storage.data", "storage.stranger")
    for name in really_tried:
        assert {check["status"] for check in document["checks"] if check["id"] == name} == {"passed"}, name
    assert document["passed"] + document["skipped"] == len(document["checks"])
    assert all(set(check) == {"id", "node", "status", "message", "hint"} for check in document["checks"])


def test_up_again_changes_nothing(lab: Driver) -> None:
    before = {node: lab.started(node) for node in ALL}
    document = lab.up_json()
    assert (document["lab"], document["changed"], document["actions"]) == (NAME, False, [])
    assert {node: lab.started(node) for node in ALL} == before


@pytest.mark.alone
def test_two_labs_have_the_same_addresses(lab: Driver) -> None:
    """Each with a cluster of its own; then one goes without a trace, and the other never notices."""
    twin, mark = Driver("t-quick-twin"), uuid.uuid4().hex
    before = snapshot(twin.name)
    try:
        twin.up("--nodes", "2", env={MARK: mark})
        twin.await_online("node1", "node2")
        lab.await_online(*ALL)
        words = ["ip", "-4", "-o", "addr", "show", "dev", "eth1"]
        assert "192.168.90.110/24" in twin.on("node1", *words).stdout
        assert "192.168.90.110/24" in lab.on("node1", *words).stdout
        # The same address is another machine in each, and nodes that only one lab has answer only there.
        twin.on("node2", "sh", "-c", "echo twin > /root/whose")
        assert lab.on("node2", "test", "-e", "/root/whose", check=False).rc == 1
        assert lab.on("node1", "ping", "-c1", "-W5", "192.168.90.130").ok
        assert not twin.on("node1", "ping", "-c1", "-W2", "192.168.90.130", check=False).ok
        known = json.loads(labctl("ls", "--json").stdout)["labs"]
        assert len({tuple(entry["ports"]) for entry in known if entry["lab"] in {lab.name, twin.name}}) == 2
        assert marked(mark), "the mark does not reach the lab's processes"
        assert bool(loops_of(twin)) == (twin.json("status")["storage"]["driver"] == "userspace")
        down_leaves_nothing(twin, mark, namespaces_in(twin))
        assert_as_before(before, twin.name, but=OF_ALL_LABS)
    finally:
        twin.down()
    assert lab.up_json()["changed"] is False


# -- a lab that is damaged -----------------------------------------------------------------------------


def test_up_heals_a_removed_node(lab: Driver) -> None:
    lab("podman", "--", "rm", "-f", "-t", "0", "node3")
    assert lab.state("node3") is State.MISSING
    assert ("create-node", "node3") in dos(lab.up_json())
    lab.await_online(*ALL)
    assert lab.up_json()["changed"] is False


def test_a_killed_corosync_ends_in_fencing(lab: Driver) -> None:
    before = {node: lab.started(node) for node in ALL}
    lab.on("node4", "pkill", "-KILL", "-x", "corosync")
    lab.await_restart("node4", before["node4"])
    lab.await_online(*ALL, seen_by=("node1", "node2", "node3"))
    assert [node for node in ALL if lab.started(node) != before[node]] == ["node4"]


def test_the_page_shows_a_resource_move_after_a_power_cut(lab: Driver) -> None:
    """The short form of tests/lab/web/test_page.py."""
    app = ("crm_resource", "--resource=app")
    before = lab.started("node4")
    with serving(lab.name) as server, chromium() as browser, new_tab(browser) as tab:
        tab.open(server.url)
        tab.run("node1", "pcs resource create app ocf:pacemaker:Dummy meta resource-stickiness=100")
        # The following tests need the other nodes' disks at once.
        if tab.node_of("app") != "node4":
            lab.on("node1", *app, "--move", f"--node=node4{FQDN}")
            tab.see(resource="app", on="node4", state="started")
            lab.on("node1", *app, "--clear")
        tab.cut_power("node4")
        shown = tab.node_of("app", not_on="node4")
        assert lab.on(shown, *app, "--locate", "--quiet").stdout.split() == [shown + FQDN]
        tab.see(phase="fence")
    lab.await_restart("node4", before)
    lab.await_online(*ALL, seen_by=("node1", "node2", "node3"))
    lab.on("node1", *app, "--delete", "--resource-type=primitive")


def test_a_frozen_writer_that_is_fenced_never_writes_again(lab: Driver) -> None:
    """When fence_ipmilan has said that node3 is off, the disk is as it will stay."""
    writer = Writer(lab, "node3", "sdd", 0)
    writer.await_records(20)
    lab.engine.freeze("node3")
    # Pacemaker may do it first: any success of an agent ends the node's access.
    lab.on("node1", "fence_ipmilan", *BMC_OF_NODE3, "--action=off")
    image = lab.paths.disks / "sdd.img"
    sessions = lab("podman", "exec", "target", "labctl-target", "sessions").stdout
    assert "node2.init" in sessions
    assert "node3.init" not in sessions
    written, whole = writer.on_disk("node1"), digest(image)
    assert lab.state("node3") is not State.FROZEN
    assert written > writer.acknowledged() >= 20
    # Pacemaker fences it, too, and would do so to a node that came back before.
    wait_until("the cluster to know that node3 is off", lambda: known_off(lab, "node3"), timeout=TIMEOUT)
    # Power comes back when the others have noticed that the node is gone: at times after the agent's 20 s.
    with_power = lab.on(
        "node1", "fence_ipmilan", *BMC_OF_NODE3, "--action=on", "--power-timeout=60", check=False
    )
    assert with_power.ok, with_power.describe()
    lab.await_online(*ALL)
    assert digest(image) == whole
    told = lab.on("node3", "systemctl", "is-active", "t-writer", check=False)
    assert told.stdout.strip() == "inactive", told.describe()


def known_off(lab: Driver, node: str) -> bool:
    """Whether node1 sees the node offline, and nobody waits for fencing."""
    view = lab.view("node1")
    return (
        view is not None and node + FQDN not in view.online and not any(node.unclean for node in view.nodes)
    )


def test_a_snapshot_brings_everything_back(lab: Driver) -> None:
    """Files with their owners, rights and links, what was removed, the cluster's configuration, the disks."""
    lab.on("node2", "sh", "-ec", """
        echo before >/root/kept; chmod 600 /root/kept; chown 1:2 /root/kept; ln /root/kept /root/twin
        mkdir -p /usr/share/empty/made; rm -r /usr/share/bash-completion
        echo before | dd of=/dev/sdc bs=512 count=1 conv=sync,fsync status=none
    """)  # fmt: skip
    query = ("cibadmin", "--query", "--xpath", "//resources")
    resources = lab.on("node3", *query).stdout
    lab.snapshot("create", "base")
    lab.on("node2", "sh", "-ec", CHANGE)
    lab.on("node1", "pcs", "stonith", "delete", "fence-node4")
    lab.on("node1", "pcs", "property", "set", "maintenance-mode=true")
    lab.snapshot("restore", "base")
    lab.await_online(*ALL)
    assert lab.on("node3", *query).stdout == resources
    assert "0 events found" in lab.on("node1", "stonith_admin", "--history", "*").stdout, "a node was fenced"
    assert "maintenance-mode" not in lab.on("node1", "cibadmin", "--query").stdout
    seen = lab.on("node2", "stat", "-c", "%a %u %g %h", "/root/kept").stdout.split()
    assert seen == ["600", "1", "2", "2"]
    assert lab.on("node2", "cat", "/root/twin").stdout == "before\n"
    gone = lab.on("node2", "sh", "-c", "ls -d /root/made-since /usr/share/bash-completion", check=False)
    assert gone.stdout == ""
    lab.on("node2", "test", "-d", "/usr/share/empty/made")
    assert len(lab.on("node2", "ls", "/usr/share/doc").stdout.split()) > 10
    on_disk = lab.on("node1", "dd", "if=/dev/sdc", "bs=512", "count=1", "iflag=direct").stdout
    assert on_disk.startswith("before\n")
    assert (lab.paths.disks / "sdc.img").stat().st_blocks * 512 < 1024**2, "holes became bytes"
    assert lab.up_json()["changed"] is False


# -- why, audit, import and a drill --------------------------------------------------------------------


class TestFiveResources:
    @pytest.fixture(scope="class", autouse=True)
    @classmethod
    def shop(cls, lab: Driver) -> Iterator[None]:
        lab.on("node1", "sh", "-ec", SHOP)
        Lab(lab.name).wait_for_resource("addr")
        Lab(lab.name).wait_for_idle()
        yield
        lab.on("node1", "pcs", "cluster", "cib-push", "--config", "/root/before.xml")
        Lab(lab.name).wait_for_idle()
        lab.on("node1", "crm_resource", "--cleanup")

    def test_why_names_the_failed_start(self, lab: Driver) -> None:
        """The copies of this CIB that `why` sends to the scheduler exceed the size of one argument."""
        answer = lab.json("why", "web")
        assert not answer["runs"]
        assert {cause["code"] for cause in answer["causes"]} == {"failed"}
        assert {node for cause in answer["causes"] for node in cause["nodes"]} == {
            node + FQDN for node in ALL
        }

    def test_audit_predicts_the_loss_of_each_node(self, lab: Driver) -> None:
        result = Lab(lab.name).audit(kinds=["node"])
        home = Lab(lab.name).wait_for_resource("cache").node + FQDN
        outcomes = {
            scenario.failures[0].target: service.outcome
            for scenario in result.scenarios
            for service in scenario.services
            if service.id == "cache"
        }
        assert (result.lab, result.ok, sorted(outcomes)) == (NAME, False, [node + FQDN for node in ALL])
        errors = [(finding.id, finding.subjects) for finding in result.findings if finding.fails]
        assert errors == [("resource.stopped", ["shop"])]  # web has failed on every node
        assert outcomes[home] == "recovers"
        assert "resource.failed" in {finding.id for finding in result.findings}
        assert not any("corosync.conf" in assumption for assumption in result.assumptions)

    def test_import_makes_a_twin_in_which_all_resources_start(self, lab: Driver, tmp_path: Path) -> None:
        (tmp_path / "cib.xml").write_text(lab.on("node1", "pcs", "cluster", "cib").stdout)
        family = Lab(lab.name).status().family
        words = (str(tmp_path / "cib.xml"), f"--output={tmp_path / 'twin'}", f"--family={family}", "--json")
        twin = json.loads(labctl("import", *words).stdout)
        assert twin["nodes"] == [node + FQDN for node in ALL]
        assert any("apache" in change["before"] for change in twin["substitutions"])
        result = simulate(pacemaker_sandbox(Context(), family), cibfile.read(Path(twin["cib"])).root)
        node_of = {name: node for name, _, node in placement(result, "revised_cluster_status")}
        assert node_of.keys() >= {"cache", "queue", "disk", "addr", "web"}
        assert node_of["disk"] == node_of["addr"] == node_of["web"]


def test_a_failover_drill_loses_no_write(lab: Driver) -> None:
    before = {node: lab.started(node) for node in ALL}
    report = json.loads(labctl("drill", "failover", "--lab", lab.name, "--json", timeout=600).stdout)
    checks = {check["id"]: check["status"] for check in report["checks"]}
    assert "drill.writes" in checks
    assert set(checks.values()) == {"passed"}, checks
    assert report["acknowledged"] > 0
    [fault] = report["faults"]
    assert [node for node in ALL if lab.started(node) != before[node]] == fault["fenced"] == [fault["where"]]
    lab.await_online(*ALL)


# -- the end -------------------------------------------------------------------------------------------


def test_down_leaves_nothing(lab: Driver) -> None:
    """After everything above. The rest of the host was compared around the life of the second lab."""
    inside = namespaces_in(lab)
    assert len(inside) > 16, "the nodes' namespaces were not seen"
    found = of_the_lab(NAME)
    assert found["cgroups"]
    assert found["files"]
    began = clock()
    lab.down()
    assert alive(inside, older_than=began) == {}
    assert not any(of_the_lab(NAME).values()), of_the_lab(NAME)
