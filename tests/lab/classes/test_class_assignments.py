"""A teacher assigns an exercise and holds an exam from their page. Ada has a lab, and Ben has none."""

import json
import time

import pytest
from playwright.sync_api import expect

from labctl.base.context import Context
from labctl.base.times import epoch
from labctl.classroom.record import Store
from labctl.classroom.roster import RosterEntry
from tests.rig.classroom import EXERCISE, OWN, SECOND_EXERCISE, forget, write_class
from tests.rig.docs import page
from tests.rig.driver import FAMILY, labctl
from tests.rig.exam import command_check, small_exam, words, write_exam
from tests.rig.page import Tab, new_tab

pytestmark = [pytest.mark.needs("browser"), pytest.mark.minutes(7)]

NAME = "t-assign"
ON_NODE2 = OWN | {
    "nodes": ["node2"],
    "solution": [OWN["solution"][0] | {"on": "node2"}],
    "checks": [OWN["checks"][0] | {"run": "ls /root/done"}],
    "near_miss": [OWN["near_miss"][0] | {"steps": [{"on": "node2", "run": "true"}]}],
}
TASK = {
    "id": "files",
    "objective": "basics",
    "text": words("Create /root/a and /root/b."),
    "checks": [command_check(name, run=f"test -e /root/{name}") for name in "ab"],
    "points": {"a": 3, "b": 1},
}
EXAM = small_exam(nodes=["node1"], prepare=[], recover=[], tasks=[TASK])


def class_(*arguments):
    return json.loads(labctl("class", *arguments, "--class", NAME, "--json", timeout=900).stdout)


def enrol(*names):
    """Without `class up`, so that no lab is started."""
    with Context().active():
        Store(NAME).change(lambda record: record.with_roster([RosterEntry(name) for name in names])[0])


@pytest.fixture(scope="module")
def links(image, tmp_path_factory):
    directory = tmp_path_factory.mktemp("assign")
    lab = {"nodes": 2, "storage": "none", "family": FAMILY}
    file = write_class(directory, b"name\nAda\n", lab=lab, exams=[write_exam(directory, EXAM).name])
    (directory / "own" / "file.yaml").write_text(json.dumps(ON_NODE2))
    try:
        started = class_("up", str(file))
        enrol("Ada", "Ben")
        yield started["links"]
    finally:
        labctl("class", "down", "--class", NAME, check=False, timeout=600)
        forget(NAME)


@pytest.fixture
def teacher(browser, links):
    with new_tab(browser) as tab:
        tab.open(links["teacher"])
        yield tab


@pytest.fixture
def ada(browser, links):
    with new_tab(browser) as tab:
        tab.open(links["students"][0]["url"])
        yield tab


def see_in_row(teacher, **data):
    found = teacher.find(teacher.find(student="01"), **data)
    expect(found).to_be_visible()
    return found


def see_done(teacher, step, count):
    """Ben's missing lab fails every action."""
    expect(teacher.see(job="failed", step=step)).to_contain_text(f"Done in {count} of 2 labs.")


def assign(teacher, exercise):
    teacher.press("exercise")
    teacher.page.select_option("select[name=exercise]", exercise)
    teacher.agree("exercise", exercise)


def start_exam(teacher, minutes, *, again=False):
    teacher.press("exam")
    teacher.page.fill("input[name=minutes]", str(minutes))
    teacher.page.set_checked("input[name=again]", again)
    teacher.assert_accessible(themes=("light",))
    teacher.agree("exam.yaml", f"--minutes {minutes}")


