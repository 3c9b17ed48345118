"""A lab keeps its work and its exercise over `down --keep`, a crash of the host and a suspend."""

import json
import time

import pytest

from labctl import Lab
from labctl.base.errors import FAILED, OK
from labctl.bubble import freeze
from labctl.bubble import start as bubble
from labctl.guest.scripts import volatile_state
from tests.rig.driver import Driver, refused
from tests.rig.errors import raises_code
from tests.rig.small_course import BLOCK, EXERCISE, IS_BLOCKED, UNBLOCK, write_course

pytestmark = pytest.mark.minutes(8)
ADD_ADDRESS, HAS_ADDRESS = "ip address add 127.0.9.9/32 dev lo", "ip address show lo | grep 127.0.9.9"
SUSPEND_SECONDS = 130  # longer than every default timeout of Corosync, Pacemaker and the iSCSI initiator


@pytest.fixture(scope="module")
def host_directory(tmp_path_factory):
    return tmp_path_factory.mktemp("shared")


@pytest.fixture(scope="module")
def lab(image, host_directory, tmp_path_factory):
    file = tmp_path_factory.mktemp("file") / "lab.yaml"
    node1 = {"volumes": [f"{host_directory}:/tmp/shared"]}
    file.write_text(json.dumps({"services": {"node1": node1, "node2": {}}}))
    driver = Driver("t-morning")
    try:
        driver.up("--file", str(file))
        yield driver
    finally:
        driver.down()


def shell(lab, script, node="node1"):
    return lab.on(node, "sh", "-c", script, check=False)


def crash(lab):
    lab.disconnect()
    bubble.stop(lab.paths)


def start(lab, directory, **keys):
    lab.disconnect()
    lab("exercise", EXERCISE, "--reset", "--course", str(write_course(directory, start="fresh", **keys)))


def grade(lab):
    """passed, failed, or the reason why there is no grade."""
    result = lab("check", "--json", check=False)
    document = json.loads(result.stdout)
    assert result.rc == (OK if document["done"] else FAILED)
    return document.get("not_judged", {}).get("code") or ("passed" if document["done"] else "failed")


def test_a_suspend_fences_no_node(lab):
    """A frozen lab stands for the worst case: a virtual host whose monotonic clock jumps when it wakes."""
    lab.on("node1", "mkfs.xfs", "-qf", "/dev/sdb")
    disk = "pcs resource create disk Filesystem device=/dev/sdb directory=/mnt fstype=xfs"
    lab.on("node1", "sh", "-c", f"{disk} op monitor interval=1s timeout=20s --wait=120")
    started = [lab.started(node) for node in ("node1", "node2")]
    with freeze.Freezer(lab.paths, longest=2 * SUSPEND_SECONDS) as freezer:
        freezer.freeze()
        time.sleep(SUSPEND_SECONDS)
        assert freezer.thaw()
    time.sleep(20)  # a fencing would have begun by now
    view = lab.await_online("node1", "node2")
    assert (view.fencings, [lab.started(node) for node in ("node1", "node2")]) == ((), started)
    Lab(lab.name).wait_for_resource("disk")


def test_a_node_gets_its_volatile_state_back_only_after_an_orderly_power_off(lab, host_directory):
    change = """
        mkdir '/srv/a b' && mount -t tmpfs -o size=1m scratch '/srv/a b'
        echo kept | tee '/srv/a b/x' /tmp/x /tmp/shared/x "/tmp/$(printf '\\377')"
        systemd-run --unit=worker sleep infinity && systemctl disable pcsd
    """
    look = "cat '/srv/a b/x' /tmp/x; findmnt -no SIZE '/srv/a b'; systemctl is-active worker pcsd"
    lab.on("node1", "sh", "-ec", change)
    lab.power_off()
    (host_directory / "x").write_text("newer")
    host_directory.chmod(0o751)
    lab("up")
    assert shell(lab, look).stdout.split() == ["kept", "kept", "1M", "active", "active"]
    assert ((host_directory / "x").read_text(), host_directory.stat().st_mode & 0o777) == ("newer", 0o751)

    crash(lab)
    lab("up")
    assert shell(lab, "cat '/srv/a b/x'; systemctl is-active worker").stdout.split() == ["inactive"]


def test_an_interrupted_power_off_does_not_bring_an_old_state_back(lab, tmp_path):
    lab.log = tmp_path
    assert shell(lab, BLOCK).ok
    begun = lab.begin("down", "--keep")
    begun.await_words("flushing")
    begun.kill()
    assert shell(lab, f"test -e {volatile_state.LINK} && {UNBLOCK}").ok
    crash(lab)
    lab("up")
    assert not shell(lab, IS_BLOCKED).ok


def test_every_command_names_the_way_back_and_the_exercise_continues(lab, tmp_path):
    start(lab, tmp_path)
    assert shell(lab, "systemctl disable --now pacemaker corosync", "node2").ok
    lab.power_off()
    way_back = f"labctl up --lab {lab.name}"
    for words in (["status"], ["exercise"]):
        assert way_back in lab(*words).stdout
    for words in (["check"], ["exercise", EXERCISE]):
        refused(lab(*words, check=False), FAILED, error="lab.not_running", fix=way_back)
    for _ in range(2):
        lab("up")
        assert not shell(lab, "systemctl is-active corosync", "node2").ok
    assert grade(lab) == "failed"


def test_a_volatile_step_is_repeated_until_a_grade_has_seen_its_repair(lab, tmp_path):
    start(lab, tmp_path, fault=ADD_ADDRESS, has_fault=HAS_ADDRESS, volatile=True, breaks="open")
    for power_loss in (crash, Driver.power_off):  # an orderly power-off does not save addresses either
        power_loss(lab)
        lab("up")
        assert grade(lab) == "failed"
    assert shell(lab, ADD_ADDRESS.replace(" add ", " delete ")).ok
    for power_loss in (Driver.power_off, crash):
        power_loss(lab)
        lab("up")
    assert grade(lab) == "passed"


def test_an_undeclared_volatile_step_gives_no_pass_after_a_crash(lab, tmp_path):
    start(lab, tmp_path)
    crash(lab)
    lab("up")
    assert grade(lab) == "exercise.preparation_lost"
    with raises_code("exercise.preparation_lost"):
        Lab(lab.name).course().marks()
    start(lab, tmp_path)
    assert grade(lab) == "failed"


def test_a_lasting_preparation_is_lost_only_with_the_nodes(lab, tmp_path):
    start(lab, tmp_path, fault="touch /root/fault", has_fault="test -e /root/fault")
    assert shell(lab, "rm /root/fault").ok
    crash(lab)
    lab("up")
    lab.snapshot("create", "solved")
    lab.snapshot("restore", "fresh")
    assert grade(lab) == "exercise.preparation_lost"
    lab.snapshot("restore", "solved")
    assert grade(lab) == "passed"
