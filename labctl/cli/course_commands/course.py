"""labctl guide, hint, solve, debrief and finish."""

from __future__ import annotations

from dataclasses import replace
from typing import Annotated

import typer

from labctl.base.paths import DEFAULT_LAB, lab_flag
from labctl.base.text import Text
from labctl.cli.output import console, course_output, guide_page
from labctl.cli.output.course_output import RESULTS
from labctl.cli.output.work_questions import NoSaveOption
from labctl.cli.parsing.course_options import CourseOption, LangOption, mention_other_lab, open_course
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import JsonOption, LabOption, WaitOption, cli_context, showing_progress


def register(app: typer.Typer) -> None:
    add(app, "guide", guide, result=f"{RESULTS}:GuidePage", examples=["labctl guide day2 --lang ko"])
    add(app, "hint", hint, result=f"{RESULTS}:Hints")
    add(app, "solve", solve, result=f"{RESULTS}:Solution", examples=["labctl solve --show"])
    add(app, "debrief", debrief, result=f"{RESULTS}:Debrief", examples=["labctl debrief day1/names"])
    add(app, "finish", finish, result=f"{RESULTS}:Finished")


def guide(
    day: Annotated[
        str,
        typer.Argument(metavar="DAY", help="Day of the course, or `errata` for corrections to the slides."),
    ] = "day1",
    lang: LangOption = None,
    as_json: JsonOption = False,
    lab: LabOption = DEFAULT_LAB,  # noqa: ARG001 - add() reads its language
    pager: Annotated[bool, typer.Option(help="On a terminal, show a long page in $PAGER or less.")] = True,
) -> None:
    """Show the background reading for a day of the course."""
    from labctl.api.course import offline

    page = offline.guide(day, lang or console.language().code)
    if as_json:
        console.document(page.document())
    else:
        guide_page.show(page.markdown, pager=pager)


def hint(
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
    lang: LangOption = None,
    course: CourseOption = None,
) -> None:
    """Show the next hint for the active exercise."""
    result = open_course(lab, course, lang).hint()
    if as_json:
        course_output.document(result)
        return
    for number, text in enumerate(result.hints, start=1):
        console.prose(Text("Hint {number} of {count}: {text}", number=number, count=result.total, text=text))
    if result.notice:
        console.prose(result.notice)
    if result.exhausted:
        command = f"labctl solve{lab_flag(lab)}"
        console.prose(
            Text(
                "There are no more hints. `{show}` prints the reference solution, `{solve}` runs it on the"
                " nodes.",
                solve=command,
                show=f"{command} --show",
            )
        )


def solve(
    lab: LabOption = DEFAULT_LAB,
    show: Annotated[bool, typer.Option("--show", help="Print the solution without running it.")] = False,
    as_json: JsonOption = False,
    lang: LangOption = None,
    course: CourseOption = None,
) -> None:
    """Run and explain the reference solution of the active exercise.

    Your progress record notes that you used the solution, also with --show.
    """
    context = cli_context() if as_json else replace(cli_context(), on_event=course_output.solution_event)
    session = open_course(lab, course, lang, context)
    if not as_json:
        mention_other_lab(session)
    result = session.solve(run=not show)
    if as_json:
        course_output.document(result)
    elif show:
        for step in result.steps:
            course_output.solution_step(step)
    else:
        console.line("")
        console.prose(
            Text("The reference solution has run. `{check}` grades it.", check=f"labctl check{lab_flag(lab)}")
        )


def debrief(
    name: Annotated[
        str | None, typer.Argument(metavar="[EXERCISE]", help="A passed exercise (default: the active one).")
    ] = None,
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
    lang: LangOption = None,
    course: CourseOption = None,
) -> None:
    """Review a passed exercise: your commands, the reference solution and the review question's answer."""
    result = open_course(lab, course, lang).debrief(name)
    if as_json:
        course_output.document(result)
    else:
        course_output.debrief(result)


def finish(
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
    lang: LangOption = None,
    course: CourseOption = None,
    wait: WaitOption = 0,
    no_save: NoSaveOption = False,
) -> None:
    """End the active exercise and reset the lab. Your progress is kept, and unfinished work is saved."""
    with showing_progress("labctl finish", quiet=as_json) as context:
        result = open_course(lab, course, lang, context).finish(save=not no_save, lock_timeout=wait)
    if as_json:
        course_output.document(result)
        return
    console.prose(Text("Exercise {id} has ended, and the lab is reset.", id=result.exercise))
    if result.lab != lab:
        command = f"labctl down --lab {result.lab}"
        console.prose(Text("Lab {lab} is still running. `{down}` removes it.", lab=result.lab, down=command))
    for suggestion in result.next.suggestions:
        console.prose(Text("Next: `{next}`", next=suggestion.command))
