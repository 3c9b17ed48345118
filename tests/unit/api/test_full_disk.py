"""The errors of a lab on a full file system say what to delete."""

import errno
import json
import os
import re
from types import SimpleNamespace

import pytest

from labctl import Lab
from labctl.api.common.handle import operation
from labctl.base.errors import HOST_LACKS, ActionFailed, HostLacks
from labctl.cli.main import run
from labctl.image.store import unreadable_store
from labctl.lab import resolved
from labctl.lab.disk_use import SMALLEST, what_to_delete
from labctl.lab.up.options import LabOptions
from labctl.labfile.load import load_lab
from labctl.nodes.engine import node_disk
from tests.rig.errors import raises_code, refuses

FULL = OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
LARGE = ("/root/filler", "labctl ssh node1 --lab x", "labctl snapshot delete mine --lab x", "neighbor")


def failing(error):
    def fail(*_):
        raise error

    return fail


@pytest.fixture
def full(paths, monkeypatch):
    index = paths.storage / "overlay-containers" / "containers.json"
    index.parent.mkdir(parents=True)
    index.write_text(json.dumps([{"names": ["node1"], "layer": "abc"}]))
    for file in (
        paths.storage / "overlay/abc/diff/root/filler",
        paths.snapshots / "mine/tree/file",
        paths.snapshots / "fresh/tree/file",
        paths.root.with_name("neighbor") / "file",
    ):
        file.parent.mkdir(parents=True)
        file.write_bytes(os.urandom(SMALLEST))
    monkeypatch.setattr(os, "statvfs", lambda _: SimpleNamespace(f_bavail=0, f_frsize=4096))
    monkeypatch.setattr(os, "posix_fallocate", failing(FULL))


@pytest.mark.usefixtures("full")
@pytest.mark.parametrize(
    "error",
    [FULL, unreadable_store("/images", "RAW"), ActionFailed("", details="RAW", code="podman.refused")],
)
def test_a_failure_lists_the_largest_things_instead_of_podmans_output(error):
    with raises_code("host.disk_full", HostLacks) as caught:
        operation(failing(error))(Lab("x"))
    assert [words in caught.value.details for words in (*LARGE, "fresh", "RAW")] == [True] * 4 + [False] * 2


@pytest.mark.usefixtures("full")
@pytest.mark.parametrize("has_reserve", [False, True])
def test_files_on_a_nodes_disk_are_deleted_after_up_which_needs_space(paths, has_reserve):
    image = node_disk.image_of(paths.root, "node2")
    image.parent.mkdir()
    image.write_bytes(os.urandom(SMALLEST))
    if has_reserve:
        paths.logs.mkdir(exist_ok=True)
        paths.space_reserve.touch()
    [advice] = [line for line in what_to_delete(paths).splitlines() if "node2" in line]
    assert re.findall("`([^`]+)`", advice) == ["labctl up --lab x", "labctl ssh node2 --lab x"]
    assert ("64" in advice) != has_reserve


@pytest.mark.usefixtures("paths")
def test_with_free_space_a_failure_of_podman_stays_what_it_is():
    with raises_code("podman.refused", ActionFailed):
        operation(failing(ActionFailed("", code="podman.refused")))(Lab("x"))


@pytest.mark.usefixtures("full")
def test_status_works_and_warns(paths, capsys):
    lab = load_lab("x", nodes=2, environment={})
    resolved.save(paths, resolved.ResolvedLab(options=LabOptions(), described=lab, lab=lab))
    run(["status", "--lab", "x"])
    printed = capsys.readouterr()
    assert "node2" in printed.out
    assert all(words in printed.err for words in LARGE)


@pytest.mark.usefixtures("running_lab", "full")
@pytest.mark.parametrize("nodes", ["node1", "--all"])
def test_exec_is_refused_before_podman_fails(nodes, capsys):
    assert "/root/filler" in refuses(capsys, ["exec", nodes, "--", "true"], HOST_LACKS, "host.disk_full")
