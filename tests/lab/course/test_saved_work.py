"""Unfinished work survives the commands that replace it, their failures, and a full disk."""

import json
import signal

import pytest

from labctl.api.exam.session import read_exam
from labctl.base.errors import BUSY, FAILED, HOST_LACKS, INTERRUPTED, USAGE, HostLacks
from labctl.base.run import run
from labctl.classroom import tasks
from labctl.classroom.local import student_lab
from labctl.classroom.record import LabSettings
from labctl.course.records import student
from tests.rig.driver import LABCTL, ROOT, Driver, refused
from tests.rig.errors import raises_code
from tests.rig.exam import small_exam, write_exam
from tests.rig.small_course import BLOCK, EXERCISE, IS_BLOCKED, UNBLOCK, write_course
from tests.rig.terminal import CTRL_C, on_terminal
from tests.rig.web import serving

pytestmark = pytest.mark.minutes(9)
NAME = "t-saved"
OTHER, SLOW, BROKEN = "extra/other", "extra/slow", "extra/broken"
MORE = [f"extra/more{number}" for number in range(7)]
WORK = "echo $0 | tee /root/work /tmp/work; systemd-run --unit=mine sleep infinity"
LOOK = "cat /root/work /tmp/work; systemctl is-active mine"


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    """Its directory is a small file system."""
    lab = Driver(NAME)
    lab.log = course = tmp_path_factory.mktemp(NAME)
    write_course(course, unless=IS_BLOCKED, volatile=True, breaks="open")
    on_disk = {"has_fault": "test -e /root/fault", "repair": "rm /root/fault"}
    for name in (OTHER, *MORE):
        write_course(course, exercise=name, fault="touch /root/fault", **on_disk)
    write_course(course, exercise=SLOW, fault="touch /root/fault; sleep 100", **on_disk)
    write_course(course, exercise=BROKEN, fault="false", **on_disk)
    lab.paths.root.mkdir(mode=0o700, parents=True)
    run(["mount", "-t", "tmpfs", "-o", "mode=700,size=400m", "small", lab.paths.root], timeout=10)
    lab.env = {"LABCTL_COURSE": str(course), "LABCTL_STUDENT": NAME, "LABCTL_LAB": NAME}
    try:
        lab.up("--nodes", "2", "--storage", "none", "--until", "nodes")
        yield lab
    finally:
        lab("down", "--keep", check=False)
        run(["umount", lab.paths.root], timeout=30, check=False)
        lab.down()
        student.delete(NAME)


def labctl(lab, *words, check=True):
    lab.disconnect()
    return run([*LABCTL, *words], timeout=lab.timeout, check=check, env=lab.env, cwd=ROOT)


def terminal(lab, *words):
    lab.disconnect()
    return on_terminal([*LABCTL, *words], env=lab.env, cwd=ROOT)


def document(lab, *words):
    return json.loads(labctl(lab, *words, "--json", check=False).stdout)


@pytest.fixture
def work(lab, request):
    """EXERCISE is open and repaired, but not checked. The result tells whether that work is in the lab."""
    labctl(lab, "exercise", EXERCISE, "--reset", "--no-save")
    lab.on("node1", "sh", "-c", f"{UNBLOCK}; {WORK}", request.node.name)

    def is_there():
        lab.disconnect()
        found = lab.on("node1", "sh", "-c", f"{LOOK}; {IS_BLOCKED}", check=False).stdout.split()
        is_open = document(lab, "exercise", "list")["active"] == EXERCISE
        return is_open and found == [request.node.name, request.node.name, "active"]

    return is_there


def test_a_terminal_offers_to_continue_and_a_script_starts_again(lab, work):
    labctl(lab, "hint")
    saved = document(lab, "exercise", OTHER)["saved"]
    assert not work()
    with terminal(lab, "exercise", EXERCISE) as asking:
        asking.answer("\n")
        assert asking.end() == 0, asking.output
    assert work()
    assert student.load(NAME).attempts[-1].help.hints == 1
    assert document(lab, "finish")["saved"] != saved
    assert "continued" not in document(lab, "exercise", EXERCISE)
    assert not work()
    lab.on("node1", "touch", "/root/other-work")
    restored = labctl(lab, "snapshot", "restore", saved)
    assert "labctl snapshot restore unfinished-" in restored.stderr
    assert work()


@pytest.mark.parametrize(
    ("command", "is_saved"),
    [
        ("true", False),
        ("cat /etc/hosts", False),
        ("rm /etc/issue", True),
        ("touch /tmp/a", True),
        (UNBLOCK, True),
    ],
)
def test_only_an_attempt_with_a_change_is_saved(lab, command, is_saved):
    labctl(lab, "exercise", EXERCISE, "--reset", "--no-save")
    lab.on("node1", "sh", "-c", command)
    if not is_saved:
        labctl(lab, "check", check=False)
    assert ("saved" in document(lab, "exercise", OTHER)) is is_saved


