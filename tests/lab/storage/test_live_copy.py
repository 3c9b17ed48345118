"""The copy of disks that are in use, on real loop devices and the kernel's tracer, without a lab."""

import contextlib
import filecmp
import mmap
import os
import shutil
import sys
import threading
from pathlib import Path

import psutil
import pytest

from labctl.base.paths import lab_paths
from labctl.base.run import kill_group, run, spawn
from labctl.base.wait import wait_until
from labctl.guest.initiator import loop_devices
from labctl.guest.target import loops
from labctl.lab.snapshots import block_trace, changed_blocks
from labctl.lab.snapshots.live_copy import LabCopy
from labctl.lab.snapshots.tree_copy import TreeCopy
from labctl.nodes.engine.node_disk import DiskSettings, NodeDisk, image_of
from tests.rig.driver import ROOT, TIMEOUT
from tests.rig.errors import raises_code

pytestmark = pytest.mark.minutes(1)

MIB = 1024**2
STORED = 96 * MIB
LITTLE = 8 * MIB


@pytest.fixture
def paths(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    made = lab_paths("t-live-copy")
    made.root.mkdir(parents=True)
    return made


@pytest.fixture
def disk(paths, tmp_path):
    """A disk with a large file, mounted in namespaces like those of a bubble."""
    script = "mount -t tmpfs tmpfs /run && touch /run/is-private && exec sleep 1800"
    unshare = ["unshare", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"]
    bubble = spawn([*unshare, "sh", "-c", script], log_file=tmp_path / "bubble.log")
    made = NodeDisk(image_of(paths.root, "node1"), Path(f"/proc/{bubble.pid}/root"))
    try:
        wait_until("the namespaces", (made.root / "run/is-private").exists, timeout=TIMEOUT, every=0.02)
        made.create(DiskSettings(size_mib=192))
        (made.layer / "database").write_bytes(os.urandom(MIB) * (STORED // MIB))
        made.flush()
        yield made
        made.remove()
    finally:
        kill_group(bubble)
        bubble.wait(TIMEOUT)


class Copier:
    """Copies the lab. The block of running() is the time between the last pass and the pause."""

    def __init__(self, paths, disk, tree):
        tree.mkdir()
        self.disk, self.image = disk, tree / disk.image.relative_to(paths.root)
        self.paths, self.tree = paths, tree
        self.copy = LabCopy(paths, tree, [disk])
        self.said = []
        self.read_in_pause = None

    @contextlib.contextmanager
    def running(self):
        with self.copy.tracking_disks(self.said.append):
            self.copy.copy_while_running(lambda _: None)
            yield
            before = psutil.Process().io_counters().read_chars
            self.copy.complete_while_frozen()
            self.read_in_pause = psutil.Process().io_counters().read_chars - before
        filecmp.clear_cache()
        assert filecmp.cmp(self.disk.image, self.image, shallow=False)
        for shared in self.paths.disks.glob("*"):
            assert filecmp.cmp(shared, self.tree / "disks" / shared.name, shallow=False)


@pytest.fixture
def copier(paths, disk, tmp_path):
    return Copier(paths, disk, tmp_path / "tree")


def change_database(disk, pages=100, first=0):
    with (disk.layer / "database").open("r+b") as database:
        for page in range(first, first + pages):
            database.seek(page * 7 * 4096 % STORED)
            database.write(os.urandom(4096))


def instances():
    script = "[ -d $0/instances ] || mount -t tracefs tracefs $0; ls $0/instances"
    return run(
        ["unshare", "--mount", "sh", "-c", script, "/sys/kernel/tracing"], timeout=TIMEOUT
    ).stdout.split()


def test_the_pause_reads_only_the_changed_pages_of_a_large_file(copier, disk):
    with copier.running():
        change_database(disk)
    assert copier.said == []
    assert copier.read_in_pause < LITTLE


def test_the_pause_does_not_read_the_many_files_at_rest(copier, disk):
    for number in range(5000):
        (disk.layer / str(number)).write_text("at rest")
    with copier.running():
        (disk.layer / "17").chmod(0o600)
    assert copier.read_in_pause < LITTLE


def test_writes_during_the_passes_are_copied(copier, disk):
    stop = threading.Event()

    def write():
        for number in range(5000):
            change_database(disk, pages=3, first=3 * number)
            with (disk.layer / f"log{number % 5}").open("ab") as log:
                log.write(os.urandom(5000))
                os.fsync(log)
            if stop.is_set():
                return

    writer = threading.Thread(target=write)
    writer.start()
    try:
        with copier.running():
            stop.set()
            writer.join(TIMEOUT)
    finally:
        stop.set()
    assert copier.read_in_pause < STORED


def test_a_file_that_is_deleted_meanwhile_takes_no_space(copier, disk):
    with copier.running():
        (disk.layer / "database").unlink()
        disk.flush()
        wait_until("ext4's discards", lambda: disk.image.stat().st_blocks * 512 < LITTLE, timeout=TIMEOUT)
    assert copier.image.stat().st_blocks * 512 < LITTLE


def test_a_disk_that_fills_up_meanwhile(copier, disk):
    with copier.running(), pytest.raises(OSError, match="No space"):
        (disk.layer / "filler").write_bytes(b"x" * 192 * MIB)


def test_a_copy_that_cannot_catch_up_is_refused(copier, disk, monkeypatch):
    apply_changes = TreeCopy.apply

    def write_after_each_pass(*arguments, **keywords):
        apply_changes(*arguments, **keywords)
        change_database(disk, pages=1)
        disk.flush()

    monkeypatch.setattr(TreeCopy, "apply", write_after_each_pass)
    with raises_code("snapshot.files_changing"), copier.running():
        pass


def test_a_stalled_disk(copier, disk):
    change_database(disk)
    disk.set_stalled(stalled=True)
    with copier.running():
        pass
    assert copier.read_in_pause < LITTLE


def test_a_node_that_loses_its_power_and_boots_meanwhile(copier, disk):
    with copier.running():
        disk.cut_power()
        disk.provide()
        change_database(disk)


def test_the_new_loop_device_of_a_rebooted_node_is_tracked_again(copier, disk):
    with copier.running():
        disk.cut_power()
        disk.provide()
        copier.copy.copy_while_running(lambda _: None)
        change_database(disk)
    assert copier.read_in_pause < LITTLE


@pytest.mark.parametrize(
    ("setting", "value"), [("buffer_size_kb", "4"), ("tracing_on", "0"), (f"{block_trace.EVENT}/enable", "0")]
)
def test_nothing_is_lost_with_an_incomplete_trace(copier, disk, monkeypatch, setting, value):
    monkeypatch.setattr(changed_blocks, "POLL_SECONDS", TIMEOUT)
    with copier.running():
        [helper] = [child for child in psutil.Process().children() if block_trace.HELPER in child.cmdline()]
        Path(f"/proc/{helper.pid}/cwd", helper.cmdline()[-1], setting).write_text(value)
        change_database(disk, pages=3000)
    assert copier.read_in_pause > STORED


def test_a_host_without_tracefs_compares_the_whole_disk(copier, disk, monkeypatch):
    monkeypatch.setattr(block_trace, "HELPER", block_trace.HELPER.replace("/sys/kernel/tracing", "/missing"))
    with copier.running():
        change_database(disk)
    assert "/missing" in copier.said[0]


@pytest.fixture
def shared_image(paths, tmp_path, monkeypatch):
    monkeypatch.setattr(loops, "DEVICES", f"/dev/{tmp_path.name}-{os.getpid()}")
    paths.disks.mkdir()
    image = paths.disks / "sdb.img"
    image.write_bytes(os.urandom(MIB) * (STORED // MIB))
    yield image
    shutil.rmtree(loops.DEVICES, ignore_errors=True)


@contextlib.contextmanager
def served(image):
    """Open a shared disk as tgtd does, and yield a function that changes a page of it."""
    with loops.device_of(str(image)) as device:
        descriptor = os.open(device, os.O_RDWR | os.O_DIRECT)

    def change(page):
        with mmap.mmap(-1, 4096) as aligned:
            aligned.write(os.urandom(4096))
            os.pwrite(descriptor, aligned, page * 4096)

    try:
        yield change
    finally:
        os.close(descriptor)


def test_the_pause_reads_only_the_changed_pages_of_a_shared_disk(copier, shared_image):
    with served(shared_image) as change, copier.running():
        for page in range(0, 10_000, 100):
            change(page)
    assert copier.read_in_pause < LITTLE


@pytest.mark.parametrize("stays_open", [False, True])
def test_a_target_that_restarts_meanwhile(copier, shared_image, stays_open):
    with contextlib.ExitStack() as first, contextlib.ExitStack() as others:
        change = first.enter_context(served(shared_image))
        if stays_open:  # as by a program on the host
            others.enter_context(loop_devices.open_attached(shared_image))
        with copier.running():
            change(1)
            first.close()
            others.enter_context(served(shared_image))(2)


@pytest.mark.parametrize("options", [[], ["--read-only"]])
def test_a_target_that_writes_to_the_file_itself(copier, shared_image, options):
    """LIO does, and so does the target of an older lab. The user's own loop device sees none of that."""
    device = run(["losetup", "--find", "--show", *options, shared_image], timeout=TIMEOUT).stdout.strip()
    try:
        with copier.running(), shared_image.open("r+b") as image:
            image.write(b"changed")
    finally:
        run(["losetup", "--detach", device], timeout=TIMEOUT)


def test_the_tracing_instance_ends_with_its_block():
    with block_trace.block_trace("t-live-copy-ended"):
        assert "t-live-copy-ended" in instances()
    assert "t-live-copy-ended" not in instances()


def start_tracing(name, log_file):
    code = (
        "import time; from labctl.lab.snapshots.block_trace import block_trace\n"
        f"with block_trace({name!r}): print('tracing', flush=True); time.sleep(1800)"
    )
    tracer = spawn([sys.executable, "-c", code], log_file=log_file, env={"PYTHONPATH": str(ROOT)})
    wait_until("the trace", lambda: "tracing" in log_file.read_text(), timeout=TIMEOUT, every=0.05)
    return tracer


def test_a_killed_labctl_leaves_no_tracing_instance(tmp_path):
    tracer = start_tracing("t-live-copy-killed", tmp_path / "log")
    assert "t-live-copy-killed" in instances()
    kill_group(tracer)
    tracer.wait(TIMEOUT)
    wait_until("the instance to end", lambda: "t-live-copy-killed" not in instances(), timeout=TIMEOUT)


def test_an_instance_whose_helper_was_killed_too_is_replaced(tmp_path):
    tracer = start_tracing("t-live-copy-left", tmp_path / "log")
    for helper in psutil.Process(tracer.pid).children():
        helper.kill()
    kill_group(tracer)
    tracer.wait(TIMEOUT)
    assert "t-live-copy-left" in instances()
    with block_trace.block_trace("t-live-copy-left"):
        pass
    assert "t-live-copy-left" not in instances()
