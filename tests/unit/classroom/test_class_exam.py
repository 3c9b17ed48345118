"""`labctl class exam`, and exams in a class's grades. No lab is started."""

from __future__ import annotations

import asyncio
import csv
import json
import threading
import time

import pytest

from labctl.base.context import current
from labctl.base.errors import BAD_FILE, FAILED, OK, USAGE, ActionFailed
from labctl.base.times import epoch, timestamp
from labctl.classroom import grades
from labctl.classroom.deadlines import ExamCollector
from labctl.classroom.local import ThisHost
from labctl.classroom.place import PlacedLab
from labctl.classroom.record import Store
from labctl.classroom.roster import RosterEntry
from labctl.classroom.tasks import UNCHANGED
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
    for words in (["Oh"], ["--keep", "Kim"], ["Lee", "--json"], ["--yes"]):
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


def sit(lab, *, failing=None, **changes):
    """Record an assigned exam of three hours. failing: the checks that its grading has failed."""
    paper = built_in_paper()
    sitting = sitting_of(paper, lab, **{"assigned": True} | changes)
    if failing is not None:
        sitting, _ = graded(paper, sitting, failing)
    student.change(lab, lambda known: known.with_exams([sitting]))
    return sitting


def table():
    status = grades.status(current(), "class")
    assignment = status.assignment
    return [row.assigned for row in status.students], (assignment.name, assignment.passed, assignment.total)


def test_an_assignment_counts_only_where_it_was_accepted(labs, monkeypatch, capsys):
    answers = {}

    def perform(_backend, _record, to, _task):
        if isinstance(answer := answers.get(to.id), Exception):
            raise answer
        return answer

    monkeypatch.setattr(ThisHost, "run", perform)
    answers = {"03": ActionFailed("off")}
    assert run(["class", "exercise", "day1/names"]) == FAILED
    assert table() == (["day1/names", "day1/names", None], ("day1/names", 0, 2))

    answers = {"02": ActionFailed("off")}
    assert run(["class", "exam"]) == FAILED
    sit(labs[0], failing={})
    assert table() == (["final", "day1/names", "final"], ("final", 1, 2))

    answers = dict.fromkeys(["01", "02", "03"], ActionFailed("in an exam"))
    assert run(["class", "exercise", "day1/ssh"]) == FAILED
    answers = dict.fromkeys(["01", "02", "03"], UNCHANGED)
    capsys.readouterr()
    assert run(["class", "exam"]) == OK
    assert "0 of 3" in capsys.readouterr().out
    assert table() == (["final", "day1/names", "final"], ("final", 1, 2))


def test_a_class_of_formats_1_and_2_keeps_its_score_when_a_student_moves_on(labs):
    store = Store("class")
    older = {key: value for key, value in json.loads(store.file.read_text()).items() if key != "exams"}
    store.file.write_text(json.dumps(older | {"format": 2}))
    work = {"name": "day1/names", "exercises": ["day1/names"]}
    store.assignments.write_text(json.dumps({"format": 1, "students": {"02": work}}))
    sit(labs[0], minutes_ago=100, failing={"fences": "no"})
    sit(labs[0], minutes_ago=50, assigned=False, failing={})
    records.store(labs[0], ExerciseAttempt(exercise="day1/ssh", started=now()))
    kim, lee, _ = grades.status(current(), "class").students
    assert (kim.exercise, kim.exam.points, kim.passed_assigned, kim.in_exam) == ("day1/ssh", 290, True, False)
    assert (kim.assigned, lee.assigned) == ("final", "day1/names")


