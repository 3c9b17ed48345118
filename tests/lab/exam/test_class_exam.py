"""A class of two students takes a small exam, and one of them a lesson."""

from __future__ import annotations

import gc
import json
import re
import warnings

import pytest
from playwright.sync_api import expect

from labctl import Lab
from labctl.base.errors import FAILED, OK, USAGE, LabError
from labctl.base.wait import wait_until
from tests.rig.classroom import PageClient, forget, steps, write_class
from tests.rig.driver import FAMILY, LABCTL, TIMEOUT, Begun, Driver, labctl, refused
from tests.rig.exam import command_check, small_exam, words, write_exam
from tests.rig.page import chromium, new_tab
from tests.rig.terminal import on_terminal

pytestmark = [pytest.mark.needs("browser"), pytest.mark.minutes(5), pytest.mark.alone]

NAME = "t-collect"
QUESTION = re.compile(r"\[y/n\]", re.IGNORECASE)
# The grading stays at this step until the test lets it go on.
PAUSE = "touch /run/paused; until [ -e /run/go ]; do sleep 0.2; done"
TASK = {
    "id": "files",
    "objective": "basics",
    "text": words("Create /root/a and /root/b."),
    "checks": [command_check(name, run=f"test -e /root/{name}") for name in "ab"],
    "points": {"a": 1, "b": 2},
}
EXAM = small_exam(
    nodes=["node1"], prepare=[], recover=[{"on": "all", "run": PAUSE, "timeout": 600}], tasks=[TASK]
)


def class_(*arguments):
    return json.loads(labctl("class", *arguments, "--class", NAME, "--json", timeout=900).stdout)


class Classroom:
    """It begins with Kim; only the collection needs a second student."""

    def __init__(self, directory):
        self.directory = directory
        self.file = write_class(directory, b"name\nKim\n", lab={"family": FAMILY})
        self.labs = []
        self.up()

    def disconnect(self):
        for lab in self.labs:
            lab.disconnect()

    def up(self):
        self.disconnect()
        started = class_("up", str(self.file))
        self.labs = [Driver(student["lab"]) for student in started["students"]]
        self.urls = [student["url"] for student in started["links"]["students"]]

    def start_exam(self):
        """For those who have not had it."""
        class_("exam", str(write_exam(self.directory, EXAM)))
        self.disconnect()

    def collect(self):
        command = [*LABCTL, "class", "exam", "--submit", "--class", NAME]
        return Begun(command, self.directory / "submit.log", None)


@pytest.fixture(scope="module")
def classroom(image, tmp_path_factory):
    try:
        started = Classroom(tmp_path_factory.mktemp("class"))
        yield started
        started.disconnect()
    finally:
        labctl("class", "down", "--class", NAME, check=False, timeout=600)
        forget(NAME)


@pytest.fixture
def tab(classroom):
    with chromium() as browser, new_tab(browser) as opened:
        opened.open(classroom.urls[0])
        yield opened


def has(lab, path):
    lab.disconnect()  # a restore replaces the lab's podman
    # While that is down, podman-py leaves each socket that it cannot connect to the garbage collector.
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "unclosed <podman", ResourceWarning)
        try:
            return lab.on("node1", "test", "-e", path, check=False).ok
        except LabError:
            return False
        finally:
            gc.collect()


def answered(*arguments, answer):
    """Run labctl on a terminal and answer its question. Returns its exit code."""
    with on_terminal([*LABCTL, *arguments]) as terminal:
        terminal.answer(f"{answer}\n")
        return terminal.end()


def test_a_lesson_runs_through_the_gateway(classroom, tab):
    assert steps(class_("exercise", "concepts/failover")) == [("exercise", None)]
    tab.go("exercise")
    tab.see(resource="shop", state="started", on="node1")
    tab.see(choice=2).click()
    tab.press("predict")
    tab.finished("course.predict")
    tab.see(prediction="right")
    assert tab.node_of("shop", not_on="node1")
    assert class_("report")["students"][0]["done"] == 1


def test_work_is_discarded_only_after_a_question_and_a_snapshot_brings_it_back(classroom, tab):
    classroom.start_exam()
    lab = classroom.labs[0]
    reset = ("exam", "start", "--reset", "--lab", lab.name)
    tab.see(exam="running")
    tab.run("node1", "touch /root/a")
    lab.snapshot("create", "work")

    for command in (("down", "--lab", lab.name), reset):
        assert answered(*command, answer="") == FAILED
    tab.press("reset-exam")
    expect(tab.page.locator("dialog .command")).to_contain_text("--reset")
    tab.page.keyboard.press("Escape")
    rows = tab.terminal("_labctl")
    tab.type("down")
    expect(rows).to_contain_text("exam.in_progress")
    tab.type("exam start --reset")
    expect(rows).to_contain_text(QUESTION)
    tab.type("n")
    assert has(lab, "/root/a")

    assert answered(*reset, answer="y") == OK
    lab("exec", "node1", "--", "sh", "-c", "test ! -e /root/a && touch /root/b")
    labctl(*reset)  # a script is not asked
    lab("exec", "node1", "--", "test", "!", "-e", "/root/b")

    refused(lab.snapshot("restore", "fresh", check=False), USAGE, error="exam.in_progress")
    with PageClient(classroom.urls[0], lab.name).events() as events:
        events.run("snapshot.restore", name="work")
    assert has(lab, "/root/a")
    assert Lab(lab.name).exam().status().state == "running"


def test_all_are_frozen_at_once_and_a_killed_grading_continues(classroom, tab):
    (classroom.directory / "roster.csv").write_text("name\nKim\nLee\n")
    classroom.up()
    classroom.start_exam()
    kim, lee = labs = classroom.labs
    kim.on("node1", "touch", "/root/a")
    lee.on("node1", "touch", "/root/b")
    tab.terminal("node1")

    def is_graded(lab):
        return class_("report")["students"][labs.index(lab)]["exam"]["submitted"]

    def paused(candidates):
        def find():
            return next((lab for lab in candidates if has(lab, "/run/paused")), None)

        return wait_until("a grading", find, timeout=TIMEOUT, every=1, last_seen=lambda: grading.said)

    grading = classroom.collect()
    try:
        first = paused(labs)
        [handed_in] = {Lab(lab.name).exam().status().handed_in for lab in labs}
        assert all(any(name.startswith("exam-") for name in lab.snapshots()) for lab in labs)
        tab.see(locked="exam")
        with PageClient(classroom.urls[labs.index(first)], first.name).terminal("node1") as terminal:
            terminal.until_state("waiting")
            assert "connected" not in terminal.states
        for command in (("exec", "node1", "--", "true"), ("ssh", "node1"), ("power", "off", "node1")):
            refused(first(*command, check=False), USAGE, error="exam.in_progress")
        first.on("node1", "touch", "/run/go")
        wait_until("the first result", lambda: is_graded(first), timeout=TIMEOUT, every=2)
        second = paused([lab for lab in labs if lab is not first])
    finally:
        grading.kill()
    second.on("node1", "sh", "-c", "rm /run/paused; touch /root/a /root/b")
    started = first.started("node1")

    grading = classroom.collect()
    paused([second]).on("node1", "touch", "/run/go")
    assert grading.end() == OK, grading.said
    results = [student["exam"] for student in class_("report")["students"]]
    assert [(result["points"], result["submitted"]) for result in results] == [(1, handed_in), (2, handed_in)]
    assert first.started("node1") == started, "a finished grading is not repeated"
    tab.see(exam="graded")
    tab.run("node1", "test -e /root/a")
