"""A machine and two containers in one cluster, on the same networks and disks (docs/adr/0016)."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from labctl.base.wait import wait_until
from tests.rig.driver import FAMILY, Driver
from tests.rig.machines import BLOCK, FIRST_UP_SECONDS, UP_SECONDS, assert_valid, assert_whole, disk

pytestmark = pytest.mark.minutes(15)

NODES = ("node1", "node2", "node3")
FILE = """
services:
  node1:
    x-lab: {mode: vm}
"""


@pytest.fixture(scope="module")
def mixed(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    lab = Driver("t-mixed")
    lab.log, lab.timeout = tmp_path_factory.mktemp(lab.name), UP_SECONDS
    file = lab.log / "mixed.yaml"
    file.write_text(FILE)
    lab("up", "--family", FAMILY, "--override", str(file), "--nodes", "3", timeout=FIRST_UP_SECONDS)
    yield lab
    lab.down()


def test_both_kinds_are_members_of_one_cluster(mixed: Driver) -> None:
    assert_whole(mixed)
    is_container = [mixed.on(node, "systemd-detect-virt", "--container", check=False).ok for node in NODES]
    assert is_container == [False, True, True]
    assert_valid(mixed)


def test_what_a_container_writes_the_machine_reads(mixed: Driver) -> None:
    path = disk(mixed, "node2")
    mixed.on("node2", "sh", "-c", f"dd of={path} {BLOCK}")
    read = f"dd if={path} bs=64k count=16 iflag=direct status=none | sha256sum"
    assert len({mixed.on(node, "sh", "-c", read).stdout for node in NODES}) == 1


@pytest.mark.parametrize(("by", "victim"), [("node2", "node1"), ("node1", "node2")])
def test_each_kind_fences_the_other(mixed: Driver, by: str, victim: str) -> None:
    before = mixed.started(victim)
    fence = ("stonith_admin", "--reboot", f"{victim}.example.com", "--timeout", "240")
    mixed.on(by, *fence)
    mixed.await_restart(victim, before)
    wait_until(
        "it to be a member again",
        lambda: len(mixed.json("status")["cluster"]["online"]) == len(NODES),
        timeout=UP_SECONDS,
        every=2.0,
    )
    mixed.up()
