"""The pane of `labctl work`: the tasks in full, what fails, and hints."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from labctl.base.errors import LabError
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.output.course_output import TASK_MARKS, problem_lines
from labctl.cli.output.wrapping import cell_len, chop_cells, fold

if TYPE_CHECKING:
    from labctl.api.course.results import Assignment, Hints, Marks, Problem

BUSY_SECONDS, IDLE_SECONDS = 1.0, 10.0  # between gradings, with and without activity in the shell
MIN_ROWS = 12  # a smaller terminal shows only the shell
PROBLEM_ROWS = 4
# xterm, rxvt and PuTTY, the Linux console
HINT_KEYS = (b"\x1bOQ", b"\x1b[12~", b"\x1b[[B")
PAGE_KEYS = (b"\x1bOR", b"\x1b[13~", b"\x1b[[C")
Block = list[console.Line]


class TaskPane:
    """A status_pane.Pane. It opens at the first unfinished task; F3 turns the page, F2 reveals a hint."""

    def __init__(self, exercise: Assignment, hint: Callable[[], Hints], marks: Marks | None = None) -> None:
        self._exercise = exercise
        self._hint = hint
        self._marks = marks
        self._hints: Sequence[str] = ()  # shown instead of the tasks
        self._page = 0
        self._error = ""
        self._activity, self._stopped = threading.Event(), threading.Event()

    def follow(self, grade: Callable[[], Marks], redraw: Callable[[], object]) -> None:
        """Update the marks until stop() is called."""
        while not self._stopped.is_set():
            self._activity.clear()
            began = time.monotonic()
            try:
                self.update(grade())
            except LabError as error:  # e.g. the lab was removed
                self._error = error.message
            except RuntimeError:  # the interpreter is exiting and starts no more threads
                if self._stopped.is_set():
                    return
                raise
            redraw()
            self._stopped.wait(max(BUSY_SECONDS, time.monotonic() - began))  # leave half the CPU to the shell
            self._activity.wait(IDLE_SECONDS)

    def update(self, marks: Marks) -> None:
        """Show new marks. A task whose state has changed brings the first page of tasks back."""
        if self._marks and [task.state for task in marks.tasks] != [task.state for task in self._marks.tasks]:
            self._hints, self._page = (), 0
        self._marks, self._error = marks, ""

    def stop(self) -> None:
        self._stopped.set()
        self._activity.set()

    def touched(self) -> None:
        self._activity.set()

    def pressed(self, keys: bytes) -> bool:
        if keys in HINT_KEYS:
            self._reveal_hint()
        elif keys in PAGE_KEYS:
            self._page += 1
        return keys in (*HINT_KEYS, *PAGE_KEYS)

    def _reveal_hint(self) -> None:
        try:
            hints = self._hint()
        except LabError as error:
            self._hints = [error.message]
        except OSError as error:  # e.g. a full disk; the shell must survive it
            self._hints = [str(error)]
        else:
            numbered = [
                Text("Hint {number} of {count}: {text}", number=number, count=hints.total, text=text)
                for number, text in enumerate(hints.hints, start=1)
            ]
            self._hints = [*([hints.notice] if hints.notice else []), *numbered[::-1]]
        self._page = 0

    def height(self, columns: int, rows: int) -> int:
        """The heading, all tasks and a problem; at most half of the terminal."""
        needed = sum(len(_wrapped("  1. ", task, columns)) for task in self._exercise.tasks)
        return min(1 + needed + PROBLEM_ROWS, rows // 2) if rows >= MIN_ROWS else 0

    def lines(self, columns: int, rows: int) -> Sequence[str]:
        room = max(1, rows - 1)
        pages = _pages([_wrapped("", hint, columns) for hint in self._hints], room)
        if self._page >= len(pages) and self._hints:
            self._hints, self._page = (), 0
        if not self._hints:
            pages = self._task_pages(columns, room)
        self._page %= len(pages)
        body = [console.cut(line, columns) for line in pages[self._page]]
        return [self._heading(columns, len(pages)), *body][:rows]

    def _heading(self, columns: int, pages: int) -> str:
        marks = self._marks
        name = marks.exercise if marks else self._exercise.id
        if marks is None:
            state = Text("{id}: grading …", id=name)
        else:
            state = Text(
                "{id}: {done} of {count} tasks done", id=name, done=marks.done, count=len(marks.tasks)
            )
        keys = [Text("F2 hint")]
        if self._hints and self._page == pages - 1:
            keys.append(Text("F3 tasks"))
        elif pages > 1:
            keys.append(Text("F3 more ({page}/{pages})", page=self._page + 1, pages=pages))
        left, right = console.translate(state), "  ".join(map(console.translate, keys))
        gap = " " * max(2, columns - cell_len(left) - cell_len(right))
        return console.cut([(left + gap + right, "reverse")], columns)

    def _task_pages(self, columns: int, room: int) -> list[Block]:
        """All tasks in order if they fit; otherwise the first unfinished one comes first."""
        marks = self._marks
        notice = self._error or (
            Text("No check fails. Press Ctrl-D to leave the shell and run the remaining checks.")
            if marks and marks.ok
            else ""
        )
        top = [_wrapped("", notice, columns, style="bold")] if notice else []
        if marks is None:
            numbered = enumerate(self._exercise.tasks, start=1)
            return _pages([*top, *(_wrapped(f"  {n}. ", text, columns) for n, text in numbered)], room)
        current = next((task for task in marks.tasks if task.state == "failed"), None)
        blocks = []
        for task in marks.tasks:
            mark, style = TASK_MARKS[task.state]
            block = _wrapped(f"{mark} {task.number}. ", task.text, columns, mark=style)
            blocks.append(block + (_problem(task.problems[0], columns) if task is current else []))
        if marks.problems:
            blocks.append(_problem(marks.problems[0], columns))
        if sum(map(len, [*top, *blocks])) > room and not marks.ok:
            first = current.number - 1 if current else len(marks.tasks)
            while first and marks.tasks[first - 1].state == "unchecked":  # it may still be to do
                first -= 1
            blocks = [*blocks[first:], *blocks[:first]]
        return _pages([*top, *blocks], room)


def _problem(problem: Problem, columns: int) -> Block:
    return [
        line
        for label, text in problem_lines(problem)
        for line in _wrapped(label, text, columns, style="yellow")
    ]


def _wrapped(label: str, text: str, columns: int, *, mark: str = "", style: str = "") -> Block:
    under = min(cell_len(label), columns // 2)
    folded = fold(" ".join(console.translate(text).split()), columns + 1 - under)
    rows = [part for row in folded.splitlines() for part in chop_cells(row, max(2, columns - under))]
    return [
        [(" " * under if index else label, mark or style), (row, style)] for index, row in enumerate(rows)
    ]


def _pages(blocks: Sequence[Block], room: int) -> list[Block]:
    """A block is split only if it is longer than a page."""
    pages: list[Block] = []
    for block in blocks:
        if pages and len(pages[-1]) + len(block) <= room:
            pages[-1] = [*pages[-1], *block]
        else:
            pages += [block[start : start + room] for start in range(0, len(block), room)]
    return pages
