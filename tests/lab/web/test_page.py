"""The page in Chromium, on a real lab."""

from __future__ import annotations

import json
import re
from urllib.parse import unquote

import pytest
from playwright.sync_api import expect

from labctl.base.wait import wait_until
from labctl.web.protocol import MAX_INPUT_BYTES
from tests.rig.driver import ALL, TIMEOUT, Driver
from tests.rig.page import HANGUL, MARKUP, new_tab
from tests.rig.web import healthy, serving

pytestmark = pytest.mark.minutes(10)

TEACHERS_EXERCISE = {
    "id": "own/markup",
    "title": {"en": MARKUP},
    "aim": {"en": MARKUP},
    "tasks": [{"en": f"`{MARKUP}` {MARKUP}"}],
    "hints": [{"en": MARKUP}],
    "nodes": ["node1"],
    "start": "cluster",
    "solution": [{"on": "node1", "run": "touch /root/done", "why": {"en": MARKUP}}],
    "checks": [
        {
            "id": "done",
            "type": "command",
            "task": 1,
            "on": "node1",
            "run": f"test -e /root/done || ! echo '{MARKUP}'",
            "found": {"en": "it has printed"},
            "quote": "<img.*",
            "point": {"en": MARKUP},
            "look": "labctl exec node1 -- ls /root",
        }
    ],
    "at_start": ["done"],
    "near_miss": [
        {"why": {"en": MARKUP}, "steps": [{"on": "node1", "run": "true"}], "fails": "done", "says": "bold"}
    ],
    "slide": MARKUP,
    "links": ["https://example.com/"],
}


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    made = Driver("t-page")
    made.log = tmp_path_factory.mktemp("t-page")
    made.up()
    yield made
    made.down()


@pytest.fixture
def server(lab, tmp_path):
    (tmp_path / "own").mkdir()
    (tmp_path / "own" / "markup.yaml").write_text(json.dumps(TEACHERS_EXERCISE))
    with serving(lab.name, "--course", str(tmp_path)) as client:
        yield client


@pytest.fixture
def blank(browser):
    with new_tab(browser, permissions=["clipboard-read", "clipboard-write"]) as tab:
        yield tab


@pytest.fixture
def tab(server, blank):
    blank.open(server.url)
    return blank


def all_online(tab):
    for node in ALL:
        tab.see(node=node, state="online")


# -- the first visit ------------------------------------------------------------------------------


def test_the_picture_shows_what_status_reports(lab, tab):
    all_online(tab)
    status = lab.json("status")
    dc = tab.see(dc="true").get_attribute("data-node")
    assert status["cluster"]["dc"].partition(".")[0] == dc
    for resource in status["cluster"]["resources"]:
        assert tab.node_of(resource["id"]) == resource["nodes"][0].partition(".")[0]
    for disk in status["storage"]["disks"]:
        tab.see(disk=disk["name"])
    tab.see(frame=status["cluster"]["name"], quorate="true")
    tab.see(summary="healthy")


@pytest.mark.parametrize(("language", "locale"), [("en", "en-US"), ("ko", "ko-KR")])
def test_every_view_is_accessible(server, browser, language, locale):
    with new_tab(browser, locale=locale) as tab:
        tab.open(server.url)
        expect(tab.page.locator("html")).to_have_attribute("lang", language)
        tab.terminal("node1")
        contents = {
            "course": "[data-exercise]",
            "exercise": "[data-do=start-next]",
            "guide": "article",
            "faults": "form",
            "snapshots": "[data-snapshot]",
            "drill": "form .command",
            "audit": "form .command",
        }
        # The colours are the same in both languages.
        themes = ("light", "dark") if language == "en" else ("light",)
        for view, content in contents.items():
            tab.go(view)
            expect(tab.see(view=view).locator(content).first).to_be_visible()
            assert bool(HANGUL.search(tab.see(view=view).inner_text())) == (language == "ko")
            tab.assert_accessible(themes)
        tab.select_node("node2")
        tab.press("why")
        tab.see(why=True)
        tab.assert_accessible(themes)
        for button, content in (("journal", "pre"), ("power-off", ".command"), ("help", "dl")):
            tab.press(button)
            expect(tab.page.locator(f"dialog {content}").first).to_be_visible()
            tab.assert_accessible(themes)
            tab.page.keyboard.press("Escape")
            expect(tab.page.locator("dialog")).to_have_count(0)
        assert tab.find(action=True).count() == 0, "a declined action has run"


