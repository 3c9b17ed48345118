#!/usr/bin/env python3
"""Submits the solved built-in exam with one mistake or change, and compares the lost parts with its label.

    ci/corpus/exam_corpus.py RECORD [MISTAKE …] [--seed N] [--mistakes 10] [--changes 6] [--minutes N]

A mistake (exam_mistakes.yaml) must cost points, and only those of its wrong parts. Of the changes
(grader_changes.yaml), half are harmful and must cost points; the others must cost none. Two papers have all
tasks between them. Each is solved once, and restored from a snapshot for each run.

Needs root and one lab. RECORD gets a line of JSON for each run; a second call continues it. No run begins
after --minutes. exam_verdicts.jsonl is the record of seed 2.
Exits with 1 if a verdict is wrong or missing.
"""

from __future__ import annotations

import argparse
import itertools
import math
import sys
import time
from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from ci.corpus.grader_changes import ChangeTarget, apply_first, draw_changes
from labctl import Context, Lab
from labctl.api.common.exercise_env import connected
from labctl.api.exam.results import LostPoints
from labctl.api.exam.session import read_exam
from labctl.api.exam.testing import STUDENT, solve
from labctl.api.temporary import TemporaryLab, random_name
from labctl.base.yamlfile.validate import load
from labctl.course.exam import draw
from labctl.course.exam.model import Exam
from labctl.course.files.base_check import On
from labctl.course.files.exercise import ExerciseStep
from labctl.course.records import progress
from labctl.course.steps import run_step
from labctl.labfile.load import load_lab
from labctl.labfile.sections import Frozen
from tests.rig.exam import reopen
from tests.rig.mutations import rank

DEVICE = r"""device() {
  cibadmin -Q --xpath "//primitive[@class='stonith'][.//@value='$1']" | sed -n '1s/.* id="\([^"]*\).*/\1/p'
}
"""
SETTLE = ExerciseStep(on=("node1",), run="true", settle=True)


class ExamMistake(Frozen):
    id: str
    task: str
    wrong: frozenset[str]
    names: tuple[str, ...] = ()
    on: On = ("node1",)
    run: str


class MistakeList(Frozen):
    mistakes: tuple[ExamMistake, ...]


class ExamCase(NamedTuple):
    """paper: its seed. Without a mistake, a change is drawn."""

    name: str
    paper: int
    harmful: bool = True
    mistake: ExamMistake | None = None


class ExamTrial(Frozen):
    """unnamed: the mistake's nodes and values that the result does not mention."""

    seed: str
    case: str
    paper: int
    change: str = ""
    target: ChangeTarget | None = None
    is_right: bool
    unnamed: list[str]
    lost: list[LostPoints]
    seconds: int


def plan(exam: Exam, options: argparse.Namespace) -> list[ExamCase]:
    """In the order of their papers."""
    lab = load_lab("default")

    def tasks(paper: int) -> set[str]:
        return {task.id for task in draw.draw(exam, paper, lab).tasks}

    first = int.from_bytes(rank(options.seed, "paper")[:2])
    others = {task.id for task in exam.tasks} - tasks(first)
    second = next(paper for paper in itertools.count(first) if others <= tasks(paper))
    listed = load(Path(__file__).with_name("exam_mistakes.yaml"), MistakeList).mistakes
    by_id = {mistake.id: mistake for mistake in listed}
    if unknown := set(options.named) - by_id.keys():
        sys.exit(f"unknown mistakes: {', '.join(unknown)}")
    drawn = options.named or sorted(by_id, key=lambda name: rank(options.seed, name))[: options.mistakes]
    cases = [
        ExamCase(name, second if by_id[name].task in others else first, mistake=by_id[name]) for name in drawn
    ]
    changes = range(0 if options.named else options.changes)
    cases += [ExamCase(f"change-{number + 1}", second, harmful=number % 2 == 0) for number in changes]
    return sorted(cases, key=lambda case: case.paper)


