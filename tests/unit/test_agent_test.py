"""`labctl agent test`: its steps, against a cluster that is played."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from labctl.agents import tester
from labctl.agents.standalone import DIRECTORY, ID, seconds
from labctl.cli.main import run
from labctl.description.load import load_lab
from labctl.errors import FAILED, OK, USAGE, ActionFailed
from labctl.lab import engine as lab_engine
from labctl.lab import resolved
from labctl.lab.options import Options
from labctl.paths import LabPaths
from labctl.run import Result
from tests.fakes.engine import FakeEngine
from tests.rig.errors import refuses

CRM_MON = """<pacemaker-result><summary>
<current_dc present="true" with_quorum="true" name="node1.example.com"/>
<cluster_options stonith-enabled="true"/></summary>
<nodes><node name="node1.example.com" online="true"/><node name="node2.example.com" online="true"/></nodes>
<resources>{resource}</resources>{history}</pacemaker-result>"""
RESOURCE = """<resource id="{id}" resource_agent="ocf:labctl:it" role="{role}" active="{active}">
{nodes}</resource>"""
META_DATA = """<resource-agent name="it"><parameters><parameter name="note"/></parameters><actions>
<action name="start" timeout="90"/><action name="stop" timeout="2m"/><action name="monitor" timeout="20s"/>
</actions></resource-agent>"""
FAILED_ONCE = """<node_history><node name="node1.example.com"><resource_history id="{id}" fail-count="1"/>
</node></node_history>"""


class Cluster:
    """Two nodes and a resource: at is where it runs, None without one.  defect: what its agent does wrong."""

    def __init__(self, nodes: tuple[str, ...] = ("node1", "node2")) -> None:
        self.there, self.at, self.counted, self.defect, self.alone = False, "", False, "", False
        self.engine = FakeEngine(on=nodes)
        self.engine.script([], self.answer)
        for node in nodes:
            self.engine.script(["env"], lambda argv, _, node=node: self.agent(node, argv), node=node)

    def answer(self, argv: Sequence[str], _: str | None) -> Result:
        match argv:
            case ["pcs", "resource", verb, *_]:
                self.there = True
                self.at = {"disable": "", "cleanup": self.at}.get(verb, "node1")
                self.counted = self.counted and verb != "cleanup"
                if verb == "create" and self.defect == "start":
                    raise ActionFailed("pcs refuses it")
            case ["cibadmin", "--delete-all", *_]:
                self.there, self.at, self.counted = False, "", False
            case ["crm_resource", "--move", *_, host]:
                self.at = host.partition(".")[0]
            case ["python3", "-c", *_]:
                self.counted = self.defect != "blind"
                return Result(tuple(argv), 0, "sleep\nsleep\n", "")
            case ["sh", "-c", script] if "crm_mon" in script:
                said = f"units active active active\nboot running\nxml\n{self.crm_mon()}"
                return Result(tuple(argv), 0, said, "")
        return Result(tuple(argv), 0, "", "")

    def crm_mon(self) -> str:
        nodes = f'<node name="{self.at}.example.com"/>' if self.at else ""
        words = {"role": "Started" if self.at else "Stopped", "active": str(bool(self.at)).lower()}
        resource = RESOURCE.format(id=ID, nodes=nodes, **words) if self.there else ""
        return CRM_MON.format(resource=resource, history=FAILED_ONCE.format(id=ID) if self.counted else "")

    def agent(self, node: str, argv: Sequence[str]) -> Result:
        """The agent's own answers: alone on node1 until the cluster has it."""
        action = argv[-1]
        if "ocf-tester" in argv:
            wrong = self.defect == "ocf"
            return Result(tuple(argv), int(wrong), "* rc=1: wrong\n" if wrong else "", "")
        if action == "meta-data":
            return Result(tuple(argv), 0, META_DATA, "")
        if action in ("start", "stop"):
            self.alone = action == "start"
        runs = self.at == node or (self.alone and self.defect != "early")
        codes = {"monitor": 0 if runs else 7, "no-such-action": 3}
        return Result(tuple(argv), codes.get(action, 0), "", "")

    def switch(self, _: LabPaths, action: str, name: str) -> None:
        assert (action, name) == ("off", self.at)
        self.at = "node1"


@pytest.fixture
def cluster(running_lab, monkeypatch: pytest.MonkeyPatch) -> Iterator[Cluster]:
    played = Cluster()
    monkeypatch.setattr(tester, "switch", played.switch)
    monkeypatch.setattr(tester, "NOTICE_SECONDS", 0.1)
    monkeypatch.setattr(lab_engine, "engine_of", lambda *_: played.engine)
    yield played
    assert not played.there, "the resource is still there"


@pytest.fixture
def file(tmp_path: Path) -> Path:
    made = tmp_path / "my agent"
    made.write_text("#!/bin/sh\n")
    made.chmod(0o755)
    return made


NAMES = (
    "file",
    "meta-data",
    "actions",
    "ocf-tester",
    "start",
    "monitor",
    "stop",
    "failure",
    "move",
    "promote",
)
STEPS = [f"agent.{name}" for name in (*NAMES, "fencing", "clear")]


