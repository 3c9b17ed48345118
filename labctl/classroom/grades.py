"""What the teacher sees: who is working on what, and everyone's grades. Neither needs the labs to run."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence

from labctl.api.common.handle import operation
from labctl.api.course import students as progress
from labctl.api.course.results import Activity, Export, Record
from labctl.api.course.teaching import ExerciseOutline, course_timetable
from labctl.api.exam.results import Sitting, for_teacher
from labctl.base.context import Context
from labctl.base.errors import ActionFailed, HostLacks
from labctl.base.paths import class_flag
from labctl.base.revision import version_line
from labctl.base.text import Text
from labctl.base.times import epoch
from labctl.classroom import exercises, process
from labctl.classroom.labs import backend_of
from labctl.classroom.place import ClassBackend, PlacedLab
from labctl.classroom.record import ClassRecord, Store, Student
from labctl.classroom.results import ClassGrades, ClassStatus, FailingCheck, Grades, Progress, StudentStatus
from labctl.classroom.spreadsheet import to_csv
from labctl.web.protocol import ErrorMessage

Survey = tuple[Mapping[str, PlacedLab], ErrorMessage | None]


@operation
def survey(_context: Context, store: Store, place: ClassBackend) -> Survey:
    """Return the state of each student's lab, or else the error that keeps the states from being known."""
    try:
        return place.observe(store.load()), None
    except (HostLacks, ActionFailed) as error:
        return {}, ErrorMessage.of(error)


@operation
def status(context: Context, name: str, labs: Survey | None = None) -> ClassStatus:
    """Return the teacher's table of the class. This reads one small file per student.

    labs: a recent result of survey(); by default, the labs are surveyed now.
    """
    store = Store(name)
    record = store.load()
    gateway = process.find(store)
    if gateway and gateway.version != version_line():
        advice = Text("The gateway runs another version of labctl. To restart it: {command}")
        context.warn(advice.with_values(command=f"labctl class up{class_flag(name)}"))
    backend = backend_of(store, record)
    labs_by_student, problem = labs or survey(context, store, backend)
    return ClassStatus(
        name=name,
        time=time.time(),
        gateway=gateway.settings.url if gateway else None,
        students=[
            _student_status(
                store, record, student, labs_by_student.get(student.id, PlacedLab("unknown")), context
            )
            for student in record.enrolled
        ],
        problem=problem,
        free=backend.free_resources(),
    )


def _student_status(
    store: Store, class_record: ClassRecord, student: Student, observed: PlacedLab, context: Context
) -> StudentStatus:
    """Return one student's row of the teacher's table."""
    lab = class_record.lab_of(student)
    export = progress.record(context, lab)  # the student's results in all exercises and exams
    exercise, exam = _latest_work(export)
    # Without an exercise, `attempt` and `activity` are None.
    attempt = export.exercises.get(exercise)
    activity = export.activity.get(exercise)
    stage = _progress(attempt, activity) if attempt else None
    outline = exercises.outline(class_record, exercise) if attempt else None
    failing = _failing_checks(activity, outline) if activity and stage == "failing" else []
    return StudentStatus(
        **student.model_dump(include={"id", "name", "number"}),
        lab=lab,
        **vars(observed),
        exercise=exercise if attempt else None,
        title=outline.title if outline else None,
        opened=store.opened(student),
        started=epoch(attempt.started) if attempt else None,
        passed=bool(exam.passed) if exam else stage == "passed",
        progress=stage,
        failing=failing,
        # `shown` counts the current attempt's hints, and `helped` says whether it has used the solution.
        hints=attempt.shown if attempt else 0,
        solved=bool(attempt and attempt.helped),
        all_hints=progress.hints_used(export, exercise) if attempt else 0,
        ever_solved=bool(attempt) and progress.has_used_solution(export, exercise),
        done=_count_passed(export),
        exam=exam,
    )


def _latest_work(export: Export) -> tuple[str, Sitting | None]:
    """Return the student's current exercise or their exam, whichever was started later.

    The result is (exercise id, None) or ("", exam), and ("", None) if the student has neither.
    """
    exercise = progress.current_exercise(export) or ""
    exam = for_teacher(export.exams)
    if exam is None:
        return exercise, None
    if exercise and epoch(export.exercises[exercise].started) > epoch(exam.started):
        return exercise, None
    return "", exam


