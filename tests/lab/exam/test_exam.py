"""One paper of the built-in exam in a real lab. LABCTL_TEST_SEED selects another."""

import itertools
import json
import time

import pytest

from labctl import Lab
from labctl.api.exam.session import Exam, read_exam
from labctl.api.exam.testing import solve
from labctl.base.errors import FAILED, OK, USAGE
from tests.rig.driver import TIMEOUT, Driver, labctl, refused
from tests.rig.exam import built_in_paper, reopen
from tests.rig.releases import SEED

pytestmark = pytest.mark.minutes(21)

NODES = ("node1", "node2", "node3")
# By the check that notices it: its points, and a command that takes effect only at the next boot.
NOT_PERMANENT = {
    "boot": (15, "systemctl disable corosync pacemaker"),
    "http-port": (5, "firewall-cmd --permanent --remove-service=http"),
    "cluster-ports": (10, "firewall-cmd --permanent --remove-service=high-availability"),
    "session": (10, "iscsiadm -m node -o update -n node.startup -v manual"),
}
# Either the cluster does not start, or it starts without its network and its disks.
FORGOTTEN = ("boot", "http-port", "session") if SEED % 2 else ("cluster-ports", "session")
# In the solution of a paper with a dependency and an ACL.
MISREAD = {
    **{f"{{{node}.hostname}}": node for node in NODES},
    "ipport={node3.bmc_port}": "ipport={node1.bmc_port}",
    "{exam.disk}": "/dev/disk/by-path/ip-{node4.storage}:3260-iscsi-{target.name}-lun-$((3-{exam.lun}))",
    "{exam.site}-": "my-",
    "pcs resource group add {exam.site} my-web": "",
    "{vip.web}": "192.168.90.149",
    "{exam.extra}": "second",
    "{exam.address}": "192.168.90.148",
    "{exam.user}": "guest",
    "{exam.role}": "readonly",
}
DIAGNOSIS = """
crm_mon -1 --inactive --failcounts; stonith_admin --history '*'; systemctl --failed; iscsiadm -m session
journalctl --no-pager --priority=warning --lines=40
"""


@pytest.fixture(scope="module")
def lab(image):
    driver = Driver("t-exam")
    try:
        driver.up("--until", "nodes")
        yield driver
    finally:
        driver.down()


def exam(lab, verb, *words):
    done = labctl("exam", verb, "--lab", lab.name, "--json", *words, timeout=3 * TIMEOUT, check=False)
    assert done.rc in (OK, FAILED), done.describe()
    document = json.loads(done.stdout)
    assert "state" in document, done.describe()
    return done.rc, document


def assert_losses(lab, result, expected):
    lost = [loss for task in result["tasks"] for loss in task["lost"]]
    if {loss["check"]: loss["points"] for loss in lost} != expected:
        states = [f"{node}:\n{lab.on(node, 'sh', '-c', DIAGNOSIS, check=False).stdout}" for node in NODES]
        pytest.fail("\n".join([f"expected to lose {expected}", json.dumps(lost, indent=1), *states]))
    assert result["sitting"]["points"] == 300 - sum(expected.values())


def test_an_untouched_lab_gets_no_points(lab):
    exam(lab, "start", "--seed", str(SEED))
    for command in (("why", "node1"), ("why",), ("audit",)):
        refused(lab(*command, check=False), USAGE, error="exam.in_progress")
    code, result = exam(lab, "submit")
    assert (code, {task["points"] for task in result["tasks"]}) == (FAILED, {0}), result["tasks"]


def test_the_solution_gets_full_marks_after_a_restart_of_the_lab(lab):
    _, started = exam(lab, "start", "--seed", str(SEED), "--reset")
    solve(Lab(lab.name), read_exam(), SEED)
    lab("down", "--keep")
    lab.up()
    assert exam(lab, "status")[1]["sitting"] == started["sitting"]
    code, result = exam(lab, "submit")
    assert_losses(lab, result, {})
    assert code == OK
    assert Lab(lab.name).course().progress().document()["exams"][-1] == result["sitting"]


@pytest.mark.builds_on("test_the_solution_gets_full_marks_after_a_restart_of_the_lab")
def test_what_does_not_survive_the_reboot_loses_only_its_points(lab):
    reopen(Lab(lab.name), SEED)
    for node in NODES:
        lab.on(node, "sh", "-ec", "\n".join(NOT_PERMANENT[check][1] for check in FORGOTTEN))
    lab.on("node4", "touch", "/run/before-grading")
    assert_losses(lab, exam(lab, "submit")[1], {check: NOT_PERMANENT[check][0] for check in FORGOTTEN})
    lab.on("node4", "test", "!", "-e", "/run/before-grading")


@pytest.mark.builds_on("test_the_solution_gets_full_marks_after_a_restart_of_the_lab")
def test_each_mistake_costs_one_part_and_a_repair_after_the_submission_does_not_count(lab):
    reopen(Lab(lab.name), SEED)
    lab.on("node1", "crm_resource", "--resource=fence-node2", "--set-parameter=ipport", "-v", "7751")
    lab.on("node3", "systemctl", "disable", "firewalld")
    lab.on("node1", "crm_resource", "--wait")
    for node in NODES:  # still in the node's cache at the submission
        lab.on(node, "sh", "-c", "! mountpoint -q /var/www/html || echo Welcom >/var/www/html/index.html")
    Lab(lab.name).exam().hand_in(time.time())
    lab.up()
    lab.on("node3", "systemctl", "enable", "firewalld")
    result = exam(lab, "submit")[1]
    assert_losses(lab, result, {"devices": 15, "fenceable": 0, "firewalld": 0, "closed": 5, "page": 10})
    [found] = next(task for task in result["tasks"] if task["id"] == "fencing")["lost"][0]["found"]
    assert found.startswith("node2: ")
    assert "7751" in found


def test_wrong_names_and_values_are_charged_once_and_named(lab):
    wanted = {"dependency", "acl"}
    seed = next(n for n in itertools.count(SEED) if wanted <= {task.id for task in built_in_paper(n).tasks})
    misread = read_exam().model_dump()
    steps = [step for task in misread["tasks"] for step in task["solution"]]
    for right, wrong in MISREAD.items():
        assert any(right in step["run"] for step in steps), f"the solution no longer has {right}"
        for step in steps:
            step["run"] = step["run"].replace(right, wrong)
    exam(lab, "start", "--seed", str(seed))
    solve(Lab(lab.name), Exam.model_validate(misread), seed)
    lab.disconnect()
    lab.on(
        "node1", "sh", "-ec", "pcs node standby node2; pcs resource update my-web op monitor on-fail=ignore"
    )
    result = exam(lab, "submit")[1]
    lost = [loss for task in result["tasks"] for loss in task["lost"]]
    parts = {"cluster", "devices", "xfs", "group", "page", "watched", "answers", "shell", "role"}
    assert {loss["check"] for loss in lost if loss["points"]} == parts, json.dumps(lost, indent=1)
    findings = " ".join(finding for loss in lost for finding in loss["found"])
    for value in ("standby=on", "ipport=7751", "my-fs", "192.168.90.149", "second", "guest", "readonly"):
        assert value in findings
