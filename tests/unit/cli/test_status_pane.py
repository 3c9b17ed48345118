"""A program with rows of ours below it, on a real terminal: tmux is one whose screen can be read."""

from __future__ import annotations

import os
import shlex
import signal
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.cli.output.status_pane import OutputFilter
from tests.rig.status_pane import ROWS

ROOT = Path(__file__).parents[3]
TIMEOUT = 30.0
# As an editor has it: the other screen, all of it cleared and scrolling, a word in its last row; then a key.
EDITOR = r"""
import os, sys, termios, tty
rows = os.get_terminal_size().lines
before = termios.tcgetattr(0)
tty.setraw(0)
sys.stdout.write(f"\x1b[?1049h\x1b[2J\x1b[r\x1b[999;1Hlast of {rows}\x1b[1;1Hfirst\r\n\x1b[5S")
sys.stdout.flush()
os.read(0, 1)
sys.stdout.write("\x1b[?1049l")
sys.stdout.flush()
termios.tcsetattr(0, termios.TCSANOW, before)
"""


class Screen:
    """One terminal with a shell in it."""

    def __init__(self, folder: Path) -> None:
        self._tmux = ["tmux", "-S", str(folder / "tmux"), "-f", os.devnull]
        (folder / "editor.py").write_text(EDITOR)
        self.editor = shlex.join([sys.executable, str(folder / "editor.py")])
        environment = f"PYTHONPATH={shlex.quote(str(ROOT))} PS1='$ ' HISTFILE="
        self.tell("new-session", "-d", "-x", "80", "-y", "24", f"env {environment} bash --norc")

    def tell(self, *words: str) -> str:
        return run([*self._tmux, *words], timeout=TIMEOUT).stdout

    def type(self, line: str, *, enter: bool = True) -> None:
        self.tell("send-keys", "-l", line)
        if enter:
            self.tell("send-keys", "Enter")

    @property
    def rows(self) -> list[str]:
        return self.tell("capture-pane", "-p").split("\n")[:-1]

    def until(self, what: str, there: Callable[[list[str]], bool]) -> list[str]:
        """The rows once it is so."""
        found: list[str] = []

        def seen() -> bool:
            found[:] = self.rows
            return there(found)

        wait_until(what, seen, timeout=TIMEOUT, every=0.05)
        return found

    def run_above(self) -> None:
        """A shell above our rows."""
        self.type(f"clear; {shlex.quote(sys.executable)} -m tests.rig.status_pane bash --norc")
        self.until("our rows", lambda rows: rows[-ROWS:][0] == "[79x3]" and "$" in rows[:-ROWS])

    def is_as_before(self) -> None:
        """A whole screen scrolls, and the shell edits its lines."""
        self.type("stty -a | grep -c ' icanon'; seq 30")
        rows = self.until("a whole screen", lambda rows: rows[-2:] == ["30", "$"])
        assert rows[0] == "8"
        assert self.tell("capture-pane", "-p", "-S", "-40").count("\n1\n") >= 1


@pytest.fixture
def screen(tmp_path: Path) -> Iterator[Screen]:
    made = Screen(tmp_path)
    yield made
    made.tell("kill-server")


@pytest.mark.needs("test")
def test_what_the_program_prints_scrolls_above_our_rows(screen: Screen) -> None:
    screen.run_above()
    screen.type("seq 40")
    rows = screen.until("the last number", lambda rows: rows[-ROWS - 2 :][:2] == ["40", "$"])
    assert rows[:-ROWS] == [*map(str, range(21, 41)), "$"]
    assert "마지막 줄" in rows[-1]
    assert "\n5\n6\n7\n" in screen.tell("capture-pane", "-p", "-S", "-"), (
        "the terminal keeps what has left it"
    )
    number = rows[-2]
    screen.until("a newer number", lambda now: now[-2] != number and now[:-ROWS] == rows[:-ROWS])


