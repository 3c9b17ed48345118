"""An upgrade from each release that has changed its labs, while a container lab of it is running."""

from __future__ import annotations

import json
import os
import signal
import socket
from dataclasses import dataclass
from pathlib import Path

import pytest

from ci.testing.checkouts import ROOT, Checkout
from labctl.base import files
from labctl.base.errors import FAILED
from labctl.base.paths import image_store
from labctl.base.wait import wait_until
from labctl.bubble import daemon
from labctl.classroom import process as gateway
from labctl.classroom.record import Store
from labctl.host import processes
from labctl.image.store import ImageStore
from tests.rig import host_snapshot
from tests.rig.classroom import PageClient, free_port
from tests.rig.driver import FQDN, TIMEOUT, Driver, labctl
from tests.rig.errors import error_codes
from tests.rig.releases import RELEASES, Release
from tests.rig.upgrade import CLASS, FAMILY, answer, installed, upgrade_in_place

# The minutes include the first build of each release's image.
pytestmark = [pytest.mark.minutes(90), pytest.mark.needs("upgrade")]

NODES, EXERCISE = ("node1", "node2"), "own/file"
TEXT = {"en": "Create /root/done.", "ko": "/root/done을 만드세요."}
# In the format of the first release.
EXERCISE_FILE = {
    "id": EXERCISE,
    "title": TEXT,
    "aim": TEXT,
    "tasks": [TEXT],
    "hints": [TEXT],
    "nodes": ["node1"],
    "start": "fresh",
    "solution": [{"on": "node1", "run": "touch /root/done", "why": TEXT}],
    "checks": [
        {
            "id": "file",
            "type": "command",
            "run": "test -e /root/done",
            "point": TEXT,
            "look": "labctl exec node1 -- ls /root",
        }
    ],
    "at_start": ["file"],
    "near_miss": [{"why": TEXT, "steps": [{"on": "node1", "run": "true"}], "fails": "file", "says": "done"}],
    "slide": "none",
    "links": ["https://example.com/"],
}
# The nodes do not talk to each other there, so the cluster stays healthy however long the fault lasts.
FAULT = ("cut", "--between", "node1/node2", "--network", "storage")
WRITE = "echo $0 | tee /root/mark | dd of=/dev/sdb bs=4096 iflag=fullblock conv=sync,fsync oflag=direct"
# The task "cluster" of the exam's paper 23.
PCSD = "echo hacluster:maple47 | chpasswd; systemctl enable --now pcsd"
CLUSTER = """
pcs host auth -u hacluster -p maple47 node{1,2,3}.example.com
pcs cluster setup lyra node{1,2,3}.example.com --enable
"""
DISTINCT = [release for release in RELEASES if release.changes_labs]
# No patch release has changed the exams.
WITH_EXAMS = [release for release in RELEASES if release.has_exams and release.version.endswith(".0")]


@dataclass
class Left:
    """What a release has left. directory: the user's files.  links, gateway: of its class, if any."""

    directory: Path
    lab: Driver
    links: dict | None
    gateway: int | None
    record: dict
    faults: list[str]
    release: Release


@pytest.mark.timeout(3600)  # the first run builds the release's image
@pytest.mark.parametrize("release", DISTINCT, ids=lambda release: release.commit)
def test_everything_of_a_release_keeps_working(release, tmp_path, monkeypatch):
    with installed(release, tmp_path, monkeypatch) as old:
        left = use(old, release, tmp_path)
        upgrade_in_place(old)
        for step in STEPS:
            step(left)


