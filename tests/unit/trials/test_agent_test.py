"""`labctl agent test`: what it decides before it runs an agent. tests/lab/agents runs real ones."""

from __future__ import annotations

import json
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from labctl.base.errors import FAILED, USAGE
from labctl.base.run import RunResult
from labctl.base.run import run as program
from labctl.cli.main import run
from labctl.lab import engine as lab_engine
from labctl.trials.agents.agent import DIRECTORY
from labctl.trials.agents.observation import QUERY, SEPARATOR
from labctl.trials.agents.source import LINK_INSTALLED
from tests.fakes.engine import FakeEngine
from tests.rig.errors import refuses

CRM_MON = """<pacemaker-result><summary><current_dc present="true" with_quorum="true" name="Alpha"/>
<cluster_options stonith-enabled="true"/></summary>
<nodes><node name="Alpha" online="true"/><node name="beta" online="true"/></nodes></pacemaker-result>"""
RELEASED_STEPS = "file meta-data actions ocf-tester start monitor stop failure move promote fencing clear"


def report(engine: FakeEngine, crm_mon: str) -> None:
    engine.script(["sh", "-c", QUERY], RunResult((), 0, f"{crm_mon}{SEPARATOR}<cib/>", ""))


@pytest.fixture
def engine(running_lab, monkeypatch: pytest.MonkeyPatch) -> FakeEngine:
    """An idle cluster whose node names differ from the lab's."""
    made = FakeEngine(on=("node1", "node2"), strict=False)
    made.script(["sh", "-c"], RunResult((), 0, "Alpha\n7\n", ""), node="node1")
    made.script(["sh", "-c"], RunResult((), 0, "beta\n9\n", ""), node="node2")
    made.script(["test"], RunResult((), 1, "", ""))
    report(made, CRM_MON)
    monkeypatch.setattr(lab_engine, "engine_of", lambda *_: made)
    return made


@pytest.fixture
def file(tmp_path: Path) -> Path:
    made = tmp_path / "my agent"
    made.write_text("#!/bin/sh\n")
    made.chmod(0o755)
    return made


@pytest.mark.parametrize(
    ("content", "mode", "said"),
    [
        (b"#!/bin/sh\n", 0o644, "not executable"),
        (b"#!/bin/sh\r\ntrue\r\n", 0o755, "CR LF"),
        (b"\xef\xbb\xbf#!/bin/sh\n", 0o755, "byte-order"),
        (b"true\n", 0o755, "interpreter"),
        (b"", 0o755, "interpreter"),
        (b"#!\n", 0o755, "interpreter"),
    ],
)
def test_a_file_that_the_kernel_cannot_run(engine, file, capsys, *, content, mode, said) -> None:
    file.write_bytes(content)
    file.chmod(mode)
    assert run(["agent", "test", str(file), "--json"]) == FAILED
    first, *middle, last = json.loads(capsys.readouterr().out)["checks"]
    assert (first["id"], first["status"]) == ("agent.file", "failed")
    assert said in first["message"]
    assert {check["status"] for check in middle} == {"skipped"}
    assert (last["id"], last["status"]) == ("agent.clear", "passed")
    assert "AGENT_PLAN" not in str(engine.calls), "it was not run"


def test_junit_has_every_step_in_the_released_order(engine, file, tmp_path) -> None:
    assert run(["agent", "test", str(file), "--json", "--junit", str(tmp_path / "it.xml")]) == FAILED
    cases = ET.parse(tmp_path / "it.xml").findall("testsuite/testcase")
    released = [f"agent.{name}" for name in RELEASED_STEPS.split()]
    assert [case.get("name") for case in cases if case.get("name") in released] == released
    assert {case.get("classname") for case in cases} == {"agent.my-agent"}
    put = [call for call in engine.calls if call.method == "put"]
    assert [call.node for call in put if f"{DIRECTORY}/my-agent" in str(call)] == ["node1", "node2"]


