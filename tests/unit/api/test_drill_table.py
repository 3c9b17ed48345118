"""The table of a drill in each of its forms, `--against`, and the record of what was tested."""

import html
import json
import re
import shlex
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

import labctl
from labctl import Lab
from labctl.api import provenance
from labctl.base.errors import FAILED, OK, HostLacks
from labctl.base.run import RunResult
from labctl.cli.main import run
from labctl.lab import resolved
from labctl.lab.provision import record, sources
from labctl.lab.up.options import LabOptions
from labctl.trials.drills import journal_excerpts
from tests.rig.errors import raises_code
from tests.unit.api.test_drill_fault import no_takeover, raising, world  # noqa: F401
from tests.unit.api.test_drills import cleaned  # noqa: F401

pytestmark = pytest.mark.usefixtures("world")

RECORDED = Path(__file__).parent.parent / "recorded"
VERDICTS = ["passed", "failed", "passed", "not-tried", "not-tried", "passed", "failed"]


@pytest.fixture
def mixed(world):  # noqa: F811
    world.on_step = {2: no_takeover, 4: raising(HostLacks("It has no disk.")), 7: no_takeover}
    return world


def test_every_form_has_the_same_rows(mixed, tmp_path, capsys):
    page, junit = tmp_path / "page.html", tmp_path / "junit.xml"
    assert run(["drill", "all", "--resource", "db", "--html", str(page), "--junit", str(junit)]) == FAILED
    terminal = capsys.readouterr().out
    rows = Lab("x").drill("all", resource="db").document()["rows"]
    assert [(row["number"], row["verdict"]) for row in rows] == list(enumerate(VERDICTS, start=1))
    assert [row["missing_key"] for row in rows if row["missing_key"]] == ["x-lab.workload.daemon"]
    assert re.findall(r'data-row-verdict="([\w-]+)"', page.read_text()) == VERDICTS
    tags = {"passed": [], "failed": ["failure"], "not-tried": ["skipped"]}
    cases = [case for case in ET.parse(junit).iter("testcase") if case.get("classname").endswith(".failures")]
    assert [(case.get("name"), [child.tag for child in case]) for case in cases] == [
        (row["failure"], tags[row["verdict"]]) for row in rows
    ]
    for text in (terminal, html.unescape(page.read_text())):
        for row in rows:
            assert all(row[key] in text for key in ("title", "cause", "repeat") if row[key])


def test_each_failed_row_has_its_own_evidence(mixed):
    failed = [row for row in Lab("x").drill("all").rows if row.evidence]
    assert [row.number for row in failed] == [2, 7]
    assert len({row.evidence for row in failed}) == 2
    assert all(Path(row.evidence, "drill.html").exists() for row in failed)


def test_the_command_of_a_failed_row_repeats_it_with_the_users_options(world, tmp_path, capsys):  # noqa: F811
    world.on_step = {1: no_takeover, 5: no_takeover}
    workload = {
        "resource": "db",
        "daemon": "postgres",
        "write": "echo '$NUMBER' \"x\"",
        "read": ["cat", "a b"],
    }
    first = Lab("x").drill("all", **workload, max_outage=2.5, collect=["/a", "/b*"], html=tmp_path / "page")
    assert [row.number for row in first.rows if row.repeat] == [1, 5]
    words = shlex.split(first.rows[4].repeat)
    assert (words.count("--daemon"), words.count("--collect"), words.count("--html")) == (1, 2, 0)
    assert run([*words[1:], "--json"]) == FAILED
    again = json.loads(capsys.readouterr().out)
    assert [row["failure"] for row in again["rows"]] == [first.rows[4].failure]
    assert again["setup"]["workload"] == first.setup.workload
    assert again["setup"]["command"] == first.rows[4].repeat


def test_a_failed_test_of_cts_is_repeated_alone(world):  # noqa: F811
    world.on_step[3] = no_takeover
    [failed] = [row for row in Lab("x").drill("cts", faults=5).rows if row.repeat]
    world.steps.clear()
    assert run(shlex.split(failed.repeat)[1:]) == FAILED
    assert [step.title for step in world.steps] == [failed.title]


def test_an_earlier_result_stands_beside_the_same_failures(world, tmp_path, capsys):  # noqa: F811
    world.on_step[1] = no_takeover
    (earlier := tmp_path / "earlier.json").write_text(json.dumps(Lab("x").drill("split-brain").document()))
    world.on_step.clear()
    rows = Lab("x").drill("all", against=earlier).rows
    assert [(row.number, row.earlier.verdict) for row in rows if row.earlier] == [(2, "failed")]
    assert run(["drill", "all", "--against", str(earlier)]) == OK
    [line] = [line for line in capsys.readouterr().out.splitlines() if rows[1].title in line]
    assert re.search("passed.*failed", line)


def test_a_result_of_0_8_0_can_be_compared():
    file = RECORDED / "drills/0.8.0.json"
    old = json.loads(file.read_text())
    [earlier] = [row.earlier for row in Lab("x").drill("all", against=file).rows if row.earlier]
    assert (earlier.verdict, earlier.outage, earlier.lost) == ("failed", old["faults"][0]["gap"], 1)


