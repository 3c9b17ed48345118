"""The shared disks of a whole lab: what `up` makes and repairs, and that nothing acknowledged is lost."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator
from fnmatch import fnmatch
from pathlib import Path

import pytest

from labctl.base.wait import wait_until
from labctl.bubble import loops
from labctl.guest.initiator import loop_devices
from labctl.nodes.engine.base import State
from tests.rig.driver import ALL, FQDN, TIMEOUT, Driver, refused
from tests.rig.writer import Writer, digest

pytestmark = pytest.mark.minutes(4)

TARGET = "iqn.2023-02.com.example:blocks"
BMC_OF_NODE3 = ("-a", "192.168.122.1", "--ipport=7753", "-P", "-l", "centos", "-p", "centos")


@pytest.fixture
def begin(main: Driver) -> Iterator[Callable[[str, str], Writer]]:
    """Starts a writer at a place of sdd that no other test has used."""
    started: list[Writer] = []

    def start(node: str, disk: str = "sdd") -> Writer:
        begin.number += 1
        started.append(Writer(main, node, disk, begin.number * 200 * 1024 * 1024))
        return started[-1]

    yield start
    for writer in started:
        writer.stop()


begin.number = 0


# -- what is there ---------------------------------------------------------------------------


def test_status_tells_driver_target_sessions_and_disks(calm: Driver) -> None:
    storage = calm.json("status")["storage"]
    assert storage["driver"] in {"lio", "userspace"}
    assert storage["reason"]
    assert storage["target"] == {"iqn": TARGET, "portal": "192.168.100.100:3260", "answers": True}
    assert {session["node"]: session["logged_in"] for session in storage["sessions"]} == dict.fromkeys(
        ALL, True
    )
    assert [disk["name"] for disk in storage["disks"]] == ["sdb", "sdc", "sdd"]
    assert all(disk["nodes"] == list(ALL) and disk["size"] == 2 * 1024**3 for disk in storage["disks"])


def test_validate_tries_the_disks_for_real(calm: Driver) -> None:
    checks = {check["id"]: check["status"] for check in calm.json("validate")["checks"]}
    storage = {name: status for name, status in checks.items() if name.startswith("storage.")}
    assert len(storage) == 7
    assert set(storage.values()) == {"passed"}


def test_every_node_has_the_same_disks_by_name_and_by_id(calm: Driver) -> None:
    script = 'for disk in sdb sdc sdd; do echo "$disk $(find -L /dev/disk/by-id -samefile /dev/$disk)"; done'
    told = {node: calm.on(node, "sh", "-c", script).stdout for node in ALL}
    assert len(set(told.values())) == 1
    assert re.search(r"sdb .*/dev/disk/by-id/(wwn-0x|scsi-3)\w+", told["node1"])


def test_nodes_are_told_by_their_full_names(calm: Driver) -> None:
    told = calm.json("status")["storage"]["sessions"]
    assert [session["initiator"] for session in told] == [
        f"iqn.2023-02.com.example:{node}.init" for node in ALL
    ]
    assert FQDN not in "".join(session["node"] for session in told)


def test_the_hosts_udev_ignores_the_targets_loop_devices(calm: Driver) -> None:
    """Otherwise, the host would activate the volume groups on a shared disk."""
    [patterns] = re.findall(r'backing_file}=="(.*?)"', loops.RULE)
    names = []
    if loop := loop_devices.open_attached(calm.paths.disks / "sdb.img"):
        with loop:
            number = os.minor(os.fstat(loop.fileno()).st_rdev)
            names.append(Path(f"/sys/dev/block/7:{number}/loop/backing_file").read_text().strip())
    assert bool(names) == (calm.json("status")["storage"]["driver"] == "userspace")
    assert all(any(fnmatch(name, pattern) for pattern in patterns.split("|")) for name in names)


# -- what up repairs ---------------------------------------------------------------------------


def test_a_session_that_was_ended_is_begun_again(main: Driver) -> None:
    main.on("node2", "iscsiadm", "-m", "node", "-T", TARGET, "--logout")
    assert main.on("node2", "test", "-e", "/dev/sdb", check=False).rc == 1
    actions = main.up_json()["actions"]
    assert [(action["do"], action["node"]) for action in actions] == [("log-in", "node2")]
    assert main.on("node2", "test", "-b", "/dev/sdb").ok


@pytest.mark.parametrize("how", [("rm", "-f"), ("stop", "-t", "2")], ids=["removed", "stopped"])
def test_a_target_that_is_gone_is_served_again_with_its_data(main: Driver, how: tuple[str, ...]) -> None:
    main.on("node1", "sh", "-c", "echo precious | dd of=/dev/sdb bs=512 count=1 conv=sync,fsync 2>/dev/null")
    main("podman", *how, "target")
    failed = {check for check, _ in main.failed_checks()}
    assert "storage.target" in failed
    assert [action["do"] for action in main.up_json()["actions"]] == ["serve-disks"]
    again = main.on("node4", "dd", "if=/dev/sdb", "bs=512", "count=1", "iflag=direct", timeout=TIMEOUT)
    assert "precious" in again.stdout


def test_a_disks_file_that_is_gone_is_an_error_that_keeps_everything(main: Driver) -> None:
    image = main.paths.disks / "sdd.img"
    aside = image.with_suffix(".aside")
    image.rename(aside)
    try:
        refused(main.up(check=False), 1, "sdd.img", error="storage.disk_damaged", fix="snapshot restore")
        assert not image.exists()
    finally:
        aside.rename(image)
    assert main.up_json()["actions"] == []


def test_a_disks_file_that_was_cut_short_is_told(main: Driver) -> None:
    image = main.paths.disks / "sdd.img"
    size = image.stat().st_size
    with image.open("r+b") as file:
        file.truncate(size // 2)
    try:
        refused(main.up(check=False), 1, "sdd.img has", "truncated", fix="snapshot restore")
    finally:
        with image.open("r+b") as file:
            file.truncate(size)


# -- nothing acknowledged is lost -----------------------------------------------------------


def test_a_target_that_is_killed_makes_writers_wait_and_loses_nothing(
    main: Driver, begin: Callable[..., Writer]
) -> None:
    writer = begin("node1")
    writer.await_records(20)
    before = main.engine.appliances()["target"].started
    main("podman", "kill", "target")
    after = writer.await_records(20)
    writer.stop()
    assert writer.on_disk("node2") > after
    assert main.engine.appliances()["target"].started != before
    assert main.up_json()["actions"] == []


def test_a_node_whose_power_is_cut_loses_nothing_that_was_acknowledged(
    main: Driver, begin: Callable[..., Writer]
) -> None:
    writer = begin("node3")
    writer.await_records(20)
    main.on("node1", "pcs", "stonith", "fence", "node3.example.com", "--off")
    assert writer.on_disk("node1") > writer.acknowledged() >= 20


def test_a_frozen_writer_that_is_fenced_never_writes_again(
    main: Driver, begin: Callable[..., Writer]
) -> None:
    """When fence_ipmilan has said that node3 is off, the disk is as it will stay."""
    writer = begin("node3")
    writer.await_records(20)
    main.engine.freeze("node3")
    # Pacemaker may do it first: any success of an agent ends the node's access.
    main.on("node1", "fence_ipmilan", *BMC_OF_NODE3, "--action=off")
    image = main.paths.disks / "sdd.img"
    sessions = main("podman", "exec", "target", "labctl-target", "sessions").stdout
    assert "node2.init" in sessions
    assert "node3.init" not in sessions
    written, whole = writer.on_disk("node1"), digest(image)
    assert main.state("node3") is not State.FROZEN
    assert written > writer.acknowledged() >= 20
    # Pacemaker fences it, too, and would do so to a node that came back before.
    wait_until("the cluster to know that node3 is off", lambda: known_off(main, "node3"), timeout=TIMEOUT)
    # Power comes back when the others have noticed that the node is gone: at times after the agent's 20 s.
    with_power = main.on(
        "node1", "fence_ipmilan", *BMC_OF_NODE3, "--action=on", "--power-timeout=60", check=False
    )
    assert with_power.ok, with_power.describe()
    main.await_online(*ALL)
    assert digest(image) == whole
    told = main.on("node3", "systemctl", "is-active", "t-writer", check=False)
    assert told.stdout.strip() == "inactive", told.describe()


def known_off(lab: Driver, node: str) -> bool:
    """Whether node1 sees the node offline, and nobody waits for fencing."""
    view = lab.view("node1")
    return (
        view is not None and node + FQDN not in view.online and not any(node.unclean for node in view.nodes)
    )
