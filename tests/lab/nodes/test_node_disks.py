"""The disk of a container node: its size, its faults, and what survives on it."""

import os
import re
import shlex
import shutil
import signal
import sys
from pathlib import Path

import pytest

from labctl import Lab
from labctl.base.errors import HOST_LACKS
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.host import processes
from labctl.lab.up import defaults
from labctl.lab.up.options import LabOptions
from labctl.nodes.engine.base import State
from labctl.nodes.engine.node_disk import EXT4_IOC_SHUTDOWN, WITHOUT_LOG_FLUSH
from tests.rig.driver import TIMEOUT, Driver, labctl, refused
from tests.rig.fault_contract import fault, inject

pytestmark = pytest.mark.minutes(3)

LAB_FILE = """
services:
  node1: {x-lab: {disk: 1GiB}}
  node2: {x-lab: {disk: host}}
  node3:
x-lab: {cluster: {enabled: false}, storage: {driver: none}}
"""
GIB = 1024**3


@pytest.fixture(scope="module")
def lab_file(tmp_path_factory):
    file = tmp_path_factory.mktemp("disks") / "lab.yaml"
    file.write_text(LAB_FILE)
    return str(file)


@pytest.fixture(scope="module")
def driver(image):
    made = Driver("t-node-disks")
    yield made
    made.down()


@pytest.fixture
def lab(driver, lab_file):
    driver.disconnect()
    driver.up("--file", lab_file)
    return driver


def shell(lab, script, node="node1", *, check=True):
    return lab.on(node, "sh", "-c", script, check=check)


def size(lab, node):
    return int(shell(lab, "df --output=size --block-size=1 /", node).stdout.split()[1])


def restart(lab, node="node1"):
    before = lab.started(node)
    lab("power", "cycle", node)
    lab.await_restart(node, before)
    Lab(lab.name).wait_for_node(node, state="booted")


def attached(lab):
    """The lab's images that a loop device has open."""
    names = [file.read_text() for file in Path("/sys/block").glob("loop*/loop/backing_file")]
    return [name for name in names if f"/{lab.name}/" in name]


def start_waiting_writer(lab):
    inject(lab, "stall-disk", "node1")
    lab.on("node1", "systemd-run", "--quiet", "sh", "-c", "echo late >/root/late; sync /root/late")
    waiting = ["pgrep", "--runstates=D", "-f", "echo.late"]
    wait_until("the writer to wait", lambda: lab.on("node1", *waiting, check=False).ok, timeout=TIMEOUT)


def test_df_shows_the_size_from_the_lab_file(lab):
    on_host = os.statvfs(lab.paths.root)
    assert 0.9 * GIB < size(lab, "node1") <= GIB
    assert size(lab, "node2") == on_host.f_blocks * on_host.f_frsize
    assert 15 * GIB < size(lab, "node3") <= 16 * GIB
    refused(fault(lab, "inject", "full-disk", "node2", check=False), HOST_LACKS, "node2", fix="disk: ")


@pytest.mark.parametrize("directory", ["/root", "/var/log/journal"])
def test_dd_ends_at_the_size_and_deleting_frees_the_hosts_space(lab, directory):
    def on_host():
        return (lab.paths.root / "node-disks/node1.img").stat().st_blocks * 512

    assert "No space left" in shell(lab, f"dd if=/dev/zero of={directory}/big bs=1M", check=False).stderr
    shell(lab, "sync -f /")
    assert 0.8 * GIB < on_host() <= 1.01 * GIB
    shell(lab, f"rm {directory}/big; sync -f /")
    wait_until("the image to shrink", lambda: on_host() < 0.2 * GIB, timeout=TIMEOUT)


def test_a_full_disk_survives_a_reboot_and_a_deletion_makes_room(lab):
    shell(lab, "head -c 20M /dev/zero >/root/old; sync -f /")
    inject(lab, "full-disk", "node1")
    write = "head -c 1M /dev/zero | tee /etc/new >/dev/null"
    assert "No space left" in shell(lab, write, check=False).stderr
    restart(lab)
    assert "No space left" in shell(lab, write, check=False).stderr
    shell(lab, f"rm /root/old; sync -f /; {write}")
    fault(lab, "heal")
    shell(lab, "head -c 100M /dev/zero >/etc/new; rm /etc/new")
    restart(lab)  # after a boot with a full disk, journald keeps its journal in /run


