"""Looking at a lab saves none of a shared disk's unsynced writes. A snapshot saves them, in a short pause."""

import psutil
import pytest

from labctl import Lab
from labctl.api.watching import live
from labctl.base.wait import wait_until
from labctl.lab.snapshots import copying
from labctl.lab.snapshots.live_copy import LabCopy
from tests.rig.driver import TIMEOUT, Driver
from tests.rig.observations import AFTER_A_WRITE, FORMATTED

# A test that writes gigabytes meanwhile starts the kernel's writeback, which saves these writes too.
pytestmark = [pytest.mark.alone, pytest.mark.minutes(3)]

MIB = 1024**2
LAB_FILE = """
services: {node1: {volumes: ["data:/data"]}}
volumes: {data: }
x-lab: {cluster: {enabled: false}, storage: {driver: userspace}}
"""
READERS = "; ".join(script for name, script in AFTER_A_WRITE.items() if name != "sync")


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    made = Driver("t-unsynced")
    file = tmp_path_factory.mktemp(made.name) / "lab.yaml"
    file.write_text(LAB_FILE)
    try:
        made.up("--file", str(file), "--no-snapshot")
        yield made
    finally:
        made.down()


def shell(lab, script):
    return lab.on("node1", "sh", "-ec", script).stdout.strip()


def await_disks(lab):
    login = ("test", "-b", "/dev/sdb", "-a", "-b", FORMATTED)
    wait_until("the disks", lambda: lab.on("node1", *login, check=False).ok, timeout=TIMEOUT)


def first_bytes(image):
    with image.open("rb") as file:
        return file.read(8 * MIB)


def survives(lab, action, mkfs="mkfs.ext4 -qF"):
    """Whether a file that is written right after the mount survives this action and a power loss."""
    shell(lab, f"{mkfs} {FORMATTED}; mount {FORMATTED} /mnt; sync; echo data >/mnt/file")
    action()
    before = lab.started("node1")
    lab("power", "cycle", "node1")
    lab.await_restart("node1", before)
    await_disks(lab)
    return shell(lab, f"mount {FORMATTED} /mnt; cat /mnt/file || :; umount /mnt") == "data"


def test_a_synced_file_survives(lab):
    assert survives(lab, lambda: shell(lab, "sync"))


@pytest.mark.parametrize("command", ["status", "validate", "up", "why"])
def test_labctls_commands_save_nothing(lab, command):
    assert not survives(lab, lambda: lab(command, check=command != "why"))


def test_the_pages_watchers_save_nothing(lab):
    class SeenError(Exception):
        pass

    def stop_when_connected(update):
        if not update.state.connecting:
            raise SeenError

    def watch():
        with pytest.raises(SeenError):
            live.watch(Lab(lab.name), stop_when_connected)

    assert not survives(lab, watch)


@pytest.mark.parametrize("mkfs", ["mkfs.ext4 -qF", "mkfs.xfs -qf"])
def test_programs_that_read_the_disk_save_nothing(lab, mkfs):
    readers = READERS.replace("ext4", mkfs.split()[0].removeprefix("mkfs."))
    assert not survives(lab, lambda: shell(lab, f"{readers}; sleep 1"), mkfs)


def test_a_reader_does_not_write_the_metadata_of_a_file_system_without_a_journal(lab):
    """Such metadata is in the disk's own cache, which a close of an unmounted disk writes.

    pvs is left out: before its direct read of the first 128 KiB, any Linux writes their dirty blocks.
    """
    shell(lab, f"mkfs.ext4 -qF -O ^has_journal {FORMATTED} 8M; mount {FORMATTED} /mnt; sync")
    shell(lab, "touch /mnt/unsynced-name; blkid; lsblk -f")
    lab("status")
    shell(lab, "sleep 1")
    before_unmount = first_bytes(lab.paths.disks / "sdc.img")
    shell(lab, "umount /mnt")
    assert b"unsynced-name" not in before_unmount
    assert b"unsynced-name" in first_bytes(lab.paths.disks / "sdc.img")


def test_mounts_never_find_the_disk_busy(lab):
    shell(lab, f"mkfs.ext4 -qF {FORMATTED} 8M")
    shell(lab, f"for _ in $(seq 50); do mount {FORMATTED} /mnt; umount /mnt; done")


def test_a_snapshots_pause_reads_little_of_a_shared_disk_that_is_in_use(lab, monkeypatch):
    writer = "for n in $(seq 3000); do echo $n | dd of=/dev/sdb conv=fsync; echo $n >/run/n; sleep 0.1; done"
    shell(lab, "yes data | dd of=/dev/sdb bs=4M seek=1 count=50 iflag=fullblock oflag=direct")
    lab.on("node1", "systemd-run", "--quiet", "bash", "-c", writer.replace("$", "$$"))
    read_in_pause, complete = [], LabCopy.complete_while_frozen

    def measured(copy):
        before = psutil.Process().io_counters().read_chars
        complete(copy)
        read_in_pause.append(psutil.Process().io_counters().read_chars - before)
        image = "disks/sdb.img"
        [copied] = lab.paths.snapshots.glob(f".busy*/tree/{image}")
        assert first_bytes(copied) == first_bytes(lab.paths.root / image)

    monkeypatch.setattr(LabCopy, "complete_while_frozen", measured)
    monkeypatch.setattr(copying, "can_clone", lambda _: False)
    acknowledged = int(shell(lab, "until test -s /run/n; do sleep 0.1; done; head -n 1 /dev/sdb"))
    Lab(lab.name).create_snapshot("busy")
    assert read_in_pause[0] < 20 * MIB
    lab.snapshot("restore", "busy")
    await_disks(lab)
    assert int(shell(lab, "head -n 1 /dev/sdb")) >= acknowledged
    assert shell(lab, "dd if=/dev/sdb bs=4M skip=1 count=50 | grep -cx data") == str(200 * MIB // 5)


def test_directories_that_change_places_during_a_snapshot(lab, monkeypatch):
    release = "mkdir $n; echo $n >$n/VERSION; touch -d 2020-01-01 $n/VERSION $n"
    shell(lab, f"cd /data; for n in 1 2; do {release}; done; mv 1 app")
    shell(lab, "cd /data; yes | head -c 100M >large; sync; sleep 1")
    copy_while_running = LabCopy.copy_while_running

    def copy_and_swap(copy, say):
        copy_while_running(copy, say)
        shell(lab, "cd /data; mv app 1; mv 2 app")

    monkeypatch.setattr(LabCopy, "copy_while_running", copy_and_swap)
    monkeypatch.setattr(copying, "can_clone", lambda _: False)
    Lab(lab.name).create_snapshot("swapped")
    lab.snapshot("restore", "swapped")
    assert shell(lab, "cat /data/1/VERSION /data/app/VERSION").split() == ["1", "2"]