@pytest.mark.needs("test")
def test_a_full_screen_program_has_the_rows_above(screen: Screen) -> None:
    screen.run_above()
    screen.type(f"echo here; {screen.editor}")
    edited = f"last of {24 - ROWS}"
    screen.until("the editor", lambda rows: edited in "\n".join(rows[:-ROWS]) and rows[-ROWS] == "[79x3]")
    screen.type("q", enter=False)
    screen.until("the shell's own screen", lambda rows: "here" in rows and rows[-ROWS] == "[79x3]")


@pytest.mark.needs("test")
def test_the_terminal_may_change_its_size(screen: Screen) -> None:
    screen.run_above()
    screen.type("seq 40")
    for columns, height, ours in ((100, 30, ROWS), (50, 12, ROWS), (50, 5, 0), (80, 24, ROWS)):
        screen.tell("resize-window", "-x", str(columns), "-y", str(height))
        size = f"{height - ours} {columns}"
        known = f'until test "$(stty size)" = "{size}"; do sleep 0.05; done'
        screen.type(f"{known}; clear; stty size; seq 40 | tail -n 2")
        wanted = [size, "39", "40"]
        headings = [f"[{columns - 1}x{ours}]"] if ours else []

        def fits(rows: list[str], wanted: list[str] = wanted, headings: list[str] = headings) -> bool:
            return rows[:3] == wanted and [row for row in rows if row.startswith("[")] == headings

        screen.until(f"a terminal of {columns}x{height}", fits)


@pytest.mark.needs("test")
def test_control_keys_are_the_programs(screen: Screen) -> None:
    screen.run_above()
    # Typed ahead of the program, Ctrl-C would reach the shell that is about to start it.
    screen.type("sh -c 'echo begun; exec sleep 99'")
    screen.until("the program", lambda rows: "begun" in rows)
    screen.tell("send-keys", "C-c")
    screen.until("the prompt after Ctrl-C", lambda rows: rows[3:4] == ["$"])
    screen.tell("send-keys", "C-d")
    screen.until("the end after Ctrl-D", lambda rows: "ended with 130" in rows)
    screen.is_as_before()


@pytest.mark.parametrize("within", ["sleep 99", "editor"])
@pytest.mark.needs("test")
def test_the_terminal_is_as_before_when_labctl_is_killed(screen: Screen, tmp_path: Path, within: str) -> None:
    screen.run_above()
    program = screen.editor if within == "editor" else within
    screen.type(f"echo $PPID >{tmp_path}/pid; {program}")
    screen.until("the editor", lambda rows: "last of" in "\n".join(rows) or within != "editor")
    wait_until("its pid", (tmp_path / "pid").exists, timeout=TIMEOUT)
    os.kill(int((tmp_path / "pid").read_text()), signal.SIGKILL)
    screen.until("the end of our rows", lambda rows: "[79x3]" not in rows)
    screen.is_as_before()


SEQUENCES = [
    ("\x1b[r", "\x1b[1;20r"),
    ("\x1b[3;24r", "\x1b[3;20r"),
    ("\x1b[3;9r", "\x1b[3;9r"),
    ("\x1b[?7r", "\x1b[?7r"),
    ("\x1b[24;1H", "\x1b[20;1H"),
    ("\x1b[999d", "\x1b[20d"),
    ("\x1b[4;2f", "\x1b[4;2f"),
    ("\x1b]0;a title 가\x07", "\x1b]0;a title 가\x07"),
    ("\x1b[1;31mred 한글", "\x1b[1;31mred 한글"),
    ("\x1b(0", "\x1b(0"),
]


@pytest.mark.parametrize(("printed", "passed"), SEQUENCES, ids=[repr(printed) for printed, _ in SEQUENCES])
def test_a_sequence_may_come_in_parts(printed: str, passed: str) -> None:
    whole = f"{printed}.".encode()
    for cut in range(len(whole) + 1):
        upper = OutputFilter()
        upper.rows = 20
        assert (upper.passed(whole[:cut]) + upper.passed(whole[cut:])).decode() == f"{passed}."
