#!/usr/bin/env python3
"""Changes solved exercises, and compares the grader's verdicts with the changes' labels.

    ci/corpus/grader_corpus.py RECORD [EXERCISE …] [--seed N] [--verdicts 54] [--family NAME]

Each container exercise is started and solved once. It may get a harmless change, and must then pass with all
proofs. After that, it may get a harmful change, and must fail. The solved state is no snapshot, because a
restore reboots the nodes, and several tasks are about sessions, mounts and transient attributes.

Needs root, and one lab at a time. RECORD gets a line of JSON for each exercise; a second run continues it.
Changes that it lacks are drawn first, so the draw also depends on the order of the exercises.
grader_verdicts.jsonl is the record of seed 2.
Exits with 1 if an exercise could not be tried, or more than one verdict is wrong.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections.abc import Collection, Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from ci.corpus.course_lab import course_lab
from ci.corpus.grader_changes import ChangeTarget, apply_first, draw_changes
from labctl import LabError
from labctl.api.common.exercise_env import connected
from labctl.api.common.handle import LabHandle
from labctl.api.course.contract import Contract
from labctl.api.course.session import Course
from labctl.api.course.tester import STUDENT, LabChoice
from labctl.api.temporary import TemporaryLab
from labctl.base.errors import ActionFailed
from labctl.course import catalog
from labctl.course.files.exercise import Exercise
from labctl.course.needs import NEED_SCENARIO, needs_vms
from labctl.course.records import progress
from labctl.lab.snapshots.starts import STARTS
from labctl.labfile.sections import Frozen
from tests.rig.mutations import rank


class ChangeVerdict(Frozen):
    change: str
    harmful: bool
    target: ChangeTarget
    failures: list[str]

    @property
    def is_right(self) -> bool:
        return bool(self.failures) is self.harmful


class ExerciseTrial(Frozen):
    """error: why it has ended early. A later run adds the missing verdicts, and repeats none."""

    seed: str
    exercise: str
    verdicts: list[ChangeVerdict]
    error: str
    seconds: int


def plan(seed: str, count: int) -> list[tuple[Exercise, set[bool]]]:
    """Each exercise in one of its cases, and the values of `harmful` to try. Scenarios come last."""
    exercises = [
        min(exercise.variants(), key=lambda variant: rank(seed, variant.word))
        for exercise in catalog.load().exercises
        if not exercise.experiment and not needs_vms(exercise)
    ]
    exercises.sort(key=lambda exercise: rank(seed, exercise.id))
    drawn = {True: exercises[: count // 2], False: exercises[::-1][: count - count // 2]}
    exercises.sort(key=lambda exercise: sorted(NEED_SCENARIO.keys() & exercise.needs))
    return [(exercise, {label for label in drawn if exercise in drawn[label]}) for exercise in exercises]


def failures(course: Course, *, proofs: bool) -> list[str]:
    checks = course.check(proofs=proofs).required().checks
    return [f"{check.id}: {check.message}" for check in checks if check.status == "failed"]


def try_changes(
    course: Course, exercise: Exercise, labels: Collection[bool], seed: str, used: Collection[str]
) -> Iterator[ChangeVerdict]:
    """Raises LabError, also if the exercise is not passed before a change."""

    def verdict(*, harmful: bool) -> ChangeVerdict:
        if found := failures(course, proofs=False):
            raise ActionFailed("The exercise fails before the change.", details="\n".join(found))
        changes = draw_changes(seed, harmful=harmful, used=used)
        with connected(course.lab) as env:
            change, target = apply_first(env, changes, exercise.id, exercise.nodes, seed)
        found = (failures(course, proofs=False) if harmful else []) or failures(course, proofs=True)
        return ChangeVerdict(change=change.id, harmful=harmful, target=target, failures=found)

    start, at_start, solve, grade = Contract(course, exercise, {}).clauses("solution")
    for clause in (start, at_start, solve):
        clause.verify()
    if False in labels:
        yield verdict(harmful=False)
    else:
        grade.verify()
    if True in labels:
        yield verdict(harmful=True)


def read_trials(record: Path, seed: str) -> list[ExerciseTrial]:
    lines = record.read_text(encoding="utf-8").splitlines() if record.exists() else []
    return [trial for trial in map(ExerciseTrial.model_validate_json, lines) if trial.seed == seed]


def run(options: argparse.Namespace, lab: LabHandle, temporary: TemporaryLab) -> None:
    choice = LabChoice.checked(family=options.family)
    planned = {exercise.id: (exercise, labels) for exercise, labels in plan(options.seed, options.verdicts)}
    if unknown := set(options.exercises) - planned.keys():
        sys.exit(f"Not the id of a container exercise: {', '.join(sorted(unknown))}")
    for exercise, labels in (planned[name] for name in options.exercises or planned):
        trials = read_trials(options.record, options.seed)
        earlier = [trial for trial in trials if trial.exercise == exercise.word]
        if earlier and not earlier[-1].error:
            continue
        missing = labels - {verdict.harmful for trial in earlier for verdict in trial.verdicts}
        used = {verdict.change for trial in trials for verdict in trial.verdicts}
        verdicts, error, began = [], "", time.monotonic()
        try:
            if temporary.provide(choice.options_for(exercise), until=STARTS[exercise.start].value):
                progress.update(lab.paths, owner=STUDENT)
            for verdict in try_changes(Course(lab), exercise, missing, f"{options.seed}:{exercise.id}", used):
                verdicts.append(verdict)
                print(exercise.word, verdict.change, "right" if verdict.is_right else "WRONG", flush=True)
        except LabError as failure:
            error = f"{failure.message}\n{failure.details}"
            print(exercise.word, error, flush=True)
        seconds = round(time.monotonic() - began)
        trial = ExerciseTrial(
            seed=options.seed, exercise=exercise.word, verdicts=verdicts, error=error, seconds=seconds
        )
        with options.record.open("a", encoding="utf-8") as file:
            print(trial.model_dump_json(), file=file)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("record", type=Path)
    parser.add_argument("exercises", nargs="*")
    parser.add_argument("--seed", default="1")
    parser.add_argument("--verdicts", type=int, default=54)
    parser.add_argument("--family", default="debian")
    options = parser.parse_args()
    with course_lab() as (lab, temporary):
        run(options, lab, temporary)
    trials = read_trials(options.record, options.seed)
    right = [verdict.is_right for trial in trials for verdict in trial.verdicts]
    unfinished = {trial.exercise for trial in trials} - {
        trial.exercise for trial in trials if not trial.error
    }
    print(
        f"{right.count(False)} of {len(right)} verdicts are wrong; {len(unfinished)} exercises are unfinished"
    )
    return int(right.count(False) > 1 or bool(unfinished))


if __name__ == "__main__":
    sys.exit(main())
