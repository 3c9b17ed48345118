"""labctl exercise predict."""

from __future__ import annotations

from typing import Annotated

import typer

from labctl.base.paths import DEFAULT_LAB
from labctl.base.text import Joined, Text
from labctl.cli.output import console, course_output
from labctl.cli.parsing.course_options import CourseOption, LangOption, open_course
from labctl.cli.parsing.options import JsonOption, LabOption, showing_progress


def predict(
    choice: Annotated[
        int | None,
        typer.Argument(metavar="[NUMBER]", help="The outcome that you expect. Default: show the question."),
    ] = None,
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
    lang: LangOption = None,
    course: CourseOption = None,
) -> None:
    """Answer the question of the active lesson, inject its fault, and explain what was measured.

    A wrong prediction passes the lesson, too.
    """
    session = open_course(lab, course, lang)
    lesson = session.current()
    if choice is None and lesson.experiment and not as_json:
        course_output.assignment(lesson)
        return
    with showing_progress("labctl exercise predict", quiet=as_json) as context:
        result = session.with_context(on_event=context.on_event).predict(choice or 0)
    if as_json or not lesson.experiment:
        course_output.document(result)
        return
    console.line("")
    is_right = result.prediction == result.answer
    console.heading(Text("Your prediction was right.") if is_right else Text("It turned out differently."))
    console.prose(lesson.experiment.choices[result.answer - 1])
    console.line("")
    console.heading(Text("What happened"))
    for event in result.events:
        console.labelled(Joined("", [Text("{seconds:6.1f} s", seconds=event.seconds), "  "]), event.message)
    for paragraph in result.explanation:
        console.line("")
        console.prose(paragraph)
    console.line("")
    course_output.success(session.debrief(), session.next_steps(), lab)
