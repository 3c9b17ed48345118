#!/usr/bin/env python3
"""Makes mistakes in exercises, and counts how often `check --quick` names their cause.

    ci/corpus/cause_corpus.py RECORD [--seed N] [--count 60] [--part 1/2] [--family NAME]
    ci/corpus/cause_corpus.py RECORD --mistakes FILE

The mistakes are those of tests/rig/mistakes.py. One counts as explained if a finding or lead has the changed
word or node, and no second task is marked as wrong. One that fails no quick check is recorded, and replaced.
FILE has handwritten mistakes instead, as cause_mistakes.yaml does; a reader has to judge those.

Needs root and one lab. RECORD gets a line of JSON for each mistake; a second run continues it.
"""

from __future__ import annotations

import argparse
import contextlib
import sys
import time
from collections.abc import Iterator
from itertools import islice
from pathlib import Path

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from ci.corpus.course_lab import course_lab
from labctl import LabError
from labctl.api.common.exercise_env import connected, printed_variables
from labctl.api.common.handle import LabHandle
from labctl.api.course.session import Course
from labctl.api.course.tester import STUDENT, LabChoice
from labctl.api.temporary import TemporaryLab
from labctl.course.attempt import await_pcsd_everywhere
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise, ExerciseStep
from labctl.course.records import progress
from labctl.course.steps import run_step
from labctl.lab.snapshots.starts import STARTS
from labctl.labfile.sections import Frozen
from tests.rig.course import COURSE, IN_DEFAULT_LAB
from tests.rig.mistakes import Mistake, in_order

STEP_SECONDS = 90  # a step may time out waiting for what the mistake prevents
WAIT_SECONDS = 25
REMEMBER = 'printf "#%s\\n%s\\n" "$(($(date +%s) + 1))" "$0" >>~/.bash_history'


class MistakeTrial(Frozen):
    """findings: what `check` has printed, by failed task; 0 is for the checks without a task."""

    mistake: str
    kind: str
    findings: dict[int, list[str]]
    leads: tuple[str, ...] = ()
    notes: list[str]
    is_named: bool
    seconds: int

    @property
    def is_explained(self) -> bool:
        return self.is_named and len(self.findings.keys() - {0}) <= 1


def type_in(env: ExerciseEnv, exercise: Exercise, step: ExerciseStep) -> None:
    """Run a step as a student's shell does, which keeps it in its history and continues after an error."""
    typed = {"run": f"set +e +o pipefail\n{step.run}\ntrue", "unless": None, "until": None, "settle": False}
    with contextlib.suppress(LabError):
        outputs = run_step(env, exercise, step.model_copy(update={**typed, "timeout": STEP_SECONDS}))
        for output in outputs:
            env.node(output.node).run(["sh", "-c", REMEMBER, env.fill(step.run)], timeout=STEP_SECONDS)
    if step.until or step.settle:
        waiting = step.model_copy(update={"run": "true", "unless": None, "timeout": WAIT_SECONDS})
        with contextlib.suppress(LabError):
            run_step(env, exercise, waiting)


def try_mistake(course: Course, mistake: Mistake) -> MistakeTrial:
    began = time.monotonic()
    course.start(mistake.exercise.word, reset=True, save=False)
    with connected(course.lab) as env:
        await_pcsd_everywhere(env)
        for step in mistake.steps:
            if getattr(step, "printed", True):
                type_in(env, mistake.exercise, step)
    grade = course.check(proofs=False).required()
    assert grade.marks is not None  # noqa: S101 - only check_all() has none
    problems = {task.number: task.problems for task in grade.marks.tasks} | {0: grade.marks.problems}
    findings = {
        number: [str(finding) for problem in found for finding in problem.found]
        for number, found in problems.items()
        if found
    }
    leads = [str(problem.lead) for found in problems.values() for problem in found if problem.lead]
    notes = list(map(str, grade.notes))
    printed = "\n".join([*(finding for found in findings.values() for finding in found), *leads, *notes])
    return MistakeTrial(
        mistake=mistake.id,
        kind=mistake.kind,
        findings=findings,
        leads=tuple(leads),
        notes=notes,
        is_named=mistake.is_named_in(printed),
        seconds=round(time.monotonic() - began),
    )


def handwritten(file: Path) -> Iterator[Mistake]:
    for entry in yaml.load(file.read_text(encoding="utf-8"), Loader=yaml.BaseLoader):  # noqa: S506 - only strings
        steps = tuple(ExerciseStep(on=step["on"], run=step["run"], settle=False) for step in entry["steps"])
        yield Mistake(COURSE.find(entry["exercise"]), "handwritten", entry["id"], steps, ())


def read_trials(record: Path) -> list[MistakeTrial]:
    lines = record.read_text(encoding="utf-8").splitlines() if record.exists() else []
    return list(map(MistakeTrial.model_validate_json, lines))


def run(options: argparse.Namespace, lab: LabHandle, temporary: TemporaryLab) -> None:
    choice = LabChoice.checked(family=options.family)
    if temporary.provide(choice.options_for(COURSE.find("day3/apache")), until=STARTS["fresh"].value):
        progress.update(lab.paths, owner=STUDENT)
    if options.mistakes:
        mistakes = handwritten(options.mistakes)
    else:
        mistakes = in_order(IN_DEFAULT_LAB, printed_variables(options.family, None), options.seed)
    part, parts = map(int, options.part.split("/"))
    for index, mistake in enumerate(islice(mistakes, 2 * options.count)):
        trials = read_trials(options.record)
        if sum(bool(trial.findings) for trial in trials) >= options.count:
            return
        if index // 4 % parts != part - 1 or any(trial.mistake == mistake.id for trial in trials):
            continue
        trial = try_mistake(Course(lab), mistake)
        print(mistake.id, "explained" if trial.is_explained else "-", trial.findings, trial.leads, flush=True)
        with options.record.open("a", encoding="utf-8") as file:
            print(trial.model_dump_json(), file=file)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("record", type=Path)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=60)
    parser.add_argument("--part", default="1/1", help="for several runs that share a record")
    parser.add_argument("--mistakes", type=Path)
    parser.add_argument("--family", default="debian")
    options = parser.parse_args()
    with course_lab() as (lab, temporary):
        run(options, lab, temporary)
    failed = [trial for trial in read_trials(options.record) if trial.findings][: options.count]
    named, explained = sum(trial.is_named for trial in failed), sum(trial.is_explained for trial in failed)
    print(f"{len(failed)} mistakes: {named} named, {explained} without blaming a second task")
    return 0


if __name__ == "__main__":
    sys.exit(main())
