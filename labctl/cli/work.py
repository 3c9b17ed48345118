"""labctl work: a shell in a node, with the state of the exercise's tasks in a pane below it."""

from __future__ import annotations

import os
import sys
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console
from labctl.cli import course_output
from labctl.cli.check import check
from labctl.cli.course_options import CourseOption, LangOption, open_course
from labctl.cli.help import add
from labctl.cli.options import LabOption
from labctl.errors import FAILED, LabError, UsageError
from labctl.paths import DEFAULT_LAB, lab_flag
from labctl.text import Joined, MappedText, Text

if TYPE_CHECKING:
    from labctl.api.course.results import Assignment, Marks, Point

BUSY_SECONDS, IDLE_SECONDS = 1.0, 10.0  # between gradings, with and without activity in the shell
MIN_ROWS = 12  # a smaller terminal shows only the shell


def register(app: typer.Typer) -> None:
    add(app, "work", work, examples=["labctl work", "labctl work node2"])


def work(
    node: Annotated[
        str | None, typer.Argument(metavar="[NODE]", help="Node name (default: the exercise's main node).")
    ] = None,
    lab: LabOption = DEFAULT_LAB,
    lang: LangOption = None,
    course: CourseOption = None,
) -> int:
    """Open a shell in a node, with live results for the active exercise's tasks below it."""
    from labctl.cli import status_pane

    session = open_course(lab, course, lang)
    session.lab.require_running()
    exercise = session.current(node)
    if not all(stream and stream.isatty() for stream in (sys.stdin, sys.stdout)):
        raise UsageError(
            Text("`labctl work` needs a terminal."),
            fix=f"labctl check{lab_flag(lab)}",
            code="work.no_terminal",
        )
    wake = os.pipe()
    # A warning from the grading thread would be written over the shell.
    silent = open_course(lab, course, None, replace(session.context, on_event=None))
    pane = TaskPane(exercise)
    threading.Thread(
        target=pane.follow, args=(silent.marks, lambda: os.write(wake[1], b"g")), daemon=True
    ).start()
    # The shell needs a process of its own on the pane's pseudo-terminal.
    argv = [sys.executable, "-m", "labctl", exercise.access, exercise.node, "--lab", lab]
    try:
        status_pane.run_above(argv, pane, wake)
    finally:
        pane.stop()
    grade = silent.preview()
    if not grade.failed:
        return check(lab=lab, course=course)
    course_output.grade(grade)
    commands = {name: f"labctl {name}{lab_flag(lab)}" for name in ("work", "check")}
    console.line(
        Text("Some checks still fail. Run `{work}` to continue, or `{check}` to grade again.", **commands)
    )
    return FAILED


class TaskPane:
    """A status_pane.Pane with the tasks and their marks."""

    def __init__(self, exercise: Assignment, marks: Marks | None = None) -> None:
        self._exercise = exercise
        self._marks = marks
        self._error = ""
        self._activity, self._stopped = threading.Event(), threading.Event()

    def follow(self, grade: Callable[[], Marks], redraw: Callable[[], object]) -> None:
        """Update the marks until stop() is called."""
        while not self._stopped.is_set():
            self._activity.clear()
            began = time.monotonic()
            try:
                self._marks, self._error = grade(), ""
            except LabError as error:  # e.g. the lab was removed
                self._error = error.message
            except RuntimeError:  # the interpreter is exiting and starts no more threads
                if self._stopped.is_set():
                    return
                raise
            redraw()
            self._stopped.wait(max(BUSY_SECONDS, time.monotonic() - began))  # leave half the CPU to the shell
            self._activity.wait(IDLE_SECONDS)

    def stop(self) -> None:
        self._stopped.set()
        self._activity.set()

    def touched(self) -> None:
        self._activity.set()

    def height(self, rows: int) -> int:
        """A heading, a row for each task and two for problems; at most a third of the terminal."""
        return min(len(self._exercise.tasks) + 3, rows // 3) if rows >= MIN_ROWS else 0

    def lines(self, columns: int, rows: int) -> Sequence[str]:
        heading = console.cut([(self._heading(), "reverse")], columns)
        return [heading, *(console.cut(line, columns) for line in self._tasks(rows - 1))]

    def _heading(self) -> str:
        marks = self._marks
        name = marks.exercise if marks else self._exercise.id
        if self._error:
            return Joined(": ", [name, self._error])
        if marks is None:
            return Text("{id}: grading …", id=name)
        if marks.ok:
            return Text(
                "{id}: no check fails. Press Ctrl-D to leave the shell and run the remaining checks.", id=name
            )
        statuses = [task.status for task in marks.tasks if task.status]
        return Text(
            "{id}: {done} of {count} tasks done", id=name, done=statuses.count("passed"), count=len(statuses)
        )

    def _tasks(self, rows: int) -> list[console.Line]:
        """The most urgent lines that fit, in task order: the first failed task, then other open ones."""
        marks = self._marks
        failed = [point for point in marks.points if point.status == "failed"] if marks else []
        first_failure = {point.task or 0: point for point in reversed(failed)}
        urgent = min(first_failure, default=None)
        tasks = [(task.text, task.status or "") for task in marks.tasks] if marks else []
        ranked: list[tuple[int, int, console.Line]] = []  # priority, position, line
        for number, (text, status) in enumerate(
            tasks or [(one, "") for one in self._exercise.tasks], start=1
        ):
            mark, style = console.MARKS.get(status, (" ", ""))
            label = Joined("", [f"{number}. ", _one_line(text)])
            priority = 0 if number == urgent else {"failed": 2, "passed": 5}.get(status, 3)
            ranked.append((priority, 2 * number, [(f"{mark} ", style), (label, "")]))
        for number, point in first_failure.items():
            problem = _problem(point, others=sum(other.id == point.id for other in failed) - 1)
            ranked.append(
                (1 if number == urgent else 4, 2 * number + 1, [("     ", ""), (problem, "yellow")])
            )
        shown = sorted(ranked, key=lambda one: one[:2])[:rows]
        return [line for _, _, line in sorted(shown, key=lambda one: one[1])]


def _problem(point: Point, *, others: int) -> Text:
    """others: the number of other nodes on which the same check fails."""
    where = f"{point.node}{f' (+{others})' if others else ''}: " if point.node else ""
    return Joined("", [where, _one_line(Joined("; ", point.found))])


def _one_line(text: str) -> Text:
    return MappedText(text, lambda words: " ".join(words.split()))
