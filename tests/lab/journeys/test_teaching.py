"""The course in a terminal and in the browser, and a class."""

from __future__ import annotations

import os
import pty
import select
import signal
import socket
import termios
from contextlib import contextmanager
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from labctl.base.errors import FAILED, USAGE
from labctl.base.run import hung_up, within
from labctl.base.wait import wait_until
from tests.rig.classroom import EXERCISE, forget, steps, write_class
from tests.rig.docs import page
from tests.rig.driver import ALL, TIMEOUT, refused
from tests.rig.exam import small_exam, write_exam
from tests.rig.page import HANGUL, chromium, new_tab
from tests.rig.user import failed
from tests.rig.web import serving

pytestmark = [pytest.mark.needs("browser"), pytest.mark.minutes(8)]


class Terminal:
    def __init__(self, descriptor, process):
        self._descriptor, self._process, self._output = descriptor, process, b""

    def type(self, line):
        os.write(self._descriptor, f"{line}\r".encode())

    def _read(self):
        while select.select([self._descriptor], [], [], 0)[0]:
            self._output += os.read(self._descriptor, 65536)
        return self._output.decode(errors="replace")

    def _until(self, what, condition):
        wait_until(what, lambda: condition(self._read()), timeout=TIMEOUT, last_seen=self._read)

    def see(self, text):
        self._until(text, lambda output: text in output)

    def exit_code(self):
        self._until("the program's end", lambda _: self._process.poll() is not None)
        return self._process.returncode


@contextmanager
def in_a_terminal(user, command):
    ours, theirs = pty.openpty()
    termios.tcsetwinsize(theirs, (30, 100))
    process = within(user.shell(f"exec {command}"), theirs, env={"TERM": "xterm", "SHELL": "/bin/bash"})
    try:
        yield Terminal(ours, process)
    finally:
        os.close(ours)
        os.close(theirs)
        hung_up(process)


class TestLearner:
    """These share a lab of four nodes, which the exercises need."""

    @pytest.fixture(scope="class")
    @staticmethod
    def user(new_user):
        with new_user("learner") as learner:
            learner(page("tutorials/first-exercise.md").command("./lab up"))
            yield learner

    @pytest.fixture
    def tab(self, user):
        web = serving(user.lab.name, program=user.argv("./lab"))
        with web as server, chromium() as browser, new_tab(browser) as tab:
            assert user.json(page("how-to/web.md").command("./lab web") + " --no-open")["url"] == server.url
            tab.open(server.url)
            yield tab
        assert (server.process.returncode, user.lab.runs()) == (0, True)

    def test_the_server_prints_its_address(self, user):
        command = page("how-to/web.md").command("./lab web")
        server = user.begin(f"{command} --no-open")
        try:
            server.await_words("Ctrl-C")
            command.assert_shows(server.said.replace(user.lab.name, "default"))
        finally:
            server.signal(signal.SIGINT)
        assert server.end() == 0

    def test_a_failover_on_the_page(self, user, tab):
        tab.run("node1", "pcs resource create app ocf:pacemaker:Dummy meta resource-stickiness=100")
        first = tab.node_of("app")
        tab.run(first, "old_shell=yes")
        tab.cut_power(first)
        tab.see(terminal=first, status="waiting")
        second = tab.node_of("app", not_on=first)
        assert second in user.lab.on(second, "crm_resource", "--resource=app", "--locate").stdout

        failover = tab.see(failover=True, done="true")
        phases = [phase.get_attribute("data-phase") for phase in tab.find(failover, phase=True).all()]
        assert phases[:2] == ["detect", "fence"]
        assert "start" in phases
        assert float(failover.get_attribute("data-seconds")) > 0
        tab.see(bar="outage")
        tab.assert_accessible()

        tab.see(node=first, state="online")
        tab.run(first, 'test -z "$old_shell"')
        tab.find(resource="app").click()
        expect(tab.see(why=True)).to_contain_text(second)
        tab.assert_accessible()

    def test_a_lesson_on_the_page(self, user, tab):
        tab.choose_exercise("concepts/two-owners")
        tab.agree("exercise", "concepts/two-owners")
        tab.see(briefing="concepts/two-owners")
        tab.find(choice=1).click()
        tab.see(reset="cluster", state="done")
        tab.finished("course.start")
        tab.see(storefront="true")
        tab.press("predict")
        tab.see(shop="live")
        tab.see(prediction="wrong")
        tab.see(do="start-next")
        result = user.json("./lab exercise predict 2")
        assert (result["prediction"], result["measured"]["lost"] > 0) == (1, True)
        for figure in ("confirmed", "lost"):
            expect(tab.see(figure=figure)).to_have_text(str(result["measured"][figure]))
        tab.see(orders="lost")

    def test_an_exercise_on_the_page(self, user, tab):
        name = "day2/first-resource"
        tab.start_exercise(name)
        expect(tab.open_findings(1).first).to_be_visible()
        tasks = tab.find(task=True).count()
        tab.press("hint")
        tab.see(hint=1)
        tab.press("check")
        tab.see(grade="failed")
        tab.assert_accessible()

        first, *others = user.json("./lab solve --show")["steps"]
        tab.run(first["nodes"][0], first["command"])
        tab.see(task=1, state="done")  # without a click
        assert tab.find(task=tasks, state="done").count() == 0
        for step in others:
            tab.run(step["nodes"][0], step["command"])
        assert tab.node_of("vip", not_on="node3") in ALL
        tab.see(ready=True)
        tab.press("check")
        tab.see(grade="passed")

        tab.page.reload()
        expect(tab.find(task=True, state="done")).to_have_count(tasks)
        tab.see(debrief=True).locator("details.card > summary").click()
        expect(tab.see(debrief=True)).to_contain_text("echo status")  # the student's own commands
        tab.see(do="start-next")
        tab.assert_accessible()
        tab.press("guide")
        expect(tab.page.locator("article").get_by_text(name).first).to_be_in_viewport()
        tab.go("course")
        tab.see(exercise=name, state="done")

    def test_the_course_in_a_terminal(self, user):
        text, name = page("how-to/course.md"), "day1/snapshot"
        commands = page("tutorials/first-exercise.md").commands()
        _, guide, start, work, check, hint, solve, check_again, debrief, progress, start_next = commands
        assert name in user(guide)
        assert name in user(start)
        with in_a_terminal(user, work) as terminal:
            terminal.see("✘")
            terminal.type("labctl snapshot create before-change")
            terminal.see("✔")
            terminal.type("exit")
            assert terminal.exit_code() == FAILED
        user(check, code=FAILED)
        assert failed(user.json(check, code=FAILED)) == {"restored"}
        assert len(user.json(hint)["hints"]) == 1
        user(solve)
        refused(user.run(debrief, code=USAGE), USAGE, error="exercise.not_passed")
        user(check_again)
        assert user.json(f"{check_again} --junit check.xml")["done"]
        assert "<testcase" in (user.home / "check.xml").read_text()
        assert "labctl snapshot restore before-change" in user(debrief)
        assert name in user(progress)
        assert user.json(start_next)["exercise"]["id"] == "day1/network"

        results = {check["id"]: check["status"] for check in user.json("./lab check --all")["checks"]}
        assert results[name] == "passed"
        user("./lab down", text.command("progress export"), "mkdir results", "mv kim.json results")
        [student] = user.json(text.command("progress report results/"))["students"]
        record = student["exercises"][name]
        assert (student["student"], record["state"], record["hints"]) == ("kim", "done", 1)
        assert record["solved"]


