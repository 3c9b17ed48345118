"""What the course prints: the list, a task, the steps of a solution."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from labctl import console
from labctl.errors import OK
from labctl.paths import lab_flag
from labctl.text import InlineTranslation, Joined, MappedText, Text

if TYPE_CHECKING:
    from labctl.course.bilingual import Bilingual
    from labctl.course.catalog import Catalog
    from labctl.course.exercise import Exercise, Step
    from labctl.course.next_exercise import NextExercise
    from labctl.course.progress import CourseProgress
    from labctl.course.steps import StepResult
    from labctl.description.model import Lab

# The slides' own heading, in brackets at the end of an exercise's `slide`.
HEADING = re.compile(r"^[^(]*\((.*[가-힣].*)\)$")
MARKS = {"done": "✔", "open": "▶", "todo": " "}
LONGEST_OUTPUT = 12  # lines of a step's output that `solve` shows


def listing(course: Catalog, lab: str, described: Lab | None, known: CourseProgress, *, as_json: bool) -> int:
    """All days with their exercises. described: None when there is no such lab yet."""
    from labctl.course import catalog, needs

    documents = []
    for day in course.days:
        exercises = course.of_day(day)
        done = sum(bool(known.of(each.id).passed) for each in exercises)
        title = catalog.TITLES[day].text if day in catalog.TITLES else day
        if not as_json:
            count = f"{done}/{len(exercises)}" if exercises else Text("(comes later)")
            console.heading(Joined("  ", [day, title, count]))
        for each in exercises:
            record = known.of(each.id)
            state = _state(each, known)
            lack = needs.unmet(each, described) if described else ""
            documents.append(
                {"id": each.id, "title": console.told(each.title.text), "state": state, "hints": record.hints,
                 "solved": record.solved, "needs": lack, "path": each.path, "minutes": each.minutes}
            )  # fmt: skip
            if not as_json:
                mark = MARKS[state]
                tail = [Text("  (needs {what})", what=lack)] if lack else []
                tail += [Text("  (solved by the tool)")] if record.solved and record.passed else []
                console.line(Joined("", [f"  {mark} {each.id:24} ", each.title.text, *tail]))
    if as_json:
        console.document({"lab": lab, "active": known.active, "exercises": documents})
        return OK
    _path(course, known)
    if described is None:
        console.line(console.command(f"labctl up{lab_flag(lab)}, labctl exercise path{lab_flag(lab)}"))
        return OK
    begin = {word: f"labctl exercise {word}{lab_flag(lab)}" for word in ("path", "day1")}
    console.prose(
        Text(
            "Begin: `{path}` takes the next one of this path, `{day}` that of a day, `{one}` any; the lab is"
            " put to its start.",
            path=begin["path"],
            day=begin["day1"],
            one=f"labctl exercise day1/ssh{lab_flag(lab)}",
        )
    )
    return OK


def _state(each: Exercise, known: CourseProgress) -> str:
    return "done" if known.of(each.id).passed else "open" if known.active == each.id else "todo"


def _path(course: Catalog, known: CourseProgress) -> None:
    """The beginners' path, with the time for each; last, where the reader of a long list is."""
    from labctl.course.catalog import PATH

    exercises = course.of_day(PATH)
    done = sum(bool(known.of(each.id).passed) for each in exercises)
    hours = round(sum(each.minutes or 0 for each in exercises) / 60)
    console.line("")
    console.heading(
        Text(
            "New to clusters? These in this order, about {hours} hours  {done}/{count}",
            hours=hours,
            done=done,
            count=len(exercises),
        )
    )
    width = max((len(each.id) for each in exercises), default=0)
    for number, each in enumerate(exercises, start=1):
        minutes = Text("{minutes:3} min", minutes=each.minutes) if each.minutes else " " * 7
        before = f"{number:4} {MARKS[_state(each, known)]} {each.id:{width}} "
        console.line(Joined("", [before, minutes, "  ", each.title.text]))


def elsewhere(choice: NextExercise, lab: Lab) -> None:
    """What the lab cannot hold, a line each with the command for it."""
    from labctl.cli.course_host import existing_labs
    from labctl.course import needs

    existing = existing_labs()
    for each in choice.elsewhere:
        console.note(
            Text(
                "{id} needs {what}, which this lab lacks: `{command}`",
                id=each.id,
                what=needs.unmet(each, lab),
                command=needs.second_lab(each, lab, existing),
            )
        )


def day_over(day: str, choice: NextExercise, lab: Lab) -> None:
    """That a day is done, or all of it that the lab can hold, and what is left."""

    console.line(
        Text("All exercises of {day} that lab {lab} can hold are done.", day=day, lab=lab.name)
        if choice.elsewhere
        else Text("All exercises of {day} are done.", day=day)
    )
    elsewhere(choice, lab)


