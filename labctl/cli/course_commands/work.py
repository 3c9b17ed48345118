"""labctl work: a shell in a node, with the state of the exercise's tasks in a pane below it."""

from __future__ import annotations

import os
import sys
import threading
from typing import TYPE_CHECKING, Annotated

import typer

from labctl.base import run
from labctl.base.errors import FAILED, UsageError
from labctl.base.paths import DEFAULT_LAB, lab_flag
from labctl.base.text import Text
from labctl.cli.course_commands.check import check
from labctl.cli.output import console, course_output
from labctl.cli.parsing.course_options import CourseOption, LangOption, open_course
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import LabOption, open_lab

if TYPE_CHECKING:
    from labctl.api.course.results import Assignment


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
    """Open a shell in a node, with live results for the active exercise's tasks below it.

    F2 shows a hint, and F3 the next page of tasks. An exercise that is done on the host gets a shell there.
    """
    from labctl.cli.output import status_pane
    from labctl.cli.output.task_pane import TaskPane

    session = open_course(lab, course, lang)
    open_lab(session.active_lab()).require_running()
    exercise = session.current(node)
    if not all(stream and stream.isatty() for stream in (sys.stdin, sys.stdout)):
        raise UsageError(
            Text("`labctl work` needs a terminal."),
            fix=f"labctl check{lab_flag(lab)}",
            code="work.no_terminal",
        )
    wake = os.pipe()
    # A warning from the grading thread would be written over the shell.
    silent = session.with_context(on_event=None)
    pane = TaskPane(exercise, silent.hint)
    threading.Thread(
        target=pane.follow, args=(silent.marks, lambda: os.write(wake[1], b"g")), daemon=True
    ).start()
    try:
        status_pane.run_above(_shell(exercise, on_host=exercise.on_host and not node), pane, wake)
    finally:
        pane.stop()
    grade = silent.preview()
    if not grade.failed:
        return check(lab=lab, course=course)
    course_output.grade(grade)
    commands = {name: f"labctl {name}{lab_flag(lab)}" for name in ("work", "check")}
    console.prose(
        Text("Some checks still fail. Run `{work}` to continue, or `{check}` to grade again.", **commands)
    )
    return FAILED


def _shell(exercise: Assignment, *, on_host: bool) -> list[str]:
    """The command for the pane's pseudo-terminal, which needs a process of its own."""
    if not on_host:
        return run.python_module("labctl", exercise.access, exercise.node, "--lab", exercise.lab)
    from labctl.api.terminal import host_shell

    console.prose(
        Text(
            "This shell is on the host, where most of this exercise is done. `{ssh}` opens a shell on {node},"
            " and `exit` returns from it.",
            ssh=f"labctl {exercise.access} {exercise.node}",
            node=exercise.node,
        )
    )
    return host_shell(exercise.lab)
