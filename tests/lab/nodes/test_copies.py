"""Copies with container nodes that lose power, stall or freeze. tests/unit/cli/test_cp.py has the rules."""

import io
import os
import signal
import tarfile

import pytest

from labctl import Lab
from labctl.api.terminal import transport_of
from labctl.base.deadline import Deadline
from labctl.base.errors import CommandFailed, TimedOut
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.lab.channel import HostPipe
from labctl.lab.copying import CopyEndpoint, FileCopy
from labctl.nodes.engine.base import File
from tests.rig.driver import LABCTL, ROOT, TIMEOUT, Begun, Driver

pytestmark = pytest.mark.minutes(2)

LAB_FILE = "services: {node1: , node2: }\nx-lab: {cluster: {enabled: false}, storage: {driver: none}}\n"
IS_RECEIVING = ("pgrep", "-f", "Installs the tar archive")
# A process that is stopped as soon as it has a large file open stands for a slow copy.
STOP_SENDER = """
until pid=$(find /proc/[0-9]*/fd -lname /root/huge 2>/dev/null | cut -d/ -f3) && [ -n "$pid" ]; do :; done
sleep 0.5; kill -STOP $pid
"""


@pytest.fixture(scope="module")
def driver(image, tmp_path_factory):
    file = tmp_path_factory.mktemp("copies") / "lab.yaml"
    file.write_text(LAB_FILE)
    made = Driver("t-copies")
    try:
        made.up("--file", str(file), "--no-snapshot")
        yield made
    finally:
        made.down()


@pytest.fixture
def lab(driver):
    return Lab(driver.name)


@pytest.fixture
def new(tmp_path):
    (tmp_path / "new").write_text("new")
    return tmp_path / "new"


def cp_line(driver, source, target):
    return [*LABCTL, "cp", "--lab", driver.name, str(source), str(target)]


def reboot(lab, name):
    lab.power("cycle", name)
    lab.wait_for_node(name, state="booted")


def with_old_file(node, directory):
    node.run("sh", "-c", 'mkdir "$0"; printf old >"$0/file"; sync -f "$0"', directory)


def has_only_old_file(node, directory):
    return node.run("sh", "-c", 'ls -A "$0"; head -c 9 "$0/file"', directory).stdout == "file\nold"


def slow_copy(driver, lab, target, log):
    lab.node("node1").run("truncate", "--size=3G", "/root/huge")
    begun = Begun(cp_line(driver, "node1:/root/huge", target), log, None)
    lab.node("node1").run("sh", "-c", STOP_SENDER)
    return begun


@pytest.mark.parametrize("count", [3, 300])
def test_a_copy_that_has_returned_survives_a_power_loss(lab, tmp_path, count):
    node, directory = lab.node("node1"), f"/srv/{count}"
    with_old_file(node, directory)
    (tmp_path / "tree/sub").mkdir(parents=True)
    files = {name: os.urandom(100) for name in ("file", *(f"sub/{number}" for number in range(count)))}
    for name, content in files.items():
        (tmp_path / "tree" / name).write_bytes(content)
    node.put(tmp_path / "tree", "/srv")
    node.put(tmp_path / "tree/file", directory)
    reboot(lab, "node1")
    node.get("/srv/tree", tmp_path / "back")
    assert {name: (tmp_path / "back" / name).read_bytes() for name in files} == files
    assert node.read_bytes(f"{directory}/file") == files["file"]


def test_a_copy_does_not_save_the_writes_of_other_programs(lab, new):
    node = lab.node("node1")
    node.run("sh", "-c", "echo unsynced >/root/unsynced")
    node.put(new, "/root")
    reboot(lab, "node1")
    assert not node.run("test", "-s", "/root/unsynced", check=False).ok


def test_the_host_keeps_its_file_if_the_source_loses_power(driver, lab, new, tmp_path):
    begun = slow_copy(driver, lab, new, tmp_path / "log")
    reboot(lab, "node1")
    assert begun.end() == 1
    assert (new.read_text(), sorted(path.name for path in tmp_path.iterdir())) == ("new", ["log", "new"])


def test_a_target_that_loses_power_keeps_its_file(driver, lab, new, tmp_path):
    node = lab.node("node2")
    with_old_file(node, "/srv/cut")
    begun = slow_copy(driver, lab, "node2:/srv/cut/file", tmp_path / "log")
    node.run("sync", "/srv/cut")
    reboot(lab, "node2")
    assert begun.end() == 1
    reboot(lab, "node1")
    assert node.read_bytes("/srv/cut/file") == b"old"
    node.put(new, "/srv/cut/file")
    assert node.run("ls", "-A", "/srv/cut").stdout == "file\n"


def test_a_copy_that_is_killed_leaves_nothing(driver, lab, tmp_path):
    node = lab.node("node2")
    with_old_file(node, "/srv/killed")
    begun = slow_copy(driver, lab, "node2:/srv/killed/file", tmp_path / "log")
    begun.signal(signal.SIGKILL)
    begun.end()
    wait_until("the target to clean up", lambda: has_only_old_file(node, "/srv/killed"), timeout=TIMEOUT)
    reboot(lab, "node1")


