"""What a node's answer becomes: facts, also with tools missing and in other versions' words."""

from __future__ import annotations

import pytest

from labctl.nodes.facts import parse_node
from labctl.pacemaker.cib.policy import parse_cib
from labctl.pacemaker.corosync_status import parse_corosync
from labctl.pacemaker.status import parse_crm_mon
from tests.fakes import recorded


def test_a_member_of_a_healthy_cluster() -> None:
    facts = parse_node(recorded.document("healthy", "node1"))
    assert facts.hostname == "node1.example.com"
    assert facts.nics["eth1"].addresses == ("192.168.90.110/24",)
    assert facts.gateway == "192.168.122.1"
    assert facts.unit("sshd", "ssh") == facts.units["ssh"]
    assert facts.units["corosync"].enabled == "enabled"
    assert 0 < facts.units["corosync"].age <= facts.uptime + 5
    assert facts.disk_free > 0
    assert facts.mounts["/"][0] == "overlay"
    assert facts.pcs_hosts is not None
    assert "node4.example.com" in facts.pcs_hosts
    assert facts.power == {"node4": "on"}
    assert facts.tool_errors == {}
    assert (facts.sources[0].state, facts.sources[0].reach) == ("*", 0o377)
    assert facts.stratum == 9
    assert facts.controller == "S_IDLE"


def test_a_session_that_ended_too_soon_is_no_failed_unit() -> None:
    document = recorded.document("healthy", "node1")
    rows = (
        "session-1.scope loaded failed failed Session 1 of User root",
        "cron.service loaded failed failed x",
    )
    document["commands"]["failed"]["out"] = "\n".join(rows)
    assert parse_node(document).failed_units == ("cron.service",)


def test_its_corosync() -> None:
    found = parse_node(recorded.document("healthy", "node1")).corosync
    assert found is not None
    assert (found.quorate, found.expected_votes, found.total_votes) == (True, 4, 4)
    assert found.members == {number: f"node{number}.example.com" for number in (1, 2, 3, 4)}
    assert found.links[0].peers == {1: "localhost", 2: "connected", 3: "connected", 4: "connected"}
    assert found.nodelist[2] == ("node2.example.com", ("192.168.90.120",))
    assert found.cluster_name == "ha_cluster_lab"


def test_a_quorum_tool_that_timed_out_is_no_loss_of_members():
    document = recorded.document("healthy", "node1")
    document["commands"]["quorum"] = {"rc": None, "out": "", "err": "no answer within 5 s"}
    assert parse_node(document).corosync is None


def test_its_cluster_and_fencing() -> None:
    facts = parse_node(recorded.document("healthy", "node1"))
    view, cib = facts.cluster, facts.fencing
    assert view is not None
    assert cib is not None
    assert (view.dc, view.quorate, view.stonith, view.being_fenced) == ("node1.example.com", True, True, ())
    assert len(view.online) == 4
    assert all(item.is_started for item in view.resources)
    assert cib.enabled
    assert cib.devices[1].hosts == cib.devices[1].banned == ("node2.example.com",)
    assert cib.topology["node2.example.com"] == (("fence-node2",),)
    assert cib.cluster_name == "ha_cluster_lab"


def test_a_failed_start_is_read_with_its_reason() -> None:
    view = parse_node(recorded.document("fence-device-broken", "node1")).cluster
    assert view is not None
    (failure, *_) = view.failures
    assert (failure.resource, failure.task, failure.node) == ("broken", "start", "node1.example.com")
    assert failure.reason == "Fence agent did not complete within 6s"


def test_a_node_whose_corosync_was_killed_still_gives_facts() -> None:
    facts = parse_node(recorded.document("corosync-failed", "node2"))
    assert (facts.corosync, facts.cluster, facts.fencing, facts.controller) == (None, None, None, "")
    assert facts.failed_units == ("corosync.service",)
    assert {"links", "quorum", "crm_mon", "cib"} <= set(facts.tool_errors)
    assert facts.units["pcsd"].active == "active"