def test_a_full_disk_stays_full_when_journald_archives_its_file(lab):
    def room():
        return int(shell(lab, "stat --file-system --format=%a /var").stdout)

    archived = "find /var/log/journal -name 'system@*.journal' -newer /root/before -size -2048k"
    shell(lab, "journalctl --rotate; sleep 1; touch /root/before")
    inject(lab, "full-disk", "node1")
    shell(lab, "journalctl --rotate")
    wait_until("journald to shorten its file", lambda: shell(lab, archived).stdout, timeout=TIMEOUT)
    wait_until("the disk to be full again", lambda: room() == 0, timeout=TIMEOUT)
    fault(lab, "heal")
    assert room() > 0
    restart(lab)  # journald has found no room for a new file


def report_disk_error(lab):
    device = shell(lab, "mountpoint --fs-devno /var/log/journal").stdout.strip()
    loop = Path("/sys/dev/block", device).resolve().name
    Path("/sys/fs/ext4", loop, "trigger_fs_error").write_text("test")


def shut_disk_down(lab):
    """On any kernel, this gives the state that an error leaves on Linux 6.12 to 6.14."""
    ioctl = f"fcntl.ioctl(os.open('/var/log/journal', 0), {EXT4_IOC_SHUTDOWN}, {WITHOUT_LOG_FLUSH!r})"
    shell(lab, shlex.join(["python3", "-c", f"import fcntl, os; {ioctl}"]))


@pytest.mark.parametrize("fail", [report_disk_error, shut_disk_down])
def test_up_reboots_a_node_whose_disk_has_failed(lab, fail):
    shell(lab, "echo kept >/root/synced; sync -f /")
    bystander = lab.started("node3")
    fail(lab)
    # Some kernels refuse to read from it, too.
    assert set(lab.failed_checks()) & {("disk.room", "node1"), ("node.running", "node1")}
    lab.up()
    assert shell(lab, "touch /root/synced && cat /root/synced").stdout == "kept\n"
    assert (lab.failed_checks(), lab.started("node3")) == ([], bystander)


def test_up_ends_a_stall_that_is_no_injected_fault(lab):
    lab.engine.set_disk_stalled("node1", stalled=True)
    lab.up()
    assert shell(lab, "echo written >/root/work; sync /root/work; cat /root/work").stdout == "written\n"


def test_a_stalled_disk_does_not_block_the_probe(lab):
    inject(lab, "stall-disk", "node1")
    assert not set(lab.failed_checks()) & {("disk.room", "node1"), ("node.running", "node1")}


def test_a_power_loss_discards_only_unsynced_writes(lab):
    shell(
        lab, "echo kept >/root/synced; sync -f /; logger t-before; journalctl --sync; echo lost >/root/cached"
    )
    inject(lab, "power-off", "node1")
    assert "t-before" in lab("logs", "node1", check=False).stdout
    fault(lab, "heal")
    lab.await_state("node1", State.ON)
    assert shell(lab, "cat /root/synced /root/cached", check=False).stdout == "kept\n"


@pytest.mark.parametrize("command", ["sync", "sync -f"])
def test_sync_saves_only_the_writes_of_its_own_node(lab, command):
    for node in ("node1", "node3"):
        shell(lab, "rm -f /root/cached; sync -f /; echo data >/root/cached", node)
    shell(lab, command, "node3")
    for node, content in (("node1", ""), ("node3", "data\n")):
        restart(lab, node)
        assert shell(lab, "cat /root/cached", node, check=False).stdout == content


# A connection to a closed port is refused by the peer's kernel, so a busy host does not make it time out.
NOTE_SILENCE = """
import os, socket, sys
while True:
    try:
        socket.create_connection((sys.argv[1], 9), timeout=0.02)
    except ConnectionRefusedError:
        os.system("touch /run/watching; sleep 0.01")
    except OSError:
        os.fsync(os.open("/root/outlived", os.O_CREAT | os.O_WRONLY))
"""


@pytest.mark.parametrize("kind", ["power-off", "crash"])
def test_no_node_of_a_fault_sees_the_end_of_another(lab, kind):
    peers = {"node1": "node3", "node3": "node1"}
    for node, peer in peers.items():
        lab.on(node, "systemd-run", "--quiet", "python3", "-c", NOTE_SILENCE, peer)
        shell(lab, "until test -e /run/watching; do sleep 0.1; done", node)
    before = {node: lab.started(node) for node in peers}
    inject(lab, kind, *peers)
    fault(lab, "heal")
    for node in peers:
        lab.await_restart(node, before[node])
        shell(lab, "! rm /root/outlived", node)


def test_du_counts_the_files_of_one_file_system(lab):
    used = shell(lab, "mkdir /srv/du; fallocate -l 64M /srv/du/big; du -xsm /srv/du; rm -r /srv/du").stdout
    assert int(used.split()[0]) >= 64