def test_the_keyboard_reaches_a_node_and_leaves_a_terminal(tab):
    keyboard = tab.page.keyboard
    tab.terminal("node1")
    keyboard.press("Shift+Tab")
    expect(tab.find(tab="node1")).to_be_focused()
    keyboard.press("ArrowRight")
    rows = tab.see(terminal="node2", status="connected")
    keyboard.press("Tab")
    expect(rows.locator("textarea")).to_be_focused()
    node = tab.find(node="node4")
    for _ in range(30):
        keyboard.press("Shift+Tab")
        if node.evaluate("(node) => node === document.activeElement"):
            break
    keyboard.press("Enter")
    expect(tab.see(details="node")).to_be_focused()
    keyboard.press("Escape")
    expect(node).to_be_focused()


# -- terminals ------------------------------------------------------------------------------------


def test_a_terminal_survives_a_reload(tab):
    tab.run("node2", "kept=$((6 * 7)); echo before-$kept")
    tab.press("add-terminal")
    tab.run("node2~2", 'test -z "$kept"')
    tab.page.reload()
    tab.see(terminal="node2~2", status="connected")
    tab.press("close-terminal")
    expect(tab.find(tab="node2~2")).to_have_count(0)
    expect(tab.terminal("node2")).to_contain_text("before-42")
    tab.run("node2", 'test "$kept" = 42')


def test_a_shell_that_has_ended_can_be_replaced(lab, tab):
    tab.run("node3", "old_shell=yes")
    tab.type("exit")
    tab.see(terminal="node3", status="exited")
    tab.type("")
    tab.see(terminal="node3", status="connected")
    rows = tab.run("node3", 'test -z "$old_shell"')

    tab.type("old_shell=yes; echo asleep-$?; sleep 4321")
    expect(rows).to_contain_text("asleep-0")
    tab.press("close-terminal")
    tab.see(terminal="node3", status="ended")
    tab.assert_accessible()
    asleep = ("node3", "pgrep", "-fx", "sleep 4321")
    wait_until("the command to end", lambda: not lab.on(*asleep, check=False).ok, timeout=TIMEOUT)
    tab.press("new-shell")
    tab.run("node3", 'test -z "$old_shell"')


def test_dropped_input_is_reported(tab):
    rows = tab.terminal("node1")
    tab.type("stty raw -echo; echo deaf-$?; sleep 4321")
    expect(rows).to_contain_text("deaf-0")
    tab.page.evaluate("(size) => navigator.clipboard.writeText('x'.repeat(size))", 3 * MAX_INPUT_BYTES)
    tab.page.keyboard.press("Control+v")
    tab.see(problem="web.input_dropped")


def test_a_terminal_follows_the_size_of_its_pane(tab):
    def size():
        rows = tab.run("node1", "echo size=$(stty size)")
        lines, columns = map(int, re.findall(r"size=(\d+) (\d+)", rows.inner_text())[-1])
        assert lines == rows.locator("> div").count()
        return lines, columns

    before = size()
    assert before[1] >= 80
    tab.page.set_viewport_size({"width": 1920, "height": 1080})
    expect(tab.terminal("node1").locator("> div")).not_to_have_count(before[0])
    assert all(new > old for new, old in zip(size(), before, strict=True))


def test_korean_input_and_paste_arrive_unchanged(lab, tab):
    rows = tab.terminal("node1")
    tab.page.keyboard.type("echo ")
    ime = tab.page.context.new_cdp_session(tab.page)
    for steps, typed in (("ㅎ하한", "echo 한"), ("ㄱ그글", "echo 한글")):
        for text in steps:
            ime.send("Input.imeSetComposition", {"text": text, "selectionStart": 1, "selectionEnd": 1})
        ime.send("Input.insertText", {"text": steps[-1]})
        expect(rows).to_contain_text(typed)
    tab.type(" >/root/typed; stty -echo; echo ready-$?; cat >/root/pasted; stty echo; echo end-$?")
    expect(rows).to_contain_text("ready-0")
    pasted = "".join(f"{number} 붙여 넣기\n" for number in range(5000))  # more than one message
    tab.page.evaluate("(text) => navigator.clipboard.writeText(text)", pasted)
    tab.page.keyboard.press("Control+v")
    tab.page.keyboard.press("Control+d")
    expect(rows).to_contain_text("end-0")
    assert lab.on("node1", "cat", "/root/typed").stdout == "한글\n"
    assert lab.on("node1", "cat", "/root/pasted").stdout == pasted


def test_endless_output_can_be_interrupted(tab):
    rows = tab.terminal("node1")
    tab.type("seq 100000; yes endless")  # far more than the server sends without acknowledgements
    expect(rows).to_contain_text(re.compile(r"(endless\s*){5}"))
    tab.page.keyboard.press("Control+c")
    tab.run("node1", "true")


def test_the_labctl_terminal_runs_commands_for_this_lab(tab):
    tab.terminal("_labctl")
    tab.type("labctl snapshot create typed")
    tab.go("snapshots")
    snapshot = tab.see(snapshot="typed")
    expect(tab.find(busy=True)).to_have_count(0)
    tab.find(snapshot, do="delete").click()
    tab.agree("snapshot delete typed")
    expect(snapshot).to_have_count(0)


