"""Prints the start of an exercise: its texts at once, and below them the steps of the reset."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from labctl.base import events
from labctl.base.text import Measured, Text
from labctl.cli.output import console, course_output
from labctl.cli.output.wrapping import cell_len

if TYPE_CHECKING:
    from labctl.api.course.results import Assignment, Briefing, ResetStep

STEP_MARKS = {
    "done": ("✔", "green"),
    "current": ("▶", "bold"),
    "todo": ("-", "dim"),
    "failed": ("✘", "red"),
}
STEP_GAP = "   "

EventHandler = Callable[[events.Event], None]


class StartOutput:
    """The output of one command. It prints no text twice, even if the command tries the start again."""

    def __init__(self) -> None:
        self._printed: Briefing | None = None

    def brief(self, briefing: Briefing) -> None:
        """Print the texts, unless they have been printed and are still right."""
        earlier, self._printed = self._printed, briefing
        if earlier == briefing:
            return
        is_new_example = earlier is None or earlier.example != briefing.example
        # A reader that has had enough, such as `head`, must not abort the reset.
        with contextlib.suppress(BrokenPipeError):
            if earlier:
                console.prose(Text("The new lab differs from the expected one. This is the text for it:"))
                console.line("")
            _print_briefing(briefing, with_example=is_new_example)

    @contextlib.contextmanager
    def following(self) -> Iterator[EventHandler]:
        """The handler for the events of a start. The steps disappear from a terminal after the block."""
        if console.can_redraw():
            with console.redrawn() as draw:
                yield _Checklist(draw, self.brief).show_event
        else:
            with console.ProgressDisplay("labctl exercise", plain=True) as display:
                yield lambda event: self._log(display, event)

    def _log(self, display: console.ProgressDisplay, event: events.Event) -> None:
        """Without a terminal, each line of progress names its step."""
        from labctl.api.course.results import ExerciseChosen, ResetAdvanced

        if isinstance(event, ExerciseChosen):
            self.brief(event.briefing)
        elif isinstance(event, ResetAdvanced):
            number = [step.state for step in event.steps].index("current") + 1
            display.stage(f"{console.translate(event.message)} ({number}/{len(event.steps)})")
        elif not isinstance(event, events.StageStarted):
            display.show_event(event)

    def conclude(self, exercise: Assignment, remarks: Iterable[str]) -> None:
        """Print the next steps. The whole text is printed only if the start has not printed it."""
        if self._printed is None or self._printed.exercise.tasks != exercise.tasks:
            course_output.assignment(exercise, remarks)
            return
        console.labelled("✔ ", Text("The lab is ready."), style="green")
        for remark in remarks:
            console.prose(remark)
        course_output.how_to_work(exercise)


def _print_briefing(briefing: Briefing, *, with_example: bool) -> None:
    """On a terminal the example comes first, so that it does not push the tasks off the screen."""
    example = briefing.example if with_example else None
    remarks = []
    if example and console.is_terminal():
        course_output.example(example)
        console.line("")
        example = None
        remarks.append(
            Text(
                "While the lab is being prepared, scroll up and read the worked example; it does not count as"
                " help. `{command}` prints it again.",
                command=course_output.example_command(briefing.exercise),
            )
        )
    course_output.exercise_text(briefing.exercise, remarks)
    console.line("")
    if example:
        course_output.example(example)
        console.line("")


class _Checklist:
    """The steps side by side, which leaves the screen to the tasks, and below them the latest message."""

    def __init__(
        self, draw: Callable[[Sequence[console.Line]], None], brief: Callable[[Briefing], None]
    ) -> None:
        self._draw, self._brief = draw, brief
        self._rows: list[console.Line] = []

    def show_event(self, event: events.Event) -> None:
        from labctl.api.course.results import ExerciseChosen, ResetAdvanced

        if isinstance(event, ExerciseChosen):
            self._draw([])
            self._brief(event.briefing)
        elif isinstance(event, ResetAdvanced):
            self._rows = step_rows(event.steps, console.progress_columns())
            self._draw(self._rows)
        elif isinstance(event, events.Progress):
            message = console.translate(event.message).partition("\n")[0]
            amount = f" ({event.message.amount})" if isinstance(event.message, Measured) else ""
            self._draw([*self._rows, [(f"  {message}{amount} …", "dim")]])
        else:
            console.show_event(event)


def step_rows(steps: Sequence[ResetStep], columns: int) -> list[console.Line]:
    """The steps with their marks, in as few lines as they fit in."""
    rows: list[list[tuple[str, str]]] = []
    used = 0
    for step in steps:
        mark, style = STEP_MARKS[step.state]
        label = f"{mark} {console.translate(step.title)}"
        if rows and used + cell_len(STEP_GAP + label) < columns:
            label = STEP_GAP + label
        else:
            rows.append([])
            used = 0
        rows[-1].append((label, style))
        used += cell_len(label)
    return [*rows]
