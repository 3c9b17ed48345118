"""Why a resource does not run, on facts recorded from a real cluster with many faults at once."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from labctl.diagnose.checks.placement import anywhere, first, on_node, why_stopped
from labctl.diagnose.checks.resource_state import find, stopped, unpromoted
from labctl.diagnose.checks.resources import moved, units_of
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.cib.policy import ClusterPolicy, Dependency, LocationScore, parse_configuration
from labctl.pacemaker.status import ClusterView, authoritative_node, parse_crm_mon

FOLDER = Path(__file__).parents[1] / "recorded"
N1, N2, N3 = (f"node{number}.example.com" for number in (1, 2, 3))


@pytest.fixture(scope="module")
def view() -> ClusterView:
    """Group g is banned everywhere, web failed everywhere, node3 is in standby, `off` is disabled."""
    found = parse_crm_mon((FOLDER / "many-faults.crm_mon.xml").read_text())
    assert found is not None
    return found


@pytest.fixture(scope="module")
def told() -> ClusterPolicy:
    found = parse_configuration((FOLDER / "many-faults.cib.xml").read_text())
    assert found is not None
    return found


@pytest.mark.parametrize(
    ("name", "codes", "command"),
    [
        ("web", {"failed", "standby"}, ("pcs", "resource", "cleanup", "web")),
        ("vip", {"with"}, None),
        ("badvip", {"failed"}, ("pcs", "resource", "cleanup", "badvip")),
        ("off", {"disabled"}, ("pcs", "resource", "enable", "off")),
        ("d1", {"ban", "standby"}, ("pcs", "resource", "clear", "g")),
        ("d2", {"after"}, None),
    ],
)
def test_each_stopped_resource_has_its_reasons(view, told, name, codes, command) -> None:
    [resource] = find(view, name)
    reasons = why_stopped(view, told, resource)
    assert {reason.code for reason in reasons} == codes
    remedy = first(reasons)
    assert remedy is not None
    assert (remedy.argv or None) == command


def test_a_cluster_at_work_may_be_about_to_start_it(view, told) -> None:
    """crm_mon(8) calls a resource stopped while the nodes are asked whether it runs already."""

    def codes(name: str, **changes: object) -> set[str]:
        return {reason.code for reason in why_stopped(replace(view, **changes), told, find(view, name)[0])}

    nodes = tuple(replace(node, standby=False) for node in view.nodes)
    assert codes("web", busy=True) == {"failed", "standby"}
    assert codes("web", busy=True, nodes=nodes, counts=()) == {"busy"}
    assert codes("web", nodes=nodes, counts=()) == set()
    assert codes("off", busy=True, nodes=nodes) == {"disabled"}


def test_what_runs_somewhere_is_not_stopped(view) -> None:
    assert [instance.id for instance in stopped(view)] == ["web", "vip", "badvip", "off", "d1", "d2"]


def test_reasons_that_hold_everywhere(view, told) -> None:
    [resource] = find(view, "d1")

    def codes(**changes: object) -> set[str]:
        return {reason.code for reason in anywhere(replace(view, **changes), told, resource)}

    assert codes() == set()
    assert codes(quorate=False) == {"quorum"}
    assert codes(quorate=False, no_quorum="ignore") == set()
    assert codes(maintenance=True) == {"maintenance"}
    assert codes(stops_all=True) == {"stop-all"}
    for change, code in (({"managed": False}, "unmanaged"), ({"blocked": True}, "blocked")):
        changed = replace(resource, **change)
        assert {reason.code for reason in anywhere(view, told, changed)} == {code}


def test_a_member_of_a_group_is_enabled_itself(view) -> None:
    """pcs enables a group alone, which leaves a member disabled."""
    [resource] = find(view, "d2")
    [reason, *_] = anywhere(view, ClusterPolicy(), replace(resource, disabled=True))
    assert (reason.code, reason.argv[2:]) == ("disabled", ("enable", "g", "d2"))


def test_a_ticket_that_another_site_has(view) -> None:
    [resource] = find(view, "d1")
    xml = "<configuration><constraints>{}</constraints></configuration>"
    held = parse_configuration(xml.format("<rsc_ticket id='t' rsc='g' ticket='T'/>"))
    promoted = parse_configuration(xml.format("<rsc_ticket id='t' rsc='g' ticket='T' rsc-role='Promoted'/>"))
    assert [reason.code for reason in anywhere(view, held, resource)] == ["ticket"]
    assert list(anywhere(replace(view, tickets=frozenset({"T"})), held, resource)) == []
    assert list(anywhere(view, promoted, resource)) == []


def test_a_node_without_room(view) -> None:
    """Only where placement-strategy counts it, and less what runs there already."""
    [resource], host = find(view, "d1"), N1
    running = next(instance.id for instance in view.resources if instance.runs and host in instance.nodes)
    xml = """<configuration><crm_config><cluster_property_set>
    <nvpair name="placement-strategy" value="{}"/></cluster_property_set></crm_config>
    <nodes><node uname="node1.example.com"><utilization><nvpair name="memory" value="8"/></utilization></node>
    </nodes>
    <resources><primitive id="d1"><utilization><nvpair name="memory" value="5"/></utilization></primitive>
    <primitive id="{}"><utilization><nvpair name="memory" value="4"/></utilization></primitive></resources>
    </configuration>"""

    def codes(strategy: str, other: str) -> list[str]:
        told = parse_configuration(xml.format(strategy, other))
        return [reason.code for reason in on_node(view, told, resource, host)]

    assert (codes("balanced", running), codes("balanced", "x"), codes("default", running)) == (
        ["room"],
        [],
        [],
    )


def test_constraints_between_resources(view) -> None:
    [resource] = find(view, "d1")
    rules = {
        Dependency("c", "g", "st", 1_000_000): {"with": N3, "": N1},
        Dependency("c", "g", "st", -1_000_000): {"apart": N1, "": N3},
    }
    for tie, expected in rules.items():
        for code, host in expected.items():
            found = {reason.code for reason in on_node(view, ClusterPolicy(together=(tie,)), resource, host)}
            assert found - {"standby"} == ({code} if code else set())
    after = ClusterPolicy(orders=(Dependency("o", "d1", "web", 1_000_000),))
    assert [reason.code for reason in anywhere(view, after, resource)] == ["after"]
    fixed = ClusterPolicy(locations=(LocationScore("mine", "g", N1, -1_000_000),))
    [reason] = on_node(view, fixed, resource, N1)
    assert (reason.code, reason.argv[-1]) == ("constraint", "mine")


PROMOTABLE = """<pacemaker-result><summary><current_dc present="true" with_quorum="true"/></summary>
<nodes><node name="node1" online="true"/><node name="node2" online="true"/></nodes>
<resources><clone id="r0-clone">{}</clone><resource id="fs" role="Stopped" managed="true"/></resources>
</pacemaker-result>"""
INSTANCE = '<resource id="r0" role="{}" managed="true"><node name="{}"/></resource>'
TIES = """<configuration><constraints>
<rsc_colocation id="c" rsc="fs" with-rsc="r0-clone" with-rsc-role="Promoted" score="INFINITY"/>
<rsc_order id="o" first="r0-clone" first-action="promote" then="fs" then-action="start"/>
<rsc_order id="s" first="fs" first-action="stop" then="r0-clone"/>
<rsc_colocation id="p" rsc="r0-clone" rsc-role="Promoted" with-rsc="fs" score="INFINITY"/>{}
</constraints></configuration>"""


def test_what_needs_the_promoted_instance_waits_for_its_promotion() -> None:
    told = parse_configuration(TIES.format(""))
    assert told is not None
    for role, codes, there in (("Unpromoted", ["after", "with"], []), ("Promoted", [], ["with"])):
        instances = INSTANCE.format(role, "node1") + INSTANCE.format("Unpromoted", "node2")
        view = parse_crm_mon(PROMOTABLE.format(instances))
        assert view is not None
        [waiting] = find(view, "fs")
        assert [reason.code for reason in anywhere(view, told, waiting)] == codes
        assert [reason.code for reason in on_node(view, told, waiting, "node2")] == there
        assert [instance.id for instance in unpromoted(view, told)] == ([] if role == "Promoted" else ["r0"])
        assert list(anywhere(view, told, find(view, "r0")[0])) == [], "only its promotion depends on fs"


def test_a_promotable_clone_without_its_ticket_is_well() -> None:
    view = parse_crm_mon(PROMOTABLE.format(INSTANCE.format("Unpromoted", "node1")))
    held = parse_configuration(
        TIES.format('<rsc_ticket id="t" rsc="r0-clone" ticket="T" rsc-role="Promoted"/>')
    )
    assert view is not None
    assert held is not None
    assert unpromoted(view, held) == []


def test_a_ban_with_a_lifetime_names_its_node() -> None:
    """As `crm_resource --ban --lifetime` writes it (Pacemaker, tools/crm_resource_ban.c)."""
    rule = """<rsc_location id="cli-ban-fs-on-node2" rsc="fs" role="Started">
    <rule score="-INFINITY" boolean-op="and">
    <expression attribute="#uname" operation="eq" value="node2"/><date_expression operation="lt" end="2026"/>
    </rule></rsc_location><rsc_location id="x" rsc="fs"><rule score="5" boolean-op="or">
    <expression attribute="#uname" operation="eq" value="node1"/>
    <expression attribute="a" operation="defined"/></rule></rsc_location>"""
    told = parse_configuration(TIES.format(rule))
    assert told is not None
    assert {(rule.id, rule.node, rule.conditional) for rule in told.locations} == {
        ("cli-ban-fs-on-node2", "node2", True),
        ("x", "node1", True),
        ("x", "node2", True),
    }
    assert "node2" in moved("node1", NodeFacts("node1", 1.0, configuration=told)).message


def test_what_the_cluster_s_properties_keep_away(view) -> None:
    [resource] = find(view, "d1")

    def codes(health: str = "green", host: str = N1, **properties: str) -> list[str]:
        nodes = tuple(replace(node, health=health) for node in view.nodes)
        allowed = (LocationScore("a", "g", N1, 0),)
        told = ClusterPolicy({name.replace("_", "-"): value for name, value in properties.items()}, allowed)
        return [reason.code for reason in on_node(replace(view, nodes=nodes), told, resource, host)]

    assert (codes(), codes("yellow"), codes("red")) == ([], [], ["health"])
    assert codes("yellow", node_health_strategy="only-green") == ["health"]
    assert (codes(symmetric_cluster="false"), codes(host=N2, symmetric_cluster="no")) == ([], ["opt-in"])


def test_the_units_behind_an_agent() -> None:
    assert units_of("systemd:httpd.service") == ("httpd",)
    assert "httpd" in units_of("ocf:heartbeat:apache")
    assert units_of("ocf:heartbeat:IPaddr2") == ()


def test_a_node_that_was_cut_off_is_not_believed(view) -> None:
    """It elects itself, and takes what it knew for what is."""
    alone = replace(view, dc=N3, quorate=False)
    majority = replace(view, dc=N1)
    assert authoritative_node({N3: alone, N2: majority}) == N2
    assert authoritative_node({N3: alone, N2: majority, N1: majority}) == N1
    assert authoritative_node({}) is None