def test_the_page_offers_to_continue(lab, work, tab):
    labctl(lab, "exercise", OTHER)
    lab.on("node1", "touch", "/root/other-work")
    with serving(lab.name, env=lab.env) as client:
        tab.open(client.url)
        tab.go("course")
        tab.page.locator(f'[data-exercise="{EXERCISE}"]:enabled').dispatch_event("click")
        tab.see(do="alternative")
        tab.agree(EXERCISE, "--continue")
        tab.finished("course.start")
        tab.see(toast="saved")
    assert work()


def test_a_failed_preparation_returns_to_the_work(lab, work):
    before = lab.snapshots()
    refused(labctl(lab, "exercise", BROKEN, check=False), FAILED, EXERCISE, error="exercise.step_failed")
    assert work()
    assert lab.snapshots() == before


def test_ctrl_c_during_the_preparation_returns_to_the_work(lab, work):
    with terminal(lab, "exercise", SLOW, "--reset") as starting:
        starting.await_words(f"preparing {SLOW}")
        refused(labctl(lab, "exercise", OTHER, check=False), BUSY, error="lab.busy")
        starting.type(CTRL_C)
        assert starting.end() == INTERRUPTED
    assert "labctl up" in starting.output
    labctl(lab, "up")
    assert work()


def test_after_a_kill_the_new_nodes_earn_no_pass_and_the_work_returns(lab, work):
    starting = lab.begin("exercise", SLOW, "--reset", env=lab.env)
    starting.await_words(f"preparing {SLOW}")
    starting.signal(signal.SIGKILL)
    starting.end()
    refused(labctl(lab, "check", check=False), FAILED, error="lab.not_running")
    labctl(lab, "up")
    assert work()


def test_down_names_the_exercise_and_asks(lab, work):
    with terminal(lab, "down") as asking:
        asking.answer("\n")
        assert asking.end() == FAILED
    assert EXERCISE in asking.output
    assert work()


def test_seven_unfinished_exercises_can_all_be_continued(lab):
    for name in MORE:
        labctl(lab, "exercise", name)
        lab.on("node1", "sh", "-c", "echo $0 >/root/work", name)
    refused(labctl(lab, "exercise", "list", "--reset", "--no-save", check=False), USAGE, error="usage")
    labctl(lab, "finish")
    saves = {}
    for name in MORE:
        saves[name] = document(lab, "exercise", name, "--continue", "--no-save")["continued"]
        assert lab.on("node1", "cat", "/root/work").stdout.split() == [name]

    lab.on("node1", "rm", "/root/fault")
    labctl(lab, "check")
    labctl(lab, "finish")
    assert [name for name in MORE if saves[name] in lab.snapshots()] == MORE[:-1]


def test_a_full_disk_has_a_way_out(lab, work, tmp_path):
    def fill():
        lab.disconnect()
        lab.on("node1", "dd", "if=/dev/zero", "of=/root/filler", "bs=1M", check=False)
        run(["dd", "if=/dev/zero", f"of={lab.paths.logs}/rest", "bs=4k"], timeout=60, check=False)

    # Only the largest snapshots are listed.
    lab.on("node1", "dd", "if=/dev/zero", "of=/var/tmp/data", "bs=1M", "count=20")
    labctl(lab, "snapshot", "create", "mine")
    fill()
    status = labctl(lab, "status", check=False)
    assert "/root/filler" in status.stderr
    for words in (["exec", "node1", "--", "true"], ["snapshot", "restore", "mine"]):
        refused(labctl(lab, *words, check=False), HOST_LACKS, "/root/filler", "snapshot delete mine")
    exam = write_exam(tmp_path, small_exam(nodes=["node1", "node2"]))
    snapshots = sorted(lab.paths.snapshots.iterdir())
    for words in (["exercise", OTHER, "--reset"], ["finish"], ["exam", "start", exam]):
        answer = labctl(lab, *words, check=False)
        refused(answer, HOST_LACKS, "/root/filler", "snapshot delete mine", error="exercise.cannot_save")
    assert sorted(lab.paths.snapshots.iterdir()) == snapshots
    of_class = tasks.ClassLabSpec(settings=LabSettings(), courses=(lab.log,), language="en")
    # A class grades the exercise first, and a pass would leave nothing unfinished.
    labctl(lab, "ssh", "node1", "--", BLOCK)
    for task in (tasks.Reset(), tasks.StartExamTask(exam=read_exam(exam), seed=1)):
        with raises_code("exercise.cannot_save", HostLacks):
            task.run(student_lab(NAME, of_class), of_class)
    labctl(lab, "ssh", "node1", "--", f"{UNBLOCK}; rm /root/filler")
    assert work()

    fill()
    labctl(lab, "snapshot", "restore", "mine", "--no-save")
    assert lab.on("node1", "ls", "/root").stdout.split() == ["work"]
    fill()
    labctl(lab, "snapshot", "delete", "mine")
    fill()
    assert "saved" not in document(lab, "exercise", OTHER, "--no-save")
    assert lab.on("node1", "ls", "/root").stdout.split() == ["fault"]
