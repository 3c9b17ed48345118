"""The course in one lab."""

from __future__ import annotations

import contextlib
import shlex
import socket
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from labctl.api.common.exam_rules import refuse_during_exam
from labctl.api.common.exercise_env import connected, environment_of, refresh_advice
from labctl.api.common.handle import LabHandle, operation
from labctl.api.course import convert, examples, grading, history, other_labs, results, selection, starting
from labctl.api.course.offline import valid_language
from labctl.api.course.visitors import is_visitor
from labctl.base.errors import ActionFailed, LabError, UsageError
from labctl.base.text import Text
from labctl.course import attempt, attempt_notes, hints, lesson_results, mirror, next_exercise, shell_history
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise
from labctl.course.records import gradebook, progress
from labctl.course.records.attempts import HelpUsed
from labctl.course.records.progress import CourseProgress
from labctl.course.records.standing import revision_of
from labctl.course.records.student import ROOT, named_student_name, path_of
from labctl.course.records.student import load as load_student
from labctl.course.slow_nodes import provide_pcs_timeouts
from labctl.course.steps import run_solution_step
from labctl.lab import lock


class Course:
    """Starts, grades and solves exercises in a lab. It keeps no state: progress is stored on the host.

    If the active exercise runs in a second lab (see offer()), the calls that concern it go there.
    directories: a teacher's exercises. The active exercise is found without naming them again.
    """

    def __init__(self, lab: LabHandle, directories: Iterable[Path | str] = ()) -> None:
        self.lab = lab
        self.context = lab.context
        self.directories = tuple(map(Path, directories))

    def with_context(self, **changes: Any) -> Course:
        """Return the same course with these fields of the context changed."""
        return Course(self.lab.with_context(**changes), self.directories)

    @operation
    def exercises(self) -> results.ExerciseList:
        """List all exercises with the student's progress. The lab need not exist."""
        from labctl.api.course.unfinished import saved_exercises  # slow to import

        course = selection.load_catalog(self.context, self.directories)
        record = selection.load_record(other_labs.working_lab(self.lab), selection.student_of(self.lab))
        description = self.lab.description() if self.lab.exists else None
        saved = saved_exercises(self.lab, course.exercises, description)
        return convert.exercise_list(self.lab.name, course, record, description, saved)

    @operation
    def active_lab(self) -> str:
        """Return the name of the lab that holds the active exercise, or this lab's if there is none."""
        return other_labs.working_lab(self.lab).name

    @operation
    def revision(self) -> str:
        """Return a value that changes with the active exercise or the student's record. It is cheap."""
        working = other_labs.working_lab(self.lab)  # a second lab if the active exercise runs there
        # The student who has started the exercise may differ from the one whose record the caller sees.
        started_by = progress.of_lab(working.paths).owner  # "" before the lab's first exercise
        caller = progress.student_of(progress.of_lab(self.lab.paths))
        record_files = [path_of(student) for student in (started_by, caller) if student]
        return revision_of(self.lab.paths.course, working.paths.course, *record_files)

    @operation
    def offer(
        self, name: str | None = None, *, reset: bool = False, other_lab: str | None = None
    ) -> results.LabOffer | None:
        """Return the second lab that start() would need for these arguments, if any. Changes nothing.

        Raises HostLacks (exercise.no_capacity) if its virtual machines would not fit on this host, even with
        the student's other labs powered off.
        """
        refuse_during_exam(self.lab)
        choice = starting.choose(self.lab, self.directories, name, reset=reset)
        return starting.offer(choice, reset=reset, other_lab=other_lab)

    @operation
    def saved_work(
        self, name: str | None = None, *, other_lab: str | None = None
    ) -> results.SavedWork | None:
        """Return the work from which start() would continue with `resume`, if any. Changes nothing."""
        refuse_during_exam(self.lab)
        return starting.saved_work(starting.choose(self.lab, self.directories, name, reset=False), other_lab)

    @operation
    def start(
        self,
        name: str | None = None,
        *,
        reset: bool = False,
        other_lab: str | None = None,
        power_off: bool = False,
        resume: bool = False,
        save: bool = True,
        lock_timeout: float = 0,
    ) -> results.Started:
        """Bring the lab to the start of an exercise, or resume it if it is active.

        name: an id, a name, "ID/CASE", or a day or "path" for its first unfinished exercise; by default the
        active exercise.
        reset: restart an active exercise; for a day, also clear the day's progress.
        other_lab: if this lab cannot run the exercise, create or reuse the lab of this name and start it
        there. A day moves there when this lab can run nothing more of it.
        power_off: if memory is too short for the exercise's lab, power off the student's other labs.
        resume: continue from saved_work() if there is any.
        save: False discards the unfinished work that this replaces. Otherwise it is saved, and a lack of
        space raises HostLacks (exercise.cannot_save).
        """
        if reset and resume:
            raise UsageError(
                Text("--reset and --continue cannot be used together."), code="exercise.invalid_option"
            )
        refuse_during_exam(self.lab)
        choice = starting.choose(self.lab, self.directories, name, reset=reset)
        options = starting.StartOptions(
            reset=reset,
            other_lab=other_lab,
            power_off=power_off,
            resume=resume,
            save=save,
            lock_timeout=lock_timeout,
        )
        return starting.start(choice, options)

    @operation
    def current(self, node: str | None = None) -> results.Assignment:
        """Describe the active exercise. node: show the access to this node instead of the main one."""
        lab, exercise = self._active()
        return convert.assignment(environment_of(lab), exercise, node)

    @operation
    def check(self, *, proofs: bool = True, patient: bool = False) -> results.Grade:
        """Wait until the lab is stable, grade the active exercise, and record the grade.

        proofs: also run the checks that disturb the lab, such as a reboot. Without them an exercise that has
        any is not `done`.
        patient: without proofs, too, wait while the cluster keeps trying to start a resource that fails.
        """
        return grading.check(*self._active(running=True), proofs=proofs, patient=patient)

    @operation
    def preview(self) -> results.Grade:
        """Grade the lab as it is at this moment. Runs no proofs, and records only which checks fail."""
        return grading.preview(*self._active(running=True))

    def marks(self) -> results.Marks:
        """Return the state of each task at this moment, as in preview().

        Raises ActionFailed if the nodes have lost the exercise's preparation, so that no task has a state.
        """
        grade = self.preview()
        if grade.marks is None and grade.not_judged:
            raise grade.not_judged.as_error()
        assert grade.marks is not None  # noqa: S101 - a grade without marks is not judged
        return grade.marks

    def watch(self, interval: float = 1.0) -> Iterator[results.Grade]:
        """Yield preview() whenever it changes, until no check fails or the context is cancelled."""
        last_grade = self.preview()
        yield last_grade
        with self.context.active():
            lab, exercise = self._active(last_grade.exercise)
        while last_grade.failed:
            with self.context.active():
                self.context.cancel.sleep(interval)
                try:
                    grade = grading.preview(lab, exercise)
                except ActionFailed:
                    # Another command, such as a restore, may be restarting the lab. Then try again later.
                    if lock.holder(lab.name):
                        continue
                    raise
            if grade.checks != last_grade.checks:
                yield grade
            last_grade = grade

    @operation
    def check_all(self) -> results.Grade:
        """Return each exercise's last recorded grade as one check. The lab need not exist."""
        record = selection.load_record(self.lab, selection.student_of(self.lab))
        course = selection.load_catalog(self.context, self.directories)
        checks = [
            gradebook.of_record(exercise.id, record.of(exercise.id), self.lab.name)
            for exercise in course.exercises
        ]
        return convert.grade(self.lab.name, None, checks)

    @operation
    def hint(self) -> results.Hints:
        """Reveal one more hint, for a check that fails now, and record that.

        Anybody but the student who has started the exercise gets all hints, and nothing is recorded.
        """
        lab, exercise = self._active()
        self._refuse_in_lesson(exercise)
        if is_visitor(lab):
            all_hints = convert.hints(environment_of(lab), exercise, range(len(exercise.hints)))
            notice = Text("Another student has started this exercise, so these hints count against nobody.")
            return all_hints.model_copy(update={"notice": notice})
        shown_before = hints.revealed(lab.paths, exercise)
        had_none_left = len(shown_before) == len(exercise.hints)
        if not had_none_left:
            hints.reveal(lab.paths, exercise, _open_points(lab, exercise))
        shown = hints.revealed(lab.paths, exercise)
        result = convert.hints(environment_of(lab), exercise, shown, exhausted=had_none_left)
        has_revealed_one = shown != shown_before
        if had_none_left or has_revealed_one:
            return result
        notice = Text(
            "None of the remaining hints is about what is open now. `{check}` says what that is.",
            check=f"labctl check{self.lab.flag}",
        )
        return result.model_copy(update={"notice": notice})

    @operation
    def hints(self) -> results.Hints:
        """Return the hints that were revealed in this attempt, without revealing another."""
        lab, exercise = self._active()
        return convert.hints(environment_of(lab), exercise, hints.revealed(lab.paths, exercise))

    @operation
    def predict(self, choice: int) -> results.ExperimentResult:
        """Answer the active lesson's question, run its experiment, and record the lesson as passed.

        choice: the number of the predicted outcome. Any prediction passes.
        The experiment runs only once; later calls return its stored result.
        """
        from labctl.api.course import experiment

        lab, exercise = self._active(running=True)
        if exercise.experiment is None:
            raise UsageError(
                Text("Exercise {id} is no lesson, so there is nothing to predict.", id=exercise.id),
                fix=f"labctl check{self.lab.flag}",
                code="lesson.none_active",
            )
        if not 1 <= choice <= (count := len(exercise.experiment.choices)):
            raise UsageError(
                Text("Choose a number from 1 to {count}.", count=count),
                fix=f"labctl exercise {exercise.id}{self.lab.flag}",
                code="lesson.invalid_choice",
            )
        with experiment.lesson_locked(lab):
            notes = attempt_notes.load(lab.paths)
            if notes.observation is None:
                if notes.prediction:  # a prediction without an observation: the experiment was interrupted
                    self.start(exercise.id, reset=True)
                experiment.run(lab, exercise, exercise.experiment, choice)
            lesson_results.keep(lab.paths, exercise.id)
            result = convert.experiment_result(environment_of(lab), exercise)
            grading.check(lab, exercise, proofs=False)  # this records the pass
        assert result is not None  # noqa: S101 - run() has stored it
        return result

    @operation
    def solve(self, *, run: bool = True) -> results.Solution:
        """Run the reference solution, or with run=False only return it. Either is recorded as help.

        If anybody but the student who has started the exercise only reads it, that is not recorded.
        While it runs, the context receives a StepStarted and a StepFinished event for each step and node.
        """
        lab, exercise = self._active(running=True)
        self._refuse_in_lesson(exercise)
        if run or not is_visitor(lab):
            attempt.record_help(lab.paths, HelpUsed(solutions=1))
        with connected(lab) as env:
            if run:
                attempt.await_pcsd_everywhere(env)  # the learner may have just rebooted a node
                provide_pcs_timeouts(env)
                steps = list(self._run_solution(env, exercise))
            else:
                steps = convert.printed_steps(exercise, exercise.solution, env.variables)
        return results.Solution(lab=lab.name, exercise=exercise.id, executed=run, steps=steps)

    @operation
    def seen_solution(self) -> results.Solution | None:
        """Return the reference solution if this attempt has used it already. Nothing is recorded."""
        lab, exercise = self._active()
        open_attempt = selection.load_record(lab).current
        if not (open_attempt and open_attempt.help.solutions):
            return None
        steps = convert.printed_steps(exercise, exercise.solution, environment_of(lab).variables)
        return results.Solution(lab=lab.name, exercise=exercise.id, executed=False, steps=steps)

    def _run_solution(self, env: ExerciseEnv, exercise: Exercise) -> Iterator[results.SolutionStep]:
        """Run the steps of the reference solution, and yield each with its output.

        A step that the printed solution omits is reported only afterwards, and only if it ran on some node.
        """
        for step in exercise.solution:
            shown = convert.solution_step(exercise, step, env.variables)
            if step.printed:
                self.context.emit(results.StepStarted(shown.why, shown))
            outputs = run_solution_step(env, exercise, step)
            if not step.printed:
                if all(output.skipped for output in outputs):
                    continue
                self.context.emit(results.StepStarted(shown.why, shown))
            for output in outputs:
                self.context.emit(results.StepFinished(shown.why, output))
            yield shown.model_copy(update={"outputs": outputs})

    @operation
    def example(self) -> results.Example | None:
        """Return the active exercise's worked example, if any. Reading it is not recorded as help."""
        lab, exercise = self._active()
        return examples.of_exercise(exercise, environment_of(lab).variables)

    @operation
    def debrief(self, name: str | None = None) -> results.Debrief:
        """Review a passed exercise, by default the active one.

        Raises UsageError (exercise.not_passed), also while it is being repeated: the review has the solution.
        """
        lab, exercise = self._active(name)
        record = selection.load_record(lab)
        is_active = record.active == exercise.id
        if not is_active:  # the active exercise may be another student's, so load the caller's own record
            record = selection.load_record(lab, selection.student_of(lab))
        if not record.of(exercise.id).passed or (is_active and record.is_unfinished):
            # The active exercise is checked in the lab that holds it. Any other is started from this lab.
            fix = f"labctl check{lab.flag}" if is_active else f"labctl exercise {exercise.id}{self.lab.flag}"
            raise UsageError(
                Text("This attempt at exercise {id} has not passed yet.", id=exercise.id)
                if is_active
                else Text("Exercise {id} has not been passed yet.", id=exercise.id),
                fix=fix,
                code="exercise.not_passed",
            )
        commands_by_node = {}
        if is_active:
            with connected(lab) as env:
                commands_by_node = shell_history.read(env, attempt_notes.preparation_time(lab.paths))
        env = environment_of(lab)
        return results.Debrief(
            lab=lab.name,
            exercise=exercise.id,
            title=exercise.title.text,
            history=commands_by_node,
            solution=convert.printed_steps(exercise, exercise.solution, env.variables),
            lesson=convert.lesson(exercise, env.fill_text),
            experiment=convert.past_experiment(env, exercise),
        )

    @operation
    def next_steps(self, name: str | None = None) -> results.NextSteps:
        """Suggest what to do after an exercise, by default the active one."""
        lab = other_labs.working_lab(self.lab)
        lab.require_exists()
        record = selection.load_record(lab)
        return self._next_steps(lab, record, name or selection.active_id(lab, record))

    def _next_steps(self, lab: LabHandle, record: CourseProgress, name: str) -> results.NextSteps:
        """Suggest what to do after the exercise `name`, which ran in `lab`.

        The suggestion is for the home lab, in which the student follows the course. `lab` is either that one,
        or a second lab that has taken over this exercise. If the home lab can run nothing more of that day,
        the result lists the day's remaining exercises, which need a second lab.
        """
        home = other_labs.home_of(lab, record)
        resolved_home = home.resolved()
        course = selection.load_catalog(self.context, selection.directories_for(self.directories, record))
        exercise = course.find(name)
        course = mirror.usable_part(course, home.paths)  # drops exercises whose package mirror is missing
        if home is not lab:  # the exercise is not active in the home lab
            record = record.model_copy(update={"active": ""})

        next_of_day = next_exercise.of_day(course.of_day(exercise.day), record, resolved_home.lab)
        is_day_complete = next_of_day.exercise is None
        needing_second_lab = next_of_day.skipped if is_day_complete else ()

        suggestions: list[results.Suggestion] = []
        if next_day_or_path := next_exercise.suggestion_after(course, record, resolved_home.lab, exercise):
            flags = home.flag + "".join(f" --course {shlex.quote(folder)}" for folder in record.folders)
            command = f"labctl exercise {next_day_or_path}{flags}"
            suggestions.append(results.Suggestion(target=next_day_or_path, command=command))

        existing_labs = other_labs.candidates(home, record.student)
        return results.NextSteps(
            day=exercise.day,
            day_complete=is_day_complete,
            skipped=convert.unavailable(needing_second_lab, resolved_home, existing_labs, course.exercises),
            suggestions=suggestions,
        )

    @operation
    def finish(self, *, save: bool = True, lock_timeout: float = 0) -> results.Finished:
        """End the active exercise and undo its changes to the lab. Progress is kept.

        save: as for start().
        """
        from labctl.api.course import saving  # slow to import

        working = other_labs.working_lab(self.lab)
        working.require_exists()
        with saving.locked(working, f"labctl finish{working.flag}", lock_timeout):
            lab, exercise = self._active()
            next_steps = self._next_steps(lab, selection.load_record(lab), exercise.id)
            # A Replacement saves the student's work while the lab is reset, and restores it on an error.
            replacement = saving.Replacement(lab, save)
            with replacement.running(), connected(lab) as env:
                has_work_to_save = replacement.label is not None  # the label describes that work
                # A cleanup would alter the work before it is saved.
                attempt.finish(env, lab.paths, exercise, clean_up=not has_work_to_save)
        return results.Finished(lab=lab.name, exercise=exercise.id, next=next_steps, saved=replacement.saved)

    @operation
    def progress(self, student: str | None = None) -> results.Export:
        """Return the student's record of every exercise. The lab need not exist.

        student: the name to put into the export. By default it is the student's, or the host name for root.
        """
        record = selection.load_record(self.lab, selection.student_of(self.lab))
        course = selection.load_catalog(self.context, self.directories)
        is_named = bool(named_student_name()) or (record.assigned and record.belongs_to(record.student))
        default_name = socket.gethostname() if record.student == ROOT else record.student
        export = gradebook.export(
            course.ids,
            record.attempts,
            load_student(record.student).exams,
            student=student or default_name,
            named=bool(student) or (is_named and record.student != ROOT),
            lab=record.lab,
        )
        return results.Export.model_validate(export)

    @operation
    def attempts(self, name: str | None = None) -> results.AttemptList:
        """Return the student's attempts at the exercise with this id, or at all. The lab need not exist."""
        record = selection.load_record(other_labs.working_lab(self.lab), selection.student_of(self.lab))
        chosen = [entry for entry in record.attempts if name in (None, entry.exercise)]
        return results.AttemptList(
            student=record.student, attempts=history.listed(gradebook.up_to_now(chosen))
        )

    @operation
    def set_language(self, language: str) -> None:
        """Store the language, "en" or "ko", that the command line uses for this lab."""
        code = valid_language(language)
        if progress.of_lab(self.lab.require_exists()).lang == code:
            return
        progress.update(self.lab.paths, lang=code)
        lab = other_labs.working_lab(self.lab).with_context(language=code)
        if lab.running:  # the advice that the nodes show must change its language, too
            with contextlib.suppress(LabError), lab.context.active(), connected(lab) as env:
                refresh_advice(env)

    def _refuse_in_lesson(self, exercise: Exercise) -> None:
        if exercise.experiment:
            raise UsageError(
                Text("A lesson has no hints and no solution. Any prediction passes it."),
                fix=f"labctl exercise predict{self.lab.flag}",
                code="lesson.no_solution",
            )

    def _active(self, name: str | None = None, *, running: bool = False) -> tuple[LabHandle, Exercise]:
        """Return the lab that holds the active exercise, and that exercise or the named one.

        running: raise an error if that lab is powered off.
        """
        refuse_during_exam(self.lab)
        lab = other_labs.working_lab(self.lab)
        lab.require_exists()
        if running:
            lab.require_running()
        return lab, selection.find_started(lab, self.directories, selection.load_record(lab), name)


def _open_points(lab: LabHandle, exercise: Exercise) -> list[hints.OpenPoint]:
    """Return the points that a hint should help with. A point is a check, or a task that has no check."""
    current_grade = None
    has_targeted_hints = any(hint.tasks or hint.checks for hint in exercise.hints)
    if lab.running and has_targeted_hints:
        with contextlib.suppress(ActionFailed):  # a broken lab is no reason to withhold a hint
            current_grade = grading.preview(lab, exercise).marks
    open_attempt = progress.load(lab.paths).current
    failed_last_time = open_attempt.failing if open_attempt else {}
    if current_grade is None:  # any point may be open, so begin with those that failed last time
        return sorted(hints.points_of(exercise), key=lambda point: point.check not in failed_last_time)
    problems = [
        *current_grade.problems,
        *(problem for task in current_grade.tasks for problem in task.problems),
    ]
    wrong = {problem.id for problem in problems}
    failed = {point.id for point in current_grade.points if point.status == "failed"}
    return hints.open_points(exercise, wrong=wrong, waiting=failed - wrong, failed_before=failed_last_time)
