"""Which resources do not run, on facts recorded from a real cluster with many faults at once."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from labctl.diagnose.checks.gaps import placement_gaps
from labctl.diagnose.checks.resource_state import stopped_resources_in, unpromoted_clones
from labctl.diagnose.checks.resources import check_leftover_constraints, units_of
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.cib.policy import ClusterPolicy, parse_configuration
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


def test_what_runs_somewhere_is_not_stopped(view) -> None:
    assert [instance.id for instance in stopped_resources_in(view)] == [
        "web",
        "vip",
        "badvip",
        "off",
        "d1",
        "d2",
    ]


def test_a_group_is_one_gap_and_a_disabled_resource_none(view, told) -> None:
    gaps = [gap.names for gap in placement_gaps(view, told) if gap.kind == "stopped"]
    assert gaps == [("web",), ("vip",), ("badvip",), ("d1", "d2")]


def test_an_exit_reason_is_unescaped() -> None:
    failure = (
        '<failure op_key="fs_start_0" exitreason="Couldn&amp;apos;t mount &amp;lt;a&amp;gt; &amp;amp;lt;"/>'
    )
    view = parse_crm_mon(
        PROMOTABLE.format("").replace("</resources>", f"</resources><failures>{failure}</failures>")
    )
    assert view.failures[0].reason == "Couldn't mount <a> &lt;"


def test_a_ticket_that_another_site_has(view) -> None:
    xml = "<configuration><constraints>{}</constraints></configuration>"
    held = parse_configuration(xml.format("<rsc_ticket id='t' rsc='g' ticket='T'/>"))
    promoted = parse_configuration(xml.format("<rsc_ticket id='t' rsc='g' ticket='T' rsc-role='Promoted'/>"))

    def is_missed(view, config):
        return any("d1" in gap.names for gap in placement_gaps(view, config))

    assert not is_missed(view, held)
    assert is_missed(replace(view, tickets=frozenset({"T"})), held)
    assert is_missed(view, promoted)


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


@pytest.mark.parametrize(
    ("role", "gaps"), [("Unpromoted", ["stopped fs", "unpromoted r0"]), ("Promoted", ["stopped fs"])]
)
def test_a_promotable_clone_needs_a_promoted_instance(role, gaps) -> None:
    view = parse_crm_mon(
        PROMOTABLE.format(INSTANCE.format(role, "node1") + INSTANCE.format("Unpromoted", "node2"))
    )
    assert [gap.key for gap in placement_gaps(view, parse_configuration(TIES.format("")))] == gaps


def test_a_promotable_clone_without_its_ticket_is_well() -> None:
    view = parse_crm_mon(PROMOTABLE.format(INSTANCE.format("Unpromoted", "node1")))
    held = parse_configuration(
        TIES.format('<rsc_ticket id="t" rsc="r0-clone" ticket="T" rsc-role="Promoted"/>')
    )
    assert view is not None
    assert held is not None
    assert unpromoted_clones(view, held) == []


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
    assert "node2" in check_leftover_constraints("node1", NodeFacts("node1", 1.0, configuration=told)).message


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
