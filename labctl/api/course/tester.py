"""Tests exercises one after the other, in a temporary lab that is replaced when the next needs another."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from functools import cached_property, partial
from pathlib import Path
from typing import Any, Final, Self

from labctl.api.common.exercise_env import mirror_refusal
from labctl.api.common.handle import LabHandle, operation
from labctl.api.course import examples
from labctl.api.course.contract import Clause, Contract, Depth
from labctl.api.course.session import Course
from labctl.api.course.testing_results import TestedExercise, TestedStep, TestedTask
from labctl.api.logs import logs
from labctl.api.passwords import lab_mask
from labctl.api.temporary import TemporaryLab, random_name
from labctl.base import output_file
from labctl.base.context import Context
from labctl.base.errors import Cancelled, LabError
from labctl.base.paths import DEFAULT_LAB
from labctl.base.text import Text
from labctl.course import needs
from labctl.course.checks.fingerprint import Fingerprint
from labctl.course.files import sizes
from labctl.course.files.exercise import Exercise
from labctl.course.records import progress
from labctl.host import vm_needs
from labctl.lab.snapshots.starts import STARTS
from labctl.lab.up.options import LabOptions
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec

STUDENT: Final = "exercise-test"
JOURNAL_LINES: Final = 5000  # of each node


class LabChoice(LabOptions):
    """The user's options of `up`. An exercise adds those that it needs."""

    @cached_property
    def _default_lab(self) -> LabSpec:
        return load_lab(DEFAULT_LAB)

    def options_for(self, exercise: Exercise) -> dict[str, Any]:
        """Return the options of `up` for this exercise's lab: the user's, plus those that it needs."""
        given = self.model_dump(exclude_defaults=True)
        needed = needs.options_for(exercise, self._default_lab)
        if self.mode == "vm":
            given |= needs.VM_OPTIONS  # also selects a storage driver that works with VMs
            # Drop the exercise's own memory size, and its node count unless it needs more than the default,
            # so that the exercises can share one lab of VMs.
            needed.pop("vm_memory", None)
            if int(needed.get("nodes", 0)) <= len(self._default_lab.nodes):
                needed.pop("nodes", None)
        return given | needed

    def obstacle(self, exercise: Exercise, family: str | None = None) -> str:
        """Return why the exercise cannot run with these options, or "" if it can.

        family: the family of the lab, if it is known by now; it replaces the option, which may be `auto`.
        """
        if self.mode == "container" and needs.needs_vms(exercise):
            return Text("It needs virtual machines.")
        if self.storage == "none" and "block" in exercise.needs:
            return Text("It needs shared disks.")
        family = family or self.family or "auto"
        if absent := needs.absent_from(family, exercise):
            return Text("Family {family} lacks {names}.", family=family, names=", ".join(absent))
        return ""


