"""The teacher's actions on the students' labs, wherever these run."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from pathlib import Path

from pydantic import JsonValue

from labctl.api.common.handle import operation
from labctl.api.course.teaching import require_known
from labctl.api.exam.results import MAX_SEED
from labctl.api.exam.session import random_seed, read_exam, require_valid
from labctl.base.context import Context, current
from labctl.base.errors import UsageError
from labctl.base.text import Text
from labctl.classroom.incus.place import OnIncus
from labctl.classroom.local import ThisHost
from labctl.classroom.place import ClassBackend, outcome
from labctl.classroom.record import ClassRecord, Store, Student
from labctl.classroom.results import Outcomes, StudentOutcome
from labctl.classroom.tasks import (
    HandInExamTask,
    Heal,
    Inject,
    Reset,
    StartExamTask,
    StartExerciseTask,
    SubmitExamTask,
)

Action = StartExerciseTask | SubmitExamTask | Inject | Heal | Reset


def place_of(store: Store, record: ClassRecord) -> ClassBackend:
    """Return the backend that runs the class's labs: Incus or this host."""
    return OnIncus(store, record, record.incus) if record.incus else ThisHost(store)


@operation
def act(
    _context: Context,
    name: str,
    students: Sequence[str],
    action: Action,
    *,
    dry_run: bool = False,
    on_outcome: Callable[[StudentOutcome], object] = lambda _: None,
) -> Outcomes:
    """Carry out one of the teacher's actions in these students' labs.

    students: ids, numbers or names; by default all.
    Raises UsageError for an unknown exercise.
    """
    store = Store(name)
    record = store.load()
    chosen, place = record.select(students), place_of(store, record)
    if isinstance(action, StartExerciseTask):
        require_known(action.name, record.courses)
    if dry_run:
        done = [outcome(record, student, action.task) for student in chosen]
    elif isinstance(action, SubmitExamTask):
        done = _collect_exams(place, record, chosen, on_outcome)
    else:
        done = place.for_each(
            record, chosen, action.task, lambda student: place.run(record, student, action), on_outcome
        )
    return Outcomes(name=name, dry_run=dry_run, students=done)


def _collect_exams(
    place: ClassBackend,
    record: ClassRecord,
    students: Sequence[Student],
    on_outcome: Callable[[StudentOutcome], object],
) -> list[StudentOutcome]:
    """End the exam in all these labs at the same moment, and then grade them a few at a time.

    That way, waiting for a grading makes no student late, and gives none more time.
    """
    hand_in = HandInExamTask(at=time.time())
    current().stage(Text("collecting the exams"))
    collected = place.for_each(
        record, students, "submit", lambda student: place.run(record, student, hand_in), at_once=True
    )
    failed_to_hand_in = {result.id for result in collected if result.error}

    def grade(student: Student) -> None:
        if student.id in failed_to_hand_in:
            place.run(record, student, hand_in)
        place.run(record, student, SubmitExamTask())

    current().stage(Text("grading the exams"))
    return place.for_each(record, students, "submit", grade, on_outcome)


@operation
def start_exam(
    _context: Context,
    name: str,
    students: Sequence[str] = (),
    file: Path | None = None,
    *,
    seed: int | None = None,
    minutes: int | None = None,
    again: bool = False,
    discard: bool = False,
    dry_run: bool = False,
) -> Outcomes:
    """Start an exam in these students' labs. Raises BadFile, UsageError.

    seed: each student's is this plus their id; by default each gets a random one.
    discard: as for ReplacingTask.
    """
    store = Store(name)
    record = store.load()
    chosen, place = record.select(students), place_of(store, record)
    require_valid(seed, minutes)
    exam = read_exam(file, record.courses).without_solution()

    def start(student: Student) -> JsonValue:
        paper = random_seed() if seed is None else (seed + int(student.id)) % (MAX_SEED + 1)
        task = StartExamTask(exam=exam, seed=paper, minutes=minutes, again=again, discard=discard)
        return place.run(record, student, task)

    if dry_run:
        done = [outcome(record, student, "exam") for student in chosen]
    else:
        done = place.for_each(record, chosen, "exam", start)
    return Outcomes(name=name, dry_run=dry_run, students=done)


@operation
def copy(_context: Context, name: str, students: Sequence[str] = (), *, dry_run: bool = False) -> Outcomes:
    """Refresh the copies of these students' instances. Raises UsageError unless the class runs on Incus."""
    store = Store(name)
    record = store.load()
    chosen, place = record.select(students), place_of(store, record)
    if not isinstance(place, OnIncus):
        raise UsageError(
            Text("Class {name} runs on this host, so there is no other host to copy its labs to.", name=name),
            fix=Text("see docs/how-to/class-incus.md"),
            code="class.no_other_host",
        )
    if dry_run:
        return Outcomes(
            name=name, dry_run=True, students=[outcome(record, student, "copy") for student in chosen]
        )
    return Outcomes(name=name, dry_run=False, students=place.for_each(record, chosen, "copy", place.copy))
