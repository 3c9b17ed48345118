"""A class on this host from start to end, with real labs and browsers. The tests build on each other."""

from __future__ import annotations

import json
import signal
import socket

import pytest
from playwright.sync_api import expect

from labctl.base.errors import BUSY, FAILED
from labctl.base.wait import wait_until
from tests.rig.classroom import EXERCISE, PageClient, forget, steps, write_class
from tests.rig.driver import LABCTL, TIMEOUT, Begun, labctl
from tests.rig.page import HANGUL, MARKUP, chromium, new_tab

pytestmark = [pytest.mark.needs("browser"), pytest.mark.alone, pytest.mark.minutes(3)]

NAME = "t-class"
ROSTER = f"수강생 명단;\n학번;성명\n1;김민수\n2;{MARKUP}\n"


def class_(*words, check=True):
    return json.loads(labctl("class", *words, "--class", NAME, "--json", check=check, timeout=1800).stdout)


def labs():
    return [
        entry["lab"] for entry in json.loads(labctl("ls", "--json").stdout)["labs"] if NAME in entry["lab"]
    ]


@pytest.fixture(scope="module")
def file(image, tmp_path_factory):
    yield write_class(
        tmp_path_factory.mktemp(NAME), ROSTER.encode("cp949"), lab={"nodes": 2, "storage": "none"}
    )
    labctl("class", "down", "--class", NAME, check=False, timeout=600)
    forget(NAME)


@pytest.mark.timeout(1800)
def test_up_continues_after_a_kill_and_leaves_running_labs_alone(file):
    killed = Begun([*LABCTL, "class", "up", str(file), "--class", NAME], file.with_name("up.log"), None)
    wait_until("the first lab", labs, timeout=TIMEOUT, every=0.5)
    assert labctl("class", "up", str(file), "--class", NAME, check=False).rc == BUSY
    links = class_("links")
    killed.signal(signal.SIGKILL)
    killed.end()
    started = class_("up", str(file))
    assert (steps(started), started["links"]) == ([("start", None)] * 2, links)
    assert steps(class_("up", str(file))) == [("none", None)] * 2
    assert [student["state"] for student in class_("status")["students"]] == ["running"] * 2


@pytest.mark.timeout(1800)
@pytest.mark.builds_on("test_up_continues_after_a_kill_and_leaves_running_labs_alone")
def test_a_lesson_in_the_browser(file):
    links = class_("links")
    with chromium() as browser, new_tab(browser) as teacher, new_tab(browser) as student:
        teacher.open(links["teacher"])
        teacher.press("exercise")
        teacher.page.select_option("select[name=exercise]", EXERCISE)
        teacher.assert_accessible()
        teacher.agree("exercise", EXERCISE)
        teacher.see(job="succeeded")
        row = teacher.see(student="01", exercise=EXERCISE)

        student.open(links["students"][0]["url"])
        student.press("hint")
        expect(teacher.find(row, hints=1)).to_be_visible()
        student.run("node1", "touch /root/done")
        student.press("check")
        expect(teacher.find(row, passed=True)).to_be_visible()
        assert teacher.find(passed=True).count() == 1

        teacher.press("language")
        expect(teacher.page.locator("h1")).to_contain_text(HANGUL)
        teacher.assert_no_markup()
        teacher.assert_accessible()
        with teacher.page.expect_download() as download:
            teacher.press("grades")
        assert "김민수" in download.value.path().read_text("utf-8-sig")


@pytest.mark.timeout(1800)
@pytest.mark.builds_on("test_a_lesson_in_the_browser")
def test_a_broken_lab_stops_no_other_and_a_reset_brings_it_back(file):
    first, second = labs()
    labctl("down", "--lab", first)
    injected = labctl("class", "fault", "bmc-gone", "node2", "--class", NAME, "--json", check=False)
    assert injected.rc == FAILED
    assert [bool(error) for _, error in steps(json.loads(injected.stdout))] == [True, False]
    assert json.loads(labctl("fault", "list", "--lab", second, "--json").stdout)["active"]
    teacher = PageClient(class_("links")["teacher"], None)
    assert teacher.act(step="heal", students=["02"])["outcomes"][0]["error"] is None
    assert not json.loads(labctl("fault", "list", "--lab", second, "--json").stdout)["active"]
    assert steps(class_("reset", "김민수")) == [("reset", None)]
    status = class_("status")["students"][0]
    assert (status["state"], status["done"]) == ("running", 1)


@pytest.mark.timeout(600)
@pytest.mark.builds_on("test_a_broken_lab_stops_no_other_and_a_reset_brings_it_back")
def test_down_leaves_only_the_grades(file):
    port = PageClient(class_("links")["teacher"], None).port
    assert steps(class_("down")) == [("remove", None)] * 2
    assert (labs(), class_("links")["students"]) == ([], [])
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", port), 10)
    assert [(student["done"], student["hints"]) for student in class_("report")["students"]] == [
        (1, 1),
        (0, 0),
    ]