def _failing_checks(activity: Activity, outline: ExerciseOutline | None) -> list[FailingCheck]:
    """Return the checks that failed in the last grading, ordered by task. Those without a task come last.

    outline: says what each check expects; None if the exercise cannot be read.
    """
    expected_by_id = outline.points if outline else {}  # a point is a check, described by what it expects
    checks = [
        FailingCheck(
            id=check_id, task=failure.task, expected=expected_by_id.get(check_id), since=epoch(failure.since)
        )
        for check_id, failure in activity.failing.items()
    ]
    return sorted(checks, key=lambda check: (check.task is None, check.task or 0))


def _progress(attempt: Record, activity: Activity | None) -> Progress:
    """Return how far a student is in an exercise.

    "unopened" means that it was never graded, as the student's page does while it is open. "ready" means that
    the quick checks pass, but the student has not run `labctl check` yet.
    attempt: the exercise's history, which covers all of the student's attempts at it.
    activity: its last grading, if there was one.
    """
    if not attempt.is_unfinished:
        return "passed"
    if activity is None:
        return "unopened"
    if activity.failing:
        return "failing"
    # `attempt.passed` is the time of the first pass, so it may be from an earlier attempt. A repeated attempt
    # counts as passed if it has had activity since its start, and no check fails.
    if attempt.passed and activity.updated > attempt.started:
        return "passed"
    return "ready" if activity.ready else "unopened"


@operation
def report(context: Context, name: str) -> ClassGrades:
    """Return the grades of all students, including those whose labs were removed."""
    record = Store(name).load()
    students = [
        _student_grades(student, progress.record(context, record.lab_of(student)))
        for student in record.students
    ]
    started = {exercise for student in students for exercise in student.exercises}
    days = course_timetable(context=context).days
    in_course_order = [
        entry.id for day in days for entry in (*day.core, *day.optional) if entry.id in started
    ]
    return ClassGrades(
        name=name,
        exercises=[*in_course_order, *sorted(started.difference(in_course_order))],
        students=students,
    )


def _student_grades(student: Student, export: Export) -> Grades:
    return Grades(
        **student.model_dump(include={"id", "name", "number"}),
        done=_count_passed(export),
        hints=sum(progress.hints_used(export, name) for name in export.exercises),
        solved=[name for name in export.exercises if progress.has_used_solution(export, name)],
        exercises=export.exercises,
        exam=for_teacher(export.exams),
    )


def as_csv(grades: ClassGrades, context: Context) -> bytes:
    """Return the grades as CSV in the context's language: a row per student, a column per exercise."""

    def cell(record: Record | None) -> str:
        """Describe a student's result in one exercise. record: None if they have not started it."""
        if record is None:
            return ""
        if not record.passed:
            return context.translate(Text("started"))
        return context.translate(Text("passed with the solution") if record.solved else Text("passed"))

    headings = (
        Text("id"),
        Text("name"),
        Text("number"),
        Text("passed"),
        Text("hints"),
        Text("solutions used"),
    )
    rows: list[list[str | int]] = [[*map(context.translate, headings), *grades.exercises]]
    for student in grades.students:
        totals = [student.done, student.hints, len(student.solved)]
        cells = [cell(student.exercises.get(name)) for name in grades.exercises]
        rows.append([student.id, student.name, student.number, *totals, *cells])
    exam_rows = _exam_columns([student.exam for student in grades.students], context)
    return to_csv([[*row, *exam_row] for row, exam_row in zip(rows, exam_rows, strict=True)])


def _exam_columns(exams: Sequence[Sitting | None], context: Context) -> list[list[str | int]]:
    """Return the CSV cells for the exam: a row of headings, and then a row for each student.

    exams: each student's exam, or None if they have taken none. If all are None, all rows are empty.
    """
    objectives = list(dict.fromkeys(name for exam in exams if exam for name in exam.objectives))
    titles = (Text("exam"), Text("seed"), Text("result"), Text("points"), Text("total"), Text("minutes late"))
    headings: list[str | int] = [*map(context.translate, titles), *objectives] if any(exams) else []

    def row(exam: Sitting | None) -> list[str | int]:
        cells: list[str | int] = []
        if exam and exam.points is None:
            cells = [exam.exam, exam.seed, context.translate(Text("not submitted"))]
        elif exam:
            verdict = context.translate(Text("pass") if exam.passed else Text("fail"))
            cells = [exam.exam, exam.seed, verdict, exam.points or 0, exam.total, exam.late_minutes]
            cells += [exam.objectives[name].points if name in exam.objectives else "" for name in objectives]
        return cells + [""] * (len(headings) - len(cells))

    return [headings, *map(row, exams)]


def _count_passed(export: Export) -> int:
    return sum(bool(entry.passed) for entry in export.exercises.values())
