"""The checks of the shared disks: a healthy lab passes each, and each is seen failing."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

import pytest

from labctl.diagnose.checks.disks import OF_LAB, OF_NODE
from labctl.diagnose.checks.lab_checks import validate
from labctl.diagnose.checks.result import CheckResult, CheckStatus
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.labfile.sections import ChapSpec
from labctl.nodes.facts import DataTestFacts, DiskFacts, Facts, NodeFacts, StorageFacts, TargetFacts
from tests.fakes import recorded

GIB2 = 2 * 1024**3
NAMES = ("sdb", "sdc", "sdd")


@pytest.fixture
def lab() -> LabSpec:
    return load_lab("spike")


def facts() -> dict[str, NodeFacts]:
    disks = {name: DiskFacts(name, GIB2, f"wwn-0x{name}") for name in NAMES}
    healthy = recorded.facts("healthy")
    return {
        name: replace(answer, disks=disks)
        for name, answer in healthy.items()
        if isinstance(answer, NodeFacts)
    }


def storage(lab: LabSpec) -> StorageFacts:
    return StorageFacts(
        "userspace",
        "asked for",
        TargetFacts(
            luns=dict.fromkeys(NAMES, GIB2),
            acls=tuple(node.initiator for node in lab.nodes),
            sessions=tuple((node.initiator, str(node.address("storage"))) for node in lab.nodes),
        ),
        DataTestFacts(writer="node1", reader="node2"),
    )


def judge(
    lab: LabSpec, seen: Facts, about: StorageFacts | None, stage: str = "all"
) -> dict[str, CheckResult]:
    """Results of the shared disks, by id, or by id and node."""
    results = validate(lab, seen, storage=about, stage=stage)  # type: ignore[arg-type]
    found = [result for result in results if result.id.startswith("storage.")]
    return {result.id + (f" {result.node}" if result.node else ""): result for result in found}


def test_a_healthy_lab_passes_all(lab: LabSpec) -> None:
    results = judge(lab, facts(), storage(lab))
    assert {key.partition(" ")[0] for key in results} == {*OF_LAB, *OF_NODE}
    assert {result.status for result in results.values()} == {CheckStatus.PASSED}


@pytest.mark.parametrize("stage", ["nodes", "cluster"])
def test_a_lab_that_was_brought_up_without_them_is_skipped_with_the_reason(lab: LabSpec, stage: str) -> None:
    results = judge(lab, facts(), storage(lab), stage)
    assert {result.status for result in results.values()} == {CheckStatus.SKIPPED}
    assert all(f"--until {stage}" in result.message for result in results.values())


def test_a_lab_without_a_driver_is_skipped_with_the_reason(lab: LabSpec) -> None:
    results = judge(lab, facts(), StorageFacts("none", "no /dev/fuse"))
    assert {result.status for result in results.values()} == {CheckStatus.SKIPPED}
    assert all("no /dev/fuse" in result.message for result in results.values())


Edit = Callable[[StorageFacts], StorageFacts]


def of_target(**changes: object) -> Edit:
    return lambda about: replace(about, target=replace(about.target, **changes))  # type: ignore[arg-type]


def of_trial(**changes: object) -> Edit:
    return lambda about: replace(about, trial=replace(about.trial, **changes))  # type: ignore[arg-type]


NODE1 = "iqn.2023-02.com.example:node1.init"


@pytest.mark.parametrize(
    ("check", "edit", "word"),
    [
        ("storage.target", of_target(trouble="it is off"), "it is off"),
        ("storage.target", of_target(luns={"sdb": GIB2, "sdc": GIB2}), "disk sdd"),
        ("storage.target", of_target(luns={**dict.fromkeys(NAMES, GIB2), "sdb": GIB2 // 2}), "1024"),
        ("storage.access", of_target(acls=(NODE1,)), "node2"),
        ("storage.access", of_target(chap=True), "CHAP authentication is enabled"),
        ("storage.session node1", of_target(sessions=()), "not logged in"),
        ("storage.session node1", of_target(sessions=((NODE1, "10.0.0.9"),)), "10.0.0.9"),
        ("storage.stranger", of_trial(stranger="x.stranger could log in and read"), "could log in"),
        ("storage.data", of_trial(written="I/O error"), "I/O error"),
        ("storage.data", of_trial(read="Pattern verification failed"), "Pattern verification failed"),
    ],
)
def test_each_fault_of_the_target_is_seen(lab: LabSpec, check: str, edit: Edit, word: str) -> None:
    result = judge(lab, facts(), edit(storage(lab)))[check]
    assert result.failed
    assert word in result.message
    assert result.hint.startswith("labctl ")


def test_a_name_too_many_on_the_list_is_seen(lab: LabSpec) -> None:
    about = storage(lab)
    more = (*about.target.acls, "iqn.2023-02.com.example:spy")
    result = judge(lab, facts(), of_target(acls=more)(about))["storage.access"]
    assert result.failed
    assert "iqn.2023-02.com.example:spy" in result.message


def test_missing_chap_is_seen(lab: LabSpec) -> None:
    with_chap = lab.storage.model_copy(update={"chap": ChapSpec(userid="username", password="password")})  # noqa: S106
    result = judge(lab.model_copy(update={"storage": with_chap}), facts(), storage(lab))["storage.access"]
    assert result.failed
    assert "CHAP authentication is disabled" in result.message


@pytest.mark.parametrize(
    ("seen", "word"),
    [
        (None, "/dev/sdb does not exist"),
        (DiskFacts("sdb", GIB2 // 2, "wwn-0xsdb"), "1024 MiB instead of 2048 MiB"),
        (DiskFacts("sdb", GIB2, "wwn-0xsdb", "no answer within 5 s"), "cannot be read: no answer"),
    ],
)
def test_each_fault_of_a_nodes_disk_is_seen(lab: LabSpec, seen: DiskFacts | None, word: str) -> None:
    table = facts()
    others = {name: disk for name, disk in table["node3"].disks.items() if name != "sdb"}
    table["node3"] = replace(table["node3"], disks={**others, **({"sdb": seen} if seen else {})})
    results = judge(lab, table, storage(lab))
    assert results["storage.disks node3"].failed
    assert word in results["storage.disks node3"].message
    assert not results["storage.disks node1"].failed


@pytest.mark.parametrize("wwn", ["", "wwn-0xanother"])
def test_another_disk_under_the_same_name_is_seen(lab: LabSpec, wwn: str) -> None:
    table = facts()
    table["node2"] = replace(
        table["node2"], disks={**table["node2"].disks, "sdc": DiskFacts("sdc", GIB2, wwn)}
    )
    result = judge(lab, table, storage(lab))["storage.same"]
    assert result.failed
    assert "node2" in result.message


def swapped(table: dict[str, NodeFacts], node: str, **sizes: int) -> dict[str, NodeFacts]:
    """sdb and sdd of this node stand for each other."""
    disks = {
        name: DiskFacts(name, sizes.get(other, GIB2), f"wwn-0x{other}")
        for name, other in zip(NAMES, reversed(NAMES), strict=True)
    }
    return {**table, node: replace(table[node], disks=disks)}


def test_a_machines_kernel_may_name_the_same_disks_otherwise(lab: LabSpec) -> None:
    with_machines = lab.with_mode("vm")
    result = judge(with_machines, swapped(facts(), "node3"), storage(with_machines))["storage.same"]
    assert result.status is CheckStatus.PASSED
    assert "wwn-0xsdd on node3" in result.message
    assert "/dev/disk/by-id" in result.message
    assert judge(lab, swapped(facts(), "node3"), storage(lab))["storage.same"].failed, (
        "containers' names are ours"
    )
    mixed = lab.model_copy(update={"nodes": (with_machines.nodes[0], *lab.nodes[1:])})
    assert not judge(mixed, swapped(facts(), "node1"), storage(mixed))["storage.same"].failed
    assert judge(mixed, swapped(facts(), "node2"), storage(mixed))["storage.same"].failed


def test_a_machine_with_a_disk_of_another_lab_is_seen(lab: LabSpec) -> None:
    lab, table = lab.with_mode("vm"), facts()
    table["node2"] = replace(
        table["node2"], disks={**table["node2"].disks, "sdc": DiskFacts("sdc", GIB2, "wwn-0xanother")}
    )
    assert judge(lab, table, storage(lab))["storage.same"].failed


def test_a_machines_disks_may_change_names_but_not_sizes(lab: LabSpec) -> None:
    lab = lab.with_mode("vm")
    first, *rest = lab.storage.disks
    larger = lab.storage.model_copy(update={"disks": (first.model_copy(update={"size": 4096}), *rest)})
    lab = lab.model_copy(update={"storage": larger})
    found = judge(lab, swapped(facts(), "node3", sdb=2 * GIB2), storage(lab))
    assert not found["storage.disks node3"].failed
    assert found["storage.disks node1"].failed, "sdb is too small there"


def test_what_cannot_be_judged_is_skipped_and_says_so(lab: LabSpec) -> None:
    table: dict[str, NodeFacts] = {}
    results = judge(lab, table, of_target(trouble="it is off")(storage(lab)))
    assert results["storage.disks node1"].status is CheckStatus.SKIPPED
    assert results["storage.access"].status is CheckStatus.SKIPPED
    assert results["storage.same"].status is CheckStatus.SKIPPED
