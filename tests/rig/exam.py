"""Exams for the tests: a small file for fake nodes, and stored papers and results of the built-in exam."""

from __future__ import annotations

import re
import time
from pathlib import Path

import yaml

from labctl.base.times import timestamp
from labctl.course.checks.fact_checks import ExerciseFacts, check_result
from labctl.course.exam import draw, open_exam, reading, scoring
from labctl.course.records.exam_record import Sitting
from labctl.labfile.load import load_lab


def words(text):
    return {"en": text, "ko": f"{text} 한글"}


def command_check(name, **more):
    return {"id": name, "type": "command", "run": name, "point": words(name), "look": "true", **more}


def repair_of(check, command="prepare"):
    return {"check": check, "steps": [{"on": "node1", "run": command}]}


def small_exam(**changes):
    """Each check runs the command that is its id."""
    service = {
        "id": "service",
        "objective": "basics",
        "text": words("Start {exam.name} on {node1.hostname}."),
        "repeat": ["day1/cluster"],
        "solution": [{"on": "all", "run": "the-answer"}],
        "checks": [command_check("booted"), command_check("runs"), command_check("safe", requires=["runs"])],
        "points": {"booted": 2, "runs": 4, "safe": 1},
        "at_boot": ["booted"],
    }
    extra = {
        "id": "extra",
        "objective": "more",
        "text": words("Add more."),
        "repeat": ["day1/ssh"],
        "checks": [command_check("added")],
        "points": {"added": 3},
    }
    return {
        "id": "small",
        "title": words("Small"),
        "intro": words("Begin."),
        "minutes": 30,
        "nodes": ["node1", "node2"],
        "values": {"exam.name": {"one_of": ["ant", "bee", "cat"]}},
        "objectives": {"basics": words("Basics"), "more": words("More")},
        "prepare": [{"on": "all", "run": "prepare"}],
        "recover": [{"on": "all", "run": "recover"}],
        "tasks": [service, extra],
    } | changes


def write_exam(directory: Path, exam=None) -> Path:
    path = directory / "exam.yaml"
    path.write_text(yaml.safe_dump(exam or small_exam(), allow_unicode=True), encoding="utf-8")
    return path


def documented_exam() -> str:
    """The file midterm.yaml of docs/how-to/exam.md."""
    page = Path(__file__).parents[2] / "docs" / "how-to" / "exam.md"
    [text] = re.findall(r"```yaml\n(.*?)```", page.read_text(encoding="utf-8"), re.DOTALL)
    return text


def built_in_paper(seed=7):
    return draw.draw(reading.read(reading.BUILT_IN), seed, load_lab("default"))


def sitting_of(paper, lab, *, minutes_ago=0, **changes):
    began = time.time() - 60 * minutes_ago
    fields = {
        "exam": paper.id, "seed": 7, "lab": lab, "assigned": False, "started": timestamp(began),
        "ends": timestamp(began + 60 * paper.minutes), "total": paper.total, "pass_mark": paper.pass_mark,
    }  # fmt: skip
    return Sitting(**fields | changes)


def reopen(lab, seed):
    """Open a paper of the built-in exam without resetting the lab, which saves solving it twice."""
    paper = draw.draw(reading.read(reading.BUILT_IN), seed, lab.description()).without_solution()
    student, sitting = lab.exam().status().student, sitting_of(paper, lab.name, seed=seed)
    open_exam.save(lab.paths, open_exam.OpenExam(student=student, sitting=sitting, paper=paper))


def graded(paper, sitting, failing, fill=lambda text: text):
    """The result and the review if these checks fail. failing: the finding by check id."""
    facts = ExerciseFacts(load_lab("default"), paper.nodes, {}, {})
    results = [
        check_result(facts, check, None, [failing[check.id]] if check.id in failing else [])
        for check in paper.as_exercise().checks
    ]
    lost = list(scoring.losses(paper, results))
    outcome = scoring.graded_sitting(sitting, paper, lost, time.time())
    return outcome, scoring.review(outcome, paper, lost, fill)
