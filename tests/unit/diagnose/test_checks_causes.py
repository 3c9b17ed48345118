"""One cause is one root among the failed checks, and independent causes stay apart."""

from __future__ import annotations

from dataclasses import replace

import pytest

from labctl.api.common.result import Check
from labctl.bubble.faults.registry import KINDS
from labctl.cli.output import console
from labctl.diagnose.checks.causes import ORDER, Injected
from labctl.diagnose.checks.lab_checks import validate
from labctl.diagnose.checks.obstacles import PlacementDiagnosis, PlacementReason
from labctl.lab.up.heal import repairs, unrepaired
from labctl.labfile.load import load_lab
from labctl.nodes.facts import ProbeFailure, Unit
from labctl.pacemaker.status import ActionFailure, FailCount
from tests.fakes import recorded
from tests.fakes.recorded import edited, view
from tests.unit.diagnose.test_checks import (
    BROKEN,
    N3,
    added,
    bmcs_say,
    member,
    primitive,
    resource,
    with_unit,
)

LAB = load_lab("default", environment={})
HOSTS = [node.hostname for node in LAB.nodes]


def stopped_for(**reasons):
    """The diagnoses of all nodes, from the reasons of each stopped resource."""
    by_gap = {f"stopped {name}": PlacementDiagnosis("", tuple(found)) for name, found in reasons.items()}
    return {node.name: by_gap for node in LAB.nodes}


def roots(table, **options):
    return {
        (result.id, result.node): result
        for result in validate(LAB, table, **options)
        if result.failed and not result.cause
    }


@pytest.mark.parametrize(
    ("recording", "expected"),
    [
        ("node4-off", {("node.running", "node4")}),
        ("corosync-failed", {("daemons", "node2")}),
        ("node2-cut-off", {("network.addresses", "node2")}),
        ("fence-device-broken", {("resources.failed", None)}),
        ("node3-stopped", {("daemons", "node3"), ("names.resolve", "node3")}),
    ],
)
def test_recorded_failures_have_these_roots(recording, expected):
    results = validate(LAB, recorded.facts(recording))
    assert sum(result.failed for result in results) > len(expected)
    assert roots(recorded.facts(recording)).keys() == expected
    assert {(result.cause.id, result.cause.node) for result in results if result.cause} <= expected


@pytest.mark.parametrize(
    ("path", "explains_corosync"),
    [
        ("/etc/corosync/corosync.conf", True),
        ("/etc/corosync/authkey", True),
        ("/etc/pacemaker/authkey", False),
    ],
)
def test_an_empty_file_is_named_and_explains_a_corosync_that_needs_it(path, explains_corosync):
    table = dict(recorded.facts("corosync-failed"))
    table["node2"] = replace(table["node2"], empty_files=(path,))
    found = roots(table)
    assert path in found["corosync.conf", "node2"].message
    assert (("daemons", "node2") not in found) == explains_corosync


def test_a_second_cause_is_not_hidden_under_the_first():
    table = recorded.facts("node4-off")
    for name in ("node1", "node2", "node3"):
        table[name] = member(N3, standby=True)(table[name])
    found = roots(table)
    assert found.keys() == {("node.running", "node4"), ("nodes.online", None)}
    assert found["nodes.online", None].hint.endswith(f"pcs node unstandby {N3}")


@pytest.mark.parametrize(("banned", "is_root"), [(HOSTS[:3], False), (HOSTS, True)])
def test_a_stopped_resource_follows_from_a_lost_node_only_if_it_could_run_there(banned, is_root):
    reasons = [PlacementReason("constraint", "", nodes=(host,)) for host in banned]
    reasons.append(PlacementReason("offline", "", nodes=(HOSTS[3],)))
    table = recorded.facts("node4-off")
    for name in ("node1", "node2", "node3"):
        table[name] = added(primitive("vip"))(table[name])
    assert (("resources.running", None) in roots(table, diagnoses=stopped_for(vip=reasons))) is is_root


def test_a_failed_resource_explains_those_that_depend_on_it():
    edit = added(
        primitive("db"),
        primitive("web"),
        failures=tuple(ActionFailure("db", "start", host, "error", "") for host in HOSTS),
        fail_counts=tuple(FailCount("db", host, 1_000_000, 1_000_000) for host in HOSTS),
    )
    reasons = [PlacementReason("failed", "", nodes=(host,), resource="db") for host in HOSTS]
    assert roots(edited(edit), diagnoses=stopped_for(db=reasons, web=reasons)).keys() == {
        ("resources.failed", None)
    }


def test_a_cluster_that_was_stopped_everywhere_is_one_cause():
    def stop(answer):
        for name in ("corosync", "pacemaker"):
            answer = with_unit(Unit(name, "inactive", "enabled"))(answer)
        return replace(answer, corosync=None, cluster=None, fencing=None, configuration=None)

    [root] = roots(edited(stop)).values()
    assert root.hint.endswith("pcs cluster start --all")


def test_a_node_that_a_fault_keeps_off_is_one_cause_although_its_bmc_is_switched_on():
    table = recorded.facts("node4-off")
    table |= {
        name: bmcs_say("on")(answer) for name, answer in table.items() if not isinstance(answer, ProbeFailure)
    }
    results = validate(
        LAB,
        table,
        faults=[
            Injected("clock-node1", KINDS["clock"].fails, ("node1",)),
            Injected("f1", KINDS["power-off"].fails, ("node4",)),
        ],
    )
    assert [(result.id, result.hint) for result in results if result.failed and not result.cause] == [
        ("node.running", "labctl fault heal f1")
    ]
    assert not any(result.failed for result in results if result.id == "bmc.answers")


def test_a_bmc_that_is_gone_explains_its_fence_device():
    def gone(answer):
        answer = view(failures=(ActionFailure("fence-node1", "start", N3, "error", ""),))(answer)
        answer = resource("fence-node1", role="Stopped", nodes=())(answer)
        return bmcs_say("no answer: timeout")(answer) if "node1" in answer.power else answer

    assert roots(edited(gone)).keys() == {("bmc.answers", "node1")}
    for nodes, healed in ((("node1",), True), (("node2",), False)):
        [root] = roots(edited(gone), faults=[Injected("f", KINDS["bmc-gone"].fails, nodes)]).values()
        assert (root.hint == "labctl fault heal f") is healed


def test_the_tables_name_existing_checks_and_every_lasting_fault():
    ids = {result.id for result in validate(LAB, recorded.facts("healthy"))} | {"qnetd.answers"}
    assert {*ORDER, *(check for kind in KINDS.values() for check in kind.fails)} <= ids
    assert all(bool(kind.fails) == kind.lasts for kind in KINDS.values())


def test_up_advises_neither_itself_nor_what_it_has_tried():
    for _, _, edit, nodes in {case[0]: case for case in BROKEN}.values():
        wrong = [result for result in validate(LAB, edited(edit, *nodes)) if result.failed]
        assert any(result.cause is None for result in wrong)
        for before, after in zip(wrong, unrepaired(wrong, repairs(wrong)), strict=True):
            assert after.hint.startswith("labctl ")
            assert "labctl up" not in after.hint
            assert before.fix is None or after.hint != before.hint


def test_consequences_are_printed_under_their_root(capsys):
    checks = [Check.of(result) for result in validate(LAB, recorded.facts("node4-off")) if result.failed]
    console.checks(checks)
    printed = capsys.readouterr().out
    assert (printed.count("✘"), printed.count("→")) == (1, 1)
    assert all(printed.count(f" {check.id}") == 1 for check in checks)