def test_the_table_keeps_the_assignment_when_the_student_moves_on(teacher, ada):
    assign(teacher, EXERCISE)
    ada.see(assignment=EXERCISE)
    ada.see(terminal="node2")
    see_done(teacher, "exercise", 1)
    expect(teacher.see(assignment=EXERCISE)).to_contain_text("0 of 1 have passed")
    expect(see_in_row(teacher, failing="file")).to_contain_text("/root/done")
    class_("fault", "freeze", "node1", "--student", "Ada")
    expect(teacher.see(faults="freeze node1")).to_contain_text("freeze node1")
    class_("heal", "--student", "Ada")
    teacher.see(student="01", faults="")

    with teacher.page.context.expect_page() as opened:
        see_in_row(teacher, do="join").click()
    joined = Tab(opened.value)
    joined.see(task=1, state="failed")
    expect(joined.see(do="check")).to_be_disabled()
    opened.value.close()

    ada.press("hint")
    ada.run("node2", "touch /root/done")
    ada.press("check")
    ada.see(grade="passed")
    ada.start_exercise(SECOND_EXERCISE)
    teacher.see(student="01", exercise=SECOND_EXERCISE)
    see_in_row(teacher, assigned="passed")
    see_in_row(teacher, hints=1)
    teacher.see(show="passed", count=1)
    teacher.see(show="open", count=0)
    see_in_row(teacher, failing="file")
    table = labctl("class", "status", "--class", NAME, env={"COLUMNS": "200"}).stdout
    page("how-to/class.md").command("class status").assert_shows(table)


def test_an_exam_runs_from_the_teachers_page(teacher, ada):
    ada.go("course")
    start_exam(teacher, 90)
    ada.see(**{"exam-bar": "starting"})
    expect(ada.page.locator("[data-do=start-next]:enabled")).to_have_count(0)
    ada.see(exam="running")
    see_done(teacher, "exam", 1)
    see_in_row(teacher, stage="running")
    assert 0 < int(teacher.see(clock=True).get_attribute("data-clock")) <= 90 * 60

    buttons = [teacher.find(do=name) for name in ("exercise", "fault", "heal", "links", "collect")]
    for button in (*buttons, see_in_row(teacher, do="reset")):
        button.click()
        expect(teacher.page.locator("dialog [data-exam-warning]")).to_contain_text("01 Ada is in an exam.")
        teacher.page.keyboard.press("Escape")
    assign(teacher, EXERCISE)
    see_done(teacher, "exercise", 0)
    teacher.see(assignment="small")
    teacher.see(show="passed", count=0)
    start_exam(teacher, 90)
    see_done(teacher, "exam", 0)
    teacher.see(unchanged=1)

    ada.run("node1", "touch /root/a")
    teacher.press("collect")
    teacher.agree("exam --submit")
    see_in_row(teacher, stage="collected")
    expect(teacher.find(clock=True)).to_have_count(0)
    expect(see_in_row(teacher, stage="passed")).to_contain_text("3 of 4 points")
    teacher.see(job="succeeded", step="submit")
    teacher.assert_accessible()

    ada.see(exam="graded")
    ada.start_exercise(SECOND_EXERCISE)
    teacher.see(student="01", exercise=SECOND_EXERCISE)
    expect(see_in_row(teacher, stage="passed")).to_contain_text("3 of 4 points")
    teacher.see(show="passed", count=1)


def exam_of_ada():
    return class_("report")["students"][0]["exam"]


def test_the_deadline_closes_the_terminals_and_the_exam_is_graded(teacher, ada):
    start_exam(teacher, 1, again=True)
    ada.see(exam="running")
    ada.run("node1", "touch /root/b")
    ada.see(locked="exam")
    ada.type("touch /root/a")
    expect(see_in_row(teacher, stage="failed")).to_contain_text("1 of 4 points")
    ada.see(exam="graded")
    result = exam_of_ada()
    assert (result["submitted"], result["late_minutes"]) == (result["ends"], 0)


def test_a_lab_that_was_off_at_the_deadline_is_not_late(teacher):
    class_("down", "Ben")
    start_exam(teacher, 1, again=True)
    teacher.see(job="succeeded", step="exam")
    labctl("exec", "node1", "--lab", exam_of_ada()["lab"], "--", "touch", "/root/a")
    assert "An exam is open for Ada" in labctl("class", "down", "--keep", "--class", NAME).stderr
    time.sleep(max(0, epoch(exam_of_ada()["ends"]) + 1 - time.time()))
    class_("up")
    expect(see_in_row(teacher, stage="passed")).to_contain_text("3 of 4 points")
    result = exam_of_ada()
    assert (result["submitted"], result["late_minutes"]) == (result["ends"], 0)