def test_without_any_tool_there_are_facts_and_reasons() -> None:
    document = recorded.document("healthy", "node1")
    for name in document["commands"]:
        document["commands"][name] = {"rc": None, "out": "", "err": f"{name}: No such file or directory"}
    facts = parse_node({**document, "pcs_hosts": None, "os": [], "mounts": []})
    assert (facts.units, facts.nics, facts.sources, facts.failed_units) == ({}, {}, (), ())
    assert (facts.corosync, facts.cluster, facts.fencing, facts.stratum) == (None,) * 4
    assert facts.power == {"node4": "no answer: bmc:node4: No such file or directory"}
    assert set(facts.tool_errors) == set(document["commands"])
    assert facts.names["node1"] == ("192.168.90.110",)


GARBAGE = ["", "{", "<a", "<pacemaker-result/>", "nodeid: x", "\x00,,,,,,", "a,b,1,c,d,9", "[1, 2]", "{}"]


@pytest.mark.parametrize("garbage", GARBAGE)
def test_garbage_from_a_tool_is_no_fact(garbage: str) -> None:
    document = recorded.document("healthy", "node1")
    for name in document["commands"]:
        document["commands"][name] = {"rc": 0, "out": garbage, "err": ""}
    facts = parse_node(document)
    assert (facts.cluster, facts.fencing, facts.stratum) == (None, None, None)
    assert (facts.nics, facts.units, facts.sources) == ({}, {}, ())
    assert facts.corosync is None or facts.corosync.members == {}


def test_another_format_is_refused() -> None:
    with pytest.raises(ValueError, match="format is 99"):
        parse_node({**recorded.document("healthy", "node1"), "format": 99})


def test_centos_names_its_daemons_otherwise() -> None:
    document = recorded.document("healthy", "node1")
    units = document["commands"]["units"]
    units["out"] = units["out"].replace("Id=ssh.", "Id=sshd.").replace("Id=chrony.", "Id=chronyd.")
    facts = parse_node(document)
    daemon = facts.unit("sshd", "ssh")
    assert daemon is not None
    assert daemon.name == "sshd"
    assert facts.unit("chronyd", "chrony") == facts.units["chronyd"]
    assert facts.unit("nosuch") is None


QDEVICE = """\
Quorum information
------------------
Node ID:          1
Quorate:          No

Votequorum information
----------------------
Expected votes:   3
Highest expected: 3
Total votes:      1
Quorum:           2 Activity blocked
Flags:            Qdevice

Membership information
----------------------
    Nodeid      Votes    Qdevice Name
         1          1    A,V,NMW NODE1 (local)
         2          1         NR node2 [a note]
         0          1            Qdevice
"""
TWO_LINKS = """\
Local node ID 1, transport knet
LINK ID 0 udp
\taddr\t= 192.168.90.110
\tstatus:
\t\tnodeid:          1:\tlocalhost
\t\tnodeid:          2:\tconnected
LINK ID 1 udp
\taddr\t= 192.168.100.110
\tstatus:
\t\tnodeid:          1:\tlocalhost
\t\tnodeid:          2:\tdisconnected
"""


def test_corosync_with_a_quorum_device_and_two_links() -> None:
    found = parse_corosync(TWO_LINKS, QDEVICE, "quorum.device.model (str) = net\n")
    assert found is not None
    assert (found.quorate, found.expected_votes, found.total_votes) == (False, 3, 1)
    assert found.device == "net"
    assert found.members == {1: "NODE1", 2: "node2"}
    assert [(link.number, link.address, link.peers[2]) for link in found.links] == [
        (0, "192.168.90.110", "connected"),
        (1, "192.168.100.110", "disconnected"),
    ]


def test_wait_for_all_holds_a_cluster_back_that_has_votes_enough() -> None:
    waiting = QDEVICE.replace("Total votes:      1", "Total votes:      2").replace("Qdevice", "WaitForAll")
    found = parse_corosync(TWO_LINKS, waiting, "")
    assert found is not None
    assert found.waits_for_all
    quorate = parse_corosync(TWO_LINKS, waiting.replace("Quorate:          No", "Quorate:          Yes"), "")
    assert quorate is not None
    assert not quorate.waits_for_all


