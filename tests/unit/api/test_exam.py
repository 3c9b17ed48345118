"""Taking an exam through the API, the command line and the page's server, in a lab of fake nodes."""

from __future__ import annotations

import asyncio
import json
import time
from types import SimpleNamespace

import pytest

from labctl import Lab
from labctl.api import up as up_module
from labctl.api.common import exercise_env
from labctl.api.common.exam_rules import require_own_work
from labctl.api.course import offline, students
from labctl.api.exam import grading
from labctl.api.exam.session import read_exam
from labctl.base import files
from labctl.base.context import Cancellation, current
from labctl.base.errors import BAD_FILE, FAILED, OK, USAGE, ActionFailed, Busy
from labctl.base.run import RunResult
from labctl.base.text import Text
from labctl.base.times import timestamp
from labctl.classroom import tasks
from labctl.classroom.record import LabSettings
from labctl.cli import prompt
from labctl.cli.main import run
from labctl.cli.output import console
from labctl.course.exam import open_exam
from labctl.course.records import student
from labctl.course.records.exam_record import MAX_SITTINGS
from labctl.lab import resolved
from labctl.lab.up.plan import Until
from labctl.web.board import MessageBoard
from labctl.web.exam import ExamClock
from labctl.web.operations import Operations
from labctl.web.settings import WebSettings
from tests.fakes import recorded
from tests.fakes.course import FakeLabControl
from tests.rig.docs import page
from tests.rig.errors import raises_code, refuses
from tests.rig.exam import (
    built_in_paper,
    command_check,
    graded,
    repair_of,
    sitting_of,
    small_exam,
    write_exam,
)

CHECKS = ("booted", "runs", "safe", "added")


@pytest.fixture
def nodes(running_lab, paths, monkeypatch):
    """passing: the checks that pass; `recover` adds booted. log: power changes, steps and checks of node1."""
    for name in ("LABCTL_LANG", "LABCTL_COURSE", "LC_ALL", "LC_MESSAGES", "LANG"):
        monkeypatch.delenv(name, raising=False)
    engine, stored = running_lab, resolved.known(paths)
    description = stored.lab.model_copy(update={"family": "debian"})
    resolved.save(paths, stored.model_copy(update={"lab": description, "until": Until.NODES}))
    state = SimpleNamespace(passing=set(), log=[], host=FakeLabControl(engine), during=lambda command: None)

    def script(node):
        def shell(argv, _):
            command = argv[-1]
            if node == "node1" and command in (*CHECKS, "prepare", "recover"):
                state.log.append(command)
                state.during(command)
            if command == "recover":
                state.passing.add("booted")
            return RunResult(argv, int(command in CHECKS and command not in state.passing), "", "")

        def power_off(argv, _):
            engine.power_off(node)
            return RunResult(argv, 0, "", "")

        facts = RunResult((), 0, json.dumps(recorded.document("healthy", node)), "")
        engine.script(["python3", "-I"], facts, node=node)
        engine.script(["bash"], shell, node=node)
        engine.script(["systemctl", "poweroff"], power_off, node=node)

    def switch(_, action, node):
        state.log.append(f"{action} {node}")
        (engine.power_on if action == "on" else engine.power_off)(node)

    engine.strict = False
    script("node1")
    script("node2")
    monkeypatch.setattr(exercise_env, "LocalLab", lambda *_: state.host)
    monkeypatch.setattr(grading, "switch", switch)
    monkeypatch.setattr(grading.faults, "heal", lambda _: None)
    return state


@pytest.fixture
def file(tmp_path):
    return write_exam(tmp_path)


@pytest.fixture
def exam(nodes, file):
    """Started, and without its file."""
    Lab("x").exam().start(file, seed=5)
    file.unlink()
    nodes.log.clear()
    nodes.host.calls.clear()
    return Lab("x").exam()


def pass_time(paths, minutes):
    """Move the open exam into the past."""
    stored, began = open_exam.load(paths), time.time() - 60 * minutes
    moved = stored.sitting.model_copy(update={"started": timestamp(began), "ends": timestamp(began + 1800)})
    student.change("root", lambda record: record.model_copy(update={"exams": ()}))
    open_exam.save(paths, stored.model_copy(update={"sitting": moved}))


def test_the_paper_and_the_clock_are_stored_without_the_solution(exam, paths, nodes):
    status = exam.status()
    assert (status.state, status.sitting.seed, status.sitting.pass_mark) == ("running", 5, 7)
    assert 0 < status.seconds_left <= 1800
    assert status.tasks[0].text in [f"Start {name} on node1.example.com." for name in ("ant", "bee", "cat")]
    assert [task.points for task in status.tasks] == [None, None]
    assert "the-answer" not in paths.exam.read_text()
    assert exam.start().sitting == status.sitting
    assert (nodes.log, nodes.host.calls) == ([], [])


