"""What comes after success: both ways side by side, one thing to remember, one question; what to do next."""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console
from labctl.cli import course_open as front
from labctl.cli import course_print as printed
from labctl.cli.frame import LabOption, known_lab, require_lab, require_root
from labctl.cli.helping import add
from labctl.errors import OK, UsageError
from labctl.paths import DEFAULT_LAB, lab_flag
from labctl.text import MappedText, Text

if TYPE_CHECKING:
    from labctl.course.bilingual import Bilingual
    from labctl.course.catalog import Catalog
    from labctl.course.environment import ExerciseEnv
    from labctl.course.exercise import Exercise
    from labctl.course.progress import CourseProgress

MOST = 8  # lines of each way that are shown before the next exercise


def register(app: typer.Typer) -> None:
    """Add this command to the app."""
    add(app, "debrief", debrief)


def farewell(env: ExerciseEnv, course: Catalog, chosen: Exercise, known: CourseProgress) -> None:
    """What is printed when an exercise is done. known: the record that says so."""
    from labctl.course import next_exercise
    from labctl.course.catalog import PATH

    flags = f"{lab_flag(env.lab.name)}{front.course_flag(known)}"
    console.line(Text("All points are right. Exercise {id} is done.", id=chosen.id))
    if lines := _typed(env, chosen, known):
        _listed(Text("Your way"), lines)
        _listed(Text("The reference solution"), _reference(env, chosen))
    _lesson(env, chosen, answered=False)
    console.line("")
    choice = next_exercise.of_day(course.of_day(chosen.day), known, env.lab)
    if choice.exercise is None:
        printed.day_over(chosen.day, choice, env.lab)
    for word in next_exercise.following(course, known, env.lab, chosen):
        begin = f"labctl exercise {word}{flags}"
        console.line(
            Text("Next on the beginners' path: `{next}`; it clears this one away first.", next=begin)
            if word == PATH
            else Text("Next: `{next}`; it clears this one away first.", next=begin)
        )


def debrief(
    what: Annotated[
        str | None, typer.Argument(metavar="[DAY/ID]", help="An exercise that is done; else the current one.")
    ] = None,
    lab: LabOption = DEFAULT_LAB,
    lang: front.LangOption = None,
    course: front.CourseOption = None,
) -> int:
    """Look back at an exercise that is done: your commands, the reference solution, the question's answer."""
    require_root("debrief")
    from labctl.cli.course_host import place_of
    from labctl.course import cases
    from labctl.course.steps import command_of

    paths = require_lab(lab)
    known = front.open_record(paths, lang)
    folders = front.folders_of(course, known)
    chosen = front.course_with(folders, [what]).find(what) if what else front.under_way(course, known, lab)
    chosen = cases.begun(chosen, known)
    if not known.of(chosen.id).passed:
        raise UsageError(
            Text("Exercise {id} is not done yet.", id=chosen.id),
            fix=f"labctl {'check' if known.active == chosen.id else f'exercise {chosen.id}'}{lab_flag(lab)}",
        )
    env = place_of(known_lab(paths), paths)
    console.heading(Text("Exercise {id}: {title}", id=chosen.id, title=chosen.title.text))
    if lines := _typed(env, chosen, known):
        console.line("")
        console.heading(Text("Your way"))
        for line in lines:
            console.line(line)
    for step in chosen.solution:
        printed.announce(step, command_of(env, step), chosen)
    _lesson(env, chosen, answered=True)
    return OK


def _typed(env: ExerciseEnv, chosen: Exercise, known: CourseProgress) -> list[str]:
    """The learner's commands, node by node; none once the exercise was cleared away."""
    from labctl.course import shell_history

    if known.active != chosen.id:
        return []
    said = shell_history.read(env, known.of(chosen.id).started)
    return [f"{node}# {command}" for node, commands in said.items() for command in commands]


def _reference(env: ExerciseEnv, chosen: Exercise) -> list[str]:
    from labctl.course.steps import command_of

    return [f"{printed.nodes_of(step, chosen)}# {command_of(env, step)}" for step in chosen.solution]


def _listed(title: Text, lines: list[str]) -> None:
    """The first of them, a line each."""
    console.line("")
    console.heading(title)
    for line in lines[:MOST]:
        console.brief(f"  {line}")
    if len(lines) > MOST:
        console.line(Text("  … and {count} more", count=len(lines) - MOST))


def _lesson(env: ExerciseEnv, chosen: Exercise, *, answered: bool) -> None:
    """The thing to remember, and the question; its answer, or the command that gives it."""
    if chosen.debrief is None:
        return
    from labctl.course.fact_checks import with_lab

    def text(words: Bilingual) -> Text:
        return MappedText(words.text, lambda told: with_lab(env.fill(told, shell=False), env.lab.name))

    console.line("")
    console.prose(Text("Remember: {text}", text=text(chosen.debrief.remember)), under=2)
    console.prose(Text("Question: {text}", text=text(chosen.debrief.question)), under=2)
    if answered:
        console.prose(Text("Answer: {text}", text=text(chosen.debrief.answer)), under=2)
    else:
        show = f"labctl debrief{lab_flag(env.lab.name)}"
        console.line(Text("`{debrief}` has the answer, and both ways in full.", debrief=show))
