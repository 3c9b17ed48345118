"""The course in one lab."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator
from pathlib import Path

from labctl.api.course import convert, grading, results, selection
from labctl.api.course.environment import connected, environment_of, existing_labs, require_capacity
from labctl.api.course.offline import default_student, valid_language
from labctl.api.handle import LabHandle, operation
from labctl.course import attempt, cases, gradebook, needs, next_exercise, progress, shell_history
from labctl.course.exercise import Exercise
from labctl.course.progress import CourseProgress
from labctl.course.steps import run_step
from labctl.errors import UsageError
from labctl.text import Text


class Course:
    """Starts, grades and solves exercises in a lab. It keeps no state: progress is stored with the lab.

    directories: a teacher's exercises. The active exercise is found without naming them again.
    """

    def __init__(self, lab: LabHandle, directories: Iterable[Path | str] = ()) -> None:
        self.lab = lab
        self.context = lab.context
        self.directories = tuple(map(Path, directories))

    @operation
    def exercises(self) -> results.ExerciseList:
        """List all exercises with the learner's progress. The lab need not exist."""
        course = selection.load_catalog(self.context, self.directories)
        if not self.lab.exists:
            return convert.exercise_list(course, CourseProgress(lab=self.lab.name), None)
        record = self._record().model_copy(update={"lab": self.lab.name})
        return convert.exercise_list(course, record, self.lab.description())

    @operation
    def start(
        self, name: str | None = None, *, reset: bool = False, lock_timeout: float = 0
    ) -> results.Started:
        """Bring the lab to the start of an exercise, or resume it if it is active.

        name: an id, a name, "ID/CASE", or a day or "path" for its first unfinished exercise; by default the
        active exercise.  reset: restart an active exercise; for a day, also clear the day's progress.
        """
        record, description = self._record(), self.lab.description()
        name = name or selection.active_id(self.lab, record)
        directories = self.directories
        if name == record.active:
            directories = tuple(selection.directories_for(directories, record))
        course = selection.load_catalog(self.context, directories, only=[name, record.active])
        day = course.of_day(name) if course.is_day(name) else None
        skipped = []
        if day is None:
            exercise = course.find(name)
        else:
            existing = existing_labs()
            basis = CourseProgress(lab=self.lab.name) if reset else record
            choice = next_exercise.of_day(day, basis, description, existing)
            skipped = convert.unavailable(choice.skipped, description, existing)
            if choice.exercise is None:
                return results.Started(lab=self.lab.name, exercise=None, skipped=skipped)
            exercise = choice.exercise

        if not reset and cases.is_active(exercise, record):
            self.lab.require_running()
            assignment = convert.assignment(environment_of(self.lab), cases.last_started(exercise, record))
            return results.Started(lab=self.lab.name, exercise=assignment, resumed=True, skipped=skipped)

        exercise = cases.to_start(exercise, record)
        require_capacity(self.lab, exercise)
        needs.require(exercise, description, existing_labs())
        previous = next((each for each in course.exercises if each.id == record.active), None)
        with connected(self.lab, lock_timeout=lock_timeout) as env:
            backup = attempt.start(
                env, self.lab.paths, exercise, previous=previous, reset=reset, folders=directories,
                say=self.context.say,
            )  # fmt: skip
        cleared = {each.id for each in day} if reset and day else None
        if cleared:  # only after the start: a locked lab must keep its progress
            progress.change(self.lab.paths, lambda now: now.cleared(cleared, started=exercise.id))
        return results.Started(
            lab=self.lab.name,
            exercise=convert.assignment(env, exercise),
            backup=backup or None,
            cleared=name if cleared else None,
            skipped=skipped,
        )

    @operation
    def current(self, node: str | None = None) -> results.Assignment:
        """The active exercise. node: describe the access to this node instead of the main one."""
        return convert.assignment(environment_of(self.lab), self._active(), node)

    @operation
    def check(self, *, proofs: bool = True) -> results.Grade:
        """Wait until the lab is stable, grade the active exercise, and record the grade.

        proofs: also run the checks that disturb the lab, such as a reboot. Without them an exercise that has
        any is not `done`.
        """
        self.lab.require_running()
        return grading.check(self.lab, self._active(), proofs=proofs)

    @operation
    def preview(self) -> results.Grade:
        """Grade the lab as it is at this moment. Runs no proofs and records nothing."""
        self.lab.require_running()
        return grading.preview(self.lab, self._active())

    def marks(self) -> results.Marks:
        """The state of each task at this moment, as in preview()."""
        marks = self.preview().marks
        assert marks is not None  # noqa: S101 - only check_all() has none
        return marks

    def watch(self, interval: float = 1.0) -> Iterator[results.Grade]:
        """Yield preview() whenever it changes, until no check fails or the context is cancelled."""
        last = self.preview()
        yield last
        with self.context.active():
            exercise = self._active(last.exercise)
        while last.failed:
            with self.context.active():
                self.context.cancel.sleep(interval)
                grade = grading.preview(self.lab, exercise)
            if grade.checks != last.checks:
                yield grade
            last = grade

    @operation
    def check_all(self) -> results.Grade:
        """One check for each exercise of the course, from its last recorded grade."""
        record = self._record()
        course = selection.load_catalog(self.context, self.directories)
        checks = [
            gradebook.of_record(each.id, record.of(each.id), self.lab.name) for each in course.exercises
        ]
        return convert.grade(self.lab.name, None, checks)

    @operation
    def hint(self) -> results.Hints:
        """Reveal one more hint, and record that."""
        exercise, env = self._active(), environment_of(self.lab)
        total = len(exercise.hints)
        before = attempt.reveal_hint(self.lab.paths, exercise)
        return results.Hints(
            lab=self.lab.name,
            exercise=exercise.id,
            hints=[env.fill_text(hint.text) for hint in exercise.hints[: before + 1]],
            total=total,
            exhausted=before >= total,
        )

    @operation
    def solve(self, *, run: bool = True) -> results.Solution:
        """Run the reference solution, or with run=False only return it. Either is recorded as help.

        While it runs, the context receives a StepStarted and a StepFinished event for each step and node.
        """
        self.lab.require_running()
        exercise = self._active()
        attempt.record_solution_seen(self.lab.paths, exercise)
        with connected(self.lab) as env:
            steps = [convert.solution_step(env, exercise, step) for step in exercise.solution]
            if run:
                attempt.await_pcsd_everywhere(env)  # the learner may have just rebooted a node
            for index, step in enumerate(exercise.solution if run else ()):
                self.context.emit(results.StepStarted(step.why.text, steps[index]))
                outputs = [results.StepOutput(**vars(done)) for done in run_step(env, exercise, step)]
                for output in outputs:
                    self.context.emit(results.StepFinished(step.why.text, output))
                steps[index] = steps[index].model_copy(update={"outputs": outputs})
        return results.Solution(lab=self.lab.name, exercise=exercise.id, executed=run, steps=steps)

    @operation
    def debrief(self, name: str | None = None) -> results.Debrief:
        """Review a passed exercise, by default the active one. Raises UsageError (exercise.not_passed)."""
        record = self._record()
        exercise = selection.find_started(self.lab, self.directories, record, name)
        active = record.active == exercise.id
        if not record.of(exercise.id).passed:
            raise UsageError(
                Text("Exercise {id} has not been passed yet.", id=exercise.id),
                fix=f"labctl check{self.lab.flag}"
                if active
                else f"labctl exercise {exercise.id}{self.lab.flag}",
                code="exercise.not_passed",
            )
        with connected(self.lab) as env:
            history = shell_history.read(env, record.of(exercise.id).started) if active else {}
        return results.Debrief(
            lab=self.lab.name,
            exercise=exercise.id,
            title=exercise.title.text,
            history=history,
            solution=[convert.solution_step(env, exercise, step) for step in exercise.solution],
            lesson=convert.lesson(env, exercise),
        )

    @operation
    def next_steps(self, name: str | None = None) -> results.NextSteps:
        """Suggest what to do after an exercise, by default the active one."""
        record, description = self._record(), self.lab.description()
        course = selection.load_catalog(self.context, selection.directories_for(self.directories, record))
        exercise = course.find(name or selection.active_id(self.lab, record))
        choice = next_exercise.of_day(course.of_day(exercise.day), record, description)
        complete = choice.exercise is None
        options = self.lab.flag + "".join(f" --course {shlex.quote(folder)}" for folder in record.folders)
        return results.NextSteps(
            day=exercise.day,
            day_complete=complete,
            skipped=convert.unavailable(choice.skipped if complete else (), description, existing_labs()),
            suggestions=[
                results.Suggestion(target=target, command=f"labctl exercise {target}{options}")
                for target in next_exercise.following(course, record, description, exercise)
            ],
        )

    @operation
    def finish(self, *, lock_timeout: float = 0) -> results.Finished:
        """End the active exercise and discard its changes to the lab. Progress is kept."""
        exercise = self._active()
        with connected(self.lab, lock_timeout=lock_timeout) as env:
            attempt.finish(env, self.lab.paths, exercise)
        return results.Finished(lab=self.lab.name, exercise=exercise.id, next=self.next_steps(exercise.id))

    @operation
    def progress(self, student: str | None = None) -> results.Export:
        """The learner's record of every exercise. student: by default the user's or the host's name."""
        record = self._record()
        course = selection.load_catalog(self.context, self.directories)
        document = gradebook.export(course, record, student=student or default_student(self.context))
        return results.Export.model_validate(document)

    @operation
    def set_language(self, language: str) -> None:
        """Store the language, "en" or "ko", that the command line uses for this lab."""
        code = valid_language(language)
        if self._record().lang != code:
            progress.change(self.lab.paths, lambda now: now.model_copy(update={"lang": code}))

    def _record(self) -> CourseProgress:
        return selection.load_record(self.lab)

    def _active(self, name: str | None = None) -> Exercise:
        return selection.find_started(self.lab, self.directories, self._record(), name)
