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
        found = check([*map(Path, paths)] or [catalog.OWN], variables=variable_names())
    return results.LintReport(
        exercises=[exercise.id for exercise in found.exercises],
        mistakes=_findings(found.mistakes),
        warnings=_findings(found.warnings),
        shellcheck=found.shellcheck,
        titles={exercise.id: exercise.title.text for exercise in found.exercises},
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
    """Merge the exports in a directory and its subdirectories. Raises UsageError.

    directory: by default, report on the students' records on this host, which requires root.
    student: report only this one.  courses: directories with additional exercises.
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
    # Exercises from a directory that was not given count as soon as one student has started them.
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

    days: dict[str, list[str]] = {}
    for name in exercises:
        days.setdefault(name.partition("/")[0], []).append(name)
    days.pop(LESSONS, None)  # they count in the total; another column would not fit a terminal
    unfinished = {
        name: entry.started for name, entry in record.exercises.items() if entry.started and not entry.passed
    }
    latest = max(unfinished, key=unfinished.__getitem__, default=None)
    failing = record.of(latest).failing if latest else {}
    return results.StudentSummary(
        student=student,
        overall=score(exercises),
        days={day: score(names) for day, names in days.items()},
        hints=sum(entry.hints for entry in record.exercises.values()),
        current=latest,
        solved=[
            name for name, entry in record.exercises.items() if entry.solves or entry.solved or entry.helped
        ],
        failing=dict(failing),
    )