def test_a_reset_keeps_the_paper_and_the_clock(exam, nodes):
    before = exam.status()
    after = exam.start(reset=True)
    assert (after.sitting, after.tasks) == (before.sitting, before.tasks)
    assert (nodes.host.calls, nodes.log) == ([("go_to", "nodes")], ["prepare"])


def test_all_nodes_are_off_before_any_check_and_recovery_follows_the_boot_checks(exam, nodes):
    exam.submit()
    assert nodes.log[:4] == ["off node1", "off node2", "on node1", "on node2"]
    assert list(dict.fromkeys(nodes.log[4:]))[:2] == ["booted", "recover"]


def test_a_server_stops_after_the_students_nodes_and_starts_before_them(nodes, tmp_path):
    exam = Lab("x").exam()
    exam.start(write_exam(tmp_path, small_exam(nodes=["node1"], servers=["node2"])))
    nodes.log.clear()
    exam.submit()
    assert nodes.log[:4] == ["off node1", "off node2", "on node2", "on node1"]


@pytest.mark.parametrize(
    ("passing", "tasks", "repeat", "code"),
    [
        (CHECKS, [7, 3], [], OK),
        (("safe",), [0, 0], ["day1/cluster", "day1/ssh"], FAILED),
        (("runs", "safe", "added"), [5, 3], ["day1/cluster"], OK),
        (("booted", "runs", "safe"), [7, 0], ["day1/ssh"], OK),
        (("booted", "runs"), [6, 0], ["day1/cluster", "day1/ssh"], FAILED),
    ],
)
def test_points_and_exit_code(exam, nodes, capsys, *, passing, tasks, repeat, code):
    nodes.passing.update(passing)
    assert run(["exam", "submit", "--json"]) == code
    result = json.loads(capsys.readouterr().out)
    assert [task["points"] for task in result["tasks"]] == tasks
    assert [objective["points"] for objective in result["objectives"]] == tasks
    assert (result["sitting"]["points"], result["sitting"]["repeat"]) == (sum(tasks), repeat)
    assert sum(loss["points"] for task in result["tasks"] for loss in task["lost"]) == 10 - sum(tasks)
    nodes.log.clear()
    assert run(["exam", "submit"]) == code
    assert nodes.log == [], "the result is final"


def test_an_interrupted_grading_neither_counts_nor_gives_the_boot_points(exam, nodes):
    cancel = Cancellation()
    nodes.passing.update(["runs", "safe", "added"])
    nodes.during = lambda command: command == "added" and cancel.cancel()
    with raises_code("cancelled"):
        Lab("x").with_context(cancel=cancel).exam().submit()
    assert exam.status().state == "running"
    assert "booted" in nodes.passing
    assert exam.submit().sitting.points == 8


def test_a_grading_waits_for_its_turn_and_a_cancelled_one_leaves_the_nodes_on(
    exam, nodes, tmp_path, monkeypatch
):
    monkeypatch.setattr(grading, "CPUS_PER_GRADING", 10**6)
    cancel = Cancellation()
    lab = Lab("x").with_context(
        cancel=cancel, on_event=lambda _: "off node2" in nodes.log and cancel.cancel()
    )
    with files.locked(tmp_path / ".grading-0.lock", Text("x"), timeout=0), raises_code("cancelled"):
        lab.exam().submit()
    assert nodes.log == ["off node1", "off node2", "on node1", "on node2"]


def test_a_second_call_during_grading_is_refused(exam, nodes):
    def submit_again(command):
        if command == "recover":
            with raises_code("exam.busy", Busy):
                exam.submit()
            nodes.log.append("refused")

    nodes.during = submit_again
    exam.submit()
    assert "refused" in nodes.log


@pytest.mark.parametrize(
    "line",
    [
        "hint", "solve --show", "check", "check --quick", "debrief day1/cluster", "exercise day1/ssh",
        "why web", "snapshot restore fresh", "up --until all", "exam start --seed 6",
        "exam start --minutes 600", "audit", "finish", "exercise predict 1",
    ],
)  # fmt: skip
def test_help_and_shortcuts_are_refused(exam, nodes, capsys, line):
    refuses(capsys, line.split(), USAGE, "exam.in_progress", fix="exam status")
    assert nodes.host.calls == []


