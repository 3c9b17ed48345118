"""A class's week in the browser. The days build on each other, and no link or recorded grade may change."""

import json
import shlex
from contextlib import ExitStack

import pytest
from playwright.sync_api import expect

from labctl.base.paths import DEFAULT_STATE
from labctl.base.run import run
from tests.rig.classroom import EXERCISE, OWN, SECOND_EXERCISE, steps, write_class
from tests.rig.clone import Clone
from tests.rig.docs import page
from tests.rig.driver import FAMILY
from tests.rig.exam import command_check, small_exam, words, write_exam
from tests.rig.page import new_tab
from tests.rig.rebootable_host import rebootable_host

pytestmark = [pytest.mark.needs("browser"), pytest.mark.alone, pytest.mark.minutes(8)]

STUDENTS = ("Ada", "Ben")  # Ada works; Ben opens his page only for the exam
OTHERS = len(STUDENTS) - 1
PROVEN = "own/proven"
PROOF = {
    "id": "survives",
    "type": "again",
    "task": 1,
    "on": "node1",
    "run": "systemctl restart systemd-journald",
    "checks": ["file"],
    "look": "labctl exec node1 -- ls /root",
    "point": {"en": "it survives a restart"},
}
TASK = {
    "id": "files",
    "objective": "basics",
    "text": words("Create /root/a and /root/b."),
    "checks": [command_check(name, run=f"test -e /root/{name}") for name in "ab"],
    "points": {"a": 1, "b": 2},
}
EXAM = small_exam(nodes=["node1"], prepare=[], recover=[], tasks=[TASK])


class Week:
    def __init__(self, directory, browser, hosts):
        self.directory, self.browser, self._hosts = directory, browser, hosts
        self.clone = Clone(directory / "clone")
        roster = "\n".join(["name", *STUDENTS]).encode()
        self.file = write_class(directory, roster, lab={"nodes": 2, "storage": "none", "family": FAMILY})
        proven = OWN | {"id": PROVEN, "checks": [*OWN["checks"], PROOF]}
        (directory / "own" / "proven.yaml").write_text(json.dumps(proven))
        self.use_new_host()
        self.links = self.run("up", self.file)["links"]

    def use_new_host(self):
        self._hosts.close()
        self.host = self._hosts.enter_context(rebootable_host(self.clone.root))

    def run(self, *words):
        return json.loads(self.host.labctl("class", *words, "--json").stdout)

    def assert_continues(self, step, *file):
        started = self.run("up", *file)
        assert (steps(started), started["links"]) == ([(step, None)] * len(STUDENTS), self.links)

    def passes(self):
        """For each student, the exercises that they have passed."""
        return [
            sorted(name for name, record in student["exercises"].items() if record["passed"])
            for student in self.run("report")["students"]
        ]


@pytest.fixture(scope="module")
def week(image, browser, tmp_path_factory):
    with ExitStack() as hosts:
        yield Week(tmp_path_factory.mktemp("week"), browser, hosts)


@pytest.fixture
def teacher(week):
    with new_tab(week.browser) as tab:
        tab.open(week.links["teacher"])
        yield tab


@pytest.fixture
def ada(week):
    with new_tab(week.browser) as tab:
        tab.open(week.links["students"][0]["url"])
        yield tab


def assign(teacher, exercise):
    teacher.press("exercise")
    teacher.page.select_option("select[name=exercise]", exercise)
    teacher.agree("exercise", exercise)
    expect(teacher.find(student=True, exercise=exercise)).to_have_count(len(STUDENTS))
    teacher.see(job="succeeded")


def see_progress(teacher, student, progress):
    expect(teacher.find(teacher.find(student=student), progress=progress)).to_be_visible()


def test_monday_an_exercise_is_assigned_and_half_done(week, teacher, ada):
    for resource in ("memory", "disk"):
        assert int(teacher.see(free=resource).get_attribute("data-bytes")) > 0
    assign(teacher, PROVEN)
    ada.see(assignment=PROVEN)
    ada.press("hint")
    ada.run("node1", "touch /root/half")
    see_progress(teacher, "01", "failing")
    expect(teacher.find(progress="unopened")).to_have_count(OTHERS)


@pytest.mark.builds_on("test_monday_an_exercise_is_assigned_and_half_done")
def test_after_a_night_the_class_continues_without_its_file(week):
    week.run("down", "--keep")
    week.host.reboot()
    week.assert_continues("start")


