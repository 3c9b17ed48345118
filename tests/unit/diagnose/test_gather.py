"""Collecting the facts of all nodes."""

from __future__ import annotations

import ast
import json
import sys
import time
from pathlib import Path

import pytest

from labctl.base.errors import ActionFailed, TimedOut
from labctl.base.run import RunResult
from labctl.diagnose.gather import gather, probe_request, why_no_outside
from labctl.guest import scripts
from labctl.guest.scripts import probe as script
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import State
from labctl.nodes.engine.mixed import MixedEngine
from labctl.nodes.facts import FORMAT, NodeFacts, ProbeFailure
from tests.fakes import recorded
from tests.fakes.engine import FakeEngine

NODES = ("node1", "node2", "node3", "node4")


@pytest.fixture(scope="module")
def lab() -> LabSpec:
    return load_lab("spike", environment={})


def test_the_script_is_python_3_9_of_the_standard_library_and_small() -> None:
    source = scripts.source("probe.py")
    tree = ast.parse(source, feature_version=(3, 9))
    imported = {alias.name for node in ast.walk(tree) if isinstance(node, ast.Import) for alias in node.names}
    imported |= {node.module or "" for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)}
    assert {name.split(".")[0] for name in imported} <= sys.stdlib_module_names
    # One argument of a command may have 128 KiB (execve(2)).
    assert len(source.encode()) < 60_000
    assert script.FORMAT == FORMAT


def test_a_host_without_a_default_route_has_no_outside(tmp_path: Path) -> None:
    routes = tmp_path / "route"
    routes.write_text("Iface\tDestination\tGateway\neth0\t0002A8C0\t00000000\n")
    assert why_no_outside(routes) == "this host has no default route for IPv4"
    assert why_no_outside(tmp_path / "none") == "this host has no default route for IPv4"


@pytest.mark.parametrize(
    ("servers", "reason"),
    [(["::1"], "nodes need an IPv4 name server"), (["::1", "127.0.0.254"], "no IPv4 name server of this")],
)
def test_a_host_that_resolves_names_over_ipv6_is_not_called_offline(tmp_path, servers, reason):
    routes, resolv_conf = tmp_path / "route", tmp_path / "resolv.conf"
    routes.write_text("Iface\tDestination\tGateway\neth0\t00000000\t0100A8C0\n")
    resolv_conf.write_text("".join(f"nameserver {server}\n" for server in servers))
    assert why_no_outside(routes, str(resolv_conf)).startswith(reason)


def test_each_bmc_is_asked_once_and_not_by_its_own_node(lab: LabSpec) -> None:
    for off in ("", "node1", "node4"):
        on = [node for node in lab.nodes if node.name != off]
        asked = {node.name: [bmc["node"] for bmc in probe_request(lab, node, on)["bmcs"]] for node in on}
        assert sorted(target for targets in asked.values() for target in targets) == list(NODES)
        assert not [name for name, targets in asked.items() if name in targets]
    assert probe_request(lab, lab.nodes[0], [lab.nodes[0]])["bmcs"][0]["node"] == "node2"


def test_a_node_that_is_off_is_not_pinged(lab):
    node1, node2 = lab.nodes[:2]
    assert probe_request(lab, node1, [node1, node2])["ping"] == [str(nic.address) for nic in node2.interfaces]


def answers(name: str = "healthy") -> FakeEngine:
    engine = FakeEngine(on=NODES)
    for node in NODES:
        output = json.dumps(recorded.document(name, node))
        engine.script(("python3", "-I", "-S", "-c"), RunResult(("python3",), 0, output, ""), node=node)
    return engine


def test_gather_asks_each_node_once(lab: LabSpec) -> None:
    engine = answers()
    found = gather(engine, lab, timeout=8)
    assert list(found) == list(NODES)
    names = {name: facts.hostname for name, facts in found.items() if isinstance(facts, NodeFacts)}
    assert names == {name: f"{name}.example.com" for name in NODES}
    assert sorted(engine.called("run")) == [("run", name) for name in NODES]
    assert engine.called("observe") == [("observe", "")]


