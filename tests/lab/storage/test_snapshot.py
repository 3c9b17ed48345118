"""Snapshots of a lab that runs: nothing is lost, nothing is left, whatever happens in between."""

from __future__ import annotations

import json
import signal
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from labctl import Lab
from labctl.base.errors import BUSY, HOST_LACKS, INTERRUPTED, USAGE
from labctl.base.paths import lab_paths
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.bubble import freeze
from labctl.lab.snapshots.live_copy import LabCopy
from labctl.nodes.engine.base import State
from tests.rig.driver import ALL, ROOT, TIMEOUT, Begun, Driver, refused
from tests.rig.errors import raises_code

pytestmark = pytest.mark.minutes(6)

NAME = "t-snap"
BASE = "base"


@pytest.fixture(scope="module")
def kept(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    """A lab of four nodes with a file, a resource and a disk's bytes, and a snapshot of that."""
    lab = Driver(NAME)
    lab.log = tmp_path_factory.mktemp(NAME)
    lab.up("--nodes", "4")
    assert lab.snapshots() == ["fresh"]
    lab.snapshot("delete", "fresh")
    lab.on("node2", "sh", "-c", "echo before >/root/kept; chmod 600 /root/kept; chown 1:2 /root/kept")
    lab.on("node1", "pcs", "resource", "create", "kept", "ocf:pacemaker:Dummy", "--wait=60")
    write_disk(lab, b"before")
    lab.snapshot("create", BASE, "--note", "a word")
    yield lab
    lab.down()


def disk(lab: Driver) -> Path:
    """A disk's image beside the lab's own, which no target serves."""
    return lab.paths.root / "disks" / "spare.img"


def write_disk(lab: Driver, content: bytes) -> None:
    disk(lab).parent.mkdir(exist_ok=True)
    with disk(lab).open("r+b" if disk(lab).exists() else "wb") as image:
        image.truncate(2 * 1024**3)
        image.seek(1024**3)
        image.write(content)


def restore(lab: Driver, name: str) -> str:
    """Restore a snapshot, and return the name under which the replaced state is saved."""
    return json.loads(lab.snapshot("restore", name, "--json").stdout)["saved"]


def fencings(lab: Driver) -> str:
    return lab.on("node1", "stonith_admin", "--history", "*").stdout


def is_frozen(lab: Driver) -> bool:
    found = freeze.cgroup(lab.paths)
    return found is not None and (found / "cgroup.freeze").read_text().strip() == "1"


def await_frozen(lab: Driver, begun: Begun) -> None:
    wait_until("the lab to be frozen", lambda: is_frozen(lab), timeout=TIMEOUT, every=0.001,
               last_seen=lambda: begun.said)  # fmt: skip


def await_thawed(lab: Driver) -> None:
    wait_until("the lab to go on", lambda: not is_frozen(lab), timeout=TIMEOUT, every=0.02)


# -- a snapshot and the way back -----------------------------------------------------------------


def test_the_list_tells_what_it_is(kept: Driver) -> None:
    [told] = json.loads(kept.snapshot("list", "--json").stdout)["snapshots"]
    assert told["name"] == BASE
    assert told["quorate"] is True
    assert list(told["nodes"]) == list(ALL)
    assert told["note"] == "a word"
    assert 1024**2 < told["size"] < 512 * 1024**2, "holes count as bytes, or nothing does"
    assert told["frozen"] > 0
    assert BASE in kept.snapshot("list").stdout


def test_a_lab_that_is_broken_in_every_way(kept: Driver) -> None:
    kept.engine.remove("node3")
    kept.engine.power_off("node2")
    kept.engine.freeze("node4")
    kept.on("node1", "rm", "-rf", "/etc/corosync", "/var/lib/pacemaker", "/usr/bin/systemctl")
    kept.paths.record.write_text("no json")
    saved = restore(kept, BASE)
    kept.await_online(*ALL)
    assert kept.on("node2", "cat", "/root/kept").stdout == "before\n"
    kept.snapshot("delete", saved)


@pytest.mark.parametrize("fault", ["full-disk", "stall-disk", "freeze"])
def test_the_replaced_state_has_the_unsynced_writes_but_not_the_fault(kept: Driver, fault: str) -> None:
    mount = "mkdir -p /shared && mount /dev/sdc /shared"
    kept.on("node1", "sh", "-ec", f"mkfs.ext4 -qF /dev/sdc; {mount}; echo shared >/shared/work")
    kept.on("node2", "sh", "-c", "echo local >/root/work")
    Lab(NAME).inject_fault(fault, "node2")
    saved = restore(kept, BASE)
    assert not kept.on("node2", "test", "-e", "/root/work", check=False).ok
    assert json.loads(kept.snapshot("restore", saved, "--no-save", "--json").stdout)["quorate"]
    assert kept.on("node1", "sh", "-ec", f"{mount}; cat /shared/work; umount /shared").stdout == "shared\n"
    assert kept.on("node2", "cat", "/root/work").stdout == "local\n"
    kept.on("node2", "sh", "-ec", "rm /root/work; fallocate --length 100M /root/space; rm /root/space")
    kept.await_online(*ALL)
    kept.snapshot("delete", saved)
    assert kept.snapshots() == [BASE]


def test_a_lab_that_does_not_run(kept: Driver) -> None:
    run(["kill", "-KILL", str(kept.bubble().init)], timeout=10)
    wait_until("the lab to end", lambda: not kept.runs(), timeout=TIMEOUT)
    kept.snapshot("create", "switched-off")
    saved = restore(kept, "switched-off")
    kept.await_online(*ALL)
    kept.snapshot("delete", "switched-off", saved)
    assert kept.snapshots() == [BASE]


def test_a_disk_that_is_written_to_all_the_time(kept: Driver) -> None:
    """Its writer waits in the kernel for a server that is frozen itself: never frozen, yet still."""
    before = fencings(kept)
    writer = "while :; do dd if=/dev/zero of=/dev/sdd bs=1M count=64 oflag=direct status=none; done"
    kept.on("node1", "systemd-run", "--quiet", "--unit=writer", "sh", "-c", f"test -b /dev/sdd && {writer}")
    try:
        kept.snapshot("create", "busy")
        assert kept.on("node1", "systemctl", "is-active", "writer").stdout == "active\n"
    finally:
        kept.on("node1", "systemctl", "stop", "writer", check=False)
    assert fencings(kept) == before
    kept.await_online(*ALL)
    kept.snapshot("delete", "busy")


def test_a_node_with_much_data_that_keeps_writing(kept: Driver) -> None:
    """The node's disk is copied in passes, and still holds one moment's state: no line is missing."""
    fill = "seq 25000000 >/root/data; sha256sum /root/data >/root/sum"
    writer = "for n in $(seq 100000); do echo $n >>/root/lines; sync /root/lines; sleep 0.02; done"
    kept.on("node1", "sh", "-ec", fill)
    kept.on("node1", "systemd-run", "--quiet", "--unit=lines", "bash", "-c", writer.replace("$", "$$"))
    written_before = int(kept.on("node1", "sh", "-c", "sleep 1; wc -l </root/lines").stdout)
    kept.snapshot("create", "large")
    kept.snapshot("restore", "large", "--no-save")
    kept.on("node1", "sha256sum", "--check", "/root/sum")
    lines = kept.on("node1", "cat", "/root/lines").stdout.split()
    assert len(lines) > written_before
    assert lines == [str(number) for number in range(1, len(lines) + 1)]
    kept.on("node1", "rm", "/root/data")
    kept.await_online(*ALL)
    kept.snapshot("delete", "large")


# -- killed, interrupted, at once -----------------------------------------------------------------


def test_killed_while_it_copies(kept: Driver) -> None:
    begun = kept.begin_snapshot("create", "killed")
    begun.await_file(kept.paths.snapshots / ".killed.partial")
    begun.kill()
    await_thawed(kept)
    assert kept.snapshots() == [BASE]


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGINT], ids=["kill", "ctrl-c"])
def test_ended_while_the_lab_stands_still(kept: Driver, number: signal.Signals) -> None:
    """The guard lets the lab go on; no node is fenced; the next snapshot clears the rest away."""
    before = fencings(kept)
    begun = kept.begin_snapshot("create", "killed")
    await_frozen(kept, begun)
    begun.signal(number)
    assert begun.end() == (-signal.SIGKILL if number is signal.SIGKILL else INTERRUPTED), begun.said
    await_thawed(kept)
    assert kept.snapshots() == [BASE]
    kept.await_online(*ALL)
    kept.snapshot("create", "next")
    kept.snapshot("delete", "next")
    assert [path.name for path in kept.paths.snapshots.iterdir()] == [BASE]
    assert fencings(kept) == before


