"""Students' records for tests that do not go through the exercises."""

from labctl.course.records import progress, student
from labctl.course.records.attempts import ExerciseAttempt, HelpUsed, RecordedPass
from labctl.course.records.lab_clock import now


def passed_attempt(exercise, time="2026-01-01T00:00:00+00:00"):
    return ExerciseAttempt(exercise=exercise, started=time, ended=time, passed=RecordedPass(time=time))


def with_passes(known, *exercises, time="2026-01-01T00:00:00+00:00"):
    """A CourseProgress or StudentRecord with one more passed attempt at each exercise."""
    passes = [passed_attempt(exercise, time) for exercise in exercises]
    return known.model_copy(update={"attempts": (*known.attempts, *passes)})


def store(name, *attempts):
    """Replace a student's attempts."""
    student.change(name, lambda record: record.model_copy(update={"attempts": attempts}))


def begin(paths, exercise):
    """What the start of an exercise records."""
    fields = {"assigned": bool(student.named_student_name())}
    name = progress.student_of(progress.of_lab(paths))
    progress.change(paths, lambda known: known.with_new_attempt(exercise).model_copy(update=fields), name)


def change_attempt(paths, how):
    progress.change(paths, lambda known: known.with_current(how))


def record_help(paths, **used):
    change_attempt(paths, lambda attempt: attempt.with_help(HelpUsed(**used)))


def record_pass(paths, exercise):
    """Pass the open attempt if it is at this exercise, or else add one that passes now."""
    if progress.of_lab(paths).active == exercise:
        change_attempt(paths, lambda attempt: attempt.graded(right=1, wrong=0, done=True))
    else:
        earlier = [passed_attempt(exercise, now())]
        progress.change(
            paths, lambda known: known.model_copy(update={"attempts": (*earlier, *known.attempts)})
        )