def test_the_rows_of_an_old_result_are_those_that_it_would_have_had(world, tmp_path):  # noqa: F811
    world.on_step[20] = no_takeover
    old = Lab("x").drill("cts", seed=1, faults=20).document()
    (file := tmp_path / "old.json").write_text(json.dumps({key: old[key] for key in old if key != "rows"}))
    rows = Lab("x").drill("cts", seed=1, faults=20, against=file).rows
    assert [row.earlier.verdict for row in rows] == ["passed"] * 19 + ["failed"]


@pytest.mark.parametrize(
    "content",
    [None, b"", b"\xff\xfe", b"<html>", b"[]", b'{"passed": 1, "checks": []}', b"[" * 100_000],
    ids=lambda content: repr(content)[:20],
)
def test_a_bad_earlier_result_is_refused_before_anything_happens(world, tmp_path, content):  # noqa: F811
    if content is not None:
        (tmp_path / "old.json").write_bytes(content)
    with raises_code("drill.invalid_earlier_result"):
        Lab("x").drill("all", against=tmp_path / "old.json")
    assert (world.events, world.snapshots) == ([], [])


def test_an_output_does_not_replace_the_earlier_result(tmp_path):
    (file := tmp_path / "old.json").write_text(json.dumps(Lab("x").drill("failover").document()))
    with raises_code("output.is_input"):
        Lab("x").drill("failover", against=file, html=file)


@pytest.fixture
def lab_file(running_lab, tmp_path):
    file = tmp_path / "lab.yaml"
    file.write_text("services: {node1: , node2: }\nx-lab: {packages: [redis, libbar=2]}  # token=Aster0815\n")
    options, lab = LabOptions(file=file).described("x", lambda _: None)
    resolved.save(Lab("x").paths, resolved.ResolvedLab(options=options, described=lab, lab=lab))
    of_image = "bash 5\nlibbar 2\npacemaker 2.1.5-1\nredis 7.0\n"
    listing = f"{of_image}libfoo 1\npatroni 3.0\n\n{of_image}"
    running_lab.script(["sh", "-c", provenance.LIST_WITH_IMAGE], RunResult((), 0, listing, ""))
    return file


def test_the_result_says_what_was_tested(lab_file, tmp_path):
    setup = Lab("x").drill("failover", html=tmp_path / "page.html").setup
    versions = {package.name: package.version for package in setup.packages}
    assert versions == {"redis": "7.0", "libbar": "2", "pacemaker": "2.1.5-1", "patroni": "3.0"}
    assert ([file.path for file in setup.lab_files], setup.lab_files_changed) == ([str(lab_file)], False)
    page = (tmp_path / "page.html").read_text()
    assert all(
        fact in page for fact in (setup.date[:10], labctl.__version__, "redis 7.0", "packages: [redis, ")
    )


@pytest.mark.parametrize("change", [lambda file: file.write_text("services: {n1: }"), Path.unlink])
def test_a_lab_file_that_has_changed_since_up_is_marked(lab_file, change):
    change(lab_file)
    assert Lab("x").drill("failover").setup.lab_files_changed


def test_a_node_that_up_has_inserted_is_no_change_of_the_lab_file(lab_file):
    before = resolved.load(Lab("x").paths)
    lab_file.write_text("services: {node1: , inserted: , node2: }\n")
    options, lab = before.options.described("x", lambda _: None, before.described)
    assert not provenance.have_lab_files_changed(
        resolved.ResolvedLab(options=options, described=lab, lab=lab)
    )


def test_the_scripts_of_the_steps_belong_to_the_lab_files(lab_file, tmp_path):
    steps = "[{script: node.sh}, {copy: client, to: /bin/client}, {copy: key, to: /key}]"
    lab_file.write_text(f"services: {{node1: , node2: }}\nx-lab: {{provision: {steps}}}\n")
    for name, text in {"node.sh": "true\n", "client": "#!/bin/sh\n", "key": "no script"}.items():
        (tmp_path / name).write_text(text)
    options, lab = LabOptions(file=lab_file).described("x", lambda _: None)
    paths = Lab("x").paths
    resolved.save(
        paths, resolved.ResolvedLab(options=options, described=lab, lab=lab, provision=lab.provision)
    )
    record.save(paths.root, record.describing(lab, sources.load(lab.provision)))
    stored = resolved.load(paths)
    assert [Path(file.path).name for file in provenance.lab_files(stored)] == [
        "lab.yaml",
        "node.sh",
        "client",
    ]
    assert not provenance.have_lab_files_changed(stored)
    (tmp_path / "node.sh").write_text("false\n")
    assert provenance.have_lab_files_changed(stored)


def test_the_commands_the_lab_file_and_the_journals_have_no_password(world, running_lab, lab_file, tmp_path):  # noqa: F811
    line = {"MESSAGE": "rejected Tulip4711", "PRIORITY": "6", "__REALTIME_TIMESTAMP": str(2 * 10**15)}
    running_lab.script(["sh", "-c", journal_excerpts.READ], RunResult((), 0, json.dumps(line), ""))
    world.on_step[1] = no_takeover
    commands = {"write": ["redis-cli", "-a", "Tulip4711"], "read": "PGPASSWORD='Lilac 1234' psql"}
    result = Lab("x").drill("failover", resource="db", **commands, html=tmp_path / "page.html")
    page = (tmp_path / "page.html").read_text()
    assert "rejected REMOVED" in page
    assert not re.search("Tulip4711|Lilac|Aster0815", page + json.dumps(result.document()))
    assert "PGPASSWORD='REMOVED' psql" in shlex.split(result.rows[0].repeat)