# podman's service gets into this state only by chance, so this server stands in for it.
PARKED_SERVER = """
import os, socket, sys, time
from labctl.base import syscalls
ready, tell = os.pipe()
if os.fork():
    os.close(tell)
    sys.exit(not os.read(ready, 1))
server = socket.create_server("/run/t-parked", family=socket.AF_UNIX)
syscalls.setns(f"/proc/{sys.argv[1]}/ns/mnt", syscalls.CLONE_NEWNS)
os.setsid()
os.closerange(0, 3)
os.write(tell, b"!")
time.sleep(300)
"""
RELEASE = "from labctl.bubble.stale_mounts import release; release('/run/t-parked')"


def test_the_mounts_that_a_server_keeps_of_an_exited_node_are_released(lab):
    shell(lab, "echo kept >/root/synced; sync -f /")
    lab.inside(sys.executable, "-c", PARKED_SERVER, str(lab.engine.running_container("node1").pid))
    lab.inside(sys.executable, "-c", RELEASE)
    assert shell(lab, "cat /root/synced").stdout == "kept\n"  # a running node keeps its mounts
    lab("power", "off", "node1")
    lab.inside(sys.executable, "-c", RELEASE)
    lab.up()
    assert shell(lab, "cat /root/synced").stdout == "kept\n"
    assert len(attached(lab)) == 2


def test_up_boots_a_node_that_is_off_and_replaces_one_whose_size_has_changed(lab, tmp_path):
    larger = tmp_path / "larger.yaml"
    larger.write_text(LAB_FILE.replace("  node3:", "  node3: {x-lab: {disk: 2GiB}}"))
    shell(lab, "echo kept >/root/synced; sync -f /")
    lab("power", "off", "node1")
    lab.up("--file", str(larger))
    assert shell(lab, "cat /root/synced").stdout == "kept\n"
    assert GIB < size(lab, "node3") <= 2 * GIB
    assert len(attached(lab)) == 2


def test_a_snapshot_and_an_orderly_power_off_lose_nothing(lab):
    shell(lab, "echo first >/root/work")
    lab.snapshot("create", "running")
    shell(lab, "echo second >>/root/work")
    lab("down", "--keep")
    assert attached(lab) == []
    lab.snapshot("create", "stopped")
    for name, content in (("running", "first\n"), ("stopped", "first\nsecond\n")):
        lab.snapshot("restore", name)
        assert shell(lab, "cat /root/work").stdout == content


def test_a_stalled_node_can_be_switched_off(lab):
    start_waiting_writer(lab)
    restart(lab)
    assert not shell(lab, "cat /root/late", check=False).stdout
    shell(lab, "touch /root/again; sync /root/again")


def test_a_stall_does_not_block_an_orderly_power_off(lab):
    start_waiting_writer(lab)
    assert "keeps only its disks" not in lab("down", "--keep").stderr
    lab.disconnect()
    lab.up()
    assert shell(lab, "cat /root/late; rm /root/late").stdout == "late\n"


@pytest.mark.parametrize("is_killed", [False, True])
def test_down_removes_a_stalled_lab(lab, is_killed):
    start_waiting_writer(lab)
    if is_killed:
        bubble = lab.bubble()
        os.kill(bubble.init, signal.SIGKILL)
        wait_until("its mounts to go", lambda: not (bubble.root / "run").exists(), timeout=TIMEOUT)
    lab.down()
    assert attached(lab) == []


@pytest.mark.parametrize("has_writer", [False, True])
def test_up_boots_a_lab_that_was_killed_during_a_stall(lab, has_writer):
    shell(lab, "echo kept >/root/work")
    if has_writer:
        start_waiting_writer(lab)
    else:
        lab.engine.set_disk_stalled("node1", stalled=True)
    os.kill(lab.bubble().init, signal.SIGKILL)
    wait_until("the lab to count as stopped", lambda: not lab.runs(), timeout=TIMEOUT)
    lab.disconnect()
    lab.up()
    assert shell(lab, "touch /root/work && cat /root/work").stdout == "kept\n"


def test_a_stall_does_not_hold_up_the_hosts_shutdown(lab):
    start_waiting_writer(lab)
    outer, init = lab.bubble().outer, lab.bubble().init
    for pid in (outer, init):  # systemd-shutdown(8) signals every process
        os.kill(pid, signal.SIGTERM)
    wait_until("the lab to end", lambda: processes.has_exited(init) and not attached(lab), timeout=TIMEOUT)