@pytest.mark.timeout(3600)
@pytest.mark.parametrize("release", WITH_EXAMS, ids=lambda release: release.commit)
def test_an_open_exam_of_a_release_is_graded_by_its_paper(release, tmp_path, monkeypatch):
    with installed(release, tmp_path, monkeypatch) as old:
        lab = ("--lab", Driver("t-upgrade").name)
        old.labctl("up", *lab, "--family", FAMILY, "--storage", "userspace", "--until", "nodes")
        opened = json.loads(old.labctl("exam", "start", "--seed", "23", *lab, "--json").stdout)
        for node in opened["nodes"]:
            old.labctl("exec", node, *lab, "--", "bash", "-ec", PCSD)
        old.labctl("exec", "node1", *lab, "--", "bash", "-ec", CLUSTER)
        upgrade_in_place(old)
        if not release.copies_daemon_code:
            labctl("down", "--keep", *lab)
            labctl("up", *lab, "--until", "nodes")
        status = answer("exam", "status", *lab)
        assert (status["sitting"], status["tasks"]) == (opened["sitting"], opened["tasks"])
        submitted = labctl("exam", "submit", *lab, "--json", timeout=3 * TIMEOUT, check=False)
        assert submitted.rc == FAILED, submitted.describe()
        result = json.loads(submitted.stdout)
        assert {task["id"]: task["points"] for task in result["tasks"] if task["points"]} == {"cluster": 40}
        assert result["sitting"]["started"] == opened["sitting"]["started"]
        assert answer("progress", "show", *lab)["exams"] == [result["sitting"]]


def use(old: Checkout, release, directory):
    """Work with the release as a student would, and leave the lab running."""
    (directory / "own/file.yaml").write_text(json.dumps(EXERCISE_FILE))
    name, links = "t-upgrade", None
    if release.has_classes:
        (directory / "roster.csv").write_text("name,student id\nKim,2701.0\n")
        settings = {"roster": "roster.csv", "courses": ["own"], "gateway": {"port": free_port()}}
        settings["lab"] = {"nodes": len(NODES), "family": FAMILY}
        (directory / "class.yaml").write_text(json.dumps(settings))
        up = json.loads(
            old.labctl("class", "up", str(directory / "class.yaml"), "--class", CLASS, "--json").stdout
        )
        name, links = up["students"][0]["lab"], up["links"]
        old.labctl("class", "exercise", EXERCISE, "--class", CLASS)
    else:
        options = ("--nodes", str(len(NODES)), "--family", FAMILY, "--storage", "userspace")
        old.labctl("up", "--lab", name, *options)
        old.labctl("exercise", EXERCISE, "--lab", name)

    def shell(script, *arguments):
        old.labctl("exec", "node1", "--lab", name, "--", "sh", "-ec", script, *arguments)

    with pytest.MonkeyPatch.context() as patch:
        if links:  # otherwise the hint would be the teacher's
            patch.setenv("LABCTL_STUDENT", name)
        old.labctl("hint", "--lab", name)
    shell("touch /root/done; pcs resource create app ocf:pacemaker:Dummy; crm_resource --wait")
    old.labctl("check", "--lab", name)
    (directory / "exports").mkdir()
    export = directory / "exports/kim.json"
    old.labctl("progress", "export", str(export), "--lab", name)
    shell(WRITE, "saved")
    old.labctl("snapshot", "create", "saved", "--lab", name)
    shell(WRITE, "later")
    faults = []
    if release.has_faults:
        injected = old.labctl("fault", "inject", *FAULT, "--lab", name, "--json")
        faults = [json.loads(injected.stdout)["fault"]["id"]]
    record = json.loads(export.read_text())["exercises"][EXERCISE]
    assert (record["state"], record["hints"]) == ("done", 1)
    pid = gateway.find(Store(CLASS)).pid if links else None
    return Left(directory, Driver(name), links, pid, record, faults, release)


def marks(lab):
    """What WRITE has left in node1's file system, and on the shared disk as node2 reads it."""
    disk = lab.on("node2", "dd", "if=/dev/sdb", "bs=4096", "count=1", "iflag=direct").stdout
    return lab("exec", "node1", "--", "cat", "/root/mark").stdout.strip(), disk.strip("\0\n")


def assert_healthy(lab):
    checks = lab.json("validate", check=False)["checks"]
    assert [check for check in checks if check["status"] == "failed"] == []
    passed = {check["id"] for check in checks if check["status"] == "passed"}
    assert {"bmc.answers", "network.reachable", "pcs.reach", "resources.running", "storage.data"} <= passed


