"""A class of four on three real Incus members, from start to end. The tests build on each other."""

from __future__ import annotations

import json
import time
from collections import Counter

import pytest
from playwright.sync_api import expect

from labctl.base.errors import FAILED, HOST_LACKS
from labctl.base.wait import wait_until
from labctl.classroom import process
from labctl.classroom.record import Store
from tests.rig.classroom import EXERCISE, SECOND_EXERCISE, PageClient, forget, steps, write_class
from tests.rig.driver import FAMILY, LABCTL, TIMEOUT, Begun, labctl, refused
from tests.rig.incus import BASE, MEMBERS, Cluster
from tests.rig.page import new_tab

NAME = "t-incus"
IDS = ("01", "02", "03", "04")
pytestmark = [pytest.mark.alone, pytest.mark.timeout(3600), pytest.mark.minutes(18)]


class Class:
    def __init__(self, cluster, file):
        self.cluster, self.file = cluster, file

    def __call__(self, *words, check=True):
        return labctl("class", *words, "--class", NAME, check=check, timeout=3000, env=self.cluster.env)

    def json(self, *words, check=True):
        result = self(*words, "--json", check=check)
        assert result.stdout, result.describe()
        return json.loads(result.stdout)

    def up(self, check=True):
        return self.json("up", str(self.file), check=check)

    def status(self):
        return {student["id"]: student for student in self.json("status")["students"]}

    def link(self, student):
        return self.json("links", student)["students"][0]["url"]

    def instances(self, student=""):
        """The state and the member of each, by name."""
        found = self.cluster.instances()
        return {
            name: instance
            for name, instance in found.items()
            if f"-{student}" in name and name != self.foreign
        }

    def running(self, student):
        return [name for name, (state, _) in self.instances(f"{student}-").items() if state == "Running"]

    def inside(self, student, *words):
        """labctl in the student's instance."""
        [name], lab = self.running(student), self.status()[student]["lab"]
        return self.cluster.incus("exec", name, "--env", f"LABCTL_LAB={lab}", "--", "labctl", *words)

    @property
    def foreign(self):
        """The name that the class would give to its first instance."""
        return f"labctl-{NAME}-{Store(NAME).load().key}-01-1"


@pytest.fixture(scope="module")
def class_(image, tmp_path_factory):
    incus = {"remote": list(MEMBERS), "trusted": True, "base": BASE, "copy_minutes": 0}
    roster, lab = "name\n김민수\n김민수\nAda\nOh\n".encode("utf-16"), {"nodes": 2, "family": FAMILY}
    file = write_class(tmp_path_factory.mktemp(NAME), roster, lab=lab, incus=incus)
    with Cluster(tmp_path_factory.mktemp("incus")) as cluster:
        yield Class(cluster, file)
        process.stop(Store(NAME))
    forget(NAME)


def test_what_cannot_work_is_refused_before_anything_starts(class_, tmp_path):
    roster = class_.file.with_name("roster.csv")
    refused(class_("up", str(roster), "--incus", "other", check=False), HOST_LACKS, error="incus.unreachable")
    refused(class_("up", str(roster), "--incus", "m2:", check=False), HOST_LACKS, error="incus.no_vms")
    large = write_class(tmp_path, b"name\n" + b"Kim\n" * 999, incus={"remote": "m1", "trusted": True})
    refused(class_("up", str(large), check=False), HOST_LACKS, error="class.no_capacity")
    assert steps(class_.json("up", str(class_.file), "--dry-run")) == [("start", None)] * 4
    assert (class_.cluster.instances(), Store(NAME).find()) == ({}, None)


def test_up_continues_after_a_kill_and_after_incus_was_full(class_):
    cluster = class_.cluster
    argv = [*LABCTL, "class", "up", str(class_.file), "--class", NAME]
    killed = Begun(argv, class_.file.with_name("up.log"), cluster.env)
    wait_until("the image's instance", cluster.instances, timeout=TIMEOUT, last_seen=lambda: killed.said)
    killed.kill()
    links = class_.json("links")

    cluster.incus("create", "--empty", class_.foreign)
    cluster.incus("project", "set", "default", "limits.instances=4")
    assert Counter(steps(class_.up(check=False))) == {("start", None): 3, ("start", "incus.full"): 1}
    cluster.incus("project", "unset", "default", "limits.instances")
    started = class_.up()
    assert Counter(steps(started)) == {("none", None): 3, ("start", None): 1}
    assert started["links"] == links

    assert steps(class_.up()) == [("none", None)] * 4
    assert [state for state, _ in class_.instances().values()] == ["Running"] * 4
    assert {student["host"] for student in class_.status().values()} == set(MEMBERS)


