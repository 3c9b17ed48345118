"""The evidence of a failure. The node's script runs on this host, on files in a temporary directory."""

import base64
import bz2
import json
import os
import zlib
from pathlib import Path

import pytest

from labctl import Lab
from labctl.api import evidence
from labctl.base.errors import LabError
from labctl.base.run import RunResult
from labctl.guest.scripts import collect_files
from labctl.pacemaker.report import open_report
from tests.rig.errors import raises_code

CIB = b"""<cib validate-with="pacemaker-3.0" epoch="1"><configuration>
<nodes><node id="1" uname="node1"/></nodes>
<resources><primitive id="bmc" class="stonith" type="fence_ipmilan"><instance_attributes id="a">
<nvpair id="p" name="password" value="hunter2"/><nvpair id="i" name="ip" value="10.0.0.1"/>
</instance_attributes></primitive></resources></configuration><status/></cib>"""
FILES = {
    "/etc/hostname": b"node1\n",
    "/var/log/journal.log": b"2026-03-03T12:00:00.000000+0000 node1 corosync[7]: started\n",
    "/etc/corosync/corosync.conf": b"totem {\n}\n",
    collect_files.CIB: CIB,
    f"{collect_files.INPUTS}/pe-input-1.bz2": bz2.compress(CIB),
}


def output(files):
    return "".join(
        json.dumps({"path": path, "data": base64.b64encode(zlib.compress(data)).decode(), "cut": False})
        + "\n"
        for path, data in files.items()
    )


@pytest.fixture
def lab(running_lab):
    running_lab.script(["python3", "-IS", "-c"], RunResult((), 0, output(FILES), ""))
    return Lab("x")


def test_it_is_private_and_is_read_as_a_report(lab, tmp_path):
    directory = Path(evidence.save_evidence(lab, tmp_path / "new", name="test_a[../b c]").directory)
    assert directory.parent == tmp_path / "new"
    assert [path for path in (directory, *directory.rglob("*")) if path.stat().st_mode & 0o077] == []
    with open_report([directory]) as report:
        [node] = report.nodes  # the fake's nodes all call themselves node1
        assert node.name == "node1"
        assert all((node.logs, node.cib, node.corosync_conf, node.scheduler_inputs))
    assert evidence.save_evidence(lab, tmp_path / "new", name="test_a[../b c]").directory != str(directory)


def test_the_passwords_of_a_cib_are_masked():
    contents, _ = evidence.unpack_files(output(FILES))
    for text in (
        contents[collect_files.CIB[1:]],
        bz2.decompress(contents[f"{collect_files.INPUTS[1:]}/pe-input-1.bz2"]),
    ):
        assert b"hunter2" not in text
        assert b"10.0.0.1" in text


def test_a_damaged_file_or_a_path_outside_is_left_out_and_named():
    files = {"/a/../../b": b"", f"{collect_files.INPUTS}/pe-input-2.bz2": b"\0\0", "/good": b"x"}
    contents, notes = evidence.unpack_files(output(files))
    assert (contents, len(notes)) == ({"good": b"x"}, 2)


def test_named_files_share_their_limit(tmp_path, capsys):
    (tmp_path / "small.log").write_bytes(b"s" * 100)
    (tmp_path / "large.log").write_bytes(b"l" * 5000 + b"end")
    os.mkfifo(tmp_path / "pipe")
    collect_files.send_named_files([str(tmp_path), f"{tmp_path}/*.log", "/no/such/file"], 1000)
    contents, notes = evidence.unpack_files(capsys.readouterr().out)
    assert {Path(path).name: content for path, content in contents.items()} == {
        "small.log": b"s" * 100,
        "large.log": b"l" * 897 + b"end",
    }
    assert [note.partition(":")[0] for note in notes] == ["/no/such/file", f"{tmp_path}/large.log"]


def test_a_node_that_is_off_is_named(lab, running_lab, tmp_path):
    running_lab.power_off("node2")
    saved = evidence.save_evidence(lab, tmp_path)
    assert [note.partition(":")[0] for note in saved.incomplete] == ["node2"]
    assert "node2" in Path(saved.directory, "incomplete.txt").read_text()


def test_bad_paths_are_errors(lab, tmp_path):
    with raises_code("evidence.relative_path"):
        evidence.save_evidence(lab, tmp_path, collect=["postgresql.log"])
    (tmp_path / "file").touch()
    with pytest.raises(LabError, match="Cannot write"):
        evidence.save_evidence(lab, tmp_path / "file" / "below")
