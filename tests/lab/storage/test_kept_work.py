"""A lab with images of its own keeps the user's work, whatever happens to its file and build directory."""

from __future__ import annotations

import json
import shutil

import pytest

from labctl.base.errors import HOST_LACKS
from labctl.base.run import run
from labctl.nodes.engine.base import existing_files
from tests.rig.driver import Driver, dos, labctl, refused
from tests.rig.errors import raises_code

pytestmark = pytest.mark.minutes(3)

LAB_FILE = """\
services:
  node1: {build: ./image, x-lab: {packages: [sed]}}
  node2: {}
"""


@pytest.fixture(scope="module")
def project(image, tmp_path_factory):
    directory = tmp_path_factory.mktemp("project")
    (directory / "image").mkdir()
    (directory / "image/Containerfile").write_text(f"FROM {image}\nCOPY app /opt/\n")
    (directory / "image/app").write_text("first")
    (directory / "lab.yaml").write_text(LAB_FILE)
    return directory


@pytest.fixture(scope="module")
def lab(project):
    lab = Driver("t-work")
    lab.log = project.parent
    try:
        lab.up("--file", str(project / "lab.yaml"), "--storage", "none", "--until", "nodes", "--no-snapshot")
        lab.on("node1", "sh", "-c", "echo ' work' >/root/work")
        yield lab
    finally:
        lab.down()


def content(lab):
    return lab.on("node1", "cat", "/opt/app", "/root/work", check=False).stdout.strip()


def test_another_labs_down_leaves_up_nothing_to_do(lab):
    labctl("down", "--lab", "t-work-other")
    assert dos(lab.up_json("--until", "nodes")) == []
    assert lab.snapshots() == []


def test_only_a_nodes_answer_makes_a_file_absent(lab):
    paths = ["/opt/app", "/opt/other", "/other/app"]
    assert existing_files(lab.engine.node("node1"), paths) == {"/opt/app": b"first"}
    with raises_code("podman.refused"):
        existing_files(lab.engine.node("node9"), paths)


def test_no_node_is_recreated_without_a_snapshot(lab, project):
    (project / "image/app").write_text("second")
    lab.paths.snapshots.mkdir(exist_ok=True)
    run(["mount", "-t", "tmpfs", "-o", "size=1m", "t-small", lab.paths.snapshots], timeout=30)
    try:
        refused(lab.up("--until", "nodes", check=False), HOST_LACKS, error="snapshot.no_space")
    finally:
        run(["umount", "--lazy", lab.paths.snapshots], timeout=30)
    assert content(lab) == "first work"


def test_work_survives_a_killed_up_of_a_lab_that_was_off_and_the_loss_of_the_project(lab, project):
    (project / "image/app").write_text("second")
    lab("down", "--keep")
    lab.disconnect()
    begun = lab.begin("up", "--until", "nodes")
    begun.await_words("creating the node")
    begun.kill()
    lab.up("--until", "nodes")
    assert content(lab) == "second"
    assert lab.snapshots() == ["before-up-1"]

    shutil.rmtree(project)
    labctl("down", "--lab", "t-work-other")
    findings = json.loads(labctl("doctor", "--json").stdout)["findings"]
    assert "image-store" in [finding["id"] for finding in findings if finding["status"] == "ok"]
    assert not [finding for finding in findings if finding["message"].startswith(lab.name)]
    lab.snapshot("restore", "before-up-1")
    assert content(lab) == "first work"
