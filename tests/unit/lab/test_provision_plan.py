"""What the steps of x-lab.provision read from the host, and which changes make them run again."""

import codecs
import os
import shutil

import pytest

from labctl.base.errors import BadFile
from labctl.lab.provision import groups, record, sources
from labctl.lab.provision.failure import last_lines
from labctl.lab.provision.plan import reason_to_provision, step_actions
from labctl.labfile.load import load_lab

LAB = """\
services:
  n1: {x-lab: {groups: [data-base]}}
  n2: {ports: ["8080:80"]}
  app: {x-lab: {role: client}}
x-lab:
  family: debian
  packages: [haproxy]
  provision:
    - {nodes: [member], script: node.sh}
    - {nodes: [app], copy: conf, to: /etc/app}
    - {run: echo one}
"""


@pytest.fixture
def directory(tmp_path):
    directory = tmp_path / "project"
    (directory / "conf").mkdir(parents=True)
    (directory / "conf/a").write_text("a\n")
    (directory / "node.sh").write_text("#!/bin/sh\necho 한글\n")
    (directory / "lab.yaml").write_text(LAB)
    return directory


def read(directory):
    lab = load_lab("x", file=directory / "lab.yaml")
    return lab, sources.load(lab.provision)


def reason_after(directory, change):
    found = record.describing(*read(directory))
    change(directory)
    lab, steps = read(directory)
    return reason_to_provision(steps, record.describing(lab, steps), found)


def replacing(old, new):
    assert old in LAB
    return lambda directory: (directory / "lab.yaml").write_text(LAB.replace(old, new))


CHANGES = {
    "script": (lambda directory: (directory / "node.sh").write_text("other"), "step 1"),
    "copied content": (lambda directory: (directory / "conf/a").write_text("b\n"), "step 2"),
    "copied name": (lambda directory: (directory / "conf/a").rename(directory / "conf/b"), "step 2"),
    "executable bit": (lambda directory: (directory / "conf/a").chmod(0o755), "step 2"),
    "new directory": (lambda directory: (directory / "conf/empty").mkdir(), "step 2"),
    "target": (replacing("/etc/app", "/etc/other"), "step 2"),
    "command": (replacing("echo one", "echo two"), "step 3"),
    "nodes of a step": (replacing("[member]", "[n1]"), "step 1"),
    "added step": (replacing("{run: echo one}", "{run: echo one}\n    - {run: echo one}"), "step 4"),
    "removed step": (replacing("    - {run: echo one}\n", ""), "removed"),
    "packages": (replacing("[haproxy]", "[nginx]"), "n1, n2, app"),
    "added node": (replacing("x-lab:\n  f", "  late: {x-lab: {role: client}}\nx-lab:\n  f"), "late"),
    "groups": (replacing("[data-base]", "[other]"), "groups"),
}
NO_CHANGES = {
    "comment": replacing("services:", "# comment\nservices:"),
    "timeout": replacing("echo one", "echo one, timeout: 1h"),
    "spelling of the nodes": replacing("[member]", "[n2, n1]"),
    "port": replacing("8080", "8081"),
    "time of a file": lambda directory: os.utime(directory / "node.sh", (0, 0)),
    "umask": lambda directory: (directory / "conf/a").chmod(0o600),
}


@pytest.mark.parametrize("name", CHANGES)
def test_a_change_is_the_reason_to_start_over(directory, name):
    change, words = CHANGES[name]
    assert words in reason_after(directory, change)


@pytest.mark.parametrize("name", NO_CHANGES)
def test_other_changes_run_no_step(directory, name):
    assert reason_after(directory, NO_CHANGES[name]) == ""


def test_a_moved_directory_gives_the_same_lab(directory, tmp_path):
    moved = shutil.copytree(directory, tmp_path / "elsewhere")
    assert record.describing(*read(moved)) == record.describing(*read(directory))


def test_the_hash_of_a_step_is_stable_because_labs_store_it(directory):
    assert [step.digest[:12] for step in read(directory)[1]] == [
        "80fdb03bf36c",
        "69e04ed1598e",
        "f03f1e675d1e",
    ]