# -- failures -------------------------------------------------------------------------------------


def test_a_snapshot_is_created_and_restored(lab, tab):
    tab.run("node1", "echo saved >/root/note")
    tab.go("snapshots")
    tab.page.fill("[name=name]", "clicked")
    tab.press("create")
    tab.finished("snapshot.create")
    tab.run("node1", "echo changed >/root/note")
    tab.find(tab.see(snapshot="clicked"), do="restore").click()
    tab.agree("snapshot restore clicked")
    tab.finished("snapshot.restore")
    all_online(tab)
    tab.run("node1", "grep -x saved /root/note")
    tab.see(snapshot="before-restore-1")
    lab.snapshot("delete", "clicked", "before-restore-1")


def test_a_cancelled_restore_names_the_saved_state(lab, tab):
    lab.snapshot("create", "cancelled")
    tab.go("snapshots")
    tab.find(tab.see(snapshot="cancelled"), do="restore").click()
    tab.agree("snapshot restore cancelled")
    wait_until("the swap", (lab.paths.snapshots / "before-restore-1").exists, timeout=120, every=0.02)
    tab.find(tab.see(running="snapshot.restore"), do="cancel").click()
    expect(tab.see(problem="cancelled")).to_contain_text("snapshot restore before-restore-1")
    lab.disconnect()
    lab.up()
    all_online(tab)
    lab.snapshot("delete", "cancelled", "before-restore-1")


def test_a_terminal_marks_the_restart_of_its_node(lab, tab):
    all_online(tab)
    rows = tab.run("node4", "true")
    marks = rows.locator(".xterm-bg-257")  # reverse video
    expect(marks).to_have_count(0)
    lab.on("node1", "pcs", "stonith", "fence", "node4.example.com")
    expect(marks.first).to_contain_text("node4")
    all_online(tab)


def test_a_refused_action_shows_its_error(tab):
    tab.go("snapshots")
    tab.page.fill("[name=name]", "fresh")
    tab.press("create")
    tab.see(action="snapshot.create", state="failed")
    expect(tab.page.locator(".toast [data-problem^='snapshot.']")).to_contain_text("fresh")
    expect(tab.page.locator("[name=name]")).to_have_value("fresh")
    tab.assert_accessible()


def test_the_page_recovers_from_a_restart_of_the_server(lab, blank):
    with serving(lab.name) as first:
        blank.open(first.url)
        blank.terminal("node1")
    expect(blank.see(connection="lost").get_by_role("alert").first).to_contain_text(f"web --lab {lab.name}")
    blank.assert_accessible()
    with serving(lab.name):
        blank.see(toast="restarted")
        blank.see(connection="open")
        blank.run("node1", "true")


def test_a_drill_ends_with_its_chart(server, tab):
    tab.go("drill")
    tab.press("drill")
    with tab.page.expect_response(re.compile("/operations")) as started:
        tab.agree("drill failover")
    operation = started.value.json()["id"]
    tab.see(running="drill")
    tab.page.reload()
    tab.go("drill")
    tab.finished("drill")
    tab.see(verdict="good")
    [fault] = server.get(f"operations/{operation}")["result"]["faults"]
    expect(tab.find(gap=True).filter(has_text=f"{fault['gap']:.1f} s").first).to_be_visible()
    assert unquote(tab.see(chart="drill").get_attribute("src")).count('<rect class="acknowledged"') > 3
    tab.assert_accessible()


def test_a_drill_requests_the_learners_own_service(lab, server, tab):
    for node in ALL:
        lab.on(node, "systemd-run", "python3", "-m", "http.server", "8000", "--directory", "/srv")
    lab.on(
        "node1", "pcs", "resource", "create", "own", "ocf:heartbeat:IPaddr2", "ip=192.168.90.210", "--wait"
    )
    tab.go("drill")
    tab.page.select_option("[name=resource]", "own")
    tab.page.fill("[name=url]", "http://192.168.90.210:8000/")
    tab.press("drill")
    with tab.page.expect_response(re.compile("/operations")) as started:
        tab.agree("drill failover", "--probe http://192.168.90.210:8000/")
    operation = started.value.json()["id"]
    with server.events() as events:
        tab.see(busy=True)
        assert events.finished(server.start("snapshot.create"))["error"]["code"] == "lab.busy"
        assert events.finished(operation)["state"] == "succeeded"
    checks = server.get(f"operations/{operation}")["result"]["checks"]
    assert [check["status"] for check in checks if check["id"] == "drill.answers"] == ["passed"]
    lab.on("node1", "pcs", "resource", "delete", "own")


