"""What a student and their teacher see after the first pass: repeats, restarts, a visit, a night, an exam."""

import json
import re
import time

import pytest
from playwright.sync_api import expect

from tests.rig.classroom import EXERCISE, OWN, forget, write_class
from tests.rig.driver import FAMILY, labctl
from tests.rig.exam import command_check, small_exam, words, write_exam
from tests.rig.page import Tab, new_tab

pytestmark = [pytest.mark.needs("browser"), pytest.mark.minutes(4)]

NAME = "t-pages"
TWO_TASKS = "own/two"
[FILE_CHECK] = OWN["checks"]
SECOND_CHECK = FILE_CHECK | {"id": "more", "task": 2, "run": "test -e /root/more"}
PROOF = FILE_CHECK | {
    "id": "tested",
    "type": "again",
    "task": 2,
    "on": "node1",
    "run": "test -e /root/tested",
    "found": {"en": "the test has failed"},
    "checks": ["more"],
    "point": {"en": "it passes a test"},
}
TWO = OWN | {
    "id": TWO_TASKS,
    "title": {"en": "Two files"},
    "tasks": [*OWN["tasks"], {"en": "Create /root/more, so that it passes a test."}],
    "hints": [{"en": "touch done", "checks": ["file"]}, {"en": "touch more", "tasks": [2]}],
    "checks": [FILE_CHECK, SECOND_CHECK, PROOF],
    "at_start": ["file", "more"],
}
EXAM_TASK = {
    "id": "file",
    "objective": "basics",
    "text": words("Create /root/a."),
    "checks": [command_check("a", run="test -e /root/a")],
    "points": {"a": 3},
}
EXAM = small_exam(nodes=["node1"], prepare=[], recover=[], tasks=[EXAM_TASK])


def class_(*arguments):
    return json.loads(labctl("class", *arguments, "--class", NAME, "--json", timeout=900).stdout)


@pytest.fixture(scope="module")
def links(image, tmp_path_factory):
    directory = tmp_path_factory.mktemp("pages")
    file = write_class(directory, b"name\nAda\n", lab={"nodes": 2, "storage": "none", "family": FAMILY})
    (directory / "own" / "two.yaml").write_text(json.dumps(TWO))
    try:
        yield class_("up", str(file))["links"]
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


def assign(ada, exercise):
    class_("exercise", exercise)
    ada.see(assignment=exercise)


def check(ada):
    with ada.page.expect_response("**/operations?*"):
        ada.press("check")
    expect(ada.find(running="course.check")).to_have_count(0)
    ada.finished("course.check")


def see_attempts(ada, *results):
    attempts = ada.find(ada.see(attempts=len(results)), attempt=True)
    for index, result in enumerate(results):
        expect(attempts.nth(index)).to_have_attribute("data-attempt", result)
    return attempts


def test_a_repeated_exercise_passes_again_and_stays_passed_for_the_teacher(ada, teacher):
    assign(ada, EXERCISE)
    teacher.see(assigned="open")
    ada.run("node1", "touch /root/done")
    check(ada)
    ada.see(grade="passed")

    ada.press("restart")
    ada.agree("--reset")
    ada.finished("course.start")
    ada.see(task=1, state="failed")
    see_attempts(ada, "open", "passed")
    teacher.see(progress="failing")
    teacher.see(assigned="passed")
    ada.run("node1", "touch /root/done")
    check(ada)
    ada.see(grade="passed")
    expect(see_attempts(ada, "passed", "passed").first).to_contain_text(re.compile(r" · \d+ (s|min)"))
    ada.assert_accessible()

    ada.go("course")
    ada.see(do="start-next")  # and not "Continue", which would return to the passed exercise
    ada.start_exercise(TWO_TASKS)
    teacher.see(student="01", exercise=TWO_TASKS)
    teacher.see(show="passed", count=1)
    expect(teacher.see(assignment=EXERCISE)).to_contain_text("1 of 1 have passed")
    ada.go("course")
    see_attempts(ada, "open", "passed", "passed")
    assert ada.find(saved=True).count() == 0