def test_an_unfinished_or_damaged_record_and_a_new_node_are_reasons(directory, tmp_path):
    lab, steps = read(directory)
    wanted = record.describing(lab, steps)
    record.save(tmp_path, wanted)
    assert not reason_to_provision(steps, wanted, record.load(tmp_path))
    record.forget_nodes(tmp_path, ["n2"])
    assert "n2" in reason_to_provision(steps, wanted, record.load(tmp_path))
    (tmp_path / record.NAME).write_text("{")
    assert "did not finish" in reason_to_provision(steps, wanted, record.load(tmp_path))


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_script_from_windows_is_the_same_script(directory, encoding):
    def save_on_windows(directory):
        script = directory / "node.sh"
        script.write_text(script.read_text(), encoding=encoding, newline="\r\n")

    assert reason_after(directory, save_on_windows) == ""


def test_of_copied_files_only_scripts_are_converted(directory):
    (directory / "conf/a").write_bytes(b"a\r\n")
    (directory / "conf/script").write_bytes(codecs.BOM_UTF8 + b"#!/bin/sh\r\ntrue\r\n")
    (directory / "conf/with-payload").write_bytes(b"#!/bin/sh\nexit\n\0\r\n")
    assert [(file.content, file.mode) for file in read(directory)[1][1].files] == [
        (b"a\r\n", 0o644),
        (b"#!/bin/sh\ntrue\n", 0o755),
        (b"#!/bin/sh\nexit\n\0\r\n", 0o755),
    ]


def test_all_unusable_files_are_reported_with_their_steps(directory):
    (directory / "node.sh").write_text("echo 한글", encoding="cp949")
    os.mkfifo(directory / "conf/pipe")
    with pytest.raises(BadFile) as raised:
        read(directory)
    script, copy = raised.value.details.splitlines()
    assert ("lab.yaml:9" in script, "UTF-8" in script) == (True, True)
    assert ("lab.yaml:10" in copy, "conf/pipe" in copy) == (True, True)


def test_a_link_that_leads_in_a_circle_is_copied_as_a_link(directory):
    (directory / "conf/up").symlink_to("..")
    assert [(file.path, file.link_to) for file in read(directory)[1][1].files] == [("a", ""), ("up", "..")]


def test_too_much_data_is_refused_without_being_read(directory):
    with (directory / "conf/huge").open("wb") as file:
        file.truncate(2**40)
    with pytest.raises(BadFile, match=f"{sources.MAX_COPIED_MIB} MiB"):
        read(directory)


def test_too_many_files_are_refused(directory, monkeypatch):
    monkeypatch.setattr(sources, "MAX_COPIED_FILES", 2)
    (directory / "conf/b").touch()
    read(directory)
    (directory / "conf/c").touch()
    with pytest.raises(BadFile, match="2 files"):
        read(directory)


def test_a_script_finds_its_node_and_the_others(directory):
    lab, _ = read(directory)
    variables = groups.variables(lab, lab.node("n2"), ["n1", "n2"])
    assert {name: value for name, value in variables.items() if name.startswith("LABCTL")} == {
        "LABCTL_NODE": "n2",
        "LABCTL_ADDRESS": "10.77.1.120",
        "LABCTL_NODES": "n1 n2 app",
        "LABCTL_STEP_NODES": "n1 n2",
        "LABCTL_GROUP_member": "n1 n2",
        "LABCTL_GROUP_client": "app",
        "LABCTL_GROUP_data_base": "n1",
    }


def test_a_step_whose_nodes_were_dropped_is_not_planned(directory):
    replacing("  n2:", "  n2:\n  n3:")(directory)
    (directory / "lab.yaml").write_text((directory / "lab.yaml").read_text().replace("[member]", "[n3]"))
    lab = load_lab("x", file=directory / "lab.yaml", nodes=2)
    reasons = [action.reason for action in step_actions(lab, sources.load(lab.provision))]
    assert [reason.split()[1] for reason in reasons] == ["2", "3"]


def test_quoted_output_cannot_control_a_terminal():
    assert last_lines("old\n\x1b[31mred\x1b(B\x1b[0m\n\n50%\r100%\a\n", 3) == ("red", "50%", "100%")
