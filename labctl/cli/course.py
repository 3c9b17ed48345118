"""The course: exercise, hint, solve, finish, guide. Grading and progress: labctl.cli.course_results."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console
from labctl.cli import course_print as printed
from labctl.cli.course_open import (
    CourseOption,
    LangOption,
    active_of,
    course_flag,
    course_of,
    course_with,
    folders_of,
    open_record,
    under_way,
)
from labctl.cli.frame import (
    JsonOption,
    LabOption,
    WaitOption,
    known_lab,
    require_lab,
    require_root,
    require_running,
)
from labctl.cli.helping import add
from labctl.errors import OK, BadFile, UsageError
from labctl.paths import DEFAULT_LAB, LabPaths, lab_flag, lab_paths
from labctl.text import MappedText, Text

if TYPE_CHECKING:
    from labctl.course.catalog import Catalog
    from labctl.course.exercise import Exercise
    from labctl.course.progress import CourseProgress
    from labctl.description.model import Lab

LIST, LINT = "list", "lint"


def register(app: typer.Typer) -> None:
    """Add these commands to the app."""
    from labctl.cli import course_debrief, course_results, course_work

    for command in (exercise, hint, solve, finish, guide):
        add(app, command.__name__, command)
    for module in (course_work, course_results, course_debrief):
        module.register(app)


def exercise(
    what: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[list | lint PATH… | path | DAY | DAY/ID]",
            help="path: the next one for beginners. Without a word: the list.",
        ),
    ] = None,
    lab: LabOption = DEFAULT_LAB,
    reset: Annotated[
        bool, typer.Option("--reset", help="From its start again, whatever the lab is in.")
    ] = False,
    lang: LangOption = None,
    course: CourseOption = None,
    as_json: JsonOption = False,
    wait: WaitOption = 0,
) -> int:
    """The days with their exercises; or begin one: the lab is put to its start, the task is printed."""
    words = list(what or [LIST])
    if words[0] == LINT:
        return _lint([Path(word) for word in words[1:]] or list(course or ()), as_json=as_json)
    if len(words) > 1:
        raise UsageError(Text("One exercise at a time."), fix=f"labctl exercise {words[0]}")
    require_root("exercise")
    if words == [LIST] and not reset:
        there = lab_paths(lab) if lab_paths(lab).root.is_dir() else None
        known = open_record(there, lang)
        described = known_lab(there) if there else None
        return printed.listing(course_of(course), lab, described, known, as_json=as_json)
    paths = require_lab(lab)
    known = open_record(paths, lang)
    ids = [] if words == [LIST] else words
    if words[0] in (LIST, known.active):
        course = folders_of(course, known)
    known_course = course_with(course, [*ids, known.active])
    chosen = _chosen(known_course, known, known_lab(paths), words[0], reset=reset)
    if chosen is None:
        return OK
    from labctl.course import cases

    here = cases.begun(chosen, known)
    is_under_way = known.active == chosen.id and here.case == known.cases.get(chosen.id, "")
    if is_under_way and not reset and not known.of(chosen.id).finished:
        require_running(lab)
        printed.task(here, known_lab(paths), carry_on=True)
        return OK
    chosen = cases.to_begin(chosen, known)
    _begin(known_course, chosen, paths, day=words[0], anew=reset, wait=wait, folders=course or ())
    printed.task(chosen, known_lab(paths), carry_on=False)
    return OK


def _chosen(course: Catalog, known: CourseProgress, lab: Lab, word: str, *, reset: bool) -> Exercise | None:
    """The exercise that is meant; None when the lab can hold no more of the day, which is printed."""
    from labctl.cli.course_host import existing_labs
    from labctl.course import next_exercise
    from labctl.course.progress import CourseProgress

    if word == LIST:
        return active_of(course, known, lab.name)
    if not course.is_day(word):
        return course.find(word)
    exercises = course.of_day(word)
    if not exercises:
        raise UsageError(Text("{day} has no exercises yet.", day=word), fix="labctl exercise list")
    choice = next_exercise.of_day(
        exercises, CourseProgress(lab=lab.name) if reset else known, lab, existing_labs()
    )
    if choice.exercise is None:
        printed.day_over(word, choice, lab)
    else:
        printed.elsewhere(choice, lab)
    return choice.exercise


def _begin(
    course: Catalog,
    chosen: Exercise,
    paths: LabPaths,
    *,
    day: str,
    anew: bool,
    wait: float,
    folders: Sequence[Path],
) -> None:
    from labctl.cli.course_host import existing_labs, place_of
    from labctl.cli.course_room import require_room
    from labctl.course import attempt, needs, progress

    lab = known_lab(paths)
    require_room(chosen, lab, paths)
    needs.require(chosen, lab, existing_labs())
    active = progress.load(paths).active
    left = next((each for each in course.exercises if each.id == active), None)
    with console.Steps(f"labctl exercise {chosen.id}") as steps:
        env = place_of(lab, paths, say=steps.say, lock_timeout=wait)
        kept = attempt.begin(env, paths, chosen, left=left, anew=anew, folders=folders, say=steps.say)
        env.disconnect()
    if anew and course.is_day(day):  # only now: a lab that is held by another labctl has not begun anew
        ids = {each.id for each in course.of_day(day)}
        progress.change(paths, lambda now: now.forgotten(ids, but=chosen.id))
        console.note(Text("The progress of {day} starts again.", day=day))
    if kept:
        restore = f"labctl snapshot restore {kept}{lab_flag(lab.name)}"
        console.note(
            Text(
                "The lab as it was is kept as snapshot {name}: `{restore}` brings it back.",
                name=kept,
                restore=restore,
            )
        )


def _lint(paths: Sequence[Path], *, as_json: bool) -> int:
    from labctl.cli.course_host import variable_names
    from labctl.course import catalog
    from labctl.course.catalog import bad_course
    from labctl.course.lint import lint

    found = lint(paths or [catalog.OWN], variables=variable_names())
    good, wrong = found.exercises, found.mistakes
    for warning in found.warnings:
        console.warning(warning.message)
    if not found.shellcheck:
        console.note(Text("ShellCheck is not installed, so commands were only checked for syntax errors."))
    if as_json:
        mistakes = [
            {"file": one.where.file, "line": one.where.line, "key": ".".join(map(str, one.path)),
             "code": one.code, "text": one.text}
            for one in wrong
        ]  # fmt: skip
        console.document({"exercises": [each.id for each in good], "mistakes": mistakes})
        return BadFile.exit_code if wrong else OK
    if wrong:
        raise bad_course(wrong)
    for each in good:
        console.line(f"✔ {each.id:24} {each.title.en}")
    return OK


def hint(lab: LabOption = DEFAULT_LAB, lang: LangOption = None, course: CourseOption = None) -> int:
    """One more hint for the exercise that is under way."""
    require_root("hint")
    from labctl.cli.course_host import variables
    from labctl.course import progress
    from labctl.course.fact_checks import with_lab
    from labctl.course.variables import fill

    paths = require_lab(lab)
    known = open_record(paths, lang)
    chosen = under_way(course, known, lab)
    given, count = known.of(chosen.id).shown, len(chosen.hints)
    values = variables(known_lab(paths))
    for number in range(min(given + 1, count)):
        text = MappedText(
            chosen.hints[number].text, lambda told: with_lab(fill(told, values, shell=False), lab)
        )
        console.prose(Text("Hint {number} of {count}: {text}", number=number + 1, count=count, text=text))
    if given >= count:
        solving = f"labctl solve{lab_flag(lab)}"
        console.prose(
            Text(
                "There are no more hints. `{show}` prints the reference solution, `{solve}` runs it on the"
                " nodes.",
                solve=solving,
                show=f"{solving} --show",
            )
        )
        return OK
    progress.change(
        paths,
        lambda now: now.with_record(chosen.id, **progress.helped(now.of(chosen.id), hints=given + 1)),
    )
    return OK


def solve(
    lab: LabOption = DEFAULT_LAB,
    lang: LangOption = None,
    course: CourseOption = None,
    show: Annotated[bool, typer.Option("--show", help="Only print it; the nodes stay as they are.")] = False,
) -> int:
    """Run the reference solution of the exercise that is under way, each command with its reason."""
    require_root("solve")
    from labctl.cli.course_host import place_of
    from labctl.course import attempt
    from labctl.course.steps import command_of

    paths, _ = require_running(lab)
    known = open_record(paths, lang)
    chosen = under_way(course, known, lab)
    env = place_of(known_lab(paths), paths)
    if show:
        attempt.solution_seen(paths, chosen)
        for step in chosen.solution:
            printed.announce(step, command_of(env, step), chosen)
        return OK
    attempt.solve(
        env,
        paths,
        chosen,
        tell=printed.outcome,
        before=lambda step, command: printed.announce(step, command, chosen),
    )
    console.line("")
    console.line(
        Text("The reference solution has run. `{check}` grades it.", check=f"labctl check{lab_flag(lab)}")
    )
    return OK


def finish(
    lab: LabOption = DEFAULT_LAB, lang: LangOption = None, course: CourseOption = None, wait: WaitOption = 0
) -> int:
    """Clear away what the exercise that is under way has left; the lab is at its start again."""
    require_root("finish")
    from labctl.cli.course_host import place_of
    from labctl.course import attempt, next_exercise

    paths = require_lab(lab)
    known = open_record(paths, lang)
    chosen = under_way(course, known, lab)
    with console.Steps(f"labctl finish, {chosen.id}") as steps:
        attempt.finish(place_of(known_lab(paths), paths, say=steps.say, lock_timeout=wait), paths, chosen)
    words = next_exercise.following(course_of(folders_of(course, known)), known, known_lab(paths), chosen)
    following = f"labctl exercise {(*words, chosen.day)[0]}{lab_flag(lab)}{course_flag(known)}"
    console.line(
        Text(
            "Exercise {id} is cleared away; the lab is at its start again. Go on: `{next}`.",
            id=chosen.id,
            next=following,
        )
    )
    return OK


def guide(
    day: Annotated[
        str, typer.Argument(metavar="DAY", help="day1, day2, …; or errata, the mistakes in the slides.")
    ] = "day1",
    lang: LangOption = None,
) -> int:
    """A day's background in a few pages, in the order of the slides."""
    from labctl.cli import guide_page
    from labctl.course import guide as pages

    open_record(None, lang)
    guide_page.show(printed.commands(pages.page(day, console.language().code)))
    return OK
