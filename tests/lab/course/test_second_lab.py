"""An exercise that needs another lab continues there: on the command line, and on the page."""

from __future__ import annotations

import shlex

import pytest
from playwright.sync_api import expect

from labctl import Context
from labctl.api.course import students
from labctl.base.errors import USAGE
from labctl.base.run import RunResult, run
from tests.rig.course import COURSE, LONG, graded, wrong
from tests.rig.driver import LABCTL, ROOT, Driver, refused
from tests.rig.web import serving

pytestmark = [pytest.mark.alone, pytest.mark.minutes(4)]


@pytest.fixture
def lab(make_lab):
    home = make_lab("t-home")
    home.up()
    return home


@pytest.fixture
def server(lab):
    with serving(lab.name) as client:
        yield client


def on_a_terminal(lab: Driver, words: list[str], typed: str) -> RunResult:
    command = shlex.join([*LABCTL, *words, "--lab", lab.name])
    return run(["script", "-qec", command, "/dev/null"], stdin=typed, timeout=LONG, check=False, cwd=ROOT)


@pytest.mark.timeout(1200)
def test_an_exercise_continues_in_a_second_lab(lab: Driver, monkeypatch: pytest.MonkeyPatch) -> None:
    second, name = Driver(f"{lab.name}-qdevice"), "day2/qdevice"
    monkeypatch.setenv("LABCTL_STUDENT", second.name)
    before = lab.started("node1")
    try:
        refused(lab("exercise", name, check=False), USAGE, error="exercise.needs_unmet", fix=second.name)
        assert on_a_terminal(lab, ["exercise", name], "n\n").rc == USAGE
        assert not second.paths.root.exists()
        agreed = on_a_terminal(lab, ["exercise", name], "y\n")
        assert agreed.ok, agreed.describe()
        assert lab.json("exercise", name)["resumed"]
        assert lab.json("hint")["lab"] == second.name
        assert set(wrong(graded(lab))) == set(COURSE.find(name).at_start)
        lab("solve", timeout=LONG)
        assert graded(lab)["done"]
        assert lab.started("node1") == before, "the first lab was not reset"
        second.down()
        record = lab.json("progress")["exercises"][name]
        assert (record["state"], record["hints"], record["solved"]) == ("done", 1, True)
        assert lab.json("exercise", "list")["active_lab"] == lab.name
    finally:
        second.down()
        students.delete(Context(), second.name)


def test_an_exercise_that_needs_another_lab_continues_there(lab, make_lab, server, tab):
    tab.open(server.url)
    other = make_lab(f"{lab.name}-qdevice")
    tab.choose_exercise("day2/qdevice")
    tab.see(dialog="course.continue")
    tab.assert_accessible()
    tab.agree("exercise day2/qdevice --yes")
    expect(tab.page.locator("select.lab")).to_have_value(other.name, timeout=1_200_000)
    tab.see(assignment="day2/qdevice")
    tab.run("qdevice", "test $(hostname -s) = qdevice")

    tab.page.select_option("select.lab", lab.name)
    tab.see(do="open-lab")
    assert tab.find(node="qdevice").count() == 0
    tab.press("open-lab")
    tab.see(node="qdevice")
