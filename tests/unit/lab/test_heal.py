"""What `up` does about failed checks, and what it leaves to the lab's user."""

from __future__ import annotations

from dataclasses import replace

import pytest

from labctl.diagnose.checks.lab_checks import validate
from labctl.lab.up.heal import repairs
from labctl.lab.up.plan import Do
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.cluster.cib import fence_devices, first_cib
from labctl.nodes.cluster.files import hosts_with
from labctl.nodes.facts import NodeFacts, Unit
from labctl.pacemaker.cib.policy import ClusterPolicy, LocationScore, parse_cib
from tests.fakes import recorded
from tests.fakes.recorded import Edit, edited, part, view

BAN = LocationScore("cli-ban-vip-on-node3.example.com", "vip", "node3.example.com", -1_000_000)


@pytest.fixture(scope="module")
def lab() -> LabSpec:
    return load_lab("spike", environment={})


@pytest.mark.parametrize(
    ("edit", "expected"),
    [
        (lambda answer: answer, set()),
        (part("fencing", devices=()), {(Do.RESTORE_FENCING, "")}),
        (part("fencing", enabled=False), {(Do.REPAIR, "node1")}),
        (lambda answer: replace(answer, names={}), {(Do.RESTORE_NAMES, f"node{n}") for n in (1, 2, 3, 4)}),
        (lambda answer: replace(answer, pcs_hosts=()), {(Do.AUTHORISE_PCS, "")}),
        (
            lambda answer: replace(
                answer, units={**answer.units, "pcsd": Unit("pcsd", "failed", "disabled")}
            ),
            {(Do.REPAIR, f"node{n}") for n in (1, 2, 3, 4)},
        ),
        # What somebody wants is not undone.
        (view(maintenance=True), set()),
        (lambda answer: replace(answer, configuration=ClusterPolicy(locations=(BAN,))), set()),
    ],
)
def test_what_is_repaired(lab: LabSpec, edit: Edit, expected: set[tuple[Do, str]]) -> None:
    wrong = [result for result in validate(lab, edited(edit)) if result.failed]
    assert {(action.do, action.node) for action in repairs(wrong)} == expected


def test_the_fence_devices_alone_are_those_of_the_first_cib(lab: LabSpec) -> None:
    whole, alone = parse_cib(first_cib(lab, "<cib/>")), parse_cib(fence_devices(lab))
    assert whole is not None
    assert alone is not None
    assert (alone.devices, alone.topology) == (whole.devices, whole.topology)
    assert len(alone.devices) == len(lab.nodes)


def test_names_are_restored_and_those_of_others_stay(lab: LabSpec) -> None:
    present = "127.0.0.1 localhost\n10.9.9.9 node1.example.com alice\n192.168.90.200 web.example.com\n"
    lines = hosts_with(lab, present).content.decode().splitlines()
    assert {"192.168.90.200 web.example.com", "10.9.9.9 alice"} <= set(lines)
    assert [line for line in lines if "node1.example.com" in line] == [
        "192.168.90.110 node1.example.com node1"
    ]


def test_a_node_is_planned_for_by_its_facts() -> None:
    answer = recorded.facts("healthy")["node1"]
    assert isinstance(answer, NodeFacts)
    member = replace(answer, boot="running")
    assert all((member.booted, member.runs("corosync"), member.runs("pacemaker"), member.has_pcsd))
    starting = replace(answer, boot="starting", jobs=("pcsd.service",), units={})
    assert (starting.booted, starting.has_pcsd, starting.runs("corosync")) == (
        True,
        True,
        False,
    )
