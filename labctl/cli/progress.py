"""labctl progress show, export and report."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console
from labctl.cli.course_options import CourseOption, DefaultingGroup, LangOption, open_course
from labctl.cli.course_output import RESULTS
from labctl.cli.help import add
from labctl.cli.options import JsonOption, LabOption, cli_context
from labctl.errors import OK
from labctl.paths import DEFAULT_LAB
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.api.course.results import Export, StudentSummary

STATES = {"done": Text("done"), "open": Text("open"), "todo": Text("to do")}
StudentOption = Annotated[
    str | None,
    typer.Option("--student", metavar="NAME", help="Student's name in the export (default: the user name)."),
]


class ProgressGroup(DefaultingGroup):
    def route(self, words: list[str], flags: set[str]) -> list[str]:  # noqa: ARG002
        return words or ["show"]


def register(app: typer.Typer) -> None:
    group = typer.Typer(cls=ProgressGroup, callback=_group)
    add(group, "show", show, result=f"{RESULTS}:Export")
    examples = ["labctl progress export kim.json --student kim"]
    add(group, "export", export, result=f"{RESULTS}:Export", examples=examples)
    add(
        group, "report", report, result=f"{RESULTS}:ClassReport", examples=["labctl progress report results/"]
    )
    app.add_typer(group, name="progress")


def _group(
    lab: LabOption = DEFAULT_LAB,
    student: StudentOption = None,
    as_json: JsonOption = False,
    lang: LangOption = None,
    course: CourseOption = None,
) -> None:
    """Show or export your progress in the course, or report on a class.

    `labctl progress` alone is short for `labctl progress show`.
    """
    del lab, student, as_json, lang, course  # the subcommands get them


def show(
    lab: LabOption = DEFAULT_LAB,
    student: StudentOption = None,
    as_json: JsonOption = False,
    lang: LangOption = None,
    course: CourseOption = None,
) -> int:
    """Show your progress in every exercise."""
    result = open_course(lab, course, lang).progress(student)
    if as_json:
        console.document(result.document())
    else:
        _print_exercises(result)
    return OK


def export(
    file: Annotated[
        Path | None, typer.Argument(metavar="[FILE]", help="Output file (default: standard output).")
    ] = None,
    lab: LabOption = DEFAULT_LAB,
    student: StudentOption = None,
    as_json: JsonOption = False,
    lang: LangOption = None,
    course: CourseOption = None,
) -> int:
    """Export your progress as JSON, to hand in to a teacher."""
    result = open_course(lab, course, lang).progress(student)
    if file is not None:
        result.write(file)
    if file is None or as_json:
        console.document(result.document())
    else:
        console.line(str(file))
    return OK


def report(
    directory: Annotated[Path, typer.Argument(metavar="DIR", help="Directory with the students' exports.")],
    student: Annotated[
        str | None, typer.Option("--student", metavar="NAME", help="Show every exercise of this student.")
    ] = None,
    as_json: JsonOption = False,
    lang: LangOption = None,  # noqa: ARG001 - add() reads it
    course: CourseOption = None,
) -> int:
    """Summarize the exports of a class in one table."""
    from labctl.api.course import offline

    result = offline.class_report(directory, student=student, courses=course or (), context=cli_context())
    if as_json:
        console.document(result.document())
    elif student is not None:
        console.heading(result.students[0].student)
        _print_exercises(result.students[0])
    elif result.summaries:
        _print_class(result.summaries)
    else:
        console.line(Text("No exports found in {path}.", path=directory))
    return OK


def _print_exercises(result: Export) -> None:
    rows = [
        [
            name,
            STATES[record.state],
            f"{record.right}/{record.right + record.wrong}" if record.checks else "",
            str(record.hints or ""),
            Text("used") if record.solved else "",
        ]
        for name, record in result.exercises.items()
    ]
    console.table([Text("exercise"), Text("state"), Text("checks"), Text("hints"), Text("solution")], rows)


def _print_class(summaries: list[StudentSummary]) -> None:
    rows = [
        [
            each.student,
            *(f"{score.done}/{score.total}" for score in (each.overall, *each.days.values())),
            str(each.hints or ""),
            each.current or "",
        ]
        for each in summaries
    ]
    console.table(
        [Text("student"), Text("done"), *summaries[0].days, Text("hints"), Text("working on")], rows
    )
