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

    folders: a teacher's course directories, from whose exercises the exam may borrow steps and checks.
    variables: the names that a lab provides. With None, the exam's references are not checked.
    """
    exam, mistakes = _read(path, folders, variables)
    if exam is None or mistakes:
        error = bad_file(mistakes, Text("correct the lines above"))
        error.code = "exam.invalid_file"
        raise error
    return exam


def untaught(exercises: Sequence[Exercise]) -> list[Mistake]:
    """Report the tasks of the built-in exam that the beginners' path among these exercises does not teach."""
    root, mistakes = read_tree(BUILT_IN, most=catalog.MAX_BYTES)
    return root.mistakes(coverage.gaps(read(BUILT_IN), exercises)) if root else mistakes


def _read(
    path: Path, folders: Sequence[Path], variables: Collection[str] | None
) -> tuple[Exam | None, list[Mistake]]:
    """Return the exam, or None if it is not a valid model, and the errors in its file.

    folders: a teacher's course directories, from whose exercises the exam may borrow steps and checks.
    variables: the names that a lab provides. With None, the exam's references are not checked.
    """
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
    if not problems:
        problems = list(_problems_in_papers(exam, variables))
    return exam, root.mistakes(problems)  # a Mistake is a Problem with its line in the file


def _problems_in_actual(exam: Exam, variables: Collection[str]) -> Iterator[Problem]:
    """Report unknown variables in the exam's key `actual`, whose entries find the names that a student used.

    An entry's query (`run` or `xpath`) may also use the entries before it as variables.
    """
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
    """Report wrong names and networks in an exam's random values, and values with too few options.

    Each problem is a key path in the file, an error code, and a message.
    """
    for name, value in exam.values.items():
        where = ("values", name)
        if not name.startswith(OWN_VALUES) and name not in variables:
            yield where, "variable", Text("must begin with `exam.`, or be a variable of the lab")
        if value.network and f"subnet.{value.network}" not in variables:
            # The message is shared with exercises, for which {near} suggests a similar name.
            text = Text("the lab has no network {name!r}{near}", name=value.network, near="")
            yield (*where, "network"), "network", text
        # Values with the same definition, such as two user names, are drawn so that they all differ.
        count = list(exam.values.values()).count(value)
        if count > len(value.options):
            text = Text("{count} values share these options, so they need as many", count=count)
            yield where, "value", text


def _problems_in_tasks(exam: Exam, exercises: borrow.ExerciseTrees) -> Iterator[Problem]:
    """Report the errors of each task, including the exercises in its `repeat` that do not exist."""
    for number, task in enumerate(exam.tasks):
        earlier = exam.tasks[:number]
        for path_in_task, code, text in _problems_in_task(exam, task, earlier):
            yield ("tasks", number, *path_in_task), code, text
        for name in task.repeat:
            if exercises.get(name) is None:
                yield ("tasks", number, "repeat"), "reference", exercises.unknown(name)


def _problems_in_task(exam: Exam, task: ExamTask, earlier: Sequence[ExamTask]) -> Iterator[Problem]:
    """Report a task's duplicate id and wrong references, with key paths relative to the task."""
    if task.id in (other.id for other in earlier):
        yield ("id",), "duplicate", Text("the id {id} is used twice", id=task.id)
    if task.objective not in exam.objectives:
        yield ("objective",), "reference", Text("must be one of: {names}", names=", ".join(exam.objectives))
    if task.instead_of is not None:  # it is an alternative to that task, and must be worth as much
        totals = {other.id: other.total for other in earlier if other.instead_of is None}
        if task.instead_of not in totals:
            yield ("instead_of",), "reference", Text("must name an earlier task that has no `instead_of`")
        elif (total := totals[task.instead_of]) != task.total:
            text = Text("must add up to {total}, as in task {id}", total=total, id=task.instead_of)
            yield ("points",), "value", text
    check_ids = [check.id for check in task.checks]
    checks_named_by_key = {
        "points": list(task.points),
        "at_boot": list(task.at_boot),
        "counts_for": list(task.counts_for),
        "repairs": [repair.check for repair in task.repairs],
    }
    # `counts_for` maps a check without points to the check whose points are lost if it fails.
    if any(check in task.points or scored not in task.points for check, scored in task.counts_for.items()):
        yield ("counts_for",), "reference", Text("must lead from checks without points to checks with points")
    for key, names in checks_named_by_key.items():
        for name in names:
            if name not in check_ids:
                text = Text("there is no check {name!r}{near}", name=name, near=did_you_mean(name, check_ids))
                yield (key,), "reference", text


