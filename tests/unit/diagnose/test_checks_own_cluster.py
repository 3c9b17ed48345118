"""The checks, the status and the repairs on clusters that labctl did not build as they are."""

from __future__ import annotations

import json
import re
from dataclasses import replace

import pytest

from labctl.diagnose.checks.explain_node import of_node
from labctl.diagnose.checks.failed_daemons import suspected_daemons
from labctl.diagnose.checks.fencing import to_write
from labctl.diagnose.checks.lab_checks import validate
from labctl.diagnose.checks.roster import rosters
from labctl.lab.up.heal import repairs
from labctl.lab.up.plan import Do, Until
from labctl.labfile.load import load_lab
from labctl.nodes.cluster import secrets
from labctl.nodes.cluster.files import KNOWN_HOSTS, PCS_USERS, pcs_token_files
from labctl.nodes.engine.base import ObservedMachine, State
from labctl.nodes.facts import Unit, parse_node
from labctl.pacemaker.cib.policy import FenceDevice, parse_cib
from labctl.pacemaker.membership import RemoteConnection
from labctl.pacemaker.status import ActionFailure, ClusterNode
from tests.fakes import recorded
from tests.fakes.recorded import view
from tests.rig.status import status_document
from tests.unit.diagnose.test_checks import added, cib, corosync, failing, primitive, resource, with_unit

LAB = load_lab("default", environment={})
ON = {node.name: ObservedMachine(node.name, State.ON) for node in LAB.nodes}
NAMES = {"node1": "Alice", "node2": "node1", "node3": "DB3.prod", "node4": "node4"}


def own_cluster(*edits, links=lambda text: text):
    """The recorded lab with other names, fence devices without constraints or levels, and nothing enabled."""
    table = {}
    for name in NAMES:
        document = recorded.document("healthy", name)
        for command in ("links", "quorum", "cmap", "crm_mon", "cib"):
            text = document["commands"][command]["out"].replace("ha_cluster_lab", "shop")
            text = re.sub(r"(node\d)\.example\.com", lambda found: NAMES[found[1]], text)
            text = re.sub(r"<(rsc_location|fencing-level) .*/>", "", text.replace("fence-node", "bmc"))
            document["commands"][command]["out"] = links(text) if command == "links" else text
        answer = replace(
            parse_node(document), pcs_hosts=tuple(NAMES.values()), pcsd=dict.fromkeys(NAMES.values(), "")
        )
        for edit in (with_unit(Unit("corosync", "active", "disabled")), *edits):
            answer = edit(answer)
        table[name] = answer
    return table


def wrong(table, **options):
    return [result for result in validate(LAB, table, **options) if result.failed]


@pytest.mark.parametrize("stage", ["nodes", "all"])
def test_a_healthy_cluster_passes_whatever_its_names(stage):
    results = validate(LAB, own_cluster(), stage=stage)
    assert failing(results) == set()
    judged = {result.id for result in results if result.status == "passed"}
    assert {"quorum", "nodes.online", "corosync.members", "fencing.devices", "pcs.reach"} <= judged


def test_status_and_why_know_each_machine_by_its_name_in_the_cluster():
    table = own_cluster(added(primitive("app", "node1")))
    document = status_document(LAB, ON, table)
    assert (document["state"], document["cluster"]["found"], document["cluster"]["offline"]) == (
        "up",
        "shop",
        [],
    )
    assert {node["name"]: node["member_name"] for node in document["nodes"]} == NAMES
    assert [name for name in NAMES if "app" in of_node(LAB, table, LAB.node(name), (), ()).runs_on] == [
        "node2"
    ]
    lost = status_document(LAB, {**ON, "node2": ObservedMachine("node2", State.OFF)}, table)["cluster"]
    assert (lost["offline"], lost["resources"][-1]["nodes"]) == (["node1"], [])


def test_a_cluster_on_bare_nodes_is_judged_but_not_repaired():
    found = wrong(
        own_cluster(cib(enabled=False), with_unit(Unit("pacemaker", "inactive", ""))), stage="nodes"
    )
    assert {"fencing.enabled", "daemons"} <= {result.id for result in found}
    assert repairs(found, Until.NODES) == []


def test_udpu_reports_a_peers_address_as_that_of_its_link():
    def udpu(text):
        return re.sub(
            r"addr\t= \S+", "addr\t= 192.168.90.140", text.replace("transport knet", "transport udpu")
        )

    table = own_cluster(links=udpu)
    assert table["node2"].corosync.links[0].address == "192.168.90.120"


def test_votes_count_and_not_nodes():
    assert wrong(own_cluster(corosync(votes=7, expected_votes=7))) == []
    [found] = wrong(own_cluster(corosync(votes=7, expected_votes=9)))
    assert found.fix.argv == ("corosync-quorumtool", "-e", "7")