@pytest.mark.parametrize(
    ("line", "is_asked"),
    [("down --keep", True), ("reset Lee", True), ("fault cut node1", False), ("exam --again", False)],
)
def test_a_command_that_disturbs_an_exam_says_so(labs, sent, monkeypatch, capsys, *, line, is_asked):
    monkeypatch.setattr(console, "can_ask", lambda: True)
    monkeypatch.setattr(console, "confirm_within", lambda *_, default: default)
    sit(labs[0], failing={})
    sit(labs[1])
    assert run(["class", *line.split()]) == (FAILED if is_asked else OK)
    assert bool(sent) != is_asked
    [warning] = [text for text in capsys.readouterr().err.splitlines() if "open" in text]
    assert ("Lee" in warning, "Kim" in warning) == (True, False)
    if is_asked:
        assert run(["class", *line.split(), "--yes"]) == OK


class CollectedClass(ThisHost):
    """Records the tasks. A grading lasts until as many run together as there are workers."""

    def __init__(self, workers=1):
        super().__init__(Store("class"))
        self.labs = dict.fromkeys(["01", "02", "03"], PlacedLab("running"))
        self.tasks, self.failing_task = [], ""
        self._together = threading.Barrier(workers, timeout=60)
        self.collector = ExamCollector(self.store, self, current())

    def observe(self, record):
        return self.labs

    def workers(self):
        return self._together.parties

    def run(self, record, student, task):
        self.tasks.append((student.id, task.task, getattr(task, "at", None)))
        if task.task == self.failing_task:
            raise ActionFailed("no answer")
        if task.task == "submit":
            self._together.wait()

    def collect(self):
        """One round. Returns the tasks, and the pause until the next round."""

        async def one_round():
            pause = await self.collector.collect_due()
            await self.collector.close()
            return pause

        self.tasks.clear()
        pause = asyncio.run(one_round())
        return sorted(self.tasks), pause

    def failures(self):
        failures = self.collector.failures(grades.status(current(), "class").students)
        return [(failure.id, failure.error.message) for failure in failures]


def test_the_gateway_collects_a_teachers_exam_at_its_deadline(labs):
    over = sit(labs[0], minutes_ago=181)
    sit(labs[1], minutes_ago=181, assigned=False)
    sit(labs[2], ends=timestamp(time.time() + 3600))
    place = CollectedClass()
    assert place.collect()[0] == [("01", "hand_in", epoch(over.ends)), ("01", "submit", None)]
    assert place.collect()[0] == []


def test_the_gateway_wakes_up_for_the_next_deadline(labs, monkeypatch):
    ends = epoch(sit(labs[0]).ends)
    monkeypatch.setattr(time, "time", lambda: ends - 2)
    assert CollectedClass().collect() == ([], 2)


def test_the_gateway_grades_as_many_at_once_as_the_host_allows(labs):
    for lab in labs:
        sit(lab, minutes_ago=181)
    place = CollectedClass(workers=3)
    assert len(place.collect()[0]) == 6
    assert place.failures() == []


def test_a_lab_that_is_off_or_starting_is_collected_when_it_runs(labs):
    sit(labs[0], minutes_ago=900)
    place = CollectedClass()
    for lab, tasks in (
        (PlacedLab("stopped"), 0),
        (PlacedLab("running", changing=True), 0),
        (PlacedLab("running"), 2),
    ):
        place.labs["01"] = lab
        assert len(place.collect()[0]) == tasks


@pytest.mark.parametrize(("task", "is_repeated"), [("hand_in", True), ("submit", False)])
def test_a_failure_is_reported_and_only_a_hand_in_is_repeated(labs, task, is_repeated):
    sit(labs[0], minutes_ago=181)
    place = CollectedClass()
    place.failing_task = task
    place.collect()
    assert place.failures() == [("01", "no answer")]
    place.failing_task = ""
    assert bool(place.collect()[0]) == is_repeated
    assert bool(place.failures()) != is_repeated


def test_a_failure_is_not_reported_for_the_next_exam(labs):
    sit(labs[0], minutes_ago=181)
    place = CollectedClass()
    place.failing_task = "submit"
    place.collect()
    assert place.failures()
    sit(labs[0])
    assert place.failures() == []