@pytest.fixture
def teacher(user):
    name = user.env["LABCTL_CLASS"] = "t-lesson"
    yield user
    user("./lab class down")
    forget(name)


def test_a_class(teacher):
    """One student, and so one lab; tests/lab/classes/test_class.py has two."""
    text = page("how-to/class.md")
    roster = "\n".join(text.section("The roster").commands()[:2])
    write_class(teacher.home, roster.encode(), lab={"nodes": 2, "storage": "none", "family": teacher.family})
    started = teacher.run(text.command("class up").adapted("roster.xlsx", "class.yaml"))
    links = teacher.json(text.command("class links"))
    assert links["teacher"] in started.stderr
    assert links["students"][0]["url"] in started.stdout
    assign, refused_assignment = text.section("Assigning an exercise").commands()

    with chromium() as browser, new_tab(browser) as overview, new_tab(browser) as student:
        overview.open(links["teacher"])
        teacher(assign.adapted("day2/first-resource", EXERCISE))
        row = overview.see(student="01", exercise=EXERCISE)

        student.open(links["students"][0]["url"])
        student.press("hint")
        expect(overview.find(row, failing="file")).to_be_visible()
        expect(overview.find(row, hints=1)).to_be_visible()
        student.run("node1", "touch /root/done")
        student.press("check")
        expect(overview.find(row, passed=True)).to_be_visible()

        with overview.page.context.expect_page() as opened:
            overview.find(row, do="join").click()
        student.see(visitors=True)
        expect(opened.value.locator("[data-terminal=node1] .xterm-rows")).to_contain_text("touch /root/done")
        opened.value.close()
        expect(student.find(visitors=True)).to_have_count(0)

        teacher(text.command("class fault"))
        student.see(node="node2", state="off")
        teacher(text.command("class heal"))
        student.see(node="node2", state="online")

    assert [
        (student["state"], student["done"]) for student in teacher.json("labctl class status")["students"]
    ] == [("running", 1)]

    start, status, collect, again = page("how-to/exam.md").section("In a class").commands()
    quick_exam = write_exam(teacher.home, small_exam(id="final", prepare=[], recover=[]))
    own_exam = f"class exam {quick_exam.name}"
    teacher(start.adapted("class exam", own_exam))
    teacher(status)
    teacher(refused_assignment.adapted("day2/first-resource", EXERCISE), code=FAILED)
    teacher(collect)
    teacher(again.adapted("class exam", own_exam))

    assert steps(teacher.json("labctl class down")) == [("remove", None)]
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", urlsplit(links["teacher"]).port), 10)
    teacher(text.command("class report"))
    assert "Kim Minsu" in (teacher.home / "grades.csv").read_text("utf-8-sig")


def test_timetable_and_handouts(user):
    timetable, *handouts = page("how-to/class.md").section("Timetable and handouts").commands()
    assert "day2/first-resource" in user(timetable)
    user(*handouts)
    day1, answers = ((user.home / name).read_text(encoding="utf-8") for name in ("day1.html", "answers.html"))
    assert ("day1/names" in day1, "day3/apache" in day1) == (True, False)
    assert "day3/apache" in answers
    assert HANGUL.search(answers)
