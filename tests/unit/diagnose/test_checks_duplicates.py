"""Which resources run twice, given the view of each node."""

import pytest

from labctl.diagnose.checks.duplicates import duplicates
from labctl.diagnose.checks.roster import rosters
from labctl.labfile.load import load_lab
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.cib.clones import Clone
from labctl.pacemaker.corosync_status import Corosync
from labctl.pacemaker.status import ClusterView, Resource

LAB = load_lab("x", nodes=2, environment={})
CLONE = Clone("db-clone", ("db",), promotable=True)


def resource(name, *nodes, role="Started", agent="ocf:pacemaker:Dummy", failed=False, parents=()):
    return Resource(name, agent, role, nodes, True, True, failed, False, False, "", parents)


def found(*sides, together=False):
    """sides: the resources that each of two nodes reports; with one side, they are together."""
    facts = {}
    for number in (1, 2):
        members = dict.fromkeys([number] if len(sides) > 1 and not together else [1, 2], "")
        corosync = Corosync(id=number, members=members, nodelist={1: ("node1", ()), 2: ("node2", ())})
        resources = tuple(sides[(number - 1) % len(sides)])
        view = ClusterView("node1", True, False, False, resources=resources, groups=frozenset({"group"}))
        facts[f"node{number}"] = NodeFacts(
            f"node{number}", 0.0, corosync=corosync, cluster=view, clones=(CLONE,)
        )
    return [(item.resource, item.nodes) for item in duplicates(rosters(LAB, facts)[0], facts)]


@pytest.mark.parametrize(
    ("name", "kind", "is_twice"),
    [
        ("web", {}, True),
        ("web", {"parents": ("group",)}, True),
        ("db", {"parents": ("db-clone",), "role": "Promoted"}, True),
        ("db", {"parents": ("db-clone",), "role": "Unpromoted"}, False),
        ("fence", {"agent": "stonith:fence_ipmilan"}, False),
    ],
)
def test_each_side_runs_it(name, kind, is_twice):
    sides = [[resource(name, node, **kind)] for node in ("node1", "node2")]
    assert found(*sides) == ([(name, ["node1", "node2"])] if is_twice else [])


def test_a_side_is_not_believed_about_the_other():
    assert found([resource("web", "node2")], [resource("web", "node1")]) == []


def test_one_view_has_it_on_two_nodes():
    assert found([resource("web", "node1", "node2")]) == [("web", ["node1", "node2"])]
    assert found([resource("web", "node1", "node2", role="Migrating")]) == []
    assert found([resource("web", "node1", "node2", failed=True)]) == []


def test_the_history_of_a_returning_node_is_not_believed():
    assert found([resource("web", "node1", "node2")], [resource("web")], together=True) == []
    promoted = [resource("db", node, role="Promoted", parents=("db-clone",)) for node in ("node1", "node2")]
    assert found(promoted, [], together=True) == []
    assert found(promoted) == [("db", ["node1", "node2"])]