def test_the_restrictions_end_with_the_exam(exam, capsys):
    with raises_code("exam.in_progress"):
        prompt.require_allowed(["down"], ["x"], in_class=True)
    exam.submit()
    prompt.require_allowed(["down"], ["x"], in_class=True)
    refuses(capsys, ["hint"], USAGE, "exercise.none_active")


def test_up_builds_and_repairs_nothing(exam, monkeypatch):
    def bring_up(request, _):
        raise StopIteration(request)

    monkeypatch.setattr(up_module, "bring_up", bring_up)
    monkeypatch.setattr(up_module, "_provide_programs", lambda *_: None)
    with pytest.raises(StopIteration) as stopped:
        up_module.up(Lab("x"))
    assert (stopped.value.value.until, stopped.value.value.repair) == (Until.NODES, False)


def test_a_late_submission_is_recorded(exam, paths, capsys):
    pass_time(paths, 42)
    assert (exam.status().state, exam.status().seconds_left) == ("expired", 0)
    late = exam.submit().sitting.late_minutes
    assert 12 <= late < 20
    run(["exam", "status"])
    assert f"{late} min" in capsys.readouterr().out.rpartition("of 10 points")[2], "below the verdict"


def test_the_clock_outlives_the_lab(exam, paths, tmp_path, capsys):
    before = exam.status()
    paths.exam.unlink()
    assert exam.status().state == "interrupted"
    refuses(capsys, ["exam", "submit"], USAGE, "exam.none_open", fix="exam start")
    refuses(capsys, ["exam", "start"], USAGE, "exam.file_needed")
    after = exam.start(write_exam(tmp_path))
    assert (after.state, after.sitting, after.tasks) == ("running", before.sitting, before.tasks)
    pass_time(paths, 31)
    paths.exam.unlink()
    assert exam.status().state == "abandoned"


def test_a_crash_after_the_result_was_stored_ends_the_exam(exam, paths):
    stored = paths.exam.read_text()
    result = exam.submit()
    paths.exam.write_text(stored)
    assert exam.status() == result
    assert not paths.exam.exists()


def test_bad_input_changes_nothing(nodes, tmp_path, capsys, paths):
    refuses(capsys, ["exam", "submit"], USAGE, "exam.none_open")
    refuses(capsys, ["exam", "start", "--minutes", "0"], USAGE, "exam.invalid_option")
    refuses(capsys, ["exam", "start", "--seed", "-1"], USAGE, "exam.invalid_option")
    refuses(capsys, ["exam", "start", str(tmp_path / "none.yaml")], BAD_FILE, "exam.invalid_file")
    refuses(capsys, ["exam", "start"], USAGE, "exam.needs_unmet", fix="exam start --lab")
    assert (nodes.host.calls, paths.exam.exists()) == ([], False)


def test_paper_and_result_are_shown_in_both_languages(exam, capsys):
    for command in ("status", "submit", "status"):
        run(["exam", command, "--lang", "ko"])
        assert "Add more. 한글" in capsys.readouterr().out
    run(["exam", "status", "--lang", "en"])
    shown = capsys.readouterr().out
    assert "Add more." in shown
    assert "한글" not in shown


def test_the_guide_shows_the_result_of_a_cluster_that_is_not_enabled(nodes, paths, capsys):
    paper, name = built_in_paper(), Lab("x").exam().status().student
    sitting = sitting_of(paper, "x")
    paths.exam.parent.mkdir()
    open_exam.save(paths, open_exam.OpenExam(student=name, sitting=sitting, paper=paper))
    open_exam.close(paths, name, *graded(paper, sitting, {"boot": "not enabled"}))
    run(["exam", "status"])
    page("how-to/exam.md").section("Grading").command("exam status").assert_shows(capsys.readouterr().out)


def test_the_result_reaches_the_teacher_through_an_export(exam, nodes, tmp_path, capsys):
    exports = tmp_path / "exports"
    exports.mkdir()
    assert run(["progress", "export", str(exports / "early.json"), "--student", "kim"]) == OK
    nodes.passing.update(CHECKS)
    result = exam.submit().sitting
    assert run(["progress", "export", str(exports / "a-late.json"), "--student", "kim"]) == OK
    assert offline.class_report(exports).students[0].exams == [result]
    assert offline.class_report().students[0].exams == [result]
    assert run(["progress", "report", str(exports)]) == OK
    assert "10/10" in capsys.readouterr().out


def test_a_result_from_another_host_is_taken_once(exam):
    begun = students.dump(current(), "root")
    result = exam.submit().sitting
    finished = students.dump(current(), "root")
    changed = json.loads(finished)
    changed["exams"][0]["points"] = 10
    for dumped in (begun, finished, begun, json.dumps(changed).encode()):
        students.merge(current(), "kim", dumped, is_source=True)
    assert student.load("kim").exams == (result,)
    assert student.load("kim").review == student.load("root").review