def _problems_in_papers(exam: Exam, variables: Collection[str]) -> Iterator[Problem]:
    """Draw sample papers, check each as an exercise, and report its errors at their places in the exam.

    A paper is one student's version of the exam, with its random values and alternative tasks chosen.
    """
    try:
        # with_actual() fills in the variables `actual.*`, here with their expected values.
        papers = [paper.with_actual() for paper in draw.samples(exam)]
    except ValidationError as error:
        reason = error.errors()[0]["msg"]
        yield ("values",), "value", Text("a value is not valid where it is used: {reason}", reason=reason)
        return
    for paper in papers:
        # as_exercise() leaves out the steps below, so they are put into `cleanup` to get them checked.
        repair_steps = (step for repair in paper.repairs for step in repair.steps)
        other_steps = paper.targeted((*paper.recover, *paper.solution, *repair_steps))  # sets their nodes
        exercise = paper.as_exercise().model_copy(update={"cleanup": other_steps})
        problems = [*crosscheck(exercise, Path(f"{paper.id}.yaml"), variables), *_problems_in_phases(paper)]
        places = _places_in_exam(exam, paper)
        for (key, *rest), code, text in problems:
            if key in places:  # the error is in an item of a list, which the exam has elsewhere
                index, *path_in_item = rest
                item_path_in_exam = places[key][int(index)]
                yield (*item_path_in_exam, *path_in_item), code, text
            else:
                exam_key = "intro" if key == "aim" else key  # the exercise's aim is the exam's intro
                yield (exam_key, *rest), code, text


def _places_in_exam(exam: Exam, paper: Exam) -> dict[str | int, list[KeyPath]]:
    """Return where the items of a paper's exercise are in the exam file, so that errors can point there.

    A paper is checked as an exercise. For each of that exercise's lists, the result has the key path of every
    item in the exam. The list `cleanup` holds the exam's steps of `recover`, the solutions and the repairs.
    """
    number_by_id = {task.id: number for number, task in enumerate(exam.tasks)}
    texts: list[KeyPath] = []
    checks: list[KeyPath] = []
    solution: list[KeyPath] = []
    repairs: list[KeyPath] = []
    for task in paper.tasks:
        task_path = ("tasks", number_by_id[task.id])
        texts.append((*task_path, "text"))
        checks += [(*task_path, "checks", index) for index in range(len(task.checks))]
        solution += [(*task_path, "solution", index) for index in range(len(task.solution))]
        for number, repair in enumerate(task.repairs):
            repairs += [(*task_path, "repairs", number, "steps", index) for index in range(len(repair.steps))]
    recover: list[KeyPath] = [("recover", index) for index in range(len(paper.recover))]
    return {"tasks": texts, "checks": checks, "cleanup": [*recover, *solution, *repairs]}


def _problems_in_phases(paper: Exam) -> Iterator[Problem]:
    """Report checks that do not fit the phases of the grading.

    There are three phases: the checks of `at_boot`, those with a repair, and all others. A check cannot
    require one of another phase, and a proof (an `again` check) belongs to the last phase.
    A repair is a list of steps that the grading runs if its check fails. A proof disturbs the cluster, e.g.
    by a reboot, and then repeats other checks.
    """
    with_repair = {repair.check for repair in paper.repairs}
    at_boot = {name for task in paper.tasks for name in task.at_boot}
    for number, check in enumerate(paper.as_exercise().checks):
        is_proof = isinstance(check, Proof)
        required = check.prerequisites
        is_at_boot = check.id in at_boot
        requires_check_with_repair = not with_repair.isdisjoint(required)
        has_misplaced_repair = check.id in with_repair and (is_proof or is_at_boot)
        if is_proof and is_at_boot:
            yield ("checks", number), "reference", Text("an `again` check cannot be in `at_boot`")
        elif requires_check_with_repair or has_misplaced_repair:
            text = Text("a check with a repair cannot be required, be in `at_boot`, or be an `again` check")
            yield ("checks", number), "reference", text
        elif any((name in at_boot) != is_at_boot for name in required):
            text = Text("a check and those that it requires must all be in `at_boot`, or none of them")
            yield ("checks", number), "reference", text