def the_lab_is_found(left):
    [listed] = answer("ls")["labs"]
    assert (listed["lab"], listed["state"], listed["version"]) == (left.lab.name, "up", left.release.version)
    status = left.lab.json("status", check=False)
    assert status["cluster"]["online"] == [node + FQDN for node in NODES]
    assert [fault["id"] for fault in status["faults"]] == left.faults
    [app] = [resource for resource in status["cluster"]["resources"] if resource["id"] == "app"]
    assert len(app["nodes"]) == 1
    assert marks(left.lab) == ("later", "later")


def why_finds_a_cause(left):
    left.lab.on("node1", "pcs", "resource", "disable", "app", "--wait")
    saved = left.directory / "cib.xml"
    saved.write_text(left.lab.on("node1", "cibadmin", "--query").stdout)
    for explanation in (left.lab.json("why", "app"), answer("why", "app", "--cib", str(saved))):
        assert explanation["runs"] == []
        assert [cause["code"] for cause in explanation["causes"]] == ["disabled"]
    left.lab.on("node1", "pcs", "resource", "enable", "app", "--wait")


def saved_cibs_need_no_new_image(left):
    images = ImageStore(image_store()).records("images")
    example = ROOT / "examples/twin/cib.xml"
    assert answer("import", str(example), "--output", str(left.directory / "twin"))["resources"]
    newer = left.directory / "newer.xml"  # the scheduler rejects it, so the schemas are consulted
    newer.write_text(
        (left.directory / "cib.xml").read_text().replace('with="pacemaker-3.', 'with="pacemaker-9.')
    )
    assert [cause["code"] for cause in answer("why", "app", "--cib", str(newer))["causes"]] == ["disabled"]
    assert ImageStore(image_store()).records("images") == images


def the_old_gateway_serves_until_a_record_is_written(left):
    if not left.links:
        return
    assert f"class up --class {CLASS}" in labctl("class", "status", "--class", CLASS).stderr
    if left.release.copies_server_code:
        assert_pages_open(left)


def the_course_record_is_kept(left):
    assert (
        answer("progress", "show", "--lab", left.lab.name)["exercises"][EXERCISE].items()
        >= left.record.items()
    )
    report = answer("progress", "report", str(left.directory / "exports"))
    assert [student["exercises"][EXERCISE]["state"] for student in report["students"]] == ["done"]
    assert answer("exercise", "list", "--lab", left.lab.name)["active"] == EXERCISE


def the_daemon_is_replaced_or_a_restart_is_asked_for(left):
    def request():
        return left.lab("power", "on", "node2", check=False)

    started = [left.lab.started(node) for node in NODES]
    if left.release.copies_daemon_code:
        assert request().ok
        assert [fault["id"] for fault in left.lab.json("status", check=False)["faults"]] == left.faults
        assert [left.lab.started(node) for node in NODES] == started
    else:
        for refused in (request(), left.lab("up", check=False)):
            assert (refused.rc, error_codes(refused.stderr)) == (FAILED, ["lab.restart_required"])
        assert [left.lab.started(node) for node in NODES] == started
        left.lab.power_off()
        left.lab("up")
    assert files.read_object(left.lab.paths.ready)["code"] == daemon.code_version()
    assert marks(left.lab) == ("later", "later")


def up_heals_the_fault_and_restarts_nothing(left):
    started = [left.lab.started(node) for node in NODES]
    result = left.lab.json("up")
    assert (result["unrepaired"], result["held"]) == ([], [])
    assert [left.lab.started(node) for node in NODES] == started
    assert answer("fault", "list", "--lab", left.lab.name)["active"] == []
    assert left.lab.json("check")["done"]
    assert_healthy(left.lab)


def a_new_port_is_forwarded_without_a_reboot(left):
    started, port = [left.lab.started(node) for node in NODES], free_port()
    override = left.directory / "port.yaml"
    override.write_text(json.dumps({"services": {"node1": {"ports": [f"{port}:22"]}}}))
    assert left.lab.json("up", "--override", str(override))["held"] == []
    with socket.create_connection(("127.0.0.1", port), TIMEOUT) as connection:
        assert connection.recv(4) == b"SSH-"
    assert [left.lab.started(node) for node in NODES] == started
    assert marks(left.lab) == ("later", "later")


