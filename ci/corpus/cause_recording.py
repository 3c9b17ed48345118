"""Enters solutions and mistakes into a lab, and records the evidence that `check --quick` finds there."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from unittest.mock import patch

import yaml

from ci.corpus.cause_trials import HANDWRITTEN, SOLUTION, CauseTrial, RecordedResult
from labctl import LabError
from labctl.api.common.exercise_env import connected
from labctl.api.course.session import Course
from labctl.course import grade
from labctl.course.attempt import await_pcsd_everywhere
from labctl.course.causes import explain
from labctl.course.causes.vocabulary import Vocabulary
from labctl.course.causes.work import read_work
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import HOST, Exercise, ExerciseStep
from labctl.course.step_output import StepOutput
from labctl.course.steps import run_step
from labctl.diagnose.checks.cluster import views_by_node
from tests.rig.course import COURSE
from tests.rig.mistakes import Mistake

STEP_SECONDS = 60  # a step may time out waiting for what the mistake prevents
WAIT_SECONDS = 15
REMEMBER = 'printf "#%s\\n%s\\n" "$(($(date +%s) + 1))" "$0" >>~/.bash_history'


def solutions(exercises: Iterable[Exercise]) -> Iterator[Mistake]:
    """Yield the alternative solutions, and then the reference solutions, which the mutations also contain."""
    solvable = [exercise for exercise in exercises if exercise.solution and not exercise.case]
    for exercise in solvable:
        for number, alternative in enumerate(exercise.also_right, start=1):
            before = exercise.solution if alternative.after == "solution" else ()
            yield Mistake(exercise, SOLUTION, f"alternative-{number}", (*before, *alternative.steps), ())
    for exercise in solvable:
        yield Mistake(exercise, SOLUTION, "reference", tuple(exercise.solution), ())


def handwritten(file: Path) -> Iterator[Mistake]:
    for entry in yaml.load(file.read_text(encoding="utf-8"), Loader=yaml.BaseLoader):  # noqa: S506 - only strings
        steps = tuple(ExerciseStep(on=step["on"], run=step["run"], settle=False) for step in entry["steps"])
        marks = tuple(entry.get("marks", ()))
        yield Mistake(COURSE.find(entry["exercise"]), HANDWRITTEN, entry["id"], steps, marks)


def record_trial(course: Course, attempt: Mistake) -> CauseTrial:
    """Start the exercise again, enter the attempt, and grade it."""
    began, exercise = time.monotonic(), attempt.exercise
    course.start(exercise.word, reset=True, save=False)
    with connected(course.lab) as env:
        await_pcsd_everywhere(env)
        for step in attempt.steps:
            if attempt.kind == SOLUTION:
                _enter_correct_step(env, exercise, step)
            elif getattr(step, "printed", True):
                _type_in(env, exercise, step)
    with (
        patch.object(grade, "explain", wraps=explain.explain) as explained,
        patch.object(explain, "attach_explanations", wraps=explain.attach_explanations) as applied,
    ):
        notes = course.check(proofs=False).required().notes
    _, _, observed, results = explained.call_args.args
    if applied.called:
        evidence, reports, _, _, proven = applied.call_args.args
        work = evidence.work
    else:  # `check` reads the student's work only after a failure
        reports, proven = {}, {}
        with connected(course.lab) as env:
            work = read_work(env, observed, Vocabulary(exercise, env.variables), observed.began)
    clusters = views_by_node(observed.lab, observed.facts).values()
    return CauseTrial(
        id=attempt.id,
        exercise=exercise.word,
        kind=attempt.kind,
        marks=attempt.marks,
        variables=dict(env.variables),
        hostnames={node.name: node.hostname for node in observed.lab.nodes},
        units=dict(env.units),
        attributes=frozenset(name for view in clusters for _, name, _ in view.attributes),
        work=work,
        results=tuple(map(RecordedResult.of, results)),
        reports=reports,
        proven=proven,
        notes=tuple(notes),
        seconds=round(time.monotonic() - began),
    )


def _enter_correct_step(env: ExerciseEnv, exercise: Exercise, step: ExerciseStep) -> None:
    with contextlib.suppress(LabError):  # the grade then fails, and the trial is not counted
        _remember(env, step, run_step(env, exercise, step))


def _type_in(env: ExerciseEnv, exercise: Exercise, step: ExerciseStep) -> None:
    """Run a step as a student's shell does, which continues after an error."""
    typed = {"run": f"set +e +o pipefail\n{step.run}\ntrue", "unless": None, "until": None, "settle": False}
    with contextlib.suppress(LabError):
        outputs = run_step(env, exercise, step.model_copy(update={**typed, "timeout": STEP_SECONDS}))
        _remember(env, step, outputs)
    if step.until or step.settle:
        waiting = step.model_copy(update={"run": "true", "unless": None, "timeout": WAIT_SECONDS})
        with contextlib.suppress(LabError):
            run_step(env, exercise, waiting)


def _remember(env: ExerciseEnv, step: ExerciseStep, outputs: Iterable[StepOutput]) -> None:
    """Add a step to the shell's history on the nodes on which it has run."""
    for output in outputs:
        if output.node != HOST and not output.skipped:
            env.node(output.node).run(["sh", "-c", REMEMBER, env.fill(step.run)], timeout=STEP_SECONDS)
