"""What `validate --json`, `--junit` and `status --json` write."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path

import pytest
from junitparser import JUnitXml

from labctl.api.common.result import CheckReport
from labctl.base.password_mask import PasswordMask
from labctl.cli.output.status_text import headline, node_table, resource_table
from labctl.diagnose.checks.lab_checks import validate
from labctl.diagnose.checks.report import write_junit
from labctl.diagnose.checks.result import failed, passed, skipped
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import ObservedMachine, State
from labctl.nodes.facts import Facts, NodeFacts, ProbeFailure, StorageFacts, parse_node
from tests.fakes import recorded
from tests.rig.status import as_status, status_document


@pytest.fixture(scope="module")
def lab() -> LabSpec:
    return load_lab("spike", environment={})


def machines(*states: State) -> dict[str, ObservedMachine]:
    rows = {f"node{number}": state for number, state in enumerate(states, start=1)}
    return {name: ObservedMachine(name, state) for name, state in rows.items() if state is not State.MISSING}


ON = (State.ON,) * 4


def test_json_counts_and_keeps_every_check(lab: LabSpec) -> None:
    results = validate(lab, recorded.facts("node4-off"), no_outside="it is a test")
    document = json.loads(json.dumps(CheckReport.of(results).document()))
    assert list(document) == ["passed", "failed", "skipped", "checks"]
    counts = document["passed"] + document["failed"] + document["skipped"]
    assert counts == len(results) == len(document["checks"])
    first = {"id": "node.running", "node": "node4", "status": "failed", "hint": "labctl up --lab spike"}
    assert {**first, "message": "node4 is expected to be running, but it is switched off."} in document[
        "checks"
    ]
    assert {"quorum": None}.items() <= {check["id"]: check["node"] for check in document["checks"]}.items()


def test_junit_has_a_case_for_every_check(lab: LabSpec, tmp_path: Path) -> None:
    results = validate(lab, recorded.facts("fence-device-broken"), no_outside="it is a test")
    path = tmp_path / "validate.xml"
    write_junit(results, path, "labctl.validate")
    (suite,) = JUnitXml.fromfile(str(path))
    counts = CheckReport.of(results).document()
    assert (suite.tests, suite.failures, suite.skipped) == (len(results), counts["failed"], counts["skipped"])
    bad = {case.name: case.result[0] for case in suite if case.result and case.result[0].message}
    assert "start operation of broken failed" in bad["resources.failed"].message
    assert "labctl exec" in (bad["resources.failed"].text or "")
    assert bad["network.outside"].message.endswith(": it is a test.")


def test_junit_is_xml_whatever_a_program_said(tmp_path: Path) -> None:
    """GitLab and Jenkins refuse the whole file for one character that XML does not have."""
    path, said = tmp_path / "agent.xml", "\x1b[31mno\x1b[0m <file> & \x00"
    results = [failed("a", None, said, "fix it"), skipped("b", "node1", said), passed("c", "node2", said)]
    write_junit(results, path, "agent", class_name="agent.x", seconds={"a": 1.23456})
    (suite,) = JUnitXml.fromfile(str(path))
    first, second, third = suite
    assert (first.result[0].message, second.result[0].text) == ("no <file> & \ufffd",) * 2
    assert (first.time, third.time) == (1.235, None)
    assert {case.classname for case in suite} == {"agent.x"}


def test_status_of_a_healthy_lab_holds_to_the_contract(lab: LabSpec) -> None:
    document = as_status(status_document(lab, machines(*ON), recorded.facts("healthy"))).document()
    assert {"lab", "mode", "family", "state", "nodes", "cluster", "storage"} <= set(document)
    assert (document["lab"], document["mode"], document["state"]) == ("spike", "container", "up")
    assert document["nodes"][1] == {
        "name": "node2",
        "hostname": "node2.example.com",
        "member_name": "node2.example.com",
        "member_kind": "member",
        "system": "",
        "state": "on",
        "addresses": {
            "default": "192.168.122.120",
            "internal": "192.168.90.120",
            "storage": "192.168.100.120",
        },
        "addresses_set": {"default": True, "internal": True, "storage": True},
        "cluster": "online",
    }
    assert document["problems"] == []
    cluster = document["cluster"]
    assert {"name", "quorate", "dc", "online", "offline", "fencing", "resources"} <= set(cluster)
    assert (cluster["name"], cluster["quorate"], cluster["fencing"]) == ("ha_cluster_lab", True, "enabled")
    assert cluster["dc"] in cluster["online"]
    assert len(cluster["online"]) == 4
    assert cluster["offline"] == []
    assert (cluster["configured"], cluster["found"]) == (True, "ha_cluster_lab")
    assert {resource["role"] for resource in cluster["resources"]} == {"Started"}
    assert {"driver", "disks"} <= set(document["storage"])


def test_status_keeps_what_the_storage_layer_says(lab: LabSpec) -> None:
    document = status_document(lab, {}, {}, StorageFacts("none", "no fuse"))
    assert document["storage"] == {"driver": None, "reason": "no fuse", "disks": []}


def without(state: State) -> Facts:
    return {name: ProbeFailure(name, state.value, "a test") for name in ("node1", "node2", "node3", "node4")}


@pytest.mark.parametrize(
    ("states", "facts", "expected"),
    [
        ((State.MISSING,) * 4, {}, "absent"),
        ((State.OFF,) * 4, without(State.OFF), "stopped"),
        ((State.OFF, State.MISSING, State.OFF, State.OFF), without(State.OFF), "stopped"),
        (ON, recorded.facts("healthy"), "up"),
        (ON, recorded.facts("node3-stopped"), "degraded"),
        (ON, recorded.facts("corosync-failed"), "degraded"),
        (ON, without(State.ON), "degraded"),
        ((*ON[:3], State.OFF), recorded.facts("node4-off"), "degraded"),
        ((*ON[:3], State.FROZEN), recorded.facts("healthy"), "degraded"),
    ],
)
def test_the_state_in_one_word(lab: LabSpec, states: tuple[State, ...], facts: Facts, expected: str) -> None:
    document = status_document(lab, machines(*states), facts)
    assert document["state"] == expected
    assert [node["state"] for node in document["nodes"]] == [state.value for state in states]


def test_a_lab_whose_pacemaker_is_mute_on_one_node_is_not_up(lab: LabSpec) -> None:
    table = recorded.facts("healthy")
    answer = table["node2"]
    assert isinstance(answer, NodeFacts)
    table["node2"] = replace(answer, cluster=None)
    assert status_document(lab, machines(*ON), table)["state"] == "degraded"


def test_running_nodes_without_a_cluster_are_called_nodes(lab: LabSpec) -> None:
    table = {}
    for node, told in recorded.raw("healthy").items():
        document = told["document"]
        document["corosync_conf"] = False
        for name in ("links", "quorum", "cmap", "crm_mon", "cib", "controller"):
            document["commands"][name] = {"rc": 1, "out": "", "err": "no daemon"}
        table[node] = parse_node(document)
    document = status_document(lab, machines(*ON), table)
    assert document["state"] == "nodes"
    assert (document["cluster"]["quorate"], document["cluster"]["dc"]) == (False, None)
    assert len(document["cluster"]["offline"]) == 4
    assert (document["cluster"]["configured"], document["cluster"]["found"]) == (False, None)


def test_planned_addresses_are_told_from_those_that_are_set(lab: LabSpec) -> None:
    table = recorded.facts("node4-off")
    answer = table["node2"]
    assert isinstance(answer, NodeFacts)
    table["node2"] = replace(answer, nics={name: leg for name, leg in answer.nics.items() if name != "eth1"})
    table["node3"] = ProbeFailure("node3", "on", "a test")
    document = status_document(lab, machines(State.ON, State.ON, State.ON, State.OFF), table)
    told = [node["addresses_set"] for node in document["nodes"]]
    assert told[0] == {"default": True, "internal": True, "storage": True}
    assert told[1] == {"default": True, "internal": False, "storage": True}
    assert set(told[2].values()) == {None}, "nobody knows"
    assert set(told[3].values()) == {False}
    assert document["nodes"][1]["addresses"]["internal"] == "192.168.90.120", "as planned, all the same"
    _, rows = node_table(as_status(document))
    assert "(192.168.90.120)" in rows[1][3]
    assert "(192.168.122.120)" not in rows[1][3]
    assert rows[3][3].count("(") == 3


def test_what_ran_on_a_machine_that_is_off_does_not_run(lab: LabSpec) -> None:
    """Until the others notice, or without fencing, the cluster says that it does."""
    states = machines(State.OFF, State.ON, State.ON, State.ON)
    cluster = status_document(lab, states, recorded.facts("healthy"))["cluster"]
    assert "node1.example.com" in cluster["offline"]
    [lost] = [resource for resource in cluster["resources"] if resource["role"] != "Started"]
    assert (lost["id"], lost["role"], lost["nodes"]) == ("fence-node2", "Stopped", [])


def test_status_says_what_pcs_status_says(lab: LabSpec) -> None:
    def edit(answer: NodeFacts) -> NodeFacts:
        assert answer.cluster is not None
        nodes, resources = answer.cluster.nodes, answer.cluster.resources
        changed = replace(
            answer.cluster,
            nodes=(replace(nodes[0], standby=True), replace(nodes[1], maintenance=True), *nodes[2:]),
            resources=(replace(resources[0], blocked=True, managed=False), *resources[1:]),
        )
        return replace(answer, cluster=changed)

    document = status_document(lab, machines(*ON), recorded.edited(edit))
    assert [node["cluster"] for node in document["nodes"]] == ["standby", "maintenance", "online", "online"]
    _, rows = resource_table(as_status(document).cluster.resources)
    assert "blocked" in rows[0][2]
    assert "unmanaged" in rows[0][2]
    assert rows[1][2] == "Started"


def test_a_cluster_is_named_as_the_nodes_name_it(lab: LabSpec) -> None:
    table = recorded.facts("healthy")
    for name, answer in table.items():
        assert isinstance(answer, NodeFacts)
        assert answer.corosync
        table[name] = replace(answer, corosync=replace(answer.corosync, cluster_name="mine"))
    document = status_document(lab, machines(*ON), table)
    assert (document["cluster"]["name"], document["cluster"]["found"]) == ("ha_cluster_lab", "mine")
    assert "cluster mine" in headline(as_status(document))


def test_a_cluster_that_does_not_run_is_not_named(lab: LabSpec) -> None:
    document = status_document(lab, machines(*ON), without(State.ON))
    assert "ha_cluster_lab" not in headline(as_status(document))
    assert "no node is responding" in headline(as_status(document))
    table = recorded.facts("healthy")
    for name, answer in table.items():
        assert isinstance(answer, NodeFacts)
        table[name] = replace(answer, corosync=None, cluster=None)
    assert "not running" in headline(as_status(status_document(lab, machines(*ON), table)))


@pytest.mark.parametrize(
    "hint",
    [
        "labctl exec node1 -- pcs host auth -u hacluster -p made-up node2",
        "pcs stonith update bmc password=made-up",
        "the agent says: cannot log in with swordfish",
    ],
)
def test_a_junit_file_has_no_password(tmp_path, hint):
    file = tmp_path / "junit.xml"
    write_junit([failed("check", None, hint, hint)], file, "suite", mask=PasswordMask(["", "swordfish"]))
    assert file.read_text().count(hint.replace("made-up", "REMOVED").replace("swordfish", "REMOVED")) == 3
