"""The documented exam file of a teacher, in a class and in `labctl exam test`."""

from __future__ import annotations

import json
import re

import pytest

from tests.rig.classroom import PageClient, forget, steps, write_class
from tests.rig.driver import FAMILY, labctl
from tests.rig.exam import documented_exam

pytestmark = pytest.mark.minutes(5)

NAME = "t-exams"


def class_(*words):
    return json.loads(labctl("class", *words, "--class", NAME, "--json", timeout=900).stdout)


@pytest.fixture
def file(image, tmp_path):
    (tmp_path / "midterm.yaml").write_text(documented_exam(), encoding="utf-8")
    return tmp_path / "midterm.yaml"


@pytest.fixture
def page(file, tmp_path):
    """Of the class's only student."""
    settings = {"nodes": 3, "storage": "none", "family": FAMILY}
    try:
        started = class_("up", str(write_class(tmp_path, b"name\nKim\n", lab=settings)))
        yield PageClient(started["links"]["students"][0]["url"], started["students"][0]["lab"])
    finally:
        labctl("class", "down", "--class", NAME, check=False, timeout=600)
        forget(NAME)


def test_the_page_submits_a_class_exam_when_the_time_is_up(file, page):
    assert steps(class_("exam", str(file), "--minutes", "1")) == [("exam", None)]
    paper = json.loads(labctl("exam", "status", "--lab", page.lab, "--json").stdout)
    [room] = re.findall(r"Room \d+", paper["tasks"][1]["text"])
    labctl("exec", "--all", "--lab", page.lab, "--", "sh", "-c", f"echo {room} >/etc/motd")
    assert page.request("GET", "why", params={"name": "node1"}).json()["error"]["code"] == "exam.in_progress"
    with page.events() as events:
        result = events.until("exam", lambda message: message["exam"]["state"] == "graded", 600)["exam"]
    assert [task["points"] for task in result["tasks"]] == [0, 10]
    assert class_("report")["students"][0]["exam"] == result["sitting"]


def test_the_documented_exam_passes_its_test(file):
    report = json.loads(labctl("exam", "test", str(file), "--family", FAMILY, "--json", timeout=900).stdout)
    assert [(paper["untouched"], paper["solved"]) for paper in report["papers"]] == [(0, 40)]