def test_a_copy_that_outlasts_the_pause_is_no_snapshot(kept: Driver, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its files would be from different moments."""
    complete = LabCopy.complete_while_frozen

    def complete_slowly(copy: LabCopy) -> None:
        complete(copy)
        await_thawed(kept)

    monkeypatch.setattr(freeze, "LONGEST", 1.0)
    monkeypatch.setattr(LabCopy, "complete_while_frozen", complete_slowly)
    with raises_code("snapshot.too_many_writes"):
        Lab(NAME).create_snapshot("slow")
    assert [path.name for path in kept.paths.snapshots.iterdir()] == [BASE]
    kept.await_online(*ALL)


def test_a_lab_left_frozen_goes_on_with_up(kept: Driver) -> None:
    """What is left when the guard is killed, too."""
    found = freeze.cgroup(lab_paths(NAME))
    assert found
    (found / "cgroup.freeze").write_text("1")
    kept.up()
    assert not is_frozen(kept)
    kept.await_online(*ALL)


@pytest.mark.parametrize("moment", [".restore/tree", ".restore/marker", "snapshots/before-restore-1"])
def test_a_killed_restore(kept: Driver, moment: str) -> None:
    """Before the copy is whole the lab is as it was; from then on `up` finishes what was begun."""
    kept.on("node2", "sh", "-c", "echo after >/root/kept")
    begun = kept.begin_snapshot("restore", BASE)
    begun.await_file(kept.paths.root / moment)
    begun.kill()
    kept.up()
    kept.await_online(*ALL)
    assert not (kept.paths.root / ".restore").exists()
    found = kept.on("node2", "cat", "/root/kept").stdout
    assert found in ({"before\n", "after\n"} if moment == ".restore/tree" else {"before\n"})
    saves = [name for name in kept.snapshots() if name != BASE]
    assert saves == (["before-restore-1"] if found == "before\n" else [])
    if saves:
        kept.snapshot("delete", *saves)
    kept.on("node2", "sh", "-c", "echo before >/root/kept")


def test_two_at_once(kept: Driver) -> None:
    begun = kept.begin_snapshot("create", "first")
    begun.await_file(kept.paths.snapshots / ".first.partial")
    refused(kept.snapshot("create", "second", check=False), BUSY, "labctl snapshot create")
    assert begun.end() == 0, begun.said
    assert sorted(kept.snapshots()) == [BASE, "first"]
    kept.snapshot("delete", "first")


# -- no room, wrong words ---------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("options", "code"),
    [("size=4m", "snapshot.no_space"), ("size=900m,nr_inodes=100", "snapshot.disk_full")],
    ids=["seen-before", "meanwhile"],
)
def test_a_full_disk(kept: Driver, options: str, code: str) -> None:
    """The folder of snapshots on a small file system, in a mount namespace of this command alone."""
    script = 'mount -t tmpfs -o "$1" tmpfs "$2" && shift 2 && exec "$@"'
    command = [sys.executable, "-m", "labctl", "snapshot", "create", "full", "--lab", NAME]
    result = run(
        ["unshare", "--mount", "--propagation", "private", "sh", "-c", script, "sh", options,
         kept.paths.snapshots, *command],
        timeout=TIMEOUT, check=False, cwd=ROOT,
    )  # fmt: skip
    refused(result, HOST_LACKS, error=code, fix="labctl snapshot delete")
    assert not is_frozen(kept)
    assert kept.snapshots() == [BASE]


def test_a_snapshot_of_other_nodes_is_refused(kept: Driver) -> None:
    meta = kept.paths.snapshots / BASE / "meta.json"
    before = meta.read_text()
    changed: dict[str, Any] = json.loads(before)
    del changed["nodes"]["node4"]
    meta.write_text(json.dumps(changed))
    try:
        refused(kept.snapshot("restore", BASE, check=False), USAGE, error="snapshot.other_nodes")
        assert kept.state("node1") is State.ON
    finally:
        meta.write_text(before)
