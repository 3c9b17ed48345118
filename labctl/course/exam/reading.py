"""Reads an exam file, and reports every error in it with its line."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from typing import Final

from pydantic import ValidationError

from labctl.base.errors import did_you_mean
from labctl.base.text import Text
from labctl.base.yamlfile.mistake import KeyPath, Mistake, Problem, bad_file
from labctl.base.yamlfile.read import read_tree
from labctl.base.yamlfile.validate import validated
from labctl.course import catalog
from labctl.course.exam import borrow, coverage, draw
from labctl.course.exam.model import Exam, ExamTask
from labctl.course.files import script_files
from labctl.course.files.check_types import Proof
from labctl.course.files.crosscheck import crosscheck
from labctl.course.files.exercise import Exercise
from labctl.course.files.variables import unknown_variables

BUILT_IN: Final = Path(__file__).resolve().parent / "final.yaml"
OWN_VALUES: Final = "exam."


def read(path: Path, folders: Sequence[Path] = (), variables: Collection[str] | None = None) -> Exam:
    """Read and validate an exam file. Raises BadFile with all of its errors.

    folders: a teacher's course directories, from which the exam may borrow. variables: the names that a lab
    provides. None skips the checks of references, which the tests run for the built-in exam.
    """
    exam, mistakes = _read(path, folders, variables)
    if exam is None or mistakes:
        error = bad_file(mistakes, Text("correct the lines above"))
        error.code = "exam.invalid_file"
        raise error
    return exam


def untaught(exercises: Sequence[Exercise]) -> list[Mistake]:
    """Report what the built-in exam can ask, although these exercises' path does not teach it."""
    root, mistakes = read_tree(BUILT_IN, most=catalog.MAX_BYTES)
    return root.mistakes(coverage.gaps(read(BUILT_IN), exercises)) if root else mistakes


def _read(
    path: Path, folders: Sequence[Path], variables: Collection[str] | None
) -> tuple[Exam | None, list[Mistake]]:
    """Return the exam, or None if it is not a valid model, and the errors in its file."""
    root, mistakes = read_tree(path, most=catalog.MAX_BYTES)
    if root is None:
        return None, mistakes
    exercises = borrow.ExerciseTrees(folders)
    root, script_mistakes = script_files.expand(root, path.parent)
    root, borrow_mistakes = borrow.expand(root, exercises)
    if mistakes := [*mistakes, *script_mistakes, *borrow_mistakes, *exercises.mistakes]:
        return None, mistakes
    exam, mistakes = validated(Exam, root)
    if exam is None or variables is None:
        return exam, mistakes
    problems = [
        *_problems_in_values(exam, variables),
        *_problems_in_actual(exam, variables),
        *_problems_in_tasks(exam, exercises),
    ]
    # Sample papers can be drawn only from an exam whose values and tasks are right.
    return exam, root.mistakes(problems or _problems_in_papers(exam, variables))


def _problems_in_actual(exam: Exam, variables: Collection[str]) -> Iterator[Problem]:
    """Report unknown variables in the key `actual`. A value's query may use the `actual` values before it."""
    known = frozenset({*variables, *exam.values})
    for number, (name, value) in enumerate(exam.actual.items()):
        earlier = list(exam.actual)[:number]
        messages = [
            *unknown_variables(value.expected, known),
            *unknown_variables(value.run + value.xpath, known.union(earlier)),
        ]
        for text in messages:
            yield ("actual", name), "variable", text


def _problems_in_values(exam: Exam, variables: Collection[str]) -> Iterator[Problem]:
    """Report wrong names and networks in the key `values`, and values that have too few options."""
    for name, value in exam.values.items():
        where = ("values", name)
        if not name.startswith(OWN_VALUES) and name not in variables:
            yield where, "variable", Text("must begin with `exam.`, or be a variable of the lab")
        if value.network and f"subnet.{value.network}" not in variables:
            text = Text("the lab has no network {name!r}{near}", name=value.network, near="")
            yield (*where, "network"), "network", text
        # Values with the same definition must get different options.
        if (count := list(exam.values.values()).count(value)) > len(value.options):
            yield (
                where,
                "value",
                Text("{count} values share these options, so they need as many", count=count),
            )


def _problems_in_tasks(exam: Exam, exercises: borrow.ExerciseTrees) -> Iterator[Problem]:
    """Report the errors of each task, including the exercises in its `repeat` that do not exist."""
    for number, task in enumerate(exam.tasks):
        earlier = exam.tasks[:number]
        for key, code, text in _problems_in_task(exam, task, earlier):
            yield ("tasks", number, *key), code, text
        for name in task.repeat:
            if exercises.get(name) is None:
                yield ("tasks", number, "repeat"), "reference", exercises.unknown(name)


