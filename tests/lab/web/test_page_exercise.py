"""An exercise and a lesson in Chromium, with generated messages and answers. No lab is started."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from labctl.api.course import results
from labctl.web.protocol import CourseState, LogEntry, Operation, encoded
from tests.rig import page_states as states
from tests.rig.web import page_without_lab

pytestmark = pytest.mark.minutes(1)

NAME = "day2/first-resource"
ASSIGNMENT = results.Assignment(
    id=NAME, lab="x", title="Title", aim="Aim", tasks=["One", "Two"], notes=[], nodes=["node1"], minutes=5,
    slide="", links=[], hints=3, node="node1", access="ssh", on_host=False, guide=None,
)  # fmt: skip


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with page_without_lab(tmp_path_factory.mktemp("page")) as client:
        yield client


def marks(*task_states):
    tasks = [
        results.TaskMark(number=number, text="", status=None, state=state, problems=[])
        for number, state in enumerate(task_states, start=1)
    ]
    done = task_states.count("done")
    return results.Marks(exercise=NAME, ok=done == len(tasks), done=done, tasks=tasks, problems=[], points=[])


def show(tab, server, answers, *messages, **course):
    """Open the page during the exercise. answers: by the last word of a query's path."""
    for name, answer in ({"current": ASSIGNMENT} | answers).items():
        body = encoded(answer, "en")
        tab.page.route(f"**/course/{name}?*", lambda route, _, body=body: route.fulfill(body=body))
    state = {"type": "course", **dict(CourseState(active=NAME, lab="x", started=states.NOW, **course))}
    greeting = [{"type": "hello", "now": states.NOW}, {"type": "state", "state": states.two_sites()}]

    def feed(socket):
        if "/events" in socket.url:
            for message in (*greeting, state, *messages):
                socket.send(encoded(message, "en"))

    tab.page.route_web_socket("**", feed)
    tab.open(server.url)
    tab.see(assignment=NAME)


def test_each_hint_stands_at_its_first_open_task(server, tab):
    hints = results.Hints(
        lab="x", exercise=NAME, hints=["a", "b", "c"], tasks=[[1], [1, 2], []], total=3, exhausted=False
    )
    show(tab, server, {"hints": hints}, marks=marks("done", "failed"))
    expect(tab.find(tab.see(task=2), hint=True)).to_have_text("b")
    expect(tab.find(hint=True)).to_have_text(["b", "c"])
    tab.assert_accessible()


def test_a_check_that_waits_names_the_reason_and_shows_its_results_so_far(server, tab):
    entry = LogEntry(kind="marks", message="vip is starting", data=marks("done", "failed"))
    check = Operation(
        id="1", lab="x", action="course.check", request={}, command="check", started=states.NOW, log=[entry]
    )
    show(tab, server, {}, {"type": "operation", "operation": check}, marks=marks("failed", "failed"))
    expect(tab.see(running="course.check")).to_contain_text("vip is starting")
    tab.see(task=1, state="done")


def test_attempts_are_listed_with_date_duration_and_result(server, tab):
    def attempt(result, started=None, seconds=None):
        fields = {"exercise": NAME, "hints": 0, "solved": False}
        return fields | {"result": result, "started": started, "seconds": seconds}

    noon = 1_800_014_400  # of 15 January 2027, in UTC
    attempts = [attempt("passed"), *[attempt("unfinished", noon, 725)] * 5, attempt("open", noon, 5)]
    show(tab, server, {"attempts": {"attempts": attempts}})
    rows = tab.find(tab.see(attempts=7), attempt=True)
    expect(rows).to_have_count(5)
    expect(rows.first).to_contain_text("In progress")
    for part in ("2027", "12 min", "Not finished"):
        expect(rows.nth(1)).to_contain_text(part)
    tab.press("all-attempts")
    expect(rows.last).to_have_text("Passed")  # an older record has neither time
    tab.assert_accessible()


def test_a_wrong_prediction_is_shown_beside_what_happened(server, tab):
    result = {"prediction": 1, "answer": 2, "events": [], "explanation": []}
    experiment = {
        "choices": ["It stays.", "It moves."],
        "service": "http://192.168.90.210/",
        "result": result,
    }
    show(tab, server, {"current": dict(ASSIGNMENT) | {"experiment": experiment}}, passed=True)
    expect(tab.see(prediction="wrong").locator("dt, dd")).to_have_text(
        ["Your prediction", "It stays.", "What happened", "It moves."]
    )


def test_the_position_in_an_exercise_survives_a_scroll_event_after_it_was_left(server, tab):
    """A browser sends the event with the next frame, when another view may already be open."""
    show(
        tab, server, {"current": dict(ASSIGNMENT) | {"aim": "Aim. " * 2000}}, marks=marks("failed", "failed")
    )
    text = tab.page.locator(".scroll", has=tab.find(assignment=NAME))
    left = text.element_handle()
    left.evaluate("(text) => new Promise((done) => { text.onscroll = () => done(); text.scrollTop = 300; })")
    tab.go("faults")
    expect(text).to_have_count(0)
    left.evaluate("(text) => text.dispatchEvent(new Event('scroll'))")
    tab.go("exercise")
    expect(text).to_have_js_property("scrollTop", 300)