def commands(page: str) -> str:
    """The page, its commands of labctl as the user called it."""
    from labctl.course.fact_checks import COMMAND

    return COMMAND.sub(lambda match: console.command(match[0]), page)


def slide(words: str) -> Text:
    """Where an exercise comes from: Korean learners get the slides' own heading, where it is in there."""
    heading = HEADING.search(words)
    return InlineTranslation(words, ko=heading[1] if heading else words)


def task(chosen: Exercise, lab: Lab, *, carry_on: bool) -> None:
    """An exercise as its learner reads it: why, what to reach, where; not the commands."""
    from labctl.cli.course_host import variables
    from labctl.course import guide
    from labctl.course.fact_checks import with_lab
    from labctl.course.variables import fill

    values, where = variables(lab), lab_flag(lab.name)

    def text(words: Bilingual) -> Text:
        return MappedText(words.text, lambda told: with_lab(fill(told, values, shell=False), lab.name))

    console.heading(Text("Exercise {id}: {title}", id=chosen.id, title=chosen.title.text))
    console.line("")
    console.prose(text(chosen.aim))
    console.line("")
    console.heading(Text("What to reach"))
    for number, task in enumerate(chosen.tasks, start=1):
        console.prose(Joined("", [f"  {number}. ", text(task)]), under=5)
    console.line(Text("  Nodes: {names}", names=", ".join(chosen.nodes)))
    if chosen.minutes:
        console.line(Text("  Time: about {minutes} minutes", minutes=chosen.minutes))
    modes = {node.mode for node in lab.nodes}
    for note in chosen.notes:
        if note.mode == "any" or note.mode in modes:
            console.prose(Text("  Note: {text}", text=text(note.text)), under=4)
    console.line(Text("  From the slides: {slide}", slide=slide(chosen.slide)))
    for link in chosen.links:
        console.line(Text("  Manual: {link}", link=link))
    console.line("")
    node = chosen.workplace
    words = {name: f"labctl {name}{where}" for name in ("work", "check", "hint", "solve")}
    words["ssh"] = f"labctl {way_in(chosen, lab, node)} {node}{where}"
    if chosen.on_the_host:
        console.prose(
            Text("Most of it is done here, on the host; `{ssh}` gets into {node}.", node=node, **words)
        )
        console.prose(Text("Then `{check}`. Stuck: `{hint}`, `{solve}`.", **words))
    else:
        console.prose(
            Text("`{work}` opens a shell on {node}, `{work} NODE` on another, with your marks below it.",
                 node=node, **words)
        )  # fmt: skip
        console.prose(Text("Or `{ssh}`, then `{check}`. Stuck: `{hint}`, `{solve}`.", **words))
    if chosen.day in guide.days():
        code = console.language().code
        lang = "" if code == "en" else f" --lang {code}"
        console.line(
            Text(
                "New to this? `{guide}` is the day's background.",
                guide=f"labctl guide {chosen.day}{lang}",
            )
        )
    if carry_on:
        reset = f"labctl exercise {chosen.id} --reset{where}"
        console.prose(
            Text(
                "You are in the middle of it: the lab is as you left it. From the start: `{reset}`.",
                reset=reset,
            )
        )


def way_in(chosen: Exercise, lab: Lab, node: str) -> str:
    """The command that opens a shell in a node. Without ssh, a machine has its console alone."""
    return "console" if chosen.enter == "exec" and lab.node(node).mode == "vm" else chosen.enter


def nodes_of(step: Step, chosen: Exercise) -> str:
    """Where a step runs, as it stands before its command."""
    from labctl.course.exercise import ALL

    nodes = chosen.targets(step.on)
    return ALL if len(nodes) > 1 and nodes == chosen.nodes else ",".join(nodes)


def announce(step: Step, command: str, chosen: Exercise) -> None:
    """A step of the solution that is about to run: its reason and its command."""
    from labctl.course.exercise import SolutionStep

    console.line("")
    if isinstance(step, SolutionStep):
        console.heading(step.why.text)
    first, *rest = command.splitlines()
    console.line(f"{nodes_of(step, chosen)}# {console.command(first)}")
    for line in rest:
        console.line(line)  # as it is: an indented EOF would end no here-document


def outcome(done: StepResult) -> None:
    """What a step printed on a node, its end when it is long."""
    if done.result is None:
        console.line(Text("  {where}: (already so, nothing to do)", where=done.where))
        return
    lines = (done.result.stdout.rstrip() + "\n" + done.result.stderr.rstrip()).strip().splitlines()
    for line in lines[-LONGEST_OUTPUT:]:
        console.line(f"  {done.where}: {line}")
