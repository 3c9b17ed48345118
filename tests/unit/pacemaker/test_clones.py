"""Clones: their limits from the CIB, and their state in `status`."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from labctl.api.status import ResourceStatus
from labctl.cli.output.status_text import clone_line, resource_table
from labctl.lab.status import clone_statuses
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.cib.clones import Clone, parse_clones
from labctl.pacemaker.status import parse_crm_mon

RECORDED = Path(__file__).parents[1] / "recorded"
DB = '<primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/>'


def meta(attributes: str = "", inside: str = "", **options: str) -> str:
    pairs = "".join(f'<nvpair name="{name.replace("_", "-")}" value="{v}"/>' for name, v in options.items())
    return f"<meta_attributes {attributes}>{inside}{pairs}</meta_attributes>"


def clone_of(inside: str, *, tag: str = "clone", defaults: str = "") -> Clone:
    [clone] = parse_clones(
        f'<configuration><resources><group id="other">{DB}</group><{tag} id="c">{inside}</{tag}></resources>'
        f"<rsc_defaults>{defaults}</rsc_defaults></configuration>"
    )
    return clone


def test_defaults_and_the_former_syntax():
    assert clone_of(DB) == Clone("c", ("db",))
    former = clone_of(DB + meta(master_max="2", master_node_max="2", clone_max="4"), tag="master")
    assert former == Clone("c", ("db",), promotable=True, most=4, most_promoted=2, most_promoted_per_node=2)
    group = clone_of(f'<group id="g"><primitive id="a"/>{DB}</group>' + meta(globally_unique="Yes"))
    assert group == Clone("c", ("a", "db"), group="g", unique=True)


@pytest.mark.parametrize(
    ("sets", "defaults", "allowed"),
    [
        (meta(promoted_max="2", master_max="3"), "", 2),
        ("", meta(promoted_max="3"), 3),
        (meta(promoted_max="2"), meta(promoted_max="3"), 2),
        (meta(promoted_max="#default"), meta(promoted_max="3"), 3),
        (meta(promoted_max="2") + meta('score="10"', promoted_max="1"), "", 1),
        ('<meta_attributes id-ref="two"/>', meta(promoted_max="3") + meta('id="two"', promoted_max="2"), 2),
        (meta(inside="<rule/>", promoted_max="1") + meta(promoted_max="2"), "", 2),
        (meta(promoted_max="-1"), "", 0),
        (meta(promoted_max="many"), "", 0),
    ],
)
def test_promoted_max_as_pacemaker_reads_it(sets, defaults, allowed):
    assert clone_of(DB + sets, defaults=defaults).most_promoted == allowed


@pytest.fixture
def node_facts():
    return NodeFacts(
        "node1",
        0.0,
        cluster=parse_crm_mon((RECORDED / "many-faults.crm_mon.xml").read_text()),
        clones=parse_clones((RECORDED / "many-faults.cib.xml").read_text()),
    )


def status_of(node_facts, dead=()):
    found = clone_statuses(node_facts.cluster, {"node1": node_facts}, dead)
    return next(clone for clone in found if clone.id == "st-clone")


def test_the_state_of_a_promotable_clone(node_facts):
    clone = status_of(node_facts)
    assert (clone.resources, clone.max, clone.promoted_max) == (["st"], 3, 1)
    assert (clone.promoted, clone.unpromoted) == (["node2.example.com"], ["node1.example.com"])
    assert "node2" in clone_line(clone)
    assert clone_statuses(None, {"node1": node_facts}, ()) == []


def test_an_instance_on_a_dead_node_or_a_failed_one_is_not_promoted(node_facts):
    assert status_of(node_facts, {"node2.example.com"}).promoted == []
    failed = tuple(
        replace(instance, failed=instance.is_promoted) for instance in node_facts.cluster.resources
    )
    clone = status_of(replace(node_facts, cluster=replace(node_facts.cluster, resources=failed)))
    assert (clone.promoted, clone.running) == ([], ["node1.example.com"])


def test_instances_in_the_same_state_share_a_row():
    flags = {"managed": True, "failed": False, "disabled": False, "blocked": False}
    roles = {"c": "Unpromoted", "b": "Promoted", "a": "Unpromoted"}
    instances = [
        ResourceStatus(id="db", agent="x", role=r, nodes=[node], **flags) for node, r in roles.items()
    ]
    assert [row[2:] for row in resource_table(instances)[1]] == [["Unpromoted", "a c"], ["Promoted", "b"]]
