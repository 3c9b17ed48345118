"""labctl class timetable and labctl class handout, which need neither a lab nor root."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from labctl.base import output_file
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.course_options import CourseOption, LangOption
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import JsonOption, cli_context


def register(group: typer.Typer) -> None:
    add(group, "timetable", timetable, result="labctl.api.course.teaching:Timetable")
    examples = ["labctl class handout day1 --family debian --lang ko --output day1.html"]
    add(group, "handout", handout, result="labctl.api.course.teaching:Handout", examples=examples)


def timetable(
    as_json: JsonOption = False,
    lang: LangOption = None,  # noqa: ARG001 - add() reads it
    course: CourseOption = None,
) -> None:
    """Show the core and optional exercises of each of the four days."""
    from labctl.api.course.teaching import course_timetable

    result = course_timetable(courses=course or (), context=cli_context())
    if as_json:
        console.document(result.document())
        return
    for day in result.days:
        rows = [
            [
                entry.id,
                entry.title,
                str(entry.minutes or ""),
                kind,
                "" if entry.lab == "default" else entry.lab,
            ]
            for kind, entries in ((Text("core"), day.core), (Text("optional"), day.optional))
            for entry in entries
        ]
        title = Text(
            "{day}: {title} ({minutes} min of core)", day=day.id, title=day.title, minutes=day.minutes
        )
        headings = [Text("exercise"), Text("title"), Text("minutes"), Text("kind"), Text("second lab")]
        console.table(headings, rows, title=title)


def handout(
    family: Annotated[
        str, typer.Option(metavar="NAME", help="The labs' Linux distribution, as `labctl ls` shows it.")
    ],
    names: Annotated[
        list[str] | None,
        typer.Argument(metavar="[NAME]…", help="Exercises, days of the timetable, or `path`. Default: all."),
    ] = None,
    answers: Annotated[
        bool, typer.Option("--answers", help="Add the hints and reference solutions.")
    ] = False,
    output: Annotated[
        Path | None, typer.Option("--output", "-o", metavar="FILE", help="Write the HTML to this file.")
    ] = None,
    as_json: JsonOption = False,
    lang: LangOption = None,  # noqa: ARG001 - add() reads it
    course: CourseOption = None,
) -> None:
    """Write the tasks, and optionally the answers, as an HTML page to print."""
    from labctl.api.course import teaching
    from labctl.classroom.handout import render

    context = cli_context()
    result = teaching.handout(
        names or (), family=family, answers=answers, courses=course or (), context=context
    )
    if output:
        output_file.require_paths(output, inputs=[*(names or ()), *(course or ())])
        output_file.write(output, render(result, context))
    if as_json:
        console.document(result.document(context.language))
    else:
        console.line(str(output) if output else render(result, context))
