"""The route of the worked example, for a lab that exists but does not run."""

from __future__ import annotations

import pytest

from labctl import Context, Lab
from labctl.course.exam import open_exam
from labctl.course.records import progress
from labctl.lab import resolved
from labctl.lab.up.options import LabOptions
from labctl.labfile.load import load_lab
from labctl.web import instance
from labctl.web.app import create_app
from tests.rig.exam import built_in_paper, sitting_of
from tests.rig.web import Client, served


@pytest.fixture
def lab(tmp_path):
    made = Lab("x", Context(state_dir=tmp_path))
    with made.context.active():
        made.paths.logs.mkdir(parents=True)
        spec = load_lab(made.name).model_copy(update={"family": "debian"})
        resolved.save(made.paths, resolved.ResolvedLab(options=LabOptions(), described=spec, lab=spec))
        yield made


@pytest.fixture
def client(lab):
    listener, address = instance.listen(0, None)
    with served(create_app(lab, address.token), listener):
        yield Client(address.url, lab.name)


def activate(lab, exercise):
    progress.save(lab.paths, progress.CourseProgress(lab=lab.name, active=exercise))


def test_the_example_is_translated_and_is_not_recorded_as_help(lab, client):
    activate(lab, "day3/apache")
    before = client.get("course/exercises")
    english, korean = (client.get("course/example", lang=language) for language in ("en", "ko"))
    assert english["name"] == korean["name"] == "web-group"
    assert english["intro"] != korean["intro"]
    assert any("/etc/apache2/" in step["command"] for step in korean["steps"])
    assert client.get("course/exercises") == before


def test_an_exercise_may_have_no_example(lab, client):
    activate(lab, "day1/time")
    assert client.get("course/example") is None


def test_there_is_no_example_during_an_exam(lab, client):
    activate(lab, "day3/apache")
    paper = built_in_paper()
    sitting = sitting_of(paper, lab.name)
    open_exam.save(lab.paths, open_exam.OpenExam(student=lab.name, sitting=sitting, paper=paper))
    assert client.request("GET", "course/example").json()["error"]["code"] == "exam.in_progress"