def the_class_goes_on(left):
    if not left.links:
        return
    assert answer("class", "links", "--class", CLASS) == left.links
    [student] = answer("class", "status", "--class", CLASS)["students"]
    assert (student["state"], student["exercise"], student["passed"]) == ("running", EXERCISE, True)
    if left.release.copies_server_code:
        assert_pages_open(left)  # although `check` has written the record in the new format
    started = answer("class", "up", str(left.directory / "class.yaml"), "--class", CLASS)
    assert [(student["id"], student["step"]) for student in started["students"]] == [("01", "none")]
    assert urls(started["links"]) == urls(left.links)
    assert gateway.find(Store(CLASS)).pid != left.gateway
    assert "class up" not in labctl("class", "status", "--class", CLASS).stderr
    assert_pages_open(left)


def urls(links):
    return [links["teacher"], *(student["url"] for student in links["students"])]


def assert_pages_open(left):
    teacher, student = (PageClient(url, left.lab.name) for url in urls(left.links))
    assert [row["done"] for row in teacher.get("/api/status")["students"]] == [1]
    assert student.request("GET", "/").status_code == 200
    with student.events() as events:
        events.until("state", lambda state: '"app"' in json.dumps(state))


def the_cluster_fences(left):
    started = left.lab.started("node2")
    left.lab("exec", "node1", "--", "pcs", "stonith", "fence", f"node2{FQDN}")
    left.lab.await_restart("node2", started)
    left.lab.await_online(*NODES)


def a_killed_daemon_is_started_again(left):
    settings = str(left.lab.paths.conf / "bubble.json")
    [pid] = [pid for pid, argv in processes.owned() if daemon.MODULE in argv and settings in argv]
    ready = left.lab.paths.ready.read_text()
    os.kill(pid, signal.SIGKILL)
    wait_until("a new daemon", lambda: left.lab.paths.ready.read_text() != ready, timeout=TIMEOUT)
    answer("fault", "inject", *FAULT, "--lab", left.lab.name)
    assert len(answer("fault", "heal", "--lab", left.lab.name)["healed"]) == 1


def the_lab_restarts(left):
    if not left.release.copies_daemon_code:  # the replacement of its daemon has restarted it
        return
    left.lab.power_off()
    assert not left.lab.runs()
    left.lab("up")
    assert marks(left.lab) == ("later", "later")
    assert_healthy(left.lab)


def the_snapshot_is_restored(left):
    assert {"fresh", "saved"} <= set(left.lab.snapshots())
    left.lab.snapshot("restore", "saved")
    labctl("wait", "resource", "app", "--lab", left.lab.name)
    assert marks(left.lab) == ("saved", "saved")


def down_leaves_only_the_record(left):
    if left.links:
        left.lab.disconnect()
        labctl("class", "down", "--class", CLASS)
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", PageClient(left.links["teacher"], None).port), 10)
        [student] = answer("class", "report", "--class", CLASS)["students"]
        assert (student["done"], student["hints"]) == (1, 1)
    else:
        left.lab.down()
        assert answer("progress", "show", "--lab", left.lab.name)["exercises"][EXERCISE]["state"] == "done"
    assert answer("ls")["labs"] == []
    assert host_snapshot.of_the_lab(left.lab.name) == {"cgroups": [], "files": [], "sockets": []}
    assert host_snapshot.marked(os.environ[host_snapshot.MARK]) == {}


STEPS = (
    the_lab_is_found,
    the_old_gateway_serves_until_a_record_is_written,
    why_finds_a_cause,
    saved_cibs_need_no_new_image,
    the_course_record_is_kept,
    the_daemon_is_replaced_or_a_restart_is_asked_for,
    up_heals_the_fault_and_restarts_nothing,
    the_class_goes_on,
    a_new_port_is_forwarded_without_a_reboot,
    the_cluster_fences,
    a_killed_daemon_is_started_again,
    the_lab_restarts,
    the_snapshot_is_restored,
    down_leaves_only_the_record,
)