def test_a_drill_reports_each_fault_and_can_be_cancelled(lab, server, tab):
    resources = {resource["id"] for resource in lab.json("status")["cluster"]["resources"]}
    tab.go("drill")
    with server.events() as events:
        drill = server.start("drill", name="cts", seed=1, faults=50)
        expect(tab.find(resource=True, state="started").nth(len(resources))).to_be_visible()  # its workload
        running = events.until(
            drill, lambda operation: any(event["kind"] == "fault" for event in operation["log"]), 600
        )
        assert [event["data"]["number"] for event in running["log"] if event["kind"] == "fault"] == [1]
        tab.find(tab.see(running="drill"), do="cancel").click()
        assert events.finished(drill)["state"] == "cancelled"
        assert not lab.paths.drill.exists()
        events.until("state", lambda state: not (state["busy"] or state["faults"]))
    tab.see(action="drill", state="cancelled")
    lab.up()  # the fault may have left a node off
    all_online(tab)
    status = lab.json("status")
    assert {resource["id"] for resource in status["cluster"]["resources"]} == resources
    assert status["faults"] == []


# -- the course -----------------------------------------------------------------------------------


def test_markup_in_exercises_and_journals_stays_text(lab, tab):
    tab.start_exercise("own/markup")
    tab.open_findings(1)
    expect(tab.see(check="done")).to_contain_text(MARKUP)
    tab.press("hint")
    expect(tab.see(hint=1)).to_have_text(MARKUP)
    tab.press("solution")
    tab.agree("solve")
    expect(tab.see(solution=True)).to_contain_text(MARKUP)
    tab.assert_no_markup()
    tab.assert_accessible()

    tab.find(tab.see(solution=True), do="type").click()
    expect(tab.see(terminal="node1")).to_contain_text("touch /root/done")
    assert not lab.on("node1", "test", "-e", "/root/done", check=False).ok, "it ran without Enter"
    tab.type("")
    tab.see(task=1, state="done")

    lab.on("node1", "systemd-cat", "echo", MARKUP)
    tab.select_node("node1")
    tab.press("journal")
    expect(tab.see(dialog="journal")).to_contain_text(MARKUP)
    tab.assert_no_markup()


def test_the_solution_runs_and_the_exercise_is_finished(lab, tab):
    tab.start_exercise("day1/names")
    tab.press("solution")
    tab.agree("solve --show")
    tab.see(task=1, state="failed")
    tab.press("solve")
    tab.agree("solve")
    expect(tab.find(do="solve")).to_have_count(0)
    tab.finished("course.solve")
    tab.see(ready=True)
    tab.press("check")
    tab.see(grade="passed")
    assert lab.json("progress")["exercises"]["day1/names"]["solved"]
    tab.press("finish")
    tab.agree("finish")
    tab.finished("course.finish")
    expect(tab.find(assignment=True)).to_have_count(0)


def test_an_exercise_from_elsewhere_is_shown_without_its_answer(lab, tab):
    tab.go("faults")
    lab.json("exercise", "day4/break-fix/maintenance-mode")
    tab.see(assignment="day4/break-fix")
    tab.see(covered=True)
    expect(tab.find(node=True)).to_have_count(0)
    tab.assert_accessible()
    tab.press("uncover")
    all_online(tab)
    tab.see(summary="concealed")
    lab.json("finish")
    tab.see(summary="healthy")


# -- the end --------------------------------------------------------------------------------------


def test_the_lab_is_started_and_followed_through_a_restore_a_stop_and_its_removal(lab, blank):
    tab = blank
    lab.power_off()
    with serving(lab.name) as server, server.events() as events, server.terminal("node2") as terminal:
        events.until("state", healthy)
        tab.open(server.url)
        tab.run("node1", "pcs resource create later ocf:pacemaker:Dummy")
        tab.node_of("later")
        terminal.type("touch /root/mark; echo made$((1 + 1))\r")
        terminal.expect("made2")

        restore = lab.begin_snapshot("restore", "fresh")
        expect(tab.see(busy=True)).to_contain_text("snapshot restore")
        tab.see(toast="changed")
        assert restore.end() == 0, restore.said
        events.until("state", lambda state: state["busy"])
        events.until("state", healthy)
        all_online(tab)
        expect(tab.find(resource="later")).to_have_count(0)
        tab.run("node1", "! crm_resource --resource later --locate")
        terminal.until_state("waiting")
        terminal.until_state("connected")
        terminal.type("test -e /root/mark; echo code$?\r")
        terminal.expect("code1")

        lab("down", "--keep")
        events.until("state", lambda state: state["phase"] == "stopped")
        events.run("up")
        events.until("state", healthy)

        lab.down()
        events.until("state", lambda state: state["phase"] == "absent" and not state["busy"])
        assert not lab.paths.root.exists()
        tab.see(removed="true")
        tab.assert_accessible()
        tab.press("up")
        tab.see(running="up")
        tab.finished("up")
        all_online(tab)
        tab.run("node1", "true")