def test_crm_mon_before_the_first_election() -> None:
    view = parse_crm_mon(
        '<pacemaker-result><summary><current_dc present="false"/></summary><nodes>'
        '<node name="a" online="false" standby_onfail="true" pending="true" unclean="true"/></nodes>'
        '<fence_history><fence_event target="a" status="pending"/><fence_event target="b" status="success"/>'
        "</fence_history></pacemaker-result>"
    )
    assert view is not None
    assert (view.dc, view.quorate, view.stonith, view.being_fenced) == ("", False, None, ("a",))
    assert (view.nodes[0].pending, view.nodes[0].unclean, view.nodes[0].standby) == (True, True, True)


@pytest.mark.parametrize("task", ["monitor", "migrate_to", "migrate_from"])
def test_whose_action_has_failed(task: str) -> None:
    """The command that cleans it up needs the resource's own name."""
    view = parse_crm_mon(
        f'<pacemaker-result><summary/><failures><failure op_key="my_vm_{task}_10000" node="a" task="{task}"/>'
        "</failures></pacemaker-result>"
    )
    assert view is not None
    assert [(failure.resource, failure.task) for failure in view.failures] == [("my_vm", task)]


def test_the_property_that_disables_fencing_has_two_names() -> None:
    """Since Pacemaker 3.0.2, which heeds the new one first."""
    pair = '<nvpair name="{}" value="{}"/>'
    both = pair.format("stonith-enabled", "true") + pair.format("fencing-enabled", "false")
    properties = f"<cluster_property_set>{both}</cluster_property_set>"
    cib = parse_cib(f"<configuration><crm_config>{properties}</crm_config></configuration>")
    assert cib is not None
    assert (cib.enabled, cib.switch) == (False, "fencing-enabled")


def test_clones_and_groups_are_read_as_their_members() -> None:
    view = parse_crm_mon(
        '<pacemaker-result><summary/><resources><group id="g"><resource id="a" role="Started"/></group>'
        '<clone id="c"><resource id="b" role="Promoted"><node name="n"/></resource><resource id="b"/></clone>'
        "</resources></pacemaker-result>"
    )
    assert view is not None
    assert [(item.id, item.role, item.nodes) for item in view.resources] == [
        ("a", "Started", ()),
        ("b", "Promoted", ("n",)),
        ("b", "", ()),
    ]


def test_a_whole_cib_with_a_host_map_and_two_levels() -> None:
    cib = parse_cib(
        "<cib><configuration><crm_config><cluster_property_set>"
        '<nvpair name="stonith-enabled" value="Off"/></cluster_property_set></crm_config>'
        '<resources><primitive id="f" class="stonith" type="fence_xvm"><instance_attributes>'
        '<nvpair name="pcmk_host_map" value="a:1;b:2"/></instance_attributes></primitive>'
        '<primitive id="web" class="ocf" type="apache"/></resources>'
        '<fencing-topology><fencing-level target="a" index="2" devices="g,h"/>'
        '<fencing-level target="a" index="1" devices="f"/></fencing-topology></configuration></cib>'
    )
    assert cib is not None
    assert not cib.enabled
    assert [(device.id, device.hosts) for device in cib.devices] == [("f", ("a", "b"))]
    assert cib.topology == {"a": (("f",), ("g", "h"))}


def test_groups_are_told_from_clones_also_inside_one() -> None:
    resources = '<group id="site"/><clone id="locking-clone"><group id="locking:0"/></clone>'
    view = parse_crm_mon(f"<x><summary/><resources>{resources}</resources></x>")
    assert view.groups == {"site", "locking"}


def test_the_cib_beside_a_status_tells_how_many_instances_may_be_promoted() -> None:
    document = recorded.document("healthy", "node1")
    del document["commands"]["cib"]
    document["commands"]["crm_mon"]["cib"] = """<configuration><resources><clone id="db-clone">
        <meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/></meta_attributes>
        <primitive id="db"/></clone></resources></configuration>"""
    assert [(clone.members, clone.most_promoted) for clone in parse_node(document).clones] == [(("db",), 1)]