def test_the_user_is_told_that_a_stall_keeps_the_host_awake(lab):
    assert "labctl fault heal" in fault(lab, "inject", "stall-disk", "node1").stderr


def test_a_memory_limit_takes_effect_or_is_named(driver, tmp_path):
    """The part `limits` of the host VM covers a host with the controller."""
    driver.down()
    file = tmp_path / "lab.yaml"
    file.write_text(LAB_FILE.replace("disk: 1GiB", "memory: 200MiB"))
    notes = driver.up_json("--file", str(file))["notes"]
    is_killed = not shell(driver, "python3 -c 'b\"x\" * (300 << 20)'", check=False).ok
    assert is_killed != any("x-lab.memory" in note for note in notes)


def test_a_host_that_cannot_create_disks_still_gets_a_lab(driver, lab_file, tmp_path):
    driver.down()
    (tmp_path / "mke2fs").write_text("#!/bin/sh\necho 'ext4 is not supported' >&2; exit 1\n")
    (tmp_path / "mke2fs").chmod(0o755)
    result = driver.up("--file", lab_file, env={"PATH": f"{tmp_path}:{os.environ['PATH']}"})
    assert result.stderr.count("ext4 is not supported") == 1
    refused(fault(driver, "inject", "stall-disk", "node1", check=False), HOST_LACKS, "node1")
    driver.down()


@pytest.fixture
def small_host(driver):
    """The lab's directory is a file system of 3 GiB."""
    driver.down()
    driver.paths.root.mkdir(mode=0o700, parents=True)
    run(["mount", "-t", "tmpfs", "-o", "mode=700,size=3g", "small", driver.paths.root], timeout=10)
    yield driver
    driver("down", "--keep", check=False)
    run(["umount", driver.paths.root], timeout=30, check=False)
    driver.down()


def test_a_node_cannot_fill_a_small_host_and_recovers_from_a_full_one(small_host):
    lab = small_host
    lab.up("--nodes", "2", "--storage", "none", "--until", "nodes", "--no-snapshot")
    shell(lab, "echo mine >/root/work; sync")
    assert "No space left" in shell(lab, "dd if=/dev/zero of=/root/big bs=1M conv=fsync", check=False).stderr
    shell(lab, "rm /root/big; sync")

    filler = lab.paths.logs / "filler"
    lab.disconnect()
    run(["dd", "if=/dev/zero", f"of={filler}", "bs=1M"], timeout=120, check=False)
    lab("ssh", "node1", "--", "dd if=/dev/urandom of=/root/more bs=1M count=20 conv=fsync", check=False)
    filler.unlink()
    lab.up()
    shell(lab, "touch /root/writable; sync /root/writable")
    assert shell(lab, "cat /root/work").stdout == "mine\n"


def test_the_advice_for_a_full_host_works_without_freeing_other_space(small_host):
    lab = small_host
    lab.up("--nodes", "2", "--storage", "none", "--until", "nodes", "--no-snapshot")
    shell(lab, "echo mine >/root/work; sync")
    lab.disconnect()
    others = shutil.disk_usage(lab.paths.root).free - 200 * 1024**2
    run(["fallocate", "--length", str(others), lab.paths.logs / "others"], timeout=120)
    fill = "for n in $(seq 30); do dd if=/dev/zero of=/root/big$n bs=10M count=1 conv=fsync; done"
    lab("ssh", "node1", "--", fill, check=False)

    advice = lab("exec", "node1", "--", "true", check=False).stderr
    [line] = [line for line in " ".join(advice.split()).split("MiB") if "ssh node1" in line]
    up, ssh = (command.split()[1:] for command in re.findall("`([^`]+)`", line))
    labctl(*up)
    labctl(*ssh, "--", "rm /root/big*; sync")
    wait_until("space", lambda: shutil.disk_usage(lab.paths.root).free > 200 * 1024**2, timeout=TIMEOUT)
    for node in ("node1", "node2"):
        shell(lab, "touch /root/writable; sync /root/writable", node)
    assert shell(lab, "cat /root/work").stdout == "mine\n"


def test_a_students_node_has_a_small_disk_that_keeps_unsynced_writes(driver):
    driver.down()
    defaults.save(driver.name, LabOptions(nodes=2, storage="none"))
    try:
        driver.up("--until", "nodes")
        assert GIB < size(driver, "node1") <= 2 * GIB
        shell(driver, "echo kept >/root/cached")
        restart(driver)
        assert shell(driver, "cat /root/cached").stdout == "kept\n"
    finally:
        defaults.remove(driver.name)