def test_practice_does_not_push_an_assigned_exam_out_of_the_record(exam):
    sitting = exam.status().sitting
    assigned = sitting.model_copy(update={"assigned": True, "started": timestamp(0)})
    practice = [sitting.model_copy(update={"started": timestamp(n + 1)}) for n in range(MAX_SITTINGS)]
    kept = student.StudentRecord(student="kim").with_exams([assigned, *practice]).exams
    assert kept == (assigned, *practice[1:])


def test_a_teachers_exam_replaces_practice_and_is_not_repeated(exam, nodes, tmp_path, paths):
    spec = tasks.ClassLabSpec(settings=LabSettings(), courses=(), language="en")
    midterm = read_exam(write_exam(tmp_path, small_exam(id="midterm")))

    def perform(task):
        type(task).model_validate_json(task.model_dump_json()).run(Lab("x"), spec)  # as on Incus
        return exam.status().sitting

    first = perform(tasks.StartExamTask(exam=midterm, seed=1, minutes=5))
    assert (first.exam, first.seed, first.assigned) == ("midterm", 1, True)
    assert perform(tasks.Reset()) == first
    paths.exam.unlink()
    with raises_code("exam.file_needed"):
        exam.start(write_exam(tmp_path))
    assert perform(tasks.StartExamTask(exam=midterm, seed=2)) == first
    assert perform(tasks.SubmitExamTask()) == first, "it was not handed in"
    assert perform(tasks.HandInExamTask(at=time.time() - 3600)) == first, (
        "that was the end of an earlier exam"
    )
    perform(tasks.HandInExamTask(at=time.time() + 1))
    result = perform(tasks.SubmitExamTask())
    assert (result.started, result.points) == (first.started, 0)
    assert perform(tasks.StartExamTask(exam=midterm, seed=2)) == perform(tasks.SubmitExamTask()) == result
    assert perform(tasks.StartExamTask(exam=midterm, seed=2, again=True)).seed == 2


def test_an_open_page_submits_when_the_time_is_up(exam, paths):
    async def follow():
        lab, board, cancel = Lab("x"), MessageBoard(), Cancellation()
        operations = Operations(
            lab, WebSettings(lab, (), "labctl"), board, on_start=lambda: None, on_end=lambda: None
        )
        clock = ExamClock(
            lab, board, operations, is_idle=lambda: True, on_start=lambda: None, close_nodes=lambda _: None
        )
        task, states = asyncio.create_task(clock.run(cancel)), []
        with board.reader("en") as reader:
            while states[-1:] != ["graded"]:
                message = json.loads(await asyncio.wait_for(reader.next(), 120))
                if message["type"] == "exam":
                    states.append(message["exam"]["state"])
                    if states == ["running"]:
                        assert operations.running() == []
                        pass_time(paths, 30)
        cancel.cancel()
        await asyncio.gather(task, operations.close())
        return list(dict.fromkeys(states))

    assert asyncio.run(follow()) == ["running", "expired", "graded"]


def test_a_later_grading_has_the_time_and_the_work_of_the_submission(exam, nodes, paths, monkeypatch, capsys):
    now = time.time()
    exam.hand_in(now)
    exam.hand_in(now + 7200)
    [(_, saved)] = nodes.host.calls
    assert (nodes.log, exam.status().handed_in) == (["off node1", "off node2"], timestamp(now))
    for line in ("exam start --reset", f"snapshot delete {saved}", "snapshot restore x", "snapshot create"):
        refuses(capsys, line.split(), USAGE, "exam.in_progress", fix="exam submit")
    monkeypatch.setattr(time, "time", lambda: now + 7200)
    assert exam.submit().sitting.late_minutes == 0
    assert nodes.host.calls == [("keep", saved), ("restore", saved), ("snapshot", "delete", saved)]


def test_work_that_was_not_restored_is_not_graded(exam, nodes):
    exam.hand_in(time.time())
    nodes.host.fails = ActionFailed("no copy", code="copy.failed")
    with raises_code("copy.failed"):
        exam.submit()
    assert exam.status().is_open


def test_only_a_snapshot_of_this_sitting_in_this_lab_may_be_restored(exam, paths, tmp_path):
    pass_time(paths, 10)
    during, before = (timestamp(time.time() - 60 * minutes) for minutes in (5, 15))
    require_own_work(Lab("x"), during)
    with raises_code("exam.in_progress"):
        require_own_work(Lab("x"), before)
    paths.exam.unlink()  # the new lab's snapshot `fresh` has a finished cluster
    exam.start(write_exam(tmp_path))
    with raises_code("exam.in_progress"):
        require_own_work(Lab("x"), during)


