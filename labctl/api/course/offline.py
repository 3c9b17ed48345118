"""The parts of the course that need no lab: the guide, lint, and the class report."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from labctl.api.common.handle import require_root
from labctl.api.course import results
from labctl.base.context import Context, current
from labctl.base.errors import UsageError
from labctl.base.language import Code, known
from labctl.base.text import Text

if TYPE_CHECKING:
    from labctl.base.yamlfile.mistake import Mistake


def valid_language(name: str) -> Code:
    """Return the code of a language. Raises UsageError for anything but "en" and "ko"."""
    if (code := known(name)) is None:
        raise UsageError(
            Text("Unknown language {lang!r}.", lang=name),
            fix=Text("Use --lang en or --lang ko."),
            code="language.unknown",
        )
    return code


def guide(page: str = "day1", language: str = "en") -> results.GuidePage:
    """Return the background of a day, or the page "errata", as Markdown. Raises UsageError."""
    from labctl.course import guide as pages

    code = valid_language(language)
    markdown = pages.page(page, code)
    return results.GuidePage(
        page=page, language=code, markdown=markdown, diagrams=pages.diagrams(markdown, code)
    )


def lint(paths: Iterable[Path | str] = (), *, context: Context | None = None) -> results.LintReport:
    """Check exercise files and directories, by default the built-in course.

    Errors in the files are part of the result. Raises UsageError if a path does not exist.
    """
    from labctl.api.common.exercise_env import variable_names
    from labctl.course import catalog
    from labctl.course.lint import lint as check

    with (context or current()).active():
        targets = [*map(Path, paths)] or [catalog.BUILT_IN_DIRECTORY]
        report = check(targets, variables=variable_names())
    return results.LintReport(
        exercises=[exercise.id for exercise in report.exercises],
        mistakes=_findings(report.mistakes),
        warnings=_findings(report.warnings),
        shellcheck=report.shellcheck,
        titles={exercise.id: exercise.title.text for exercise in report.exercises},
    )


def _findings(mistakes: Iterable[Mistake]) -> list[results.Finding]:
    """Convert the linter's mistakes, without repetitions, in the order of their files and lines."""
    return [
        results.Finding(
            file=mistake.where.file,
            line=mistake.where.line,
            key=".".join(map(str, mistake.path)),
            code=mistake.code,
            text=mistake.text,
            message=mistake.message,
        )
        for mistake in sorted(
            dict.fromkeys(mistakes), key=lambda problem: (problem.where.file, problem.where.line)
        )
    ]


def class_report(
    directory: Path | str | None = None,
    *,
    student: str | None = None,
    courses: Iterable[Path | str] = (),
    context: Context | None = None,
) -> results.ClassReport:
    """Merge the students' exported progress into one report. Raises UsageError.

    directory: holds the exports, also in subdirectories. By default, the students' records on this host are
    used instead, which requires root.
    student: report only on this student.
    courses: directories with additional exercises.
    """
    from labctl.api.course.selection import load_catalog
    from labctl.course import class_report as exports

    context = context or current()
    course = load_catalog(context, [*map(Path, courses)])
    if directory is None:
        require_root()
        with context.active():
            merged = exports.on_this_host(course)
    else:
        merged = exports.merge(Path(directory))
    for problem in merged.damaged:
        context.warn(problem)
    if student is not None:
        merged = merged.only(student)
    for name, people in merged.namesakes.items():
        context.warn(
            Text(
                "The exports of {student} may be of different people, so they are listed separately:"
                " {people}. One person joins theirs by exporting each with `--student NAME`.",
                student=name,
                people=", ".join(people),
            )
        )
    students = [results.Export.model_validate(export) for export in merged.exports.values()]
    # The report covers the course, and any other exercise that a student has started, such as a teacher's.
    started = [
        name for export in students for name, entry in export.exercises.items() if entry.state != "todo"
    ]
    exercises = list(dict.fromkeys([*(exercise.id for exercise in course.exercises), *started]))
    return results.ClassReport(
        students=students,
        damaged=list(merged.damaged),
        mixed=merged.mixed,
        summaries=[
            _summary(export, exercises) for export in sorted(students, key=lambda export: export.student)
        ],
    )


def _summary(export: results.Export, exercises: Sequence[str]) -> results.StudentSummary:
    """Summarize one student's progress for the class report. exercises: the ids of all that count."""
    from labctl.course.catalog import LESSONS
    from labctl.course.records.record import summaries

    records = summaries(export.attempts)

    def score(names: Sequence[str]) -> results.Score:
        done = sum(name in records and bool(records[name].passed) for name in names)
        return results.Score(done=done, total=len(names))

    exercises_by_day: dict[str, list[str]] = {}
    for name in exercises:
        day = name.partition("/")[0]  # an id is DAY/NAME
        exercises_by_day.setdefault(day, []).append(name)
    # The lessons count in the overall score, but get no column: it would not fit a terminal.
    exercises_by_day.pop(LESSONS, None)
    # An exercise is left to do if it has no pass, or if the student is repeating it.
    left_to_do = [
        attempt.exercise
        for attempt in export.attempts
        if attempt.started and (not records[attempt.exercise].passed or attempt.result == "open")
    ]
    current_exercise = left_to_do[-1] if left_to_do else None
    return results.StudentSummary(
        student=export.student,
        overall=score(exercises),
        days={day: score(names) for day, names in exercises_by_day.items()},
        hints=sum(record.hints for record in records.values()),
        current=current_exercise,
        solved=[name for name in export.exercises if name in records and records[name].solves],
        failing=dict(records[current_exercise].failing) if current_exercise else {},
    )