def test_a_copy_that_was_given_up_on_a_stalled_disk_does_not_arrive_later(driver, lab, new, tmp_path):
    node = lab.node("node2")
    with_old_file(node, "/srv/stalled")
    with lab.fault("stall-disk", "node2"):
        begun = Begun(cp_line(driver, new, "node2:/srv/stalled/file"), tmp_path / "log", None)
        node.wait_for_command(*IS_RECEIVING)
        assert node.read_bytes("/etc/hostname")
        begun.signal(signal.SIGINT)
        assert begun.end() == 130
    wait_until("the target to end", lambda: not node.run(*IS_RECEIVING, check=False).ok, timeout=TIMEOUT)
    assert has_only_old_file(node, "/srv/stalled")


def test_a_slow_reader_keeps_no_node_from_booting(driver, lab, tmp_path):
    lab.node("node1").run("truncate", "--size=50M", "/root/large")
    reader = f"head -c 1 >{tmp_path}/begun; until [ -e {tmp_path}/go ]; do sleep 0.1; done; cat >/dev/null"
    line = ["bash", "-c", f'set -o pipefail; "$@" | {{ {reader}; }}', "bash"]
    begun = Begun([*line, *cp_line(driver, "node1:/root/large", "-")], tmp_path / "log", None)
    try:
        lab.node("node1").wait_for_command("sh", "-c", "ls -l /proc/*/fd | grep /root/larg[e]")
        reboot(lab, "node1")
    finally:
        (tmp_path / "go").touch()
    assert begun.end() == 1


def test_a_node_that_is_frozen_or_off_is_named(driver, lab, new):
    node = lab.node("node2")
    for stop in (driver.engine.freeze, lambda name: lab.power("off", name)):
        stop("node2")
        for copy in (lambda: node.put(new, "/root"), lambda: node.get("/etc/hosts", new)):
            with pytest.raises(CommandFailed) as raised:
                copy()
            assert raised.value.code == "node.not_running"
    lab.power("on", "node2")
    lab.wait_for_node("node2", state="booted")


def test_a_full_file_system_keeps_the_old_file(lab, tmp_path):
    node = lab.node("node1")
    node.run("sh", "-c", "mkdir /srv/small; mount -t tmpfs -o size=1m tmpfs /srv/small")
    with_old_file(node, "/srv/small/full")
    (tmp_path / "file").write_bytes(bytes(5 * 1024**2))
    with pytest.raises(CommandFailed, match="No space left"):
        node.put(tmp_path / "file", "/srv/small/full")
    assert has_only_old_file(node, "/srv/small/full")


def test_labctls_own_files_get_their_owners_and_survive_a_power_loss(driver, lab):
    directory = File("/srv/own", b"", 0o750, 7, 8, directory=True)
    lab.node("node1").run("mkdir", directory.path)
    driver.engine.node("node1").put([directory, File("/srv/own/a/file", b"new", 0o640, 9, 10)])
    reboot(lab, "node1")
    shown = lab.node("node1").run("stat", "--format=%a %u %g", directory.path, "/srv/own/a/file").stdout
    assert shown.splitlines() == ["750 7 8", "640 9 10"]
    assert lab.node("node1").read_bytes("/srv/own/a/file") == b"new"


def test_copies_over_ssh(driver, lab, new, tmp_path):
    """That is how virtual machines are reached. A container has an sshd, too."""
    transport = transport_of(lab)

    def over_ssh(name, argv):
        return HostPipe(transport.command(transport.lab.with_mode("vm").node(name), argv))

    def copy(source, target, seconds=TIMEOUT):
        FileCopy(over_ssh, CopyEndpoint(*source), CopyEndpoint(*target), Deadline.fixed(seconds)).run()

    new.write_bytes(content := os.urandom(3_000_000))
    copy((None, str(new)), ("node1", "/root/it's $a"))
    copy(("node1", "/root/it's $a"), ("node2", "/root"))
    copy(("node2", "/root/it's $a"), (None, str(tmp_path / "back")))
    assert (tmp_path / "back").read_bytes() == content
    with pytest.raises(CommandFailed, match="node2: /no/where"):
        copy((None, str(new)), ("node2", "/no/where"))
    node = lab.node("node2")
    with_old_file(node, "/srv/ssh")
    (tmp_path / "back").write_text("new")
    with lab.fault("stall-disk", "node2"), pytest.raises(TimedOut):
        copy((None, str(tmp_path / "back")), ("node2", "/srv/ssh/file"), seconds=2)
    wait_until("the target to end", lambda: not node.run(*IS_RECEIVING, check=False).ok, timeout=TIMEOUT)
    assert has_only_old_file(node, "/srv/ssh")


def test_a_mount_point_is_overwritten(lab, new):
    node = lab.node("node1")
    node.run("sh", "-c", "touch /srv/mounted /srv/point; mount --bind /srv/mounted /srv/point")
    node.put(new, "/srv/point")
    assert node.read_bytes("/srv/mounted") == b"new"


def test_a_compressed_archive_is_unpacked_from_the_standard_input(driver, lab, new):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz") as archive:
        archive.add(new, "unpacked/new")
    run(cp_line(driver, "-", "node1:/srv"), stdin=buffer.getvalue(), timeout=TIMEOUT, cwd=ROOT)
    assert lab.node("node1").read_bytes("/srv/unpacked/new") == b"new"