def make_mistake(lab: Lab, exam: Exam, seed: int, mistake: ExamMistake) -> list[str]:
    """Returns its names with the paper's values. They get these by being drawn as steps of the paper."""
    steps = tuple(ExerciseStep(on=mistake.on, run=text) for text in (DEVICE + mistake.run, *mistake.names))
    paper = draw.draw(exam.model_copy(update={"prepare": steps}), seed, lab.description())
    command, *names = paper.targeted(paper.prepare)
    with connected(lab) as env:
        for step in (SETTLE, command, SETTLE):
            run_step(env, paper.as_exercise(), step)
        return [env.fill(name.run, shell=False) for name in names]


def try_case(lab: Lab, exam: Exam, case: ExamCase, seed: str, used: Collection[str]) -> ExamTrial:
    began, names, change, target = time.monotonic(), [], None, None
    if case.mistake:
        names = make_mistake(lab, exam, case.paper, case.mistake)
    else:
        with connected(lab) as env:
            run_step(env, exam.as_exercise(), SETTLE)
            changes = draw_changes(f"{seed}:{case.name}", harmful=case.harmful, used=used)
            change, target = apply_first(env, changes, "exam", exam.nodes, seed)
    lost = [loss for task in lab.exam().submit().tasks for loss in task.lost]
    parts = {loss.check for loss in lost if loss.points}
    findings = " ".join(finding for loss in lost for finding in loss.found)
    return ExamTrial(
        seed=seed,
        case=case.name,
        paper=case.paper,
        change=change.id if change else "",
        target=target,
        is_right=bool(parts) is case.harmful and (case.mistake is None or parts <= case.mistake.wrong),
        unnamed=[name for name in names if name not in findings],
        lost=lost,
        seconds=round(time.monotonic() - began),
    )


def read_trials(record: Path, seed: str) -> dict[str, ExamTrial]:
    lines = record.read_text(encoding="utf-8").splitlines() if record.exists() else []
    return {trial.case: trial for trial in map(ExamTrial.model_validate_json, lines) if trial.seed == seed}


def run(options: argparse.Namespace, exam: Exam, cases: list[ExamCase], lab: Lab) -> None:
    end, temporary, solved = time.monotonic() + 60 * options.minutes, TemporaryLab(lab), None
    try:
        for case in cases:
            trials = read_trials(options.record, options.seed)
            if case.name in trials or time.monotonic() > end:
                continue
            if temporary.provide({"family": options.family}, until="nodes"):
                progress.update(lab.paths, owner=STUDENT)
            if solved == case.paper:
                lab.restore_snapshot(f"solved-{solved}", save=False)
                reopen(lab, case.paper)
            else:
                lab.exam().assign(exam, seed=case.paper, minutes=None, again=True)
                solve(lab, exam, solved := case.paper)
                lab.create_snapshot(f"solved-{solved}")
            trial = try_case(lab, exam, case, options.seed, {trial.change for trial in trials.values()})
            with options.record.open("a", encoding="utf-8") as file:
                print(trial.model_dump_json(), file=file)
            points = {loss.check: loss.points for loss in trial.lost if loss.points}
            print(trial.change or trial.case, "right" if trial.is_right else "WRONG", points, flush=True)
    finally:
        temporary.remove()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("record", type=Path)
    parser.add_argument("named", nargs="*", metavar="MISTAKE")
    parser.add_argument("--seed", default="1")
    parser.add_argument("--mistakes", type=int, default=10)
    parser.add_argument("--changes", type=int, default=6)
    parser.add_argument("--minutes", type=float, default=math.inf)
    parser.add_argument("--family", default="debian")
    options, exam = parser.parse_args(), read_exam()
    cases, lab = plan(exam, options), Lab(random_name("exam-corpus"), Context())
    lab = lab.with_context(student=STUDENT, students_dir=lab.paths.logs / "students")
    with lab.context.active():
        run(options, exam, cases, lab)
    trials = read_trials(options.record, options.seed)
    wrong = sum(not trial.is_right for trial in trials.values())
    unnamed = sum(bool(trial.unnamed) for trial in trials.values())
    missing = sum(case.name not in trials for case in cases)
    print(
        f"{wrong} of {len(trials)} verdicts are wrong, {unnamed} omit a node or value; {missing} are missing"
    )
    return int(bool(wrong or missing))


if __name__ == "__main__":
    sys.exit(main())