def test_a_good_agent_passes_every_step(
    cluster: Cluster, file: Path, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    junit = tmp_path / "it.xml"
    assert run(["agent", "test", str(file), "-o", "note=a b", "--json", "--junit", str(junit)]) == OK
    checks = json.loads(capsys.readouterr().out)["checks"]
    assert [check["id"] for check in checks] == STEPS
    assert {check["id"]: check["status"] for check in checks if check["status"] != "passed"} == {
        "agent.promote": "skipped"
    }
    cases = ET.parse(junit).findall("testsuite/testcase")
    assert [(case.get("name"), case.get("classname")) for case in cases] == [
        (step, "agent.my-agent") for step in STEPS
    ], "a CI system knows a case again on whatever node it ran"
    assert all(float(case.get("time", "")) >= 0 for case in cases)
    put = [call for call in cluster.engine.calls if call.method == "put"]
    assert [(call.node, f"{DIRECTORY}/my-agent" in str(call)) for call in put] == [
        ("node1", True),
        ("node2", True),
    ]
    given = [call for call in cluster.engine.calls if "OCF_RESKEY_note=a b" in str(call)]
    assert given


@pytest.mark.parametrize(
    ("defect", "wrong"),
    [
        ("early", ("agent.actions", 8)),
        ("ocf", ("agent.ocf-tester", 1)),
        ("start", ("agent.start", 6)),
        ("blind", ("agent.failure", 3)),
    ],
)
def test_a_failed_step_skips_the_dependent_ones(
    cluster: Cluster, file: Path, capsys: pytest.CaptureFixture[str], defect: str, wrong: tuple[str, int]
) -> None:
    cluster.defect = defect
    assert run(["agent", "test", str(file), "--json"]) == FAILED
    document = json.loads(capsys.readouterr().out)
    assert [check["id"] for check in document["checks"]] == STEPS
    failed = [check["id"] for check in document["checks"] if check["status"] == "failed"]
    assert (*failed, document["skipped"]) == wrong


@pytest.mark.parametrize(
    ("wrong", "said"),
    [
        ((b"#!/bin/sh\n", 0o644), "not executable"),
        ((b"#!/bin/sh\r\ntrue\r\n", 0o755), "CR LF"),
        ((b"\xef\xbb\xbf#!/bin/sh\n", 0o755), "byte-order"),
        ((b"true\n", 0o755), "interpreter"),
        ((b"", 0o755), "interpreter"),
        ((b"#!\n", 0o755), "interpreter"),
    ],
)
def test_a_file_that_the_kernel_cannot_run(
    cluster: Cluster, file: Path, capsys: pytest.CaptureFixture[str], wrong: tuple[bytes, int], said: str
) -> None:
    file.write_bytes(wrong[0])
    file.chmod(wrong[1])
    assert run(["agent", "test", str(file), "--json"]) == FAILED
    document = json.loads(capsys.readouterr().out)
    assert document["checks"][0]["id"] == "agent.file"
    assert said in document["checks"][0]["message"]
    assert document["skipped"] == len(STEPS) - 2
    assert not [call for call in cluster.engine.calls if "start" in call.arguments], "it was not run"


@pytest.mark.parametrize(
    ("before", "after", "code"),
    [
        ('stonith-enabled="true"', 'maintenance-mode="true"', "agent.cluster_unmanaged"),
        ('stonith-enabled="true"', 'stop-all-resources="true"', "agent.cluster_unmanaged"),
        ('online="true"', 'online="true" standby="true"', "agent.too_few_nodes"),
        ('with_quorum="true"', "", "agent.no_quorum"),
    ],
)
def test_a_cluster_that_starts_nothing_is_not_the_agent_s_fault(
    cluster, file, monkeypatch, capsys, *, before, after, code
) -> None:
    said = cluster.crm_mon()
    monkeypatch.setattr(cluster, "crm_mon", lambda: said.replace(before, after))
    refuses(capsys, ["agent", "test", str(file), "--json"], FAILED, code)
    assert not [call for call in cluster.engine.calls if call.method == "put"]


def test_it_moves_to_a_node_that_may_run_it(
    paths: LabPaths, cluster: Cluster, file: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Not to node2, which is in standby."""
    cluster.__init__(("node1", "node2", "node3"))
    lab = load_lab("x", nodes=3, environment={})
    resolved.save(paths, resolved.ResolvedLab(options=Options(), described=lab, lab=lab))
    second, third = (
        '<node name="node2.example.com" online="true"{}/>',
        '<node name="node3.example.com" online="true"/>',
    )
    says = cluster.crm_mon
    monkeypatch.setattr(
        cluster,
        "crm_mon",
        lambda: says().replace(second.format(""), second.format(' standby="true"') + third),
    )
    assert run(["agent", "test", str(file), "--json"]) == OK
    [moved] = [str(call) for call in cluster.engine.calls if "--move" in str(call)]
    assert "node3.example.com" in moved


def test_timeout_formats() -> None:
    assert [seconds(text) for text in ("20", "20s", "1500ms", "2m", "", "soon")] == [20, 20, 1.5, 120, 20, 20]


@pytest.mark.usefixtures("cluster")
def test_invalid_file_parameter_and_junit_path(file: Path, capsys) -> None:
    refuses(capsys, ["agent", "test", str(file.parent)], USAGE, "agent.file_not_found")
    for option in ("port", "=1", "a b=1"):
        refuses(capsys, ["agent", "test", str(file), "-o", option], USAGE, "agent.invalid_parameter")
    assert run(["agent", "test", str(file), "--junit", "/no/such/folder/x"]) == USAGE