def test_gather_of_some_nodes_asks_no_other(lab: LabSpec) -> None:
    engine = answers()
    assert list(gather(engine, lab, ["node3"], timeout=8)) == ["node3"]
    assert engine.called("run") == [("run", "node3")]


def test_a_container_gives_the_emulated_vm_of_its_lab_time_to_answer(lab):
    containers, machines = FakeEngine(on=NODES[1:]), FakeEngine(on=NODES[:1])
    machines.timeout_factor = 8.0
    requests = []

    def answer(_argv, stdin):
        requests.append(json.loads(stdin))
        return recorded.answer()

    containers.script(recorded.PROBE, answer)
    gather(MixedEngine(containers, machines, NODES[:1]), lab, ["node2"], timeout=8, pcsd=True)
    assert [sent["pace"] for sent in requests] == [8.0]


def test_a_clock_is_narrowed_down_between_two_readings(lab: LabSpec) -> None:
    # The recorded probe began and ended in the past, so the node's clock seems that far behind.
    facts = gather(answers(), lab, ["node1"], timeout=8)["node1"]
    assert isinstance(facts, NodeFacts)
    (least, most), answer = facts.clock, recorded.document("healthy", "node1")
    assert least < most + (answer["ended"] - answer["started"])
    assert abs(least - (answer["ended"] - time.time())) < 600


def test_nodes_that_are_not_on_are_failures_with_a_reason(lab: LabSpec) -> None:
    engine = answers()
    engine.power_off("node2")
    engine.freeze("node3")
    engine.remove("node4")
    found = gather(engine, lab, timeout=8)
    assert isinstance(found["node1"], NodeFacts)
    assert found["node2"] == ProbeFailure("node2", State.OFF.value, "it is switched off")
    assert found["node3"] == ProbeFailure("node3", "frozen", "it is frozen")
    assert found["node4"] == ProbeFailure("node4", "missing", "its container or VM does not exist")


@pytest.mark.parametrize(
    ("answer", "reason"),
    [
        (RunResult(("python3",), 127, "", "python3: not found"), "python3: not found"),
        (RunResult(("python3",), 0, "not JSON", ""), "invalid state data"),
        (RunResult(("python3",), 0, "[]", ""), "invalid state data"),
        (RunResult(("python3",), 0, '{"format": 99, "started": 0, "ended": 0}', ""), "format is 99"),
    ],
)
def test_an_odd_answer_is_a_failure_of_that_node_alone(lab: LabSpec, answer: RunResult, reason: str) -> None:
    engine = answers()
    engine.script(("python3",), answer, node="node2")
    found = gather(engine, lab, timeout=8)
    assert isinstance(found["node1"], NodeFacts)
    failure = found["node2"]
    assert isinstance(failure, ProbeFailure)
    assert reason in failure.reason


def test_errors_of_the_engine_are_failures_too(lab: LabSpec) -> None:
    engine = answers()
    engine.failures["run"] = TimedOut("podman did not answer.", details="$ python3\nread timed out")
    found = gather(engine, lab, timeout=8)
    assert {failure.reason for failure in found.values() if isinstance(failure, ProbeFailure)} == {
        "it does not answer: podman did not answer. read timed out"
    }
    engine.failures["observe"] = ActionFailed("The lab's podman service does not answer.")
    assert gather(engine, lab, ["node1"], timeout=8) == {
        "node1": ProbeFailure("node1", "", "The lab's podman service does not answer.")
    }


def requests_of(engine: FakeEngine) -> list[dict]:
    return [json.loads(call.arguments[1]) for call in engine.calls if call.method == "run"]


def test_explaining_resources_contacts_no_disk_bmc_or_other_node(lab: LabSpec) -> None:
    engine = answers()
    gather(engine, lab, ["node1"], timeout=8, since=60, resources_only=True)
    [asked] = requests_of(engine)
    local_tools = {"cmap", "crm_mon", "cib", "controller", "listeners", "journal", "scores"}
    assert set(script.commands(asked)) == local_tools
    assert not asked["ping"] + asked["names"] + asked["pcsd"]
