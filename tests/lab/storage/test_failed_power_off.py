"""`down --keep` keeps the disks even if it cannot save the rest, and a failed `down` can be repeated."""

import uuid

import pytest

from labctl.base.errors import FAILED
from labctl.base.run import run
from tests.rig.driver import Driver, labctl, refused

pytestmark = pytest.mark.minutes(1)

NODES = ("node1", "node2")
ON_DISK, IN_MEMORY = "/root/work", "/srv/scratch/work"


@pytest.fixture(scope="module")
def lab(image):
    driver = Driver("t-failed-off")
    try:
        driver.up("--nodes", "2", "--storage", "none", "--until", "nodes", "--no-snapshot")
        yield driver
    finally:
        driver.down()


@pytest.fixture
def work(lab):
    """New text that each node has just written, without a sync, to its disk and to a tmpfs."""
    text = uuid.uuid4().hex
    mount = "mountpoint -q /srv/scratch || mount --mkdir -t tmpfs scratch /srv/scratch"
    for node in NODES:
        lab.on(node, "sh", "-ec", f"{mount}; rm -f {ON_DISK}; echo {text} | tee {ON_DISK} {IN_MEMORY}")
    return text


def files_with(lab, node, text):
    return lab.on(node, "grep", "-ls", text, ON_DISK, IN_MEMORY, check=False).stdout.split()


def test_a_stalled_disk_loses_nothing(lab, work):
    labctl("fault", "inject", "stall-disk", "node1", "--lab", lab.name)
    lab.power_off()
    lab("up", "--until", "nodes")
    assert [files_with(lab, node, work) for node in NODES] == [[ON_DISK, IN_MEMORY]] * 2


def test_a_node_that_cannot_save_is_named_and_keeps_its_disk(lab, work):
    lab.on("node2", "mount", "--bind", "/dev/null", "/bin/tar")
    said = lab.power_off().stderr
    lab("up", "--until", "nodes")
    assert ("node1" in said, "node2" in said) == (False, True)
    assert [files_with(lab, node, work) for node in NODES] == [[ON_DISK, IN_MEMORY], [ON_DISK]]


def test_a_power_off_that_cannot_be_recorded_keeps_the_disks(lab, work):
    lab.paths.power_off.mkdir()
    said = lab.power_off().stderr
    lab.paths.power_off.rmdir()
    lab("up", "--until", "nodes")
    assert lab.paths.power_off.name in said
    assert [files_with(lab, node, work) for node in NODES] == [[ON_DISK]] * 2


def test_a_directory_that_cannot_be_removed_is_an_error_until_it_can(lab):
    (lab.paths.root / "busy").mkdir()
    run(["mount", "-t", "tmpfs", "t-busy", lab.paths.root / "busy"], timeout=30)
    lab.disconnect()
    try:
        refused(lab("down", check=False), FAILED, error="down.not_removed", fix=f"down --lab {lab.name}")
    finally:
        for directory in (lab.paths.root, lab.paths.gone):
            run(["umount", "--lazy", directory / "busy"], timeout=30, check=False)
    lab("down")
    assert not lab.paths.root.exists()
    assert not lab.paths.gone.exists()
