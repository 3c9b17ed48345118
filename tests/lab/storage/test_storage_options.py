"""Shared disks that differ from the default: none, with CHAP, and changed while the lab runs."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.rig.driver import Driver, refused
from tests.rig.labs import MakeLab
from tests.rig.writer import Writer

pytestmark = pytest.mark.minutes(3)

TARGET = "iqn.2023-02.com.example:blocks"


@pytest.fixture(scope="module")
def lab(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    """A lab of two nodes for tests that each say which disks it is to have."""
    assert image
    lab = Driver("t-disks")
    lab.log = tmp_path_factory.mktemp("t-disks")
    yield lab
    lab.down()


@pytest.fixture
def override(tmp_path: Path) -> Callable[[object], str]:
    """Writes an override file with this x-lab.storage; its path."""

    def write(storage: object) -> str:
        path = tmp_path / "storage.yaml"
        # Lists are appended unless they say otherwise: Compose's own rule.
        text = json.dumps({"x-lab": {"storage": storage}}).replace('"disks": [', '"disks": !override [')
        path.write_text(text)
        return str(path)

    return write


def disks(*names: str) -> dict[str, object]:
    return {"disks": [{"name": name, "size": "256MiB"} for name in names]}


# -- in labs of their own, before the shared lab starts --------------------------------------------


def test_chap_from_the_labs_file(make_lab: MakeLab, override: Callable[[object], str]) -> None:
    lab = make_lab("t-chap")
    secret = {"userid": "username", "password": "password"}
    lab.up("--nodes", "2", "--override", override({"chap": secret}))
    assert lab.json("validate")["failed"] == 0
    lab.on("node1", "iscsiadm", "-m", "node", "-T", TARGET, "--logout")
    record = ["iscsiadm", "-m", "node", "-T", TARGET]
    lab.on("node1", *record, "-o", "update", "-n", "node.session.auth.password", "-v", "wrong")
    wrong = lab.on("node1", *record, "--login", check=False)
    assert wrong.rc == 24
    assert "authorization" in wrong.stderr
    lab.on("node1", *record, "-o", "update", "-n", "node.session.auth.password", "-v", "password")
    assert lab.on("node1", *record, "--login").ok


def test_a_lab_without_shared_disks(make_lab: MakeLab) -> None:
    lab = make_lab("t-chap")
    lab.up("--nodes", "2", "--storage", "none", "--until", "nodes")
    lab.up("--storage", "none")
    assert lab.json("status")["storage"] == {
        "driver": None,
        "reason": "explicitly requested by an option or the lab file",
        "disks": [],
    }
    assert dict(lab.engine.appliances()) == {}
    found = lab.json("validate")
    assert found["failed"] == 0
    skipped = {check["id"] for check in found["checks"] if check["status"] == "skipped"}
    assert {"storage.target", "storage.disks"} <= skipped
    refused(lab.up("--storage", "userspace", check=False), 2, "--storage none", fix="labctl down")


# -- in the shared lab -----------------------------------------------------------------------------


def test_disks_come_and_go_while_the_lab_runs(lab: Driver, override: Callable[[object], str]) -> None:
    lab.up("--nodes", "2", "--override", override(disks("sdb", "sdc")))
    lab.on("node1", "sh", "-c", "echo kept | dd of=/dev/sdb bs=512 count=1 conv=sync,fsync 2>/dev/null")
    writer = Writer(lab, "node2", "sdc", 0)
    writer.await_records(20)

    lab.up("--override", override(disks("sdb", "sdc", "sdd")))
    assert all(lab.on(node, "test", "-b", "/dev/sdd").ok for node in ("node1", "node2"))
    writer.await_records(20)  # nobody was disturbed
    writer.stop()

    lab.up("--override", override(disks("sdb", "sdd")))
    for node in ("node1", "node2"):
        assert lab.on(node, "sh", "-c", "test -b /dev/sdd && test ! -e /dev/sdc").ok
    assert "kept" in lab.on("node2", "dd", "if=/dev/sdb", "bs=512", "count=1", "iflag=direct").stdout
    assert lab.json("validate")["failed"] == 0


def test_a_disk_in_use_does_not_go(lab: Driver, override: Callable[[object], str]) -> None:
    lab.up("--nodes", "2", "--override", override(disks("sdb", "sdc")))
    lab.on("node1", "sh", "-ec", "mkfs.ext4 -qF /dev/sdc; mount /dev/sdc /mnt")
    refused(lab.up("--override", override(disks("sdb")), check=False), 1, "sdc", "node1", "/mnt")
    lab.on("node1", "sh", "-ec", "echo alive > /mnt/file; sync /mnt/file; umount /mnt")
    lab.up("--override", override(disks("sdb")))
    assert lab.on("node1", "test", "-e", "/dev/sdc", check=False).rc == 1


def test_sessions_reconnect_after_a_change_of_chap(lab: Driver, override: Callable[[object], str]) -> None:
    lab.up("--nodes", "2", "--override", override(disks("sdb", "sdc")))
    with_chap = override(disks("sdb", "sdc") | {"chap": {"userid": "username", "password": "password"}})
    lab.on("node1", "sh", "-ec", "mkfs.ext4 -qF /dev/sdc; mount /dev/sdc /mnt")
    refused(lab.up("--override", with_chap, check=False), 1, "CHAP", "node1", "/mnt")
    lab.on("node1", "umount", "/mnt")
    lab.up("--override", with_chap)
    lab("podman", "restart", "-t", "2", "target")
    for node in ("node1", "node2"):
        lab.on(node, "dd", "if=/dev/zero", "of=/dev/sdb", "bs=4096", "count=1", "oflag=direct")


def test_a_full_disk_under_the_target_is_an_error_and_not_the_end(
    lab: Driver, override: Callable[[object], str]
) -> None:
    """A sparse file that cannot grow: its writer gets an error, all others continue, and more room helps."""
    lab.up("--nodes", "2", "--override", override(disks("sdb", "sdc")))
    lab("podman", "stop", "-t", "2", "target")
    small = str(lab.paths.disks)
    swap = ["mkdir {0}/.all", "mount -t tmpfs -o size=24m small {0}/.all",
            "cp --sparse=always {0}/*.img {0}/.all/", "mount --move {0}/.all {0}"]  # fmt: skip
    lab.inside("sh", "-ec", "; ".join(swap).format(small))
    lab("podman", "start", "target")  # `up` would first mount the host's directory again
    lab.up("--override", override(disks("sdb", "sdc")))
    fill = ["dd", "if=/dev/urandom", "of=/dev/sdb", "bs=1M", "count=64", "oflag=direct"]
    full = lab.on("node1", *fill, check=False)
    assert full.rc != 0
    assert lab.engine.is_on("target")
    assert lab.on("node2", "dd", "if=/dev/sdc", "of=/dev/null", "bs=4096", "count=1", "iflag=direct").ok
    lab.inside("mount", "-o", "remount,size=200m", small)
    assert lab.on("node1", *fill).ok
