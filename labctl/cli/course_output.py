"""Prints the results of the course that several commands show."""

from __future__ import annotations

from typing import TYPE_CHECKING

from labctl import console, events
from labctl.language import known
from labctl.paths import lab_flag
from labctl.text import Joined, Text

if TYPE_CHECKING:
    from labctl.api.course import results
    from labctl.api.result import Result

RESULTS = "labctl.api.course.results"
OUTPUT_LINES = 12  # of each step that `solve` runs
SUMMARY_LINES = 8  # of the learner's commands and of the solution, after a passed exercise


def document(result: Result) -> None:
    """Print a result as JSON, with its texts in the learner's language."""
    console.document(result.document(known(console.language().code) or "en"))


def assignment(exercise: results.Assignment, lab: str) -> None:
    console.heading(Text("Exercise {id}: {title}", id=exercise.id, title=exercise.title))
    console.line("")
    console.prose(exercise.aim)
    console.line("")
    console.heading(Text("Tasks"))
    for number, task in enumerate(exercise.tasks, start=1):
        console.prose(Joined("", [f"  {number}. ", task]), under=5)
    console.line(Text("  Nodes: {names}", names=", ".join(exercise.nodes)))
    if exercise.minutes:
        console.line(Text("  Time: about {minutes} minutes", minutes=exercise.minutes))
    for note in exercise.notes:
        console.prose(Text("  Note: {text}", text=note), under=4)
    console.line(Text("  From the slides: {slide}", slide=exercise.slide))
    for link in exercise.links:
        console.line(Text("  Manual: {link}", link=link))
    console.line("")
    values = {name: f"labctl {name}{lab_flag(lab)}" for name in ("work", "check", "hint", "solve")}
    values |= {"node": exercise.node, "ssh": f"labctl {exercise.access} {exercise.node}{lab_flag(lab)}"}
    console.prose(
        Text("Most of this exercise is done on the host. `{ssh}` opens a shell on {node}.", **values)
        if exercise.on_host
        else Text(
            "`{work}` opens a shell on {node} and grades as you type; add a node name to use another node."
            " `{ssh}` opens a plain shell.",
            **values,
        )
    )
    console.prose(Text("`{check}` grades your work. If you are stuck, use `{hint}` or `{solve}`.", **values))
    if exercise.guide:
        code = console.language().code
        command = f"labctl guide {exercise.guide}{'' if code == 'en' else f' --lang {code}'}"
        console.line(Text("Background reading: `{guide}`", guide=command))


def unavailable(exercises: list[results.Unavailable]) -> None:
    for each in exercises:
        console.note(
            Text(
                "Skipped {id}, which needs {what}. To run it in another lab: `{command}`",
                id=each.id,
                what=each.needs,
                command=each.command,
            )
        )


def day_complete(day: str, lab: str, skipped: list[results.Unavailable]) -> None:
    console.line(
        Text("All exercises of course day {day} that lab {lab} can run are done.", day=day, lab=lab)
        if skipped
        else Text("All exercises of course day {day} are done.", day=day)
    )
    unavailable(skipped)


def grade(result: results.Grade) -> None:
    console.checks(result.checks)
    console.heading(
        Text(
            "{passed} passed, {failed} failed, {skipped} skipped",
            passed=result.passed,
            failed=result.failed,
            skipped=result.skipped,
        )
    )
    for note in result.notes:
        console.prose(Text("Another problem: {problem}", problem=note))


def solution_event(event: events.Event) -> None:
    """Print the steps of a solution while it runs."""
    from labctl.api.course.results import StepFinished, StepStarted

    if isinstance(event, StepStarted):
        solution_step(event.step)
    elif not isinstance(event, StepFinished):
        console.show_event(event)
    elif event.output.skipped:
        console.line(Text("  {node}: (nothing to do)", node=event.output.node))
    else:
        output = f"{event.output.stdout.rstrip()}\n{event.output.stderr.rstrip()}".strip()
        for line in output.splitlines()[-OUTPUT_LINES:]:
            console.line(f"  {event.output.node}: {line}")


def solution_step(step: results.SolutionStep) -> None:
    console.line("")
    console.heading(step.why)
    first, *rest = step.command.splitlines()
    console.line(f"{_prompt(step)} {console.command(first)}")
    for line in rest:
        console.line(line)  # not indented, so that a here-document can be copied


def _prompt(step: results.SolutionStep) -> str:
    return "all#" if step.all_nodes else f"{','.join(step.nodes)}#"


def debrief(result: results.Debrief) -> None:
    console.heading(Text("Exercise {id}: {title}", id=result.exercise, title=result.title))
    if history := _history(result):
        console.line("")
        console.heading(Text("Your commands"))
        for line in history:
            console.line(line)
    for step in result.solution:
        solution_step(step)
    if result.lesson:
        _lesson(result.lesson)
        console.prose(Text("Answer: {text}", text=result.lesson.answer), under=2)


def success(result: results.Debrief, following: results.NextSteps) -> None:
    """A short debrief without the answer, and the next exercise."""
    console.line(Text("All checks passed. Exercise {id} is done.", id=result.exercise))
    if history := _history(result):
        _excerpt(Text("Your commands"), history)
        _excerpt(Text("The reference solution"), [f"{_prompt(one)} {one.command}" for one in result.solution])
    if result.lesson:
        _lesson(result.lesson)
        command = f"labctl debrief{lab_flag(result.lab)}"
        console.line(Text("`{debrief}` shows the answer and the full solution.", debrief=command))
    console.line("")
    if following.day_complete:
        day_complete(following.day, result.lab, following.skipped)
    for each in following.suggestions:
        console.line(
            Text("Next on the beginners' path: `{next}` (resets the lab)", next=each.command)
            if each.target == "path"
            else Text("Next: `{next}` (resets the lab)", next=each.command)
        )


def _history(result: results.Debrief) -> list[str]:
    return [f"{node}# {command}" for node, commands in result.history.items() for command in commands]


def _excerpt(title: Text, lines: list[str]) -> None:
    console.line("")
    console.heading(title)
    for line in lines[:SUMMARY_LINES]:
        console.brief(f"  {line}")
    if len(lines) > SUMMARY_LINES:
        console.line(Text("  … and {count} more", count=len(lines) - SUMMARY_LINES))


def _lesson(lesson: results.Lesson) -> None:
    console.line("")
    console.prose(Text("Remember: {text}", text=lesson.remember), under=2)
    console.prose(Text("Question: {text}", text=lesson.question), under=2)