@pytest.mark.builds_on("test_up_continues_after_a_kill_and_after_incus_was_full")
def test_a_lab_in_an_instance_has_disks_and_fencing(class_):
    class_.inside("04", "exec", "node1", "--", "pcs", "stonith", "fence", "node2.example.com")
    class_.inside("04", "wait", "node", "node2")
    class_.inside("04", "wait", "idle")
    checks = json.loads(class_.inside("04", "validate", "--json"))["checks"]
    passed = {check["id"].partition(".")[0] for check in checks if check["status"] == "passed"}
    assert {"storage", "fencing"} <= passed


@pytest.mark.builds_on("test_up_continues_after_a_kill_and_after_incus_was_full")
@pytest.mark.parametrize("evening", ["power-off", "reboot"])
def test_the_work_is_there_on_the_next_morning(class_, evening):
    student, cluster = IDS[-1], class_.cluster
    class_.inside(student, "exec", "node1", "--", "touch", f"/root/{evening}")
    if evening == "power-off":
        class_("down", "--keep", student)
    else:
        member = class_.status()[student]["host"]
        cluster.kill(member)
        cluster.start(member)
        wait_until(f"{member} to be online", lambda: cluster.is_online(member), timeout=TIMEOUT, every=1)
    assert steps(class_.up())[-1] == ("start", None)
    class_.inside(student, "exec", "node1", "--", "rm", f"/root/{evening}")


@pytest.mark.builds_on("test_up_continues_after_a_kill_and_after_incus_was_full")
def test_two_students_solve_an_exercise_and_the_teacher_sees_it(class_, browser):
    with new_tab(browser) as teacher:
        teacher.open(class_.json("links")["teacher"])
        assert (
            steps(class_.json("exercise", EXERCISE, "--student", "01", "--student", "02"))
            == [("exercise", None)] * 2
        )
        for name in ("01", "02"):
            row = teacher.see(student=name, exercise=EXERCISE)
            with new_tab(browser) as student:
                student.open(class_.link(name))
                expect(teacher.find(row, failing="file")).to_be_visible()
                student.run("node1", "touch /root/done")
                student.press("check")
                expect(teacher.find(row, passed=True)).to_be_visible()
        assert teacher.find(passed=True).count() == 2
        teacher.press("fault")
        teacher.page.select_option("dialog select >> nth=0", "power-off")
        teacher.assert_accessible()


@pytest.mark.builds_on("test_up_continues_after_a_kill_and_after_incus_was_full")
def test_a_link_opens_no_other_lab(class_):
    labs = {name: student["lab"] for name, student in class_.status().items()}
    for number, other in (("01", "02"), ("02", "01")):
        page = PageClient(class_.link(number), labs[number])
        assert page.get("/api/session")["labs"] == [labs[number]]
        assert page.request("GET", f"/api/labs/{labs[other]}/snapshots").status_code == 404
        foreign = PageClient(class_.link(other), labs[other])
        foreign.token = page.token
        assert foreign.request("GET", "/api/session").status_code == 401


@pytest.mark.builds_on("test_two_students_solve_an_exercise_and_the_teacher_sees_it")
def test_a_student_continues_when_their_host_is_lost(class_, browser):
    """The host is the one to which the gateway talks. The grade is newer than the copy."""
    cluster, links = class_.cluster, class_.json("links")
    lost = [name for name, student in class_.status().items() if student["host"] == "m1"]
    name = lost[0]
    with new_tab(browser) as student, new_tab(browser) as teacher:
        class_("copy", name)
        [instance] = class_.running(name)
        cluster.incus("snapshot", "create", instance, "teachers")
        class_("exercise", SECOND_EXERCISE, "--student", name)
        student.open(class_.link(name))
        student.run("node1", "touch /root/copied")
        began = time.time()
        class_("copy", name)
        [copy] = class_.instances(f"{name}-").keys() - {instance}
        # The files of a copy are incomplete if the host is lost during a transfer.
        cluster.incus("file", "push", class_.file, f"{copy}/root/half-transferred")
        student.run("node1", "touch /root/late /root/done")
        student.press("hint")
        student.finished("course.hint")
        student.press("check")
        student.finished("course.check")
        cluster.kill("m1")

        student.see(lost="lab")
        teacher.open(links["teacher"])
        row = teacher.see(student=name, lab="lost")
        expect(teacher.find(row, passed=True)).to_be_visible()
        waiting = class_.up(check=False)
        assert steps(waiting) == [("none", "class.host_lost" if number in lost else None) for number in IDS]
        assert class_.instances(f"{name}-").keys() == {instance, copy}
        recovered = class_.json("up", "--replace-lost")
        assert recovered["links"] == links
        assert steps(recovered) == [("recover" if number in lost else "none", None) for number in IDS]
        copied = {student["id"]: student["copied"] for student in recovered["students"] if student["copied"]}
        assert list(copied) == [name]
        assert began < copied[name] < time.time()

        expect(student.find(lost=True)).to_have_count(0)
        student.run("node1", "test -e /root/copied && test ! -e /root/late && pcs status >/dev/null")
    cluster.incus("exec", copy, "--", "test", "!", "-e", "/root/half-transferred")
    assert "teachers" in cluster.incus("snapshot", "list", copy)
    status = class_.status()
    assert [student["state"] for student in status.values()] == ["running"] * 4
    assert (status[name]["passed"], status[name]["hints"]) == (True, 1)


