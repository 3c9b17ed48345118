"""Acts on the students' labs, several at a time. A failure in one lab does not stop the others."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from labctl.api.course.following import attempt_state
from labctl.api.course.teaching import require_known
from labctl.api.handle import operation
from labctl.api.lab import Lab
from labctl.api.up import up
from labctl.classroom.record import ClassRecord, Store, Student
from labctl.classroom.results import Outcome, Outcomes, Step
from labctl.context import Context, current
from labctl.errors import Cancelled, LabError, from_os
from labctl.text import Text
from labctl.threads import ThreadPool
from labctl.web.protocol import Problem

CPUS_PER_START = 2  # a starting lab keeps two busy; more at once would only run into timeouts
LOCK_SECONDS = 120.0  # the student may be resetting the lab at that moment
INITIAL_SNAPSHOT = "fresh"

Work = Callable[[Lab], object]


def lab_of(record: ClassRecord, student: Student, context: Context) -> Lab:
    """The student's lab. Exercises in it count for that student, whoever starts them."""
    name = record.lab_of(student)
    return Lab(name, replace(context, student=name, language=record.language, on_event=None))


def outcome(record: ClassRecord, student: Student, step: Step, error: LabError | None = None) -> Outcome:
    person = student.model_dump(include={"id", "name", "number"})
    return Outcome(
        **person, lab=record.lab_of(student), step=step, error=Problem.of(error) if error else None
    )


def for_each(
    record: ClassRecord,
    students: Sequence[Student],
    step: Step,
    work: Work,
    *,
    dry_run: bool = False,
    on_outcome: Callable[[Outcome], object] = lambda _: None,
) -> Outcomes:
    """Do the work in each student's lab. Each result is reported to the active context."""
    context = current()

    def one(student: Student) -> Outcome:
        error = None if dry_run else _attempt(work, lab_of(record, student, current()))
        result = outcome(record, student, step, error)
        if not dry_run:
            state = error.message if error else Text("done")
            context.say(Text("{id} {name}: {state}", id=student.id, name=student.name, state=state))
            on_outcome(result)
        return result

    with ThreadPool(len(os.sched_getaffinity(0)) // CPUS_PER_START) as pool:
        return Outcomes(name=record.name, dry_run=dry_run, students=list(pool.map(one, students)))


def _attempt(work: Work, lab: Lab) -> LabError | None:
    try:
        work(lab)
    except Cancelled:
        raise
    except LabError as error:
        return error
    except OSError as error:
        if known := from_os(error):
            return known
        raise
    return None


def start(record: ClassRecord, lab: Lab) -> str:
    """Create, continue or repair the lab. Returns its family."""
    options: dict[str, Any] = dict(record.lab)
    if (record.lab.family or "auto").lower() == "auto":
        options["family"] = record.family
    if lab.exists:
        with contextlib.suppress(LabError):  # a start that was killed early has stored no options
            lab.resolved()
            options = {}
    return up(lab, **options, lock_timeout=LOCK_SECONDS).summary.family


def start_exercise(record: ClassRecord, name: str, *, restart: bool = False) -> Work:
    """A student who is working on it continues, unless `restart` is set.

    Raises UsageError for an unknown name.
    """
    require_known(name, record.courses)
    return lambda lab: lab.course(record.courses).start(name, reset=restart, lock_timeout=LOCK_SECONDS)


def reset(record: ClassRecord, *, recreate: bool = False) -> Work:
    """Back to the start of the active exercise, or else to the state of a new lab."""

    def work(lab: Lab) -> None:
        exercise = attempt_state(lab).active
        if recreate or not lab.exists:
            lab.down(lock_timeout=LOCK_SECONDS)
            start(record, lab)
        elif not exercise:
            lab.restore_snapshot(INITIAL_SNAPSHOT, lock_timeout=LOCK_SECONDS)
        if exercise:
            start_exercise(record, exercise, restart=True)(lab)

    return work


def heal(lab: Lab) -> None:
    working_lab(lab).heal_faults()


def working_lab(lab: Lab) -> Lab:
    """The lab in which the student works; an exercise may continue in a second one."""
    return Lab(lab.course().active_lab(), lab.context)


@operation
def act(
    _context: Context,
    name: str,
    students: Sequence[str],
    step: Step,
    work: Callable[[ClassRecord], Work],
    *,
    dry_run: bool = False,
) -> Outcomes:
    """for_each() on the students of a class that these words select; by default on all."""
    record = Store(name).load()
    return for_each(record, record.select(students), step, work(record), dry_run=dry_run)
