"""The page in Chromium when a student returns to earlier work. The server is real, but has no machines."""

import threading
from functools import partial

import pytest
from playwright.sync_api import expect

from labctl.api.course import starting
from labctl.api.course.session import Course
from labctl.course.records import student
from labctl.course.records.student import StudentRecord
from tests.rig import exam, records
from tests.rig.page import SECONDS
from tests.rig.staged_lab import END, failover_records, staged_lab, with_prompts

pytestmark = pytest.mark.minutes(2)

SSH, LESSON = "day1/ssh", "concepts/failover"


@pytest.fixture
def staged(tmp_path):
    with staged_lab(tmp_path) as made:
        yield made


@pytest.fixture
def tab(staged, tab):
    with_prompts(tab).open(staged.client.url)
    return tab


def start_elsewhere(staged, tab, name):
    staged.cue(END)
    staged.start_elsewhere(name)
    tab.see(assignment=name)


def test_an_exercise_from_the_teacher_selects_its_terminal_once(staged, tab):
    tab.see(terminal="node1")
    start_elsewhere(staged, tab, SSH)
    tab.see(terminal="node4")
    tab.terminal("node2")
    tab.page.reload()
    tab.see(assignment=SSH)
    tab.see(terminal="node2")


def test_a_continued_attempt_shows_its_solution_and_what_the_boot_has_undone(staged, tab):
    staged.lab.paths.rebooted.touch()  # during an earlier attempt
    start_elsewhere(staged, tab, SSH)
    assert tab.find(rebooted=True).count() == tab.find(solution=True).count() == 0

    with staged.lab.context.active():
        records.record_help(staged.lab.paths, solutions=1)  # this server has no operation for it
    staged.lab.paths.rebooted.touch()
    expect(tab.see(rebooted=True)).to_be_in_viewport(ratio=1)
    tab.see(solution=True)
    tab.press("acknowledge")
    tab.page.reload()
    tab.see(solution=True)
    assert tab.find(rebooted=True).count() == 0


def test_a_passed_lesson_can_be_read_again_and_repeated(staged, tab):
    start_elsewhere(staged, tab, LESSON)
    tab.find(choice=1).click()
    staged.cue(failover_records(now=118), END)
    tab.press("predict")
    explanation = tab.see(prediction="wrong").locator("+ p").inner_text()
    tab.see(do="repeat")
    start_elsewhere(staged, tab, SSH)

    tab.go("course")
    tab.see(reread=LESSON).click()
    dialog = tab.see(dialog="reread")
    expect(dialog).to_contain_text(explanation)
    expect(tab.find(dialog, debrief=True)).to_be_visible()
    tab.assert_accessible(("light",))
    assert staged.lab.course().current().id == SSH
    tab.press("repeat")
    expect(tab.see(dialog="course.start")).to_contain_text(f"exercise {LESSON}")


def test_the_next_exercise_is_never_one_from_before_the_pass(staged, tab, monkeypatch):
    start_elsewhere(staged, tab, LESSON)
    tab.go("course")
    tab.see(exercise=LESSON, state="open")
    may_list, exercises = threading.Event(), Course.exercises
    monkeypatch.setattr(Course, "exercises", lambda course: may_list.wait(SECONDS) and exercises(course))
    with staged.lab.context.active():
        records.record_pass(staged.lab.paths, LESSON)
    expect(tab.page.locator(".hero")).to_have_count(0)
    may_list.set()
    tab.see(do="start-next")

    # The server may know better than the listing, e.g. that an exercise's package mirror is missing.
    choose = starting.choose
    monkeypatch.setattr(starting, "choose", lambda lab, own, _, **more: choose(lab, own, SSH, **more))
    [title] = [entry.title for entry in exercises(staged.lab.course()).exercises if entry.id == SSH]
    tab.press("start-next")
    expect(tab.see(dialog="course.start")).to_contain_text(str(title))


def test_a_result_gives_its_reasons_and_lists_the_earlier_exams(staged, tab):
    paper = exam.built_in_paper()
    task, name = paper.tasks[0], staged.lab.exam().status().student
    with staged.lab.context.active():
        for seed, minutes_ago in ((1, 600), (2, 60)):
            sitting = exam.sitting_of(paper, "x", seed=seed, minutes_ago=minutes_ago)
            outcome, review = exam.graded(paper, sitting, dict.fromkeys(task.points, "it is missing"))
            student.change(name, partial(StudentRecord.with_exams, sittings=[outcome], review=review))
    tab.go("exam")
    reason = tab.find(tab.see(repeat=task.repeat[0]), reason=task.id)
    expect(reason).to_contain_text(f"Task 1 lost {task.total} points")
    expect(tab.see(earlier=1)).to_contain_text(f"{outcome.points} of {outcome.total}")
    assert tab.find(earlier=2).count() == 0
    tab.assert_accessible(("light",))