@pytest.mark.parametrize(
    ("before", "after", "code"),
    [
        ('stonith-enabled="true"', 'maintenance-mode="true"', "agent.cluster_unmanaged"),
        ('stonith-enabled="true"', 'stop-all-resources="true"', "agent.cluster_unmanaged"),
        ('"beta" online="true"', '"beta" online="true" standby="true"', "agent.too_few_nodes"),
        ('"beta"', '"a-remote-node"', "agent.too_few_nodes"),
        ('with_quorum="true"', "", "agent.no_quorum"),
    ],
)
def test_a_cluster_that_starts_nothing_is_not_the_agent_s_fault(engine, file, capsys, *, before, after, code):
    report(engine, CRM_MON.replace(before, after))
    refuses(capsys, ["agent", "test", str(file), "--json"], FAILED, code)
    assert not engine.called("put")


def test_an_agent_that_the_nodes_lack_is_refused(engine, capsys) -> None:
    refuses(capsys, ["agent", "test", "ocf:acme:flag", "--json"], USAGE, "agent.not_installed")
    assert not engine.called("put")


def test_only_the_files_that_an_agent_reads_are_copied(engine, file) -> None:
    file.write_text('#!/bin/sh\n. "$(dirname "$0")/functions"\necho notes >/dev/null\n')
    beside = {"functions": '. "$here"/.inner', ".inner": "", "notes": "", "other-agent": ""}
    for name, text in beside.items():
        file.with_name(name).write_text(text)
    run(["agent", "test", str(file), "--json"])
    put = str([call for call in engine.calls if call.method == "put"])
    assert [name for name in beside if f"{DIRECTORY}/{name}" in put] == ["functions", ".inner"]


@pytest.mark.parametrize("is_installed_one", [True, False])
def test_an_agent_finds_the_library_that_is_installed_beside_it(tmp_path, is_installed_one) -> None:
    script = '. "$(dirname "$0")/.functions"; echo "$word"'
    for provider, files in {
        "acme": {"flag": script, ".functions": "word=acme"},
        "other": {"more": ""},
    }.items():
        (tmp_path / provider).mkdir()
        for name, text in files.items():
            (tmp_path / provider / name).write_text(text)
    provider_directory = tmp_path / "labctl"
    if not is_installed_one:
        provider_directory.mkdir()
        (provider_directory / "flag").write_text(f"{script} copy")
    program(
        ["sh", "-c", LINK_INSTALLED, "sh", provider_directory, "flag", "acme" * is_installed_one], timeout=60
    )
    assert program(["sh", provider_directory / "flag"], timeout=60).stdout == (
        "acme\n" if is_installed_one else "acme copy\n"
    )
    assert sorted(path.name for path in provider_directory.iterdir()) == [".functions", "flag"]


@pytest.mark.usefixtures("engine")
def test_invalid_file_parameter_and_junit_path(file: Path, capsys) -> None:
    refuses(capsys, ["agent", "test", str(file.parent)], USAGE, "agent.file_not_found")
    for option in ("port", "=1", "a b=1", "한=1", "a=\x01", "a=\udcff"):
        refuses(capsys, ["agent", "test", str(file), "-o", option], USAGE, "agent.invalid_parameter")
    assert run(["agent", "test", str(file), "--junit", "/no/such/folder/x"]) == USAGE


@pytest.mark.parametrize(
    "words",
    [
        "--meta notify",
        "--meta notify=maybe",
        "--meta clone-max=0",
        "--meta master-max=65",
        "--meta target-role=Stopped",
        "--meta a<b=1",
        "--meta notify=true --as primitive",
        "--meta promoted-max=2 --as clone",
        "--meta promoted-max=2 --meta promotable=false",
    ],
)
def test_invalid_meta_attributes(engine, file, capsys, words) -> None:
    refuses(capsys, ["agent", "test", str(file), *words.split()], USAGE, "agent.invalid_meta")
    assert not engine.calls
