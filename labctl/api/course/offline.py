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
    from labctl.course.records.progress import CourseProgress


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
    from labctl.course.records.gradebook import state_of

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
    for name, hosts in merged.mixed.items():
        context.warn(
            Text(
                "{student} has exports from several hosts ({hosts}). If these are different people, they"
                " should export with --student.",
                student=name,
                hosts=", ".join(hosts),
            )
        )
    records = dict(merged.records())
    # The report covers the course, and any other exercise that a student has started, such as a teacher's.
    started = [
        name
        for record in records.values()
        for name, entry in record.exercises.items()
        if state_of(entry) != "todo"
    ]
    exercises = list(dict.fromkeys([*(exercise.id for exercise in course.exercises), *started]))
    return results.ClassReport(
        students=[results.Export.model_validate(export) for export in merged.exports.values()],
        damaged=list(merged.damaged),
        mixed=merged.mixed,
        summaries=[_summary(name, record, exercises) for name, record in records.items()],
    )


def _summary(student: str, record: CourseProgress, exercises: Sequence[str]) -> results.StudentSummary:
    """Summarize one student's progress for the class report. exercises: the ids of all that count."""
    from labctl.course.catalog import LESSONS

    def score(names: Sequence[str]) -> results.Score:
        return results.Score(done=sum(bool(record.of(name).passed) for name in names), total=len(names))

    exercises_by_day: dict[str, list[str]] = {}
    for name in exercises:
        day = name.partition("/")[0]  # an id is DAY/NAME
        exercises_by_day.setdefault(day, []).append(name)
    # The lessons count in the overall score, but get no column: it would not fit a terminal.
    exercises_by_day.pop(LESSONS, None)
    unpassed_start_times = {
        name: entry.started for name, entry in record.exercises.items() if entry.started and not entry.passed
    }
    current_exercise = max(unpassed_start_times, key=lambda name: unpassed_start_times[name], default=None)
    failing = record.of(current_exercise).failing if current_exercise else {}
    return results.StudentSummary(
        student=student,
        overall=score(exercises),
        days={day: score(names) for day, names in exercises_by_day.items()},
        hints=sum(entry.hints for entry in record.exercises.values()),
        current=current_exercise,
        # The reference solution was used in any attempt (`solves`), in the one that counts (`solved`), or in
        # the current one (`helped`).
        solved=[
            name for name, entry in record.exercises.items() if entry.solves or entry.solved or entry.helped
        ],
        failing=dict(failing),
    )
