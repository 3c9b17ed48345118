"""An exercise that needs another lab continues there: on the command line, and on the page."""

from __future__ import annotations

import json
import re
import shlex

import pytest
from playwright.sync_api import expect

from labctl import Context, Lab
from labctl.api.course import students
from labctl.base.errors import USAGE
from labctl.base.run import RunResult, run
from tests.rig.course import COURSE, LONG, graded, wrong
from tests.rig.driver import LABCTL, ROOT, Driver, refused
from tests.rig.web import Client, serving

pytestmark = [pytest.mark.alone, pytest.mark.minutes(4)]


@pytest.fixture(scope="module")
def lab(image):
    home = Driver("t-home")
    home.up("--nodes", "3")
    yield home
    home.down()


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
        assert on_a_terminal(lab, ["exercise", name], "n\n").ok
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


def test_an_exercise_continues_on_the_page_and_is_solved_in_the_labctl_terminal(lab, make_lab, tab):
    """day1/snapshot needs a fourth node, and commands on the host."""
    name = "day1/snapshot"
    other = make_lab(Lab(lab.name).course().offer(name).lab).name
    with serving(lab.name) as home:
        tab.open(home.url)
        with home.events() as events:
            refusal = events.finished(home.start("course.start", name=name))
            assert refusal["error"]["code"] == "exercise.needs_unmet"
            tab.choose_exercise(name)
            tab.see(dialog="course.continue")
            tab.assert_accessible()
            tab.agree(f"exercise {name} --yes")
            expect(tab.page.locator("select.lab")).to_have_value(other, timeout=1_200_000)
            events.until("course", lambda course: course["lab"] == other)
        assert home.get("/api/session")["labs"] == [lab.name, other]
        tab.see(assignment=name)
        tab.run("node4", "test $(hostname -s) = node4")

        tab.page.select_option("select.lab", lab.name)
        tab.see(do="open-lab")
        assert tab.find(node="node4").count() == 0
        tab.press("open-lab")
        tab.see(node="node4")
        solve_in_the_labctl_terminal(Client(home.url, other), name)


def solve_in_the_labctl_terminal(client, name):
    with client.events() as events, client.terminal("_labctl") as prompt:
        course = events.until("course", lambda course: course["marks"])
        assert (course["active"], course["passed"], course["marks"]["ok"]) == (name, False, False)
        assert events.run("course.hint")["hints"] == client.get("course/hints")["hints"] != []
        prompt.expect(f"{client.lab}> $")
        for step in events.run("course.solve")["steps"]:
            on_node = "" if step["nodes"] == ["host"] else f"exec {step['nodes'][0]} -- "
            command = on_node + step["command"].strip()
            prompt.type(f"{command}\r")
            # A resize repeats the prompt, so only one after the echo means that the command has ended.
            prompt.expect(f"(?s){re.escape(command)}.*\n.*{client.lab}> $")
        events.until("course", lambda course: course["marks"]["ok"])
        events.socket.send(json.dumps({"type": "language", "language": "ko"}))
        events.until("course", lambda course: not course["marks"]["tasks"][0]["text"].isascii())
        prompt.type("./lab check\r")
        prompt.expect("[가-힣]")
        events.until("course", lambda course: course["passed"])