class ExerciseTester:
    """Tests exercises in a temporary lab. As a context manager, it removes that lab on exit.

    journals: the directory in which the nodes' journals are saved.
    directories: a teacher's course directories.
    prefix: the beginning of the lab's name.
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
        self._journal_directory = journals
        self._directories = directories
        lab = LabHandle(random_name(prefix), context)
        # Among the lab's logs, the test student's record survives a restore and is removed with the lab.
        self._lab = lab.with_context(student=STUDENT, students_dir=lab.paths.logs / "students")
        self._temporary = TemporaryLab(self._lab)
        # For each start state, what the nodes look like without an exercise. The tests fill it in.
        self._fingerprint_by_start: dict[str, Fingerprint] = {}
        self._examples_run: set[str] = set()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._temporary.remove()

    @operation
    def provide_lab(self, exercise: Exercise) -> None:
        """Start the lab for this exercise if necessary. Raises LabError."""
        options = self._choice.options_for(exercise)
        uses_vms = options.get("mode") == "vm"
        try:
            if uses_vms and self._choice.mode != "vm":
                # Only the exercise asks for VMs. Fail if QEMU is missing, instead of letting `up` install it.
                vm_needs.require()
            last_stage = STARTS[exercise.start]  # the stage of `up` that produces the exercise's start state
            is_new = self._temporary.provide(options, until=last_stage.value)
        except LabError as error:
            if self._lab.name in error.fix:  # the temporary lab will be gone when the user reads the fix
                error.fix = ""
            raise
        if is_new:
            self._fingerprint_by_start.clear()
            progress.update(self._lab.paths, owner=STUDENT)  # a lab with an owner gets no backup snapshot
            storage = self._choice.storage
            if uses_vms and storage in ("userspace", "none"):  # options_for() has overridden this choice
                note = Text("The virtual machines use --storage auto instead of {storage}.", storage=storage)
                self.context.note(note)

    @operation
    def test(self, exercise: Exercise, depth: Depth = "solution") -> TestedExercise:
        """Test an exercise in one of its variants. An error of the exercise or the lab is in the result."""
        contract: Contract | None = None  # it stays None if the exercise cannot run

        def clauses(fitted: Exercise) -> list[Clause]:
            nonlocal contract
            contract = Contract(Course(self._lab, self._directories), fitted, self._fingerprint_by_start)
            return [*self._example_clauses(fitted, record=False), *contract.clauses(depth)]

        result = self._run(exercise, clauses)
        if contract is None:
            return result
        numbers = range(1, len(exercise.tasks) + 1)
        tasks = [TestedTask(number=number, failed_in=contract.failed_in.get(number)) for number in numbers]
        return result.model_copy(update={"tasks": tasks})

    @operation
    def record_example(self, exercise: Exercise) -> TestedExercise:
        """Run only an exercise's worked example, and save its output. The result is as for test()."""
        return self._run(exercise, partial(self._example_clauses, record=True))

    def _run(self, exercise: Exercise, clauses: Callable[[Exercise], list[Clause]]) -> TestedExercise:
        """Provide the lab, and run the steps of an exercise's test until one fails.

        clauses: returns these steps. It gets the exercise as adapted to the lab's nodes.
        """
        if reason := self._choice.obstacle(exercise):
            return TestedExercise(id=exercise.word, status="skipped", message=reason)
        steps: list[TestedStep] = []
        lab_clause = Clause("lab", Text("preparing the lab"), partial(self.provide_lab, exercise))
        error = self._verify(exercise, lab_clause, steps)
        result = TestedExercise(id=exercise.word, status="passed", message=exercise.title.text)
        if error is None:
            family = self._lab.description().family
            result = result.model_copy(update={"lab": self._lab.name, "family": family})
            if reason := self._choice.obstacle(exercise, family):  # again, now that the family is known
                return result.model_copy(update={"status": "skipped", "message": reason})
            if refusal := mirror_refusal(self._lab, exercise):
                return result.model_copy(update={"status": "skipped", "message": refusal.message})
            fitted = sizes.fitted(exercise, self._lab.description())
            for clause in clauses(fitted):
                error = self._verify(exercise, clause, steps)
                if error is not None:
                    break
        seconds = round(sum(step.seconds for step in steps), 1)
        journal = self._save_journals(exercise)
        result = result.model_copy(update={"steps": steps, "seconds": seconds, "journal": journal})
        return result if error is None else _as_failed(result, error)

    def _example_clauses(self, exercise: Exercise, *, record: bool) -> list[Clause]:
        """Return the clause (test step) that runs the exercise's worked example; none if it has no example.

        An example that several exercises share is tested only with the first of them.
        record: run the example in any case, and save its output.
        """
        name = exercise.worked_example
        if name is None or (name in self._examples_run and not record):
            return []
        self._examples_run.add(name)
        run = partial(examples.run, self._lab, exercise, name, record=record)
        return [Clause("example", Text("running the worked example {name}", name=name), run)]

    def _verify(self, exercise: Exercise, clause: Clause, steps: list[TestedStep]) -> LabError | None:
        """Run one step of a test, append its result to `steps`, and return its error, if any."""
        self.context.stage(exercise.word)
        self.context.say(clause.title)
        began = time.monotonic()
        failure: LabError | None = None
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

    def _save_journals(self, exercise: Exercise) -> str | None:
        """Save the nodes' journals, which the reset for the next exercise would discard.

        Returns the file's path, or None if they could not be saved.
        """
        path = self._journal_directory / f"{exercise.word.replace('/', '-')}.log"
        try:
            sections = logs(self._lab, lines=JOURNAL_LINES).logs
            self._journal_directory.mkdir(parents=True, exist_ok=True)
            journals = "".join(f"== {log.name}\n{log.text}\n" for log in sections)
            output_file.write(path, lab_mask(self._lab).in_file(journals), private=True)
        except (LabError, OSError) as error:
            reason = error.message if isinstance(error, LabError) else str(error)
            self.context.warn(
                Text("The journals of {id} were not saved: {reason}", id=exercise.word, reason=reason)
            )
            return None
        return str(path)


def _as_failed(result: TestedExercise, error: LabError) -> TestedExercise:
    """Return the result as failed in its last step, with this error."""
    step = result.steps[-1]
    # Only the fix for a lab that did not start is useful. Others name the temporary lab, which will be gone.
    is_fix_useful = step.id == "lab"
    return result.model_copy(
        update={
            "status": "failed",
            "message": Text("{step}: {message}", step=step.title, message=error.message),
            "details": error.details,
            "fix": error.fix if is_fix_useful else "",
            "code": error.code,
        }
    )
