"""sync(2) in a container saves the writes of its own node, and of no other."""

import os
import re
import resource
import signal
from functools import partial
from pathlib import Path

import pytest

from labctl.base.run import run, spawn
from labctl.base.wait import wait_until
from labctl.bubble import daemon, start
from labctl.bubble.sync_server import SyncServer
from labctl.host import processes
from labctl.nodes.engine import host_sync
from labctl.nodes.engine.sync_filter import start_filtered
from tests.rig.driver import TIMEOUT, Driver
from tests.rig.fault_contract import fault, inject

# A test that writes gigabytes meanwhile starts the kernel's writeback, which saves these writes too.
pytestmark = [pytest.mark.alone, pytest.mark.minutes(3)]

LAB_FILE = """
services: {node1: , node2: }
x-lab: {cluster: {enabled: false}, storage: {driver: userspace}}
"""
DISKS = {"node1": "/dev/sdb", "node2": "/dev/sdc"}
FILES = "/root/cached '/mnt/a b/cached'"
CALLERS = {
    "command": "/usr/bin/sync",
    "service": "systemd-run --quiet --wait --property=PrivateTmp=yes --property=User=nobody /usr/bin/sync",
    "many at once": "for _ in $(seq 30); do /usr/bin/sync & done; wait",
    "other mounts": "unshare --mount sh -c 'umount /mnt/a?b; /usr/bin/sync'",
}
SYNC_WITH_SIGNALS = """
import os, signal
signal.signal(signal.SIGALRM, lambda *_: None)
signal.siginterrupt(signal.SIGALRM, False)
signal.setitimer(signal.ITIMER_REAL, 0.002, 0.002)
os.sync()
signal.setitimer(signal.ITIMER_REAL, 0)
"""


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    made = Driver("t-sync-call")
    file = tmp_path_factory.mktemp(made.name) / "lab.yaml"
    file.write_text(LAB_FILE)
    try:
        made.up("--file", str(file), "--no-snapshot")
        yield made
    finally:
        made.down()


def shell(lab, node, script):
    return lab.on(node, "sh", "-ec", script).stdout.strip()


def write_unsynced(lab):
    """Write one file to each node's own disk, and one to a shared disk."""
    for node, disk in DISKS.items():
        mount = f"mkfs.ext4 -qF {disk} 8M; mkdir -p '/mnt/a b'; mount {disk} '/mnt/a b'"
        shell(lab, node, f"{mount}; rm -f {FILES}; sync; echo data | tee {FILES}")


def await_disks(lab, node):
    login = ("test", "-b", "/dev/sdb", "-a", "-b", "/dev/sdc")
    wait_until("the disks", lambda: lab.on(node, *login, check=False).ok, timeout=TIMEOUT)


def surviving_files(lab):
    """Cut the power, and count the files of write_unsynced() that each node still has."""
    before = {node: lab.started(node) for node in DISKS}
    inject(lab, "crash", *DISKS)
    counts = {}
    for node, disk in DISKS.items():
        lab.await_restart(node, before[node])
        await_disks(lab, node)
        read = f"mount {disk} '/mnt/a b'; cat {FILES} || :; umount {disk}"
        counts[node] = shell(lab, node, read).count("data")
    return counts


@pytest.mark.parametrize("caller", CALLERS)
def test_the_call_saves_only_its_own_node(lab, caller):
    write_unsynced(lab)
    shell(lab, "node1", CALLERS[caller])
    assert surviving_files(lab) == {"node1": 2, "node2": 0}


def test_a_forced_reboot_saves_only_its_own_node(lab):
    write_unsynced(lab)
    before = lab.started("node1")
    lab.on("node1", "reboot", "-f", check=False)
    lab.await_restart("node1", before)
    assert surviving_files(lab) == {"node1": 2, "node2": 0}


def test_the_call_needs_no_daemon_and_outlasts_signals(lab):
    write_unsynced(lab)
    settings = str(lab.paths.conf / "bubble.json")
    [labd] = [pid for pid, argv in processes.owned() if daemon.MODULE in argv and settings in argv]
    os.kill(labd, signal.SIGSTOP)
    try:
        lab.on("node1", "python3", "-c", SYNC_WITH_SIGNALS)
    finally:
        os.kill(labd, signal.SIGCONT)
    assert surviving_files(lab) == {"node1": 2, "node2": 0}


def test_the_call_waits_only_for_the_disks_of_its_own_node(lab):
    write_unsynced(lab)
    inject(lab, "stall-disk", "node2")
    inject(lab, "cut", "node2")
    try:
        shell(lab, "node2", "(/usr/bin/sync; touch /run/synced) >/dev/null 2>&1 &")
        shell(lab, "node1", "sleep 1; /usr/bin/sync")
        shell(lab, "node2", "test ! -e /run/synced")
    finally:
        fault(lab, "heal")
    shell(lab, "node2", "until test -e /run/synced; do sleep 0.1; done")
    assert surviving_files(lab) == {"node1": 2, "node2": 2}


def test_a_node_can_lose_power_while_its_call_waits(lab):
    write_unsynced(lab)
    inject(lab, "cut", "node2")
    shell(lab, "node2", "/usr/bin/sync >/dev/null 2>&1 & sleep 1")
    before = lab.started("node2")
    lab("power", "cycle", "node2")
    fault(lab, "heal")
    lab.await_restart("node2", before)
    shell(lab, "node2", "/usr/bin/sync")
    assert surviving_files(lab) == {"node1": 0, "node2": 1}


def test_a_call_that_labctl_cannot_execute_is_left_to_the_kernel(lab):
    write_unsynced(lab)
    program = start.find(lab.paths).root / "run/labctl-code/labctl/bubble/container_sync.py"
    program.rename(program.with_suffix(".away"))
    try:
        shell(lab, "node1", "/usr/bin/sync")
    finally:
        program.with_suffix(".away").rename(program)
    assert surviving_files(lab)["node1"] == 2


def test_only_a_sync_of_the_host_is_reported_as_one(lab):
    with host_sync.watching() as was_flushed:
        shell(lab, "node1", "echo data >/root/cached; sync; /usr/bin/sync")
        assert not was_flushed()
        os.sync()
        assert was_flushed()


def filter_count(root):
    """Start a program as labctl starts a command, and return the number of its seccomp filters."""
    status = start_filtered(root, lambda: run(["cat", "/proc/self/status"], timeout=TIMEOUT)).stdout
    return int(re.search(r"Seccomp_filters:\s*(\d+)", status)[1])


def test_a_program_starts_without_the_filter_if_it_cannot_have_one(lab, tmp_path):
    root = start.find(lab.paths).root
    without = filter_count(tmp_path)  # like a lab that an older labctl has started
    assert filter_count(root) == without + 1
    assert start_filtered(root, lambda: filter_count(root)) == without + 1  # there is a listener already


def test_no_listener_is_accepted_without_a_free_descriptor(tmp_path_factory, monkeypatch):
    root = tmp_path_factory.mktemp("root")
    (root / "run").mkdir()
    without = filter_count(root)
    with monkeypatch.context() as patch:
        patch.setattr(resource, "getrlimit", lambda _: (6, 6))
        SyncServer(root).start()
    sleep = partial(spawn, ["sleep", str(TIMEOUT)], log_file=Path(os.devnull))
    sleepers = [start_filtered(root, sleep) for _ in range(3)]
    try:
        wait_until("the limit", lambda: filter_count(root) == without, timeout=TIMEOUT)
    finally:
        for sleeper in sleepers:
            sleeper.kill()
            sleeper.wait()
    wait_until("free descriptors", lambda: filter_count(root) > without, timeout=TIMEOUT)
