"""The timetable and the printable tasks and answers."""

from __future__ import annotations

import json
import re
from html.parser import HTMLParser

import pytest

from labctl.api.course import teaching
from labctl.base.context import Context
from labctl.classroom.handout import render
from labctl.course import catalog
from labctl.course.files import variables
from labctl.labfile.load import load_lab
from tests.rig.errors import raises_code


class Tags(HTMLParser):
    def __init__(self, page):
        super().__init__()
        self.seen = []
        self.feed(page)

    def handle_starttag(self, tag, _):
        self.seen.append(tag)


@pytest.fixture(scope="module")
def timetable():
    return teaching.course_timetable()


def test_the_core_exercises_fit_four_days_and_the_default_lab(timetable):
    assert len(timetable.days) == 4
    for day in timetable.days:
        assert timetable.minutes_per_day * 0.8 <= day.minutes <= timetable.minutes_per_day
        assert {entry.lab for entry in day.core} == {"default"}


def test_every_exercise_is_printed_once_with_its_values(timetable):
    listed = [entry.id for day in timetable.days for entry in (*day.core, *day.optional)]
    assert len(listed) == len(set(listed)) == len(catalog.files(catalog.BUILT_IN_DIRECTORY))
    handout = teaching.handout(family="centos", answers=True)
    assert [sheet.id for sheet in handout.sheets] == listed
    for language in ("en", "ko"):
        page = render(handout, Context(language=language))
        assert Tags(page).seen.count("article") == len(listed)
        assert variables.used(page) == []
    assert re.search("[가-힣]", page)


def test_tasks_give_no_answer_away():
    handout = teaching.handout(["day4/break-fix"], family="debian")
    assert "answers" not in handout.document()["sheets"][0]
    assert "pre" not in Tags(render(handout, Context())).seen


def test_a_teachers_text_stays_text(tmp_path):
    text = (catalog.BUILT_IN_DIRECTORY / "day1" / "names.yaml").read_text(encoding="utf-8")
    title = json.dumps({"en": "<script>x</script> `<img src=x>`"})
    (tmp_path / "names.yaml").write_text(re.sub(r"(?m)^title:.*(\n .*)*", f"title: {title}", text), "utf-8")
    page = render(teaching.handout(["names"], family="debian", courses=[tmp_path]), Context())
    assert "&lt;script&gt;" in page
    assert {"script", "img"}.isdisjoint(Tags(page).seen)


def test_an_unknown_exercise_is_refused():
    with raises_code("exercise.not_found"):
        teaching.exercises_named("day1/nmaes", load_lab("x", environment={}))