@pytest.mark.parametrize("line", ["down", "down --all", "exam start --reset"])
def test_a_terminal_asks_before_the_work_is_discarded(exam, nodes, monkeypatch, line):
    questions = []
    monkeypatch.setattr(console, "can_ask", lambda: True)
    for name in ("confirm", "confirm_within"):
        monkeypatch.setattr(
            console, name, lambda question, *_, default: questions.append(question) or default
        )
    assert run(line.split()) == FAILED
    assert (exam.status().state, nodes.host.calls) == ("running", [])
    assert run(["exam", "start", "--reset", "--yes"]) == OK
    assert len(questions) == 1


@pytest.mark.parametrize(
    "line",
    [
        "exec node1 -- true", "exec --all -- true", "ssh node1", "cp node1:/a node2:/a", "console node1",
        "power on node1", "fault inject freeze node1", "drill failover",
    ],
)  # fmt: skip
def test_the_nodes_are_closed_from_the_submission(exam, capsys, line):
    exam.hand_in(time.time())
    refuses(capsys, line.split(), USAGE, "exam.in_progress", fix="exam submit")


def test_a_repaired_mistake_costs_its_part_once_even_if_the_grading_is_repeated(nodes, tmp_path, paths):
    task = small_exam()["tasks"][1] | {
        "checks": [command_check(name) for name in ("runs", "safe", "added")],
        "points": {"safe": 1, "added": 2},
        "counts_for": {"runs": "safe"},
        "repairs": [repair_of("runs"), repair_of("added")],
    }
    exam, cancel = Lab("x").exam(), Cancellation()
    exam.start(write_exam(tmp_path, small_exam(tasks=[task], prepare=[])))
    effects = {"prepare": lambda: nodes.passing.update(CHECKS), "safe": cancel.cancel}
    nodes.during = lambda command: command in effects and effects[command]()
    with raises_code("cancelled"):
        Lab("x").with_context(cancel=cancel).exam().submit()
    [graded] = exam.submit().tasks
    assert [(loss.check, loss.points, str(loss.expected)) for loss in graded.lost] == [("safe", 1, "runs")]
    assert (graded.points, nodes.log.count("prepare")) == (2, 1)


def test_a_paper_that_reads_the_effective_configuration_is_stored(nodes, tmp_path, paths):
    actual = {"actual.vip": {"expected": "vip", "xpath": "//primitive", "effective": True}}
    Lab("x").exam().start(write_exam(tmp_path, small_exam(actual=actual)))
    assert open_exam.load(paths).paper.actual["actual.vip"].effective


@pytest.fixture
def assigned(nodes, file):
    """A teacher's exam of 30 minutes."""
    assert Lab("x").exam().assign(read_exam(file), seed=5, minutes=None, again=False)
    nodes.host.calls.clear()
    return Lab("x").exam()


@pytest.mark.parametrize("line", ["exec node1 -- true", "exam start --reset", "snapshot restore x"])
def test_a_teachers_exam_closes_the_nodes_at_its_deadline(assigned, paths, capsys, line):
    pass_time(paths, 30)
    assert assigned.status().is_closed
    refuses(capsys, line.split(), USAGE, "exam.in_progress", fix="exam submit")


@pytest.mark.parametrize("is_collected", [True, False])
def test_a_teachers_exam_is_never_late(assigned, nodes, paths, is_collected):
    pass_time(paths, 600)
    if is_collected:
        assigned.hand_in(time.time())
    sitting = assigned.submit().sitting
    assert (sitting.late_minutes, sitting.submitted) == (0, sitting.ends)
    assert [call[0] for call in nodes.host.calls] == ["keep", "restore", "snapshot"]


def test_the_record_shows_a_submission_before_its_grading(exam):
    before = students.dump(current(), "root")
    now = time.time()
    exam.hand_in(now)
    students.merge(current(), "root", before, is_source=True)  # as from a copy of an instance
    [sitting] = student.load("root").exams
    assert (sitting.handed_in, sitting.submitted) == (timestamp(now), None)


def test_a_submission_in_format_5_keeps_its_time(exam, paths):
    handed_in = timestamp(time.time() + 2000)
    document = json.loads(paths.exam.read_text())
    paths.exam.write_text(json.dumps(document | {"format": 5, "handed_in": handed_in}))
    assert exam.status().handed_in == handed_in
    sitting = exam.submit().sitting
    assert (sitting.submitted, sitting.late_minutes) == (handed_in, 3)