def test_a_teacher_who_joins_reads_the_solution_alone(ada, teacher):
    assign(ada, TWO_TASKS)
    with teacher.page.context.expect_page() as opened:
        teacher.press("join")
    joined = Tab(opened.value)
    joined.see(joined=True)
    ada.see(visitors=True)
    joined.press("solution")
    expect(joined.see(solution="private")).to_contain_text("touch /root/done")
    expect(joined.see(solution="private")).to_contain_text("touch more")
    joined.assert_accessible()
    assert joined.errors == []

    ada.page.reload()
    expect(ada.see(do="hint")).to_contain_text("0/2")
    assert ada.find(solution=True).count() == 0
    [grades] = class_("report")["students"]
    assert (grades["hints"], grades["solved"]) == (0, [])


def test_a_failed_check_stays_at_its_task_and_outlasts_a_restart(ada):
    assign(ada, TWO_TASKS)
    first, second = ada.see(task=1, state="failed"), ada.see(task=2)
    ada.press("hint")
    expect(ada.find(ada.find(task=1), hint=1)).to_be_in_viewport()
    check(ada)
    expect(ada.find(first, grade="failed")).to_be_visible()
    ada.see(action="course.check", outcome="negative")
    ada.run("node1", "touch /root/done")
    ada.see(task=1, state="done")
    assert ada.find(grade="failed").count() == 0, "task 2 has not been tried"
    ada.press("hint")
    expect(ada.find(second, hint=2)).to_be_in_viewport()

    ada.run("node1", "touch /root/more")
    ada.see(ready=True)
    check(ada)
    ada.see(check="tested")
    labctl("class", "serve", "--stop", "--class", NAME)
    ada.see(connection="lost")
    class_("up")
    ada.page.reload()
    ada.see(task=1, state="done")  # the new server has graded the lab
    expect(ada.find(ada.see(task=2, state="failed"), grade="failed")).to_be_visible()
    expect(ada.see(check="tested")).to_contain_text("the test has failed")
    assert ada.find(ready=True).count() == 0
    ada.assert_accessible()
    ada.run("node1", "touch /root/tested")
    check(ada)
    ada.see(grade="passed")


def test_a_night_shows_no_running_lab_and_stops_the_clock(ada, teacher):
    assign(ada, EXERCISE)
    teacher.see(failing="file")
    class_("fault", "power-off", "node2")
    expect(teacher.see(off="node2")).to_contain_text("node2 off")
    class_("heal")
    teacher.see(lab="running", off="")

    class_("down", "--keep")
    evening = time.time()
    teacher.see(lab="unknown")
    ada.see(connection="lost")
    time.sleep(20)
    night = time.time() - evening
    class_("up")
    teacher.see(lab="running")
    ada.see(connection="open")
    ada.see(task=1, state="failed")
    with teacher.page.expect_response("**/api/status?*") as response:
        teacher.see(failing="file")
    [failing] = response.value.json()["students"][0]["failing"]
    assert 0 < failing["seconds"] < time.time() - failing["since"] - night + 2  # times are whole seconds
    teacher.see(show="stuck", count=0)


def test_a_passed_exam_shows_on_both_pages(ada, teacher, tmp_path):
    class_("exam", str(write_exam(tmp_path, EXAM)))
    ada.see(exam="running")
    ada.go("course")
    ada.see(clock=True)
    ada.run("node1", "touch /root/a")
    ada.press("to-exam")
    ada.press("submit-exam")
    ada.agree("exam submit")
    ada.see(running="exam.submit")
    ada.page.reload()
    ada.see(exam="graded", passed="true")
    ada.finished("exam.submit")
    ada.see(action="exam.submit", outcome="succeeded")
    expect(ada.find(busy=True)).to_have_count(0)
    assert ada.find(toast=True).count() == 0
    expect(teacher.see(exam="small")).to_contain_text("Passed: 3 of 3 points")
    teacher.see(show="passed", count=1)
    ada.go("course")
    assert ada.find(clock=True).count() == 0
    expect(ada.see(do="start-next")).to_be_enabled()
