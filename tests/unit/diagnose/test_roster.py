"""Cluster nodes are matched to machines by address or node id, whatever they are called."""

from __future__ import annotations

import json
import random

import pytest

from labctl.diagnose.checks.roster import find_machine, roster_of, rosters, rosters_from
from labctl.labfile.load import load_lab
from labctl.nodes.facts import parse_node
from labctl.pacemaker.corosync_status import Corosync
from labctl.pacemaker.membership import Membership, RemoteConnection, parse_connections, parse_hosts
from labctl.pacemaker.status import ClusterNode, ClusterView
from tests.fakes import recorded

LAB = load_lab("x", environment={})
AT = {node.name: str(node.address("internal")) for node in LAB.nodes}


def conf(*nodes, name="shop"):
    entries = "".join(
        "  node {\n" + "".join(f"    {key}: {value}\n" for key, value in node.items()) + "  }\n"
        for node in nodes
    )
    # A quorum device has a name, too, and is no node.
    rest = "quorum {\n  device {\n    name: arbiter\n  }\n}\n# node {\n"
    return f"totem {{\n  cluster_name: {name}\n}}\nnodelist {{\n{entries}}}\n{rest}"


def listing(*machines, name="shop"):
    return conf(*({"ring0_addr": AT[machine], "name": machine.upper()} for machine in machines), name=name)


def view(dc, *nodes, quorate=True):
    found = tuple(ClusterNode(name, True, False, False, False, False, id=id_) for name, id_ in nodes)
    return ClusterView(dc, quorate, True, False, found)


def pairs(roster):
    return [(entry.machine, entry.name) for entry in roster.entries]


def test_the_labs_own_cluster():
    [roster] = rosters(LAB, recorded.facts("healthy"))
    assert pairs(roster) == [(node.name, node.hostname) for node in LAB.nodes]
    assert (roster.found, roster.is_as_described, roster.lab) == (True, True, LAB)
    assert roster.name_of(roster.reference) == roster.view.dc


def test_without_any_answer_the_lab_file_counts():
    [roster] = rosters_from(LAB, {})
    assert (roster.found, roster.name, roster.machines) == (False, LAB.cluster.name, tuple(AT))


@pytest.mark.parametrize("seed", range(20))
def test_names_ids_and_order_do_not_matter(seed):
    """Also if each node has the host name of another machine."""
    dice = random.Random(seed)  # noqa: S311
    machines = dice.sample(LAB.nodes, dice.randint(2, 4))
    names = dice.sample([*AT, "DB1", "a.b.c", *(node.hostname for node in LAB.nodes)], len(machines))
    text = conf(
        *(
            {
                "nodeid": dice.randrange(1, 2**32),
                "name": name,
                "ring0_addr": dice.choice(
                    [node.name.upper(), node.hostname, *(i.address for i in node.interfaces)]
                ),
            }
            for node, name in zip(machines, names, strict=True)
        )
    )
    [roster] = rosters_from(LAB, {dice.choice(machines).name: Membership(text)})
    assert pairs(roster) == [(node.name, name) for node, name in zip(machines, names, strict=True)]
    assert {node.name for node in roster.lab.nodes} == {node.name for node in machines}
    assert (roster.name, roster.is_as_described) == ("shop", False)


def test_a_node_without_a_name_is_called_as_pacemaker_calls_it():
    text = conf({"ring0_addr": "node1", "nodeid": 7}, {"ring0_addr": AT["node2"], "nodeid": 8})
    assert pairs(rosters_from(LAB, {"node1": Membership(text)})[0]) == [
        ("node1", "node1"),
        ("node2", "node2.example.com"),
    ]
    running = Membership(text, view=view("node1", ("node1", "7"), ("renamed", "8")))
    assert rosters_from(LAB, {"node1": running})[0].name_of("node2") == "renamed"


def test_names_and_addresses_that_the_user_added():
    text = conf({"ring0_addr": "Alice-hb", "name": "alice"}, {"ring0_addr": "10.1.1.2", "name": "bob"})
    hosts = parse_hosts(
        f"# {AT['node1']} alice-hb\n{AT['node3']} x alice-HB # ring\n\n{AT['node4']} alice-hb\n"
    )
    known = {"node3": Membership(text, hosts), "node2": Membership(addresses=("10.1.1.2",))}
    clusters = rosters_from(LAB, known)
    assert pairs(clusters[0]) == [("node3", "alice"), ("node2", "bob")]
    assert find_machine(LAB, clusters, "ALICE").name == "node3"
    assert find_machine(LAB, clusters, "carol") is None


def test_a_running_node_is_found_by_its_id():
    nodelist = {5: ("alice", ("fd00::1",)), 9: ("bob", ("fd00::2",)), 11: ("elsewhere", ("fd00::3",))}
    known = {
        name: Membership(corosync=Corosync(nodelist=nodelist, id=id_))
        for name, id_ in (("node4", 5), ("node1", 9))
    }
    assert pairs(rosters_from(LAB, known)[0]) == [("node4", "alice"), ("node1", "bob"), ("", "elsewhere")]


def test_a_node_that_was_removed_while_it_was_off_is_in_no_cluster():
    known = {
        "node1": Membership(listing(*AT), view=view("NODE1", quorate=False)),
        "node2": Membership(listing("node2", "node3", "node4"), view=view("NODE2")),
    }
    [roster] = clusters = rosters_from(LAB, known)
    assert (roster.machines, roster.reference) == (("node2", "node3", "node4"), "node2")
    assert roster_of(clusters, "node1") is None


def test_two_clusters_on_the_machines_of_one():
    east, west = listing("node1", "node3", name="east"), listing("node2", "node4", name="west")
    clusters = rosters_from(LAB, {"node4": Membership(west), "node3": Membership(east)})
    assert [(roster.name, roster.machines) for roster in clusters] == [
        ("east", ("node1", "node3")),
        ("west", ("node2", "node4")),
    ]


RESOURCES = """<resources>
<primitive id="node3" class="ocf" provider="pacemaker" type="remote"/>
<group id="g"><primitive id="edge" class="ocf" provider="pacemaker" type="remote">
  <instance_attributes><nvpair name="server" value="192.168.90.140"/></instance_attributes>
</primitive></group>
<primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">
  <meta_attributes><nvpair name="remote-node" value="guest1"/></meta_attributes></primitive>
</resources>"""


def test_remote_and_guest_nodes():
    membership = Membership(
        listing("node1", "node2"), view=view("NODE1"), connections=parse_connections(RESOURCES)
    )
    [roster] = rosters_from(LAB, {"node1": membership})
    assert [(entry.machine, entry.name, entry.kind) for entry in roster.entries[2:]] == [
        ("node3", "node3", "remote"),
        ("node4", "edge", "remote"),
        ("", "guest1", "guest"),
    ]
    assert [node.name for node in roster.lab.nodes] == ["node1", "node2"]


def test_the_short_query_has_the_same_knowledge():
    xml = '<pacemaker-result><summary><current_dc present="true" name="a"/></summary></pacemaker-result>'
    document = json.loads(recorded.answer(crm_mon=xml).stdout)
    document["commands"]["crm_mon"]["cib"] = RESOURCES
    membership = parse_node(document | {"conf": "totem {\n", "hosts": "10.0.0.1 A"}).membership
    assert (membership.conf, membership.hosts, membership.view.dc) == ("totem {\n", {"a": "10.0.0.1"}, "a")
    assert membership.connections[1] == RemoteConnection("edge", "192.168.90.140")