def without_node4(answer):
    """As `pcs cluster node remove` leaves the other nodes."""
    link = answer.corosync.links[0]
    three = {
        field: {k: v for k, v in getattr(answer.corosync, field).items() if k != 4}
        for field in ("nodelist", "members")
    }
    answer = corosync(**three, links=(replace(link, peers=dict.fromkeys((1, 2, 3), "connected")),))(answer)
    resources = tuple(replace(instance, nodes=("Alice",)) for instance in answer.cluster.resources)
    return view(nodes=answer.cluster.nodes[:3], resources=resources)(answer)


def outside(table, *units):
    answer = replace(
        table["node4"], corosync=None, cluster=None, fencing=None, has_corosync_conf=False, connections=()
    )
    for unit in (Unit("corosync", "inactive", "disabled"), Unit("pacemaker", "inactive", "disabled"), *units):
        answer = with_unit(unit)(answer)
    return {**table, "node4": answer}


def test_a_removed_node_is_no_fault_and_its_device_is_not_needed():
    table = outside(own_cluster(without_node4, resource("bmc4", role="Stopped", nodes=())))
    assert wrong(table) == []
    document = status_document(LAB, ON, table)
    assert (document["state"], document["cluster"]["offline"]) == ("up", [])
    assert document["nodes"][3]["member_name"] is None


def test_a_listed_node_without_its_configuration_is_sent_to_up():
    [root] = [result for result in wrong(outside(own_cluster())) if not result.cause]
    assert (root.id, root.node, root.hint) == ("daemons", "node4", "labctl up")


def with_remote(*, online):
    def edit(answer):
        node = ClusterNode("node4", online, False, False, False, False, id="node4", remote=True)
        connection = primitive("node4", *(["Alice"] if online else []), agent="ocf:pacemaker:remote")
        failures = () if online else (ActionFailure("node4", "monitor", "Alice", "error", ""),)
        answer = added(connection, nodes=(*answer.cluster.nodes, node), failures=failures)(answer)
        return replace(answer, connections=(RemoteConnection("node4", "192.168.90.140"),))

    return edit


def test_a_member_that_became_a_remote_node():
    daemon = Unit("pacemaker_remote", "active", "enabled")
    table = outside(own_cluster(without_node4, with_remote(online=True)), daemon)
    assert wrong(table) == []
    node = status_document(LAB, ON, table)["nodes"][3]
    assert (node["cluster"], node["member_kind"]) == ("online", "remote")
    lost = own_cluster(without_node4, with_remote(online=False))
    [root] = [result for result in wrong(outside(lost, replace(daemon, active="failed"))) if not result.cause]
    assert (root.fix.node, root.fix.argv) == ("node4", ("systemctl", "start", "pacemaker_remote"))
    [root] = [result for result in wrong(outside(lost, daemon)) if not result.cause]
    assert root.fix.argv == ("pcs", "resource", "cleanup", "node4")
    assert status_document(LAB, ON, outside(lost, daemon))["state"] == "degraded"


@pytest.mark.parametrize(
    ("disabled", "action", "logs"), [(False, "cleanup", ["pacemaker_remote"]), (True, "enable", [])]
)
def test_a_remote_nodes_log_is_not_blamed_for_a_disabled_connection(disabled, action, logs):
    lost = own_cluster(without_node4, with_remote(online=False), resource("node4", disabled=disabled))
    table = outside(lost, Unit("pacemaker_remote", "active", "enabled"))
    [root] = [result for result in wrong(table) if result.id == "nodes.online"]
    assert root.hint.endswith(f"pcs resource {action} node4")
    assert [daemon.unit for daemon in suspected_daemons(root, rosters(LAB, table))] == logs


def device(name, *hosts):
    return FenceDevice(name, hosts, ())


@pytest.mark.parametrize(
    ("changes", "unfenced", "written"),
    [
        ({}, set(), set()),
        ({"devices": (device("bmc1"),)}, set(), set()),
        ({"devices": (device("bmc1", "alice", "NODE1", "db3.prod"),)}, {"node4"}, {"node4"}),
        ({"devices": (device("bmc1", "node1.example.com"),)}, set(NAMES), set(NAMES)),
        ({"devices": (), "watchdog": True}, set(), set()),
        ({"topology": {"regexp%^node": (("bmc2",),)}}, {"node4"}, set()),
        (
            {"topology": {"attrib%rack=1": (("gone",),)}, "attributes": {"Alice": {"rack": "1"}}},
            {"node1"},
            set(),
        ),
        ({"topology": {"Alice": (("fence-node1",),)}}, {"node1"}, {"node1"}),
    ],
)
def test_up_adds_a_fence_device_only_where_it_would_be_the_one_in_use(changes, unfenced, written):
    table = own_cluster(cib(**changes))
    found = [result for result in wrong(table) if result.id == "fencing.devices"]
    assert {result.node for result in found} == unfenced
    assert to_write(rosters(LAB, table)[0], table["node1"].fencing) == {name: NAMES[name] for name in written}
    assert any(action.do is Do.RESTORE_FENCING for action in repairs(found)) is bool(written)


