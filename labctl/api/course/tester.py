"""Tests exercises one after the other, in a temporary lab that is replaced when the next needs another."""

from __future__ import annotations

import time
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any, Final, Self

from labctl import files
from labctl.api.course.contract import Clause, Contract, Depth
from labctl.api.course.session import Course
from labctl.api.course.testing_results import TestedExercise, TestedStep
from labctl.api.handle import LabHandle, operation
from labctl.api.logs import logs
from labctl.api.temporary import random_name, removed_on_exit
from labctl.api.up import up
from labctl.context import Context
from labctl.course import needs, progress
from labctl.course.exercise import Exercise
from labctl.course.fingerprint import Fingerprint
from labctl.description.load import load_lab
from labctl.errors import Cancelled, LabError
from labctl.host import vm_needs
from labctl.lab.options import Mode, Storage
from labctl.lab.snapshots.starts import STARTS
from labctl.text import Text

STUDENT: Final = "exercise-test"
JOURNAL_LINES: Final = 5000  # of each node


@dataclass(frozen=True)
class LabChoice:
    """The user's options of `up`. An exercise adds those that it needs."""

    family: str | None = None
    mode: Mode | None = None
    storage: Storage | None = None

    def options_for(self, exercise: Exercise) -> dict[str, Any]:
        given = {name: value for name, value in vars(self).items() if value}
        if self.mode == "vm":
            given |= needs.MACHINES
        return given | needs.options_for(exercise, load_lab("default"))

    def obstacle(self, exercise: Exercise, family: str | None = None) -> str:
        """Why the exercise cannot run with these options; "" if it can. family: what `auto` chose."""
        if self.mode == "container" and not needs.NEED_VM.isdisjoint(exercise.needs):
            return Text("It needs virtual machines.")
        if self.storage == "none" and "block" in exercise.needs:
            return Text("It needs shared disks.")
        family = family or self.family or "auto"
        if absent := needs.absent_from(family, exercise):
            return Text("Family {family} lacks {names}.", family=family, names=", ".join(absent))
        return ""


@dataclass
class _TemporaryLab:
    handle: LabHandle
    options: dict[str, Any]
    error: LabError | None = None  # a start can take minutes to fail, so it is not repeated
    baselines: dict[str, Fingerprint] = field(default_factory=dict)


class ExerciseTester:
    """A context manager that removes its lab on exit.

    journals: the directory for them.  directories: a teacher's exercises.  prefix: of the lab's name.
    """

    def __init__(
        self,
        context: Context,
        choice: LabChoice,
        journals: Path,
        directories: Sequence[Path] = (),
        prefix: str = "exercise-test",
    ) -> None:
        self.context = context
        self._choice = choice
        self._journals = journals
        self._directories = directories
        self._prefix = prefix
        self._lab: _TemporaryLab | None = None
        self._removal = ExitStack()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: Any) -> None:
        self._removal.__exit__(*error)

    @operation
    def provide_lab(self, exercise: Exercise) -> LabHandle:
        """The lab for this exercise, started if necessary. Raises LabError."""
        return self._provide(exercise).handle

    @operation
    def test(self, exercise: Exercise, depth: Depth = "solution") -> TestedExercise:
        """Test an exercise in one of its variants. An error of the exercise or the lab is in the result."""
        if reason := self._choice.obstacle(exercise):
            return TestedExercise(id=exercise.word, status="skipped", message=reason)
        steps: list[TestedStep] = []
        starting = Clause("lab", Text("preparing the lab"), partial(self._provide, exercise))
        error = self._verify(exercise, starting, steps)
        result = TestedExercise(id=exercise.word, status="passed", message=exercise.title.text)
        if error is None:
            lab = self._provide(exercise)
            family = lab.handle.description().family
            result = result.model_copy(update={"lab": lab.handle.name, "family": family})
            if reason := self._choice.obstacle(exercise, family):
                return result.model_copy(update={"status": "skipped", "message": reason})
            contract = Contract(Course(lab.handle, self._directories), exercise, lab.baselines)
            errors = (self._verify(exercise, clause, steps) for clause in contract.clauses(depth))
            error = next(filter(None, errors), None)
        seconds = round(sum(step.seconds for step in steps), 1)
        journal = self._save_journals(exercise)
        result = result.model_copy(update={"steps": steps, "seconds": seconds, "journal": journal})
        return result if error is None else _failed(result, error)

    def _verify(self, exercise: Exercise, clause: Clause, steps: list[TestedStep]) -> LabError | None:
        self.context.stage(exercise.word)
        self.context.say(clause.title)
        began, failure = time.monotonic(), None
        try:
            clause.verify()
        except Cancelled:
            raise
        except LabError as error:
            failure = error
        seconds = round(time.monotonic() - began, 1)
        status: Final = "failed" if failure else "passed"
        steps.append(TestedStep(id=clause.id, title=clause.title, status=status, seconds=seconds))
        return failure

    def _provide(self, exercise: Exercise) -> _TemporaryLab:
        options = self._choice.options_for(exercise)
        if self._lab is None or self._lab.options != options:
            self._removal.close()
            handle = LabHandle(random_name(self._prefix), self.context)
            # The record is among the lab's logs, so it survives a restore and is removed with the lab.
            handle = handle.with_context(student=STUDENT, students_dir=handle.paths.logs / "students")
            self._lab = _TemporaryLab(handle, options)
            self.context.say(Text("starting the temporary lab {lab}", lab=handle.name))
            self._removal.enter_context(removed_on_exit(handle))
            try:
                if options.get("mode") == "vm" and self._choice.mode != "vm":
                    vm_needs.require()  # `up` would install QEMU, which the user has not asked for
                up(handle, **options, until=STARTS[exercise.start].value)
                progress.update(handle.paths, owner=STUDENT)  # a lab with an owner gets no backup snapshot
            except LabError as error:
                self._lab.error = error
        if self._lab.error:
            raise self._lab.error
        return self._lab

    def _save_journals(self, exercise: Exercise) -> str | None:
        """Called after each exercise, because the next one resets the nodes."""
        if self._lab is None:
            return None
        path = self._journals / f"{exercise.word.replace('/', '-')}.log"
        try:
            sections = logs(self._lab.handle, lines=JOURNAL_LINES).logs
            self._journals.mkdir(parents=True, exist_ok=True)
            files.write(path, "".join(f"== {log.name}\n{log.text}\n" for log in sections))
        except (LabError, OSError) as error:
            reason = error.message if isinstance(error, LabError) else str(error)
            self.context.warn(
                Text("The journals of {id} were not saved: {reason}", id=exercise.word, reason=reason)
            )
            return None
        return str(path)


def _failed(result: TestedExercise, error: LabError) -> TestedExercise:
    step = result.steps[-1]
    # The advice of a later step names the temporary lab, which will be gone.
    own_fix = step.id == "lab"
    return result.model_copy(
        update={
            "status": "failed",
            "message": Text("{step}: {message}", step=step.title, message=error.message),
            "details": error.details,
            "fix": error.fix if own_fix else "",
            "code": error.code,
        }
    )
