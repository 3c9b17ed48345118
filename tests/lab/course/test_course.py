"""The course as a learner and a teacher use it. tests/lab/exercises tests the exercises."""

from __future__ import annotations

import json
import re
import shlex
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from labctl import Lab
from labctl.base.errors import FAILED, HOST_LACKS, INTERRUPTED, USAGE
from labctl.base.run import run
from tests.rig.course import COURSE, LONG, graded, wrong
from tests.rig.driver import Driver, labctl, refused

pytestmark = pytest.mark.minutes(8)

NAME = "t-course"


@pytest.fixture(scope="module")
def lab(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    """A lab of four nodes as `up` makes it, with the cluster that the course does not start from."""
    made = Driver(NAME)
    made.log = tmp_path_factory.mktemp(NAME)
    made.up()
    yield made
    made.down()


# -- in labs of their own, before the shared lab starts --------------------------------------------


@pytest.mark.timeout(600)
def test_a_learner_who_fills_the_disk_comes_back_to_the_start(image: str, tmp_path: Path) -> None:
    """The lab lies on a small file system. Only --no-save may discard the work to make room."""
    lab = Driver(f"{NAME}-full")
    lab.log = tmp_path
    lab.paths.root.mkdir(mode=0o700, parents=True)
    run(["mount", "-t", "tmpfs", "-o", "mode=700,size=400m", "small", lab.paths.root], timeout=10)
    try:
        lab.up("--until", "nodes")
        lab("exercise", "day1/snapshot")
        with_room = lab("check", "--quick", check=False)
        lab.on("node1", "dd", "if=/dev/zero", "of=/root/filler", "bs=1M", check=False)
        refused(
            lab.snapshot("restore", "fresh-nodes", check=False), HOST_LACKS, "/root/filler", fix="--no-save"
        )
        # A command in a node needs no room, so the grade stays the same, and `status` names the full disk.
        graded = lab("check", "--quick", check=False)
        assert (graded.rc, graded.stdout) == (FAILED, with_room.stdout)
        assert "No space left on the disk" in lab("status", check=False).stderr
        restart = ("exercise", "day1/snapshot", "--reset")
        refused(lab(*restart, check=False), HOST_LACKS, "/root/filler", fix="--no-save")
        lab(*restart, "--no-save")
        assert lab.on("node1", "ls", "/root").stdout.split() == ["notes.txt"]
        # And where the start has no snapshot any more, so that the lab is recreated.
        lab.snapshot("delete", "fresh-nodes")
        lab.on("node1", "dd", "if=/dev/zero", "of=/root/filler", "bs=1M", check=False)
        refused(lab(*restart, check=False), HOST_LACKS, "/root/filler", fix="--no-save")
        lab(*restart, "--no-save")
        assert lab.on("node1", "ls", "/root").stdout.split() == ["notes.txt"]
    finally:
        lab("down", "--keep", check=False)
        run(["umount", lab.paths.root], timeout=30, check=False)
        lab.down()


@pytest.mark.timeout(900)
def test_the_advice_for_a_lab_without_disks_works(image: str) -> None:
    """The advised lab gets a name of the tests; everything else runs as it is printed."""
    first, second = Driver(f"{NAME}-none"), Driver(f"{NAME}-disks")
    try:
        first.up("--storage", "none", "--until", "nodes", "--nodes", "2")
        result = first("exercise", "day2/iscsi-target", check=False)
        refused(result, USAGE, fix="labctl up")
        first.down()
        advice = re.sub(r"--lab \S+", f"--lab {second.name}", result.stderr.partition("fix:")[2])
        for command in advice.split("&&"):
            labctl(*shlex.split(command)[1:])
        second("solve")
        assert not wrong(graded(second, "--quick"))
    finally:
        first.down()
        second.down()


# -- as a learner uses it ---------------------------------------------------------------------------


@pytest.mark.timeout(600)
def test_one_exercise_after_another_without_finishing(lab: Driver) -> None:
    """What the one before has left is gone, whatever it was."""
    lab("exercise", "day1/firewall", "--reset")
    lab("solve")
    lab("exercise", "day1/names")
    assert lab.on("node1", "systemctl", "is-active", "firewalld", check=False).stdout.strip() == "inactive"
    assert set(wrong(graded(lab))) == {"hostname", "table"}
    again = lab("exercise", "day1/names").stdout
    assert "--reset" in again, "it continues where it was, and says how to start over"


@pytest.mark.timeout(600)
def test_watching_goes_on_until_all_is_right(lab: Driver) -> None:
    lab("exercise", "day1/names", "--reset")
    begun = lab.begin("check", "--watch")
    begun.await_words("failed")
    begun.signal(signal.SIGINT)
    assert begun.end() == INTERRUPTED, begun.said
    assert "Traceback" not in begun.said
    begun = lab.begin("check", "--watch")
    begun.await_words("failed")
    lab("solve")
    assert begun.end() == 0, begun.said
    assert "is done" in begun.said


@pytest.mark.timeout(900)
def test_a_lab_in_ruins_is_graded_in_words_and_brought_back(lab: Driver) -> None:
    """A node that is off, one without names and a way in, one without a network, one without ssh."""
    lab("exercise", "day1/ssh", "--reset")
    lab.on("node1", "systemctl", "poweroff", check=False)
    lab.on("node2", "sh", "-c", "rm -rf /etc/ssh /root /etc/hosts; systemctl stop ssh sshd", check=False)
    lab.on("node3", "ip", "link", "set", "eth1", "down")
    lab.on("node4", "sh", "-c", "rm -f /usr/bin/ssh", check=False)
    document = graded(lab)
    assert document["failed"]
    assert "not_judged" not in document
    lab.on("node3", "sh", "-c", "chmod 0 /usr/bin/python3*")
    assert graded(lab)["not_judged"]["code"] == "probe.crashed"
    lab("exercise", "day1/ssh", "--reset")
    assert set(wrong(graded(lab))) == {"key"}


@pytest.mark.timeout(600)
def test_a_lab_that_does_not_run_is_said_so_and_comes_back(lab: Driver) -> None:
    lab("exercise", "day1/names", "--reset")
    lab("down", "--keep", "--wait", "60")
    refused(lab("check", check=False), FAILED, error="lab.not_running", fix="labctl up")
    lab("exercise", "day1/names", "--reset")
    assert set(wrong(graded(lab))) == {"hostname", "table"}


@pytest.mark.timeout(600)
def test_a_start_whose_snapshot_is_damaged_is_made_anew(lab: Driver) -> None:
    (lab.paths.snapshots / "fresh-nodes" / "meta.json").write_text("{")
    lab("exercise", "day1/names", "--reset")
    assert set(wrong(graded(lab))) == {"hostname", "table"}
    assert json.loads((lab.paths.snapshots / "fresh-nodes" / "meta.json").read_text())["until"] == "nodes"


def test_a_slides_command_names_its_replacement(lab: Driver) -> None:
    replacements = {
        "firewall-cmd --reload": "firewall-offline-cmd",
        "nmcli con up eth1": "ip -brief address",
        "corosync-cfgtools -s": "corosync-cfgtool -s",
    }
    if Lab(lab.name).description().family == "debian":
        replacements |= {
            "dnf install httpd": "apt-get install",
            "echo centos | passwd --stdin nobody": "chpasswd",
            "cat /etc/chrony.conf": "/etc/chrony/chrony.conf",
            "systemctl status httpd": "apache2.service",
        }
    shown = lab.engine.node("node1").run(
        ["bash", "-li"], stdin="\n".join([*replacements, "exit 0\n"]), timeout=LONG
    )
    assert [replacement for replacement in replacements.values() if replacement not in shown.stderr] == [], (
        shown.stderr
    )


# -- the teacher's side -----------------------------------------------------------------------------


@pytest.mark.timeout(900)
def test_results_for_a_teacher(lab: Driver, tmp_path: Path) -> None:
    lab("exercise", "day1/ssh", "--reset")
    lab("solve")
    assert graded(lab, "--junit", str(tmp_path / "one.xml"))["done"]
    assert "<testcase" in (tmp_path / "one.xml").read_text()
    everything = lab("check", "--all", "--json", check=False)
    statuses = {check["id"]: check["status"] for check in json.loads(everything.stdout)["checks"]}
    assert statuses["day1/ssh"] == "passed"
    # The earlier tests of this file leave failed exercises in the record.
    assert everything.rc == (FAILED if "failed" in statuses.values() else 0)
    lab("progress", "export", str(tmp_path / "kim.json"), "--student", "kim")
    [student] = json.loads(labctl("progress", "report", str(tmp_path), "--json").stdout)["students"]
    assert (student["student"], student["exercises"]["day1/ssh"]["state"]) == ("kim", "done")
    lab("exercise", "day1", "--reset")
    told = json.loads(lab("progress", "show", "--json").stdout)
    day1 = {told["exercises"][exercise.id]["state"] for exercise in COURSE.of_day("day1")}
    assert day1 == {"todo", "open"}
