"""`labctl work`: a shell in a node, with the exercise's tasks and their marks below it."""

from __future__ import annotations

import os
import sys
import threading
import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console
from labctl.cli import course_open as front
from labctl.cli import course_print as printed
from labctl.cli.frame import LabOption, known_lab, require_root, require_running
from labctl.cli.helping import add
from labctl.errors import FAILED, LabError, UsageError
from labctl.paths import DEFAULT_LAB, lab_flag
from labctl.text import Joined, MappedText, Text

if TYPE_CHECKING:
    from labctl.course.environment import ExerciseEnv
    from labctl.course.exercise import Exercise
    from labctl.course.fact_checks import PointResult

PACE, IDLE = 1.0, 10.0  # s between two gradings: while something is done in the shell, and while not
SHARE, LEAST = 3, 12  # our part of the terminal; in one with fewer rows there is only the shell


def register(app: typer.Typer) -> None:
    """Add this command to the app."""
    add(app, "work", work)


def work(
    node: Annotated[
        str | None, typer.Argument(metavar="[NODE]", help="node1, node2, …; else where most of it is done.")
    ] = None,
    lab: LabOption = DEFAULT_LAB,
    lang: front.LangOption = None,
    course: front.CourseOption = None,
) -> int:
    """A shell in a node for the current exercise, with its tasks and their marks below it."""
    require_root("work")
    from labctl.cli import status_pane
    from labctl.cli.course_host import place_of
    from labctl.cli.course_results import check, show
    from labctl.course.grade import grade

    paths, _ = require_running(lab)
    known = front.open_record(paths, lang)
    chosen = front.under_way(course, known, lab)
    described = known_lab(paths)
    where = described.node(node).name if node else chosen.workplace
    if not all(stream and stream.isatty() for stream in (sys.stdin, sys.stdout)):
        raise UsageError(Text("This needs a terminal."), fix=f"labctl check{lab_flag(lab)}")
    wake = os.pipe()
    env = place_of(described, paths)
    grades = Grades(env, chosen, lambda: os.write(wake[1], b"g"))
    verb = printed.way_in(chosen, described, where)
    argv = [sys.executable, "-m", "labctl", verb, where, "--lab", lab]
    status_pane.run_above(argv, grades, wake)
    grades.end()
    results = grade(env, chosen, proofs=False, patient=False)
    if not any(one.failed for one in results):
        return check(lab=lab, course=course)
    show(results)
    again, grading = (f"labctl {verb}{lab_flag(lab)}" for verb in ("work", "check"))
    console.line(Text("Not all is right yet. `{work}` goes on, `{check}` grades.", work=again, check=grading))
    return FAILED


class Grades:
    """Grades while the shell runs, without proofs. done: nothing was missing at the last look."""

    def __init__(self, env: ExerciseEnv, chosen: Exercise, tell: Callable[[], object]) -> None:
        self.done = False
        self._place = env
        self._chosen = chosen
        self._tell = tell
        self._results: list[PointResult] = []
        self._trouble = ""
        self._touched, self._ended = threading.Event(), threading.Event()
        threading.Thread(target=self._again_and_again, daemon=True).start()

    def touched(self) -> None:
        """Something was done in the shell: it is worth looking."""
        self._touched.set()

    def end(self) -> None:
        """No more looks; the last one may still be under way."""
        self._ended.set()
        self._touched.set()

    def height(self, rows: int) -> int:
        """A line each for the heading, the tasks and two of what is missing, as far as there is room."""
        return min(len(self._chosen.tasks) + 3, rows // SHARE) if rows >= LEAST else 0

    def lines(self, columns: int, rows: int) -> Sequence[str]:
        """The heading, then tasks and what is missing; where there is little room, not what is done."""
        results = self._results
        words = {"id": self._chosen.id, "count": len(self._marks())}
        if self._trouble:
            heading: str = Text("{id}: {trouble}", id=self._chosen.id, trouble=self._trouble)
        elif not results:
            heading = Text("{id}: looking at the lab …", id=self._chosen.id)
        elif self.done:
            heading = Text("{id}: all is right so far. Ctrl-D ends the shell and tries the rest.", **words)
        else:
            right = sum(mark == "passed" for mark in self._marks().values())
            heading = Text("{id}: {right} of {count} tasks are right", right=right, **words)
        first = console.cut([(heading, "reverse")], columns)
        return [first, *(console.cut(line, columns) for line in self._ranked(rows - 1))]

    def _marks(self) -> dict[int, str]:
        """The state of each task that is judged; skipped while something before it is wrong."""
        found: dict[int, set[str]] = {}
        tasks = {check.id: check.task for check in self._chosen.checks}
        for one in self._results:
            found.setdefault(tasks[one.id] or 0, set()).add(str(one.status))
        order = ("failed", "passed", "skipped")
        return {task: next(state for state in order if state in states) for task, states in found.items()}

    def _ranked(self, most: int) -> list[console.Line]:
        """So many lines about the tasks, the most urgent ones, in the tasks' order."""
        marks, tasks = self._marks(), {check.id: check.task or 0 for check in self._chosen.checks}
        missing = {tasks[one.id]: one for one in reversed(self._results) if one.failed}
        urgent = min(missing, default=None)
        lines: list[tuple[int, int, console.Line]] = []  # rank, order, line
        for number, task in enumerate(self._chosen.tasks, start=1):
            state = marks.get(number, "")
            mark, style = console.MARKS.get(state, (" ", ""))
            text = MappedText(task.text, lambda told: " ".join(self._place.fill(told, shell=False).split()))
            rank = 0 if number == urgent else {"failed": 2, "passed": 5}.get(state, 3)
            lines.append((rank, 2 * number, [(f"{mark} ", style), (Joined("", [f"{number}. ", text]), "")]))
        for number, one in missing.items():
            line: console.Line = [(f"     {self._found(number, one)}", "yellow")]
            lines.append((1 if number == urgent else 4, 2 * number + 1, line))
        chosen = sorted(lines, key=lambda one: one[:2])[:most]
        return [line for _, _, line in sorted(chosen, key=lambda one: one[1])]

    def _found(self, number: int, one: PointResult) -> str:
        """What was found, without the point, which the task above says already."""
        point = next(check.point for check in self._chosen.checks if check.id == one.id)
        filled = MappedText(point.text, partial(self._place.fill, shell=False))
        said = console.told(one.message).removeprefix(f"{number}. ")
        more = sum(other.failed and other.id == one.id for other in self._results) - 1
        where = f"{one.node}{f' (+{more})' if more else ''}: " if one.node else ""
        return where + said.removeprefix(f"{console.told(filled)}: ")

    def _again_and_again(self) -> None:
        from labctl.course.grade import grade

        while not self._ended.is_set():
            self._touched.clear()
            began = time.monotonic()
            try:
                self._results = grade(self._place, self._chosen, proofs=False, patient=False)
                self._trouble = ""
            except LabError as error:  # a node that is off, a lab that is taken down
                self._trouble = error.message
            except RuntimeError:  # labctl itself ends, and starts no more threads
                if self._ended.is_set():
                    return
                raise
            self.done = bool(self._results) and not any(one.failed for one in self._results)
            self._tell()
            time.sleep(max(PACE, time.monotonic() - began))  # half of the machine's time is the shell's
            self._touched.wait(IDLE)
