"""Each piece of advice for a full state directory works in the state in which it is printed."""

import os
import re
import shlex

import pytest

from labctl.base.paths import lab_paths, labs_root
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.lab.disk_use import what_to_delete
from tests.rig.driver import TIMEOUT
from tests.rig.rebootable_host import rebootable_host
from tests.rig.tiers import FAMILY

pytestmark = pytest.mark.minutes(4)

MIB = 1024**2
LAB, OTHER = "t-full-state", "t-full-other"
LAB_FILE = "services: {node1: , node2: {x-lab: {disk: host}}}\n"
WRITE = "head -c 200M /dev/zero >/root/big; echo mine >/root/work; sync"


@pytest.fixture(scope="module")
def host(image, tmp_path_factory):
    """Its labs and their locks are on an ext4 of 3 GiB. One lab runs, and another is powered off."""
    directory = tmp_path_factory.mktemp("full-state")
    (directory / "lab.yaml").write_text(LAB_FILE)
    run(["mke2fs", "-qt", "ext4", directory / "state.img", "3g"], timeout=TIMEOUT)
    with rebootable_host() as made, made.context.active():
        made.crash()  # its mount namespace must be created after the mount
        labs_root().mkdir(exist_ok=True)
        run(["mount", "-o", "loop", directory / "state.img", labs_root()], timeout=TIMEOUT)
        try:
            (labs_root() / "lost+found").rmdir()
            with made.booted():
                options = ("--family", FAMILY, "--no-snapshot", "--file", directory / "lab.yaml")
                made.labctl("up", "--lab", OTHER, *options, "--until", "nodes")
                made.labctl("down", "--keep", "--lab", OTHER)
                made.labctl("up", "--lab", LAB, *options)
                made.labctl("snapshot", "create", "mine", "--lab", LAB)
                yield made
        finally:
            run(["umount", "--lazy", labs_root()], timeout=TIMEOUT)


def ssh(host, node, script, check=True):
    return host.labctl("ssh", node, "--lab", LAB, "--", script, check=check).stdout


@pytest.fixture
def fill(host):
    """Both nodes get a large file. The function fills the rest, including the blocks reserved for root."""
    filler = labs_root() / ".filler"
    host.labctl("up", "--lab", LAB)
    for node in ("node1", "node2"):
        ssh(host, node, WRITE)

    def fill_up():
        run(["fallocate", "--length", str(free_bytes() - 64 * MIB), filler], timeout=TIMEOUT)
        append = ["dd", "if=/dev/zero", f"of={filler}", "bs=4k", "oflag=append", "conv=notrunc,fsync"]
        assert not run(append, timeout=TIMEOUT, check=False).ok

    yield fill_up
    filler.unlink(missing_ok=True)


def free_bytes():
    usage = os.statvfs(labs_root())
    return usage.f_bfree * usage.f_frsize


def advice_about(subject):
    [line] = [line for line in what_to_delete(lab_paths(LAB)).splitlines() if subject in line]
    return line


@pytest.mark.parametrize("is_powered_off", [False, True])
@pytest.mark.parametrize("node", ["node1", "node2"])
def test_a_nodes_file_can_be_deleted(host, fill, node, is_powered_off):
    if is_powered_off:
        host.labctl("down", "--keep", "--lab", LAB)
    fill()
    if not is_powered_off:  # this turns its disk read-only
        ssh(host, "node1", "dd if=/dev/urandom of=/root/more bs=1M count=20 conv=fsync", check=False)
    free_before = free_bytes()
    *preparations, login = re.findall("`labctl ([^`]+)`", advice_about(f"ssh {node}"))
    for command in preparations:
        host.labctl(*shlex.split(command))
    host.labctl(*shlex.split(login), "--", "rm /root/big && sync")
    wait_until("the space", lambda: free_bytes() > free_before + 150 * MIB, timeout=TIMEOUT)
    host.labctl("up", "--lab", LAB)
    for name in ("node1", "node2"):
        assert ssh(host, name, "touch /root/work && sync /root/work && cat /root/work") == "mine\n"


def test_a_snapshot_can_be_deleted(host, fill):
    fill()
    host.labctl(*shlex.split(advice_about("snapshot delete").partition("labctl ")[2]))
    assert not (lab_paths(LAB).snapshots / "mine").exists()


def test_another_lab_can_be_removed(host, fill):
    fill()
    assert advice_about(OTHER)
    host.labctl("down", "--lab", OTHER)
    assert not lab_paths(OTHER).root.exists()