def _problems_in_task(exam: Exam, task: ExamTask, earlier: Sequence[ExamTask]) -> Iterator[Problem]:
    """Report a task's duplicate id and wrong references, with key paths relative to the task."""
    if task.id in (other.id for other in earlier):
        yield ("id",), "duplicate", Text("the id {id} is used twice", id=task.id)
    if task.objective not in exam.objectives:
        yield ("objective",), "reference", Text("must be one of: {names}", names=", ".join(exam.objectives))
    if task.instead_of is not None:
        totals = {other.id: other.total for other in earlier if other.instead_of is None}
        if task.instead_of not in totals:
            yield ("instead_of",), "reference", Text("must name an earlier task that has no `instead_of`")
        elif (total := totals[task.instead_of]) != task.total:
            text = Text("must add up to {total}, as in task {id}", total=total, id=task.instead_of)
            yield ("points",), "value", text
    ids = [check.id for check in task.checks]
    references = {
        "points": list(task.points),
        "at_boot": list(task.at_boot),
        "counts_for": list(task.counts_for),
        "repairs": [repair.check for repair in task.repairs],
    }
    if any(name in task.points or part not in task.points for name, part in task.counts_for.items()):
        yield ("counts_for",), "reference", Text("must lead from checks without points to checks with points")
    for key, names in references.items():
        for name in names:
            if name not in ids:
                text = Text("there is no check {name!r}{near}", name=name, near=did_you_mean(name, ids))
                yield (key,), "reference", text


def _problems_in_papers(exam: Exam, variables: Collection[str]) -> Iterator[Problem]:
    """Draw sample papers, check each as an exercise, and report its errors at their places in the exam."""
    try:
        papers = [paper.with_actual() for paper in draw.samples(exam)]
    except ValidationError as error:
        reason = error.errors()[0]["msg"]
        yield ("values",), "value", Text("a value is not valid where it is used: {reason}", reason=reason)
        return
    for paper in papers:
        # An exercise has no key for these steps, so they are checked as its `cleanup`.
        repair_steps = (step for repair in paper.repairs for step in repair.steps)
        other_steps = paper.targeted((*paper.recover, *paper.solution, *repair_steps))
        exercise = paper.as_exercise().model_copy(update={"cleanup": other_steps})
        problems = [*crosscheck(exercise, Path(f"{paper.id}.yaml"), variables), *_problems_in_phases(paper)]
        places = _places_in_exam(exam, paper)
        for (key, *rest), code, text in problems:
            if key in places:
                index, *below = rest
                yield (*places[key][int(index)], *below), code, text
            else:
                yield ("intro" if key == "aim" else key, *rest), code, text


def _places_in_exam(exam: Exam, paper: Exam) -> dict[str | int, list[KeyPath]]:
    """For the lists of the exercise that is made from a paper, return each item's key path in the exam."""
    number_by_id = {task.id: number for number, task in enumerate(exam.tasks)}
    texts: list[KeyPath] = []
    checks: list[KeyPath] = []
    solution: list[KeyPath] = []
    repairs: list[KeyPath] = []
    for task in paper.tasks:
        at = ("tasks", number_by_id[task.id])
        texts.append((*at, "text"))
        checks += [(*at, "checks", index) for index in range(len(task.checks))]
        solution += [(*at, "solution", index) for index in range(len(task.solution))]
        for number, repair in enumerate(task.repairs):
            repairs += [(*at, "repairs", number, "steps", index) for index in range(len(repair.steps))]
    recover: list[KeyPath] = [("recover", index) for index in range(len(paper.recover))]
    return {"tasks": texts, "checks": checks, "cleanup": [*recover, *solution, *repairs]}


def _problems_in_phases(paper: Exam) -> Iterator[Problem]:
    """Report checks that do not fit the phases of the grading.

    The checks of `at_boot`, those with a repair, and all others are graded apart. So a check cannot require
    one of another phase, and a proof belongs to the last phase.
    """
    repaired = {repair.check for repair in paper.repairs}
    at_boot = {name for task in paper.tasks for name in task.at_boot}
    for number, check in enumerate(paper.as_exercise().checks):
        is_proof = isinstance(check, Proof)
        needed = check.prerequisites
        if is_proof and check.id in at_boot:
            yield ("checks", number), "reference", Text("an `again` check cannot be in `at_boot`")
        elif repaired.intersection(needed) or (check.id in repaired and (is_proof or check.id in at_boot)):
            text = Text("a check with a repair cannot be required, be in `at_boot`, or be an `again` check")
            yield ("checks", number), "reference", text
        elif any((name in at_boot) != (check.id in at_boot) for name in needed):
            text = Text("a check and those that it requires must all be in `at_boot`, or none of them")
            yield ("checks", number), "reference", text