def test_up_leaves_a_users_disabled_device_disabled():
    found, levels = wrong(own_cluster(resource("bmc2", role="Stopped", nodes=(), disabled=True)))
    assert (levels.id, levels.cause) == ("fencing.levels", found)
    assert (found.id, repairs([found, levels])) == ("fencing.running", [])
    assert found.hint.endswith("pcs stonith enable bmc2")


def test_fencing_as_people_configure_it():
    found = parse_cib("""<configuration><crm_config><cluster_property_set>
      <nvpair name="have-watchdog" value="true"/><nvpair name="stonith-watchdog-timeout" value="10s"/>
      </cluster_property_set></crm_config>
      <nodes><node uname="c"><instance_attributes><nvpair name="rack" value="1"/></instance_attributes>
      </node></nodes>
      <resources><clone><primitive id="pdu" class="stonith"><instance_attributes>
        <nvpair name="pcmk_host_map" value="a:1,2;B=3 c.d:4"/></instance_attributes>
      </primitive></clone></resources>
      <fencing-topology><fencing-level target-pattern="^[ab]$" index="1" devices="pdu"/>
        <fencing-level target="a" index="1" devices="pdu"/>
        <fencing-level target-pattern="(" index="1" devices="x"/>
        <fencing-level target-attribute="rack" target-value="1" index="1" devices="pdu"/></fencing-topology>
      </configuration>""")
    assert (found.watchdog, found.devices[0].hosts) == (True, ("a", "B", "c.d"))
    assert [found.target_of(name) for name in "abcd"] == ["a", "regexp%^[ab]$", "attrib%rack=1", None]


def test_a_node_that_only_pacemaker_still_lists():
    [found] = wrong(
        outside(own_cluster(without_node4, lambda answer: view(nodes=(*answer.cluster.nodes, GHOST))(answer)))
    )
    assert found.hint.endswith("crm_node --force --remove ghost")


GHOST = ClusterNode("ghost", False, False, False, False, False, id="9")


@pytest.mark.parametrize("damage", [None, b"", b"[1]", b'{"known_hosts": 3}', b"\xff"])
def test_restored_pcs_tokens_keep_the_users_own(tmp_path, damage):
    keys = secrets.load_or_make(tmp_path, "x")
    theirs = {"dest_list": [{"addr": "qnet", "port": 2224}], "token": "theirs"}
    present = {
        KNOWN_HOSTS: json.dumps(
            {"data_version": 7, "known_hosts": {"qnet": theirs, "node3": theirs}}
        ).encode(),
        PCS_USERS: json.dumps([{"token": "theirs", "username": "hacluster"}]).encode(),
    }
    files = pcs_token_files(
        LAB, keys, {"Alice": LAB.node("node1")}, present if damage is None else dict.fromkeys(present, damage)
    )
    hosts, users = (json.loads(file.content) for file in files)
    assert hosts["known_hosts"]["Alice"]["dest_list"][0]["addr"] == "node1.example.com"
    assert users[-1]["token"] == keys.pcs_token
    if damage is None:
        assert (hosts["known_hosts"]["qnet"], hosts["known_hosts"]["node3"]["token"]) == (
            theirs,
            keys.pcs_token,
        )
        assert (hosts["data_version"], users[0]["token"]) == (7, "theirs")


@pytest.mark.parametrize(
    ("state", "hint"),
    [
        ("node3-stopped", "labctl exec node3 -- systemctl start corosync pacemaker"),
        ("node4-off", "labctl up"),
    ],
)
def test_up_is_advised_on_plain_nodes_only_if_a_machine_needs_it(state, hint):
    def hints(lab):
        results = validate(lab, recorded.facts(state), stage="nodes")
        return {result.id: result.hint for result in results if result.failed}

    nodes = tuple(node.model_copy(update={"base_image": "debian:13"}) for node in LAB.nodes)
    on_plain_nodes = hints(LAB.model_copy(update={"nodes": nodes}))
    assert hints(LAB)["nodes.online"] == "labctl up"
    assert on_plain_nodes["nodes.online"] == hint
    if state == "node3-stopped":  # this lab also has a wrong /etc/hosts, which `up` does repair
        assert hints(LAB)["names.resolve"] == "labctl up"
        assert [check for check, found in on_plain_nodes.items() if found == "labctl up"] == ["names.resolve"]
