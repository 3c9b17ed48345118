"""Tests an exam file in a temporary lab: the untouched lab must get no points, and the solution all."""

from __future__ import annotations

import time
from collections.abc import Iterable, Sequence
from pathlib import Path

from labctl.api.common.exercise_env import connected
from labctl.api.common.handle import LabHandle, operation
from labctl.api.course.tester import LabChoice
from labctl.api.exam.results import ExamTestReport, TestedPaper
from labctl.api.exam.session import LabExam, random_seed, read_exam, require_valid
from labctl.api.temporary import TemporaryLab, random_name
from labctl.base.context import Context
from labctl.base.errors import ActionFailed
from labctl.base.text import Text
from labctl.course import attempt
from labctl.course.exam import draw
from labctl.course.exam.model import Exam
from labctl.course.records import progress
from labctl.course.steps import run_steps
from labctl.lab.snapshots.starts import STARTS

STUDENT = "exam-test"


@operation
def run_tests(
    context: Context,
    file: Path | str | None = None,
    *,
    seeds: Sequence[int] = (),
    directories: Iterable[Path | str] = (),
    family: str | None = None,
) -> ExamTestReport:
    """Test the paper of each seed, by default of a random one. Raises LabError, e.g. if a step fails."""
    for seed in seeds:
        require_valid(seed, minutes=None)
    exam = read_exam(file, directories)
    lab = LabHandle(random_name("exam-test"), context)
    # The test student's record is among the lab's logs, so it is removed with the lab.
    lab = lab.with_context(student=STUDENT, students_dir=lab.paths.logs / "students")
    sample_paper = next(draw.samples(exam))  # it only serves to find out which lab the exam needs
    options = LabChoice(family=family).options_for(sample_paper.as_exercise())
    temporary = TemporaryLab(lab)
    try:
        last_stage = STARTS[exam.start]  # `up` builds the lab only as far as the exam's start state
        temporary.provide(options, until=last_stage.value)
        # A lab without an owner would be backed up before its first exercise, which is needless here.
        progress.update(lab.paths, owner=STUDENT)
        papers = [_test(lab, exam, seed) for seed in seeds or [random_seed()]]
    except ActionFailed as error:
        if lab.name in error.fix:  # the temporary lab will be gone when the user reads the fix
            error.fix = ""
        raise
    finally:
        temporary.remove()
    return ExamTestReport(exam=exam.id, ok=all(paper.ok for paper in papers), papers=papers)


@operation
def solve(lab: LabHandle, exam: Exam, seed: int) -> None:
    """Run the reference solution of a paper. No front end offers it for a student's lab."""
    paper = draw.draw(exam, seed, lab.description())
    with connected(lab) as env:
        attempt.await_pcsd_everywhere(env)
        run_steps(env, paper.as_exercise(), paper.solution)


def _test(lab: LabHandle, exam: Exam, seed: int) -> TestedPaper:
    """Grade the paper of a seed twice: in the untouched lab, and after its reference solution."""
    began = time.monotonic()
    session = LabExam(lab)
    lab.context.say(Text("seed {seed}: grading the untouched lab", seed=seed))
    session.assign(exam, seed=seed, minutes=None, again=True)
    untouched = session.submit()
    lab.context.say(Text("seed {seed}: running and grading the reference solution", seed=seed))
    session.assign(exam, seed=seed, minutes=None, again=True)
    solve(lab, exam, seed)
    solved = session.submit()
    failed_when_untouched = {loss.check for task in untouched.tasks for loss in task.lost}
    paper = draw.draw(exam, seed, lab.description())
    return TestedPaper(
        seed=seed,
        tasks=[task.id for task in paper.tasks],
        total=paper.total,
        untouched=sum(task.points or 0 for task in untouched.tasks),
        solved=sum(task.points or 0 for task in solved.tasks),
        # These checks gave points although nothing was done. `task.points` is keyed by the check's id.
        unearned=[
            check for task in paper.tasks for check in task.points if check not in failed_when_untouched
        ],
        lost=[loss for task in solved.tasks for loss in task.lost],
        seconds=round(time.monotonic() - began, 1),
    )
