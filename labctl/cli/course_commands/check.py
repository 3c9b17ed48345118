"""labctl check."""

from __future__ import annotations

import shlex
import time
from typing import TYPE_CHECKING, Annotated

import typer

from labctl.base import output_file
from labctl.base.errors import FAILED, OK, UsageError
from labctl.base.paths import DEFAULT_LAB, lab_flag
from labctl.base.text import Text
from labctl.cli.output import console, course_output
from labctl.cli.output.course_output import RESULTS
from labctl.cli.parsing.course_options import (
    CourseOption,
    LangOption,
    mention_other_lab,
    open_course,
    refuse_with,
)
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import JsonOption, JunitOption, LabOption, showing_progress

if TYPE_CHECKING:
    from labctl.api.course.session import Course


def register(app: typer.Typer) -> None:
    examples = ["labctl check", "labctl check --watch", "labctl check --all --junit grades.xml"]
    add(app, "check", check, result=f"{RESULTS}:Grade", examples=examples)


def check(
    lab: LabOption = DEFAULT_LAB,
    watch: Annotated[
        bool, typer.Option("--watch", "-w", help="Grade repeatedly until no check fails.")
    ] = False,
    every: Annotated[
        bool, typer.Option("--all", help="Show the last recorded result of every exercise instead.")
    ] = False,
    quick: Annotated[
        bool, typer.Option("--quick", help="Skip the checks that disturb the lab, such as a reboot.")
    ] = False,
    as_json: JsonOption = False,
    junit: JunitOption = None,
    lang: LangOption = None,
    course: CourseOption = None,
) -> int:
    """Grade the active exercise and record the result. Exits with 1 if a check fails."""
    if watch and (option := "--json" if as_json else "--junit" if junit else "--all" if every else ""):
        words = [option, str(junit)] if option == "--junit" else [option]
        raise UsageError(
            Text("--watch cannot be combined with {option}.", option=option),
            fix=f"labctl check {shlex.join(words)}{lab_flag(lab)}",
            code="check.conflicting_options",
        )
    if every:
        refuse_with("--all", {"--quick": quick})
    output_file.require_paths(junit, inputs=course or ())
    session = open_course(lab, course, lang)
    if not every and not as_json:
        mention_other_lab(session)
    if watch:  # before the spinner starts, which would garble the results
        _watch(session)
    with showing_progress("labctl check", quiet=as_json) as context:
        on_event = context.on_event if as_json else course_output.with_results_so_far(context.emit)
        graded = session.with_context(on_event=on_event)
        grade = graded.check_all() if every else graded.check(proofs=not quick)
    if junit:
        grade.write_junit(junit, session.context.language)
    if as_json:
        course_output.document(grade)
    elif grade.not_judged:
        console.report(grade)
    elif every:
        console.checks(grade.checks, every=True)
    else:
        course_output.grade(grade)
        if grade.done:  # a teacher's invalid files were reported above
            _congratulate(session.with_context(on_event=None), grade.exercise)
    return FAILED if grade.failed else OK


def _congratulate(course: Course, exercise: str | None) -> None:
    try:
        debrief = course.debrief(exercise)
    except UsageError as error:
        if error.code != "exercise.not_passed":
            raise
        return  # the disk is full, so the grade was not recorded; check() has warned about it
    course_output.success(debrief, course.next_steps(exercise), course.lab.name)


def _watch(course: Course) -> None:
    for number, grade in enumerate(course.watch()):
        if number == 0:
            console.note(Text("Grading repeatedly until no check fails. Press Ctrl-C to stop."))
        console.heading(f"\n{time.strftime('%H:%M:%S')}")
        course_output.grade(grade)
