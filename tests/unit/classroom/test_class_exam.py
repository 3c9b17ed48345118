"""`labctl class exam`, and exams in a class's grades. No lab is started."""

from __future__ import annotations

import csv
import json
import threading

import pytest

from labctl.base.context import current
from labctl.base.errors import BAD_FILE, FAILED, OK, USAGE
from labctl.classroom import grades
from labctl.classroom.local import ThisHost
from labctl.classroom.record import Store
from labctl.classroom.roster import RosterEntry
from labctl.cli.main import run
from labctl.cli.output import console
from labctl.course.records import student
from labctl.course.records.attempts import ExerciseAttempt
from labctl.course.records.lab_clock import now
from tests.rig import records
from tests.rig.errors import refuses
from tests.rig.exam import built_in_paper, graded, sitting_of, small_exam, write_exam


@pytest.fixture
def labs(paths):
    roster = [RosterEntry("Kim"), RosterEntry("Lee"), RosterEntry("Oh")]
    stored = Store("class").change(lambda new: new.with_roster(roster)[0])
    return [stored.lab_of(student) for student in stored.students]


@pytest.fixture
def sent(labs, monkeypatch):
    tasks = {}
    monkeypatch.setattr(ThisHost, "run", lambda _, __, to, task: tasks.update({to.id: task}))
    return tasks


def test_each_student_gets_a_seed_and_no_solution(sent, tmp_path):
    assert run(["class", "exam", str(write_exam(tmp_path)), "--seed", "100", "--minutes", "20"]) == OK
    assert {key: (task.seed, task.minutes) for key, task in sent.items()} == {
        "01": (101, 20), "02": (102, 20), "03": (103, 20),
    }  # fmt: skip
    assert "the-answer" not in sent["01"].model_dump_json()
    assert run(["class", "exam", "--submit", "--student", "Lee"]) == OK
    assert [sent[key].task for key in sorted(sent)] == ["exam", "submit", "exam"]


def test_all_hand_in_at_once_before_the_first_is_graded(labs, monkeypatch):
    tasks, together = [], threading.Barrier(len(labs), timeout=60)

    def perform(_backend, _record, _student, task):
        tasks.append(task)
        if task.task == "hand_in":
            together.wait()

    monkeypatch.setattr(ThisHost, "run", perform)
    assert run(["class", "exam", "--submit"]) == OK
    assert [task.task for task in tasks] == ["hand_in"] * 3 + ["submit"] * 3
    assert len({task.at for task in tasks[:3]}) == 1


def test_a_mistake_or_a_dry_run_starts_nothing(sent, tmp_path, capsys):
    broken = write_exam(tmp_path, small_exam(objectives={}))
    refuses(capsys, ["class", "exam", str(broken)], BAD_FILE, "exam.invalid_file")
    refuses(capsys, ["class", "exam", "--minutes", "0"], USAGE, "exam.invalid_option")
    assert run(["class", "exam", "--submit", "--again"]) == USAGE
    assert run(["class", "exam", "--dry-run"]) == OK
    assert sent == {}


def test_class_down_names_whose_work_is_unfinished_and_asks(labs, sent, paths, monkeypatch, capsys):
    for name in labs:
        paths.root.with_name(name).mkdir()
    records.store(labs[0], ExerciseAttempt(exercise="day1/names", started=now()))
    student.change(labs[1], lambda known: known.with_exams([sitting_of(built_in_paper(), labs[1])]))
    monkeypatch.setattr(console, "can_ask", lambda: True)
    monkeypatch.setattr(console, "confirm_within", lambda *_, default: default)

    assert (run(["class", "down"]), sent) == (FAILED, {})
    question = capsys.readouterr().err
    assert [word in question for word in ("day1/names", "Kim", "Lee", "Oh")] == [True, True, True, False]
    for words in (["Oh"], ["--keep"], ["Lee", "--json"], ["--yes"]):
        assert run(["class", "down", *words]) == OK


def test_the_grades_have_the_assigned_exam(labs, tmp_path, capsys):
    before = grades.as_csv(grades.report(current(), "class"), current()).decode("utf-8-sig").splitlines()
    paper = built_in_paper()
    assigned, _ = graded(paper, sitting_of(paper, labs[0], minutes_ago=185, assigned=True), {"fences": "no"})
    practice, _ = graded(paper, sitting_of(paper, labs[0]), {})
    student.change(labs[0], lambda known: known.with_exams([assigned, practice]))
    student.change(labs[1], lambda known: known.with_exams([sitting_of(paper, labs[1], assigned=True)]))

    assert run(["class", "report", "--csv", str(tmp_path / "grades.csv"), "--lang", "en"]) == OK
    assert "290/300" in capsys.readouterr().out
    lines = (tmp_path / "grades.csv").read_text(encoding="utf-8-sig").splitlines()
    assert all(line.startswith(old) for line, old in zip(lines, before, strict=True)), (
        "columns are only added"
    )
    kim, lee, oh = csv.DictReader(lines)
    assert (kim["points"], kim["fencing"], kim["storage"], kim["minutes late"]) == ("290", "30", "50", "5")
    assert (lee["exam"], lee["points"], oh["exam"]) == ("final", "", "")

    assert run(["class", "status", "--json"]) == OK
    rows = json.loads(capsys.readouterr().out)["students"]
    assert [row["exam"] and row["exam"]["points"] for row in rows] == [290, None, None]
    assert [row["passed"] for row in rows] == [True, False, False]