@pytest.mark.builds_on("test_a_student_continues_when_their_host_is_lost")
def test_a_returning_host_starts_no_duplicate(class_):
    cluster = class_.cluster
    process.stop(Store(NAME))  # or the gateway could remove what this test looks for
    cluster.start("m1")
    wait_until("m1 to be online", lambda: cluster.is_online("m1"), timeout=TIMEOUT, every=1)
    old = {name: state for name, (state, member) in class_.instances().items() if member == "m1"}
    assert set(old.values()) == {"Stopped"}
    class_.up()
    assert old.keys().isdisjoint(class_.instances())
    assert [len(class_.running(number)) for number in IDS] == [1] * 4


@pytest.mark.builds_on("test_a_returning_host_starts_no_duplicate")
def test_a_recreated_lab_is_graded_first_and_has_the_same_link(class_, browser):
    link, before = class_.link("03"), class_.running("03")
    class_("exercise", EXERCISE, "--student", "03")
    class_.inside("03", "exec", "node1", "--", "touch", "/root/old", "/root/done")
    recreated = class_.json("reset", "03", "--recreate")
    assert steps(recreated) == [("reset", None)]
    assert recreated["students"][0]["graded"] == {"exercise": EXERCISE, "result": "passed"}
    assert before[0] not in class_.instances()
    with new_tab(browser) as student:
        student.open(link)
        student.run("node1", "test ! -e /root/old && pcs status >/dev/null")


@pytest.mark.builds_on("test_a_returning_host_starts_no_duplicate")
def test_the_gateway_copies_every_instance_to_another_member(class_):
    settings = json.loads(class_.file.read_text())
    settings["incus"]["copy_minutes"] = 60
    class_.file.write_text(json.dumps(settings))
    class_.up()
    log = Store(NAME).directory / "gateway.log"
    wait_until(
        "a copy of each instance",
        lambda: all(student["copied"] for student in class_.status().values()),
        timeout=1800,
        every=15,
        last_seen=log.read_text,
    )
    for student in IDS:
        (first, here), (second, there) = sorted(class_.instances(f"{student}-").values())
        assert (first, second, here != there) == ("Running", "Stopped", True)


def without_open_gradings(report):
    """A new instance restarts its student's exercise, and `down` grades that attempt if it can reach it."""
    for student in report["students"]:
        for record in student["exercises"].values():
            if record["passed"] < record["started"]:
                del record["checks"], record["right"], record["wrong"]
    return report


@pytest.mark.builds_on("test_a_recreated_lab_is_graded_first_and_has_the_same_link")
def test_down_leaves_only_the_grades(class_):
    cluster, grades = class_.cluster, class_.json("report")
    cluster.kill("m3")
    wait_until("m3 to be offline", lambda: not cluster.is_online("m3"), timeout=TIMEOUT, every=1)
    ended = class_("down", "--json", check=False)
    assert ended.rc == FAILED
    assert {error for _, error in steps(json.loads(ended.stdout))} - {None} == {"incus.member_offline"}
    cluster.start("m3")
    wait_until("m3 to be online", lambda: cluster.is_online("m3"), timeout=TIMEOUT, every=1)

    assert steps(class_.json("down")) == [("remove", None)] * 4
    assert list(cluster.instances()) == [class_.foreign]
    assert cluster.incus("image", "list", "--columns", "l", "--format", "csv").split() == [BASE]
    assert process.find(Store(NAME)) is None
    assert without_open_gradings(class_.json("report")) == without_open_gradings(grades)
    assert sum(student["done"] for student in grades["students"]) == 4