@pytest.mark.builds_on("test_after_a_night_the_class_continues_without_its_file")
def test_tuesday_the_class_moves_on_before_a_check(week, teacher, ada):
    ada.run("node1", "mv /root/half /root/done")
    see_progress(teacher, "01", "ready")
    teacher.assert_accessible()
    assign(teacher, EXERCISE)
    expect(teacher.find(graded="passed")).to_contain_text("Ada")
    expect(teacher.find(graded="unfinished")).to_have_count(OTHERS)
    assert week.passes() == [[PROVEN], *[[]] * OTHERS]


@pytest.mark.builds_on("test_tuesday_the_class_moves_on_before_a_check")
def test_wednesday_the_students_return_to_unfinished_work(week, teacher, ada):
    ada.see(assignment=EXERCISE)
    ada.press("hint")
    ada.run("node1", "touch /root/half")
    assign(teacher, SECOND_EXERCISE)
    expect(teacher.find(graded="unfinished")).to_contain_text("Ada")
    ada.see(assignment=SECOND_EXERCISE)
    ada.run("node1", "test ! -e /root/half")
    ada.start_exercise(EXERCISE)
    ada.run("node1", "mv /root/half /root/more")
    assign(teacher, SECOND_EXERCISE)
    assign(teacher, EXERCISE)  # its dialog offers the same for everyone
    ada.see(assignment=EXERCISE)
    ada.run("node1", "test -e /root/more")
    expect(teacher.find(teacher.see(student="01", exercise=EXERCISE), hints=1)).to_be_visible()


@pytest.mark.builds_on("test_wednesday_the_students_return_to_unfinished_work")
def test_thursday_the_clone_is_updated_during_the_class(week):
    week.clone.make_incompatible()
    try:
        with new_tab(week.browser) as teacher, new_tab(week.browser) as ada:
            teacher.open(week.links["teacher"])
            ada.open(week.links["students"][0]["url"])
            ada.run("node1", "mv /root/more /root/done")
            ada.terminal("_labctl")
            ada.type("check")
            see_progress(teacher, "01", "passed")
            assign(teacher, SECOND_EXERCISE)  # the gateway restarts the labs
    finally:
        week.clone.release("99.0")
    week.assert_continues("none")
    gateway = json.loads((week.host.context.state_dir / "classes/class/gateway.lock").read_text())
    assert "99.0" in gateway["version"]


@pytest.mark.builds_on("test_thursday_the_clone_is_updated_during_the_class")
def test_friday_the_exam_follows_an_unchecked_exercise(week, ada):
    ada.run("node1", "touch /root/done")
    week.run("exam", write_exam(week.directory, EXAM))
    for link, file in zip(week.links["students"], "ab", strict=False):
        with new_tab(week.browser) as student:
            student.open(link["url"])
            student.see(exam="running")
            student.run("node1", f"touch /root/{file}")
    week.run("exam", "--submit")
    ada.see(exam="graded")
    students = week.run("report")["students"]
    assert [student["exam"]["points"] for student in students] == [1, 2][: len(STUDENTS)]
    assert week.passes() == [[EXERCISE, PROVEN, SECOND_EXERCISE], *[[]] * OTHERS]
    assert students[0]["hints"] == 2


@pytest.mark.builds_on("test_friday_the_exam_follows_an_unchecked_exercise")
def test_the_class_moves_to_another_state_directory_as_the_guide_says(week):
    guide = page("how-to/class.md").section("Backing up and moving a class")

    def run_from_guide(part):
        command = guide.command(part).replace(DEFAULT_STATE, shlex.quote(str(week.host.context.state_dir)))
        run(["sh", "-c", command.replace("sudo ", "")], cwd=week.directory, timeout=120)

    grades = week.run("report")
    run_from_guide("-czf")
    week.use_new_host()
    run_from_guide("-xzf")
    week.assert_continues("start", week.file)
    assert week.run("report") == grades
    with new_tab(week.browser) as teacher, new_tab(week.browser) as student:
        teacher.open(week.links["teacher"])
        student.open(week.links["students"][-1]["url"])
        assign(teacher, EXERCISE)
        student.see(assignment=EXERCISE)
        student.run("node1", "touch /root/done")
    removed = week.run("down")["students"]
    assert removed[-1]["graded"] == {"exercise": EXERCISE, "result": "passed"}
