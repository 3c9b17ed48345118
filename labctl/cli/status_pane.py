"""A program's terminal with some rows of ours below it, which change while the program runs.

The terminal itself scrolls only the rows above (DECSTBM), as apt's install-progress.cc does for its progress.
What the program prints stays in the terminal's own scrollback, and its positions need no translation.
https://invisible-island.net/xterm/ctlseqs/ctlseqs.html
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import pty
import re
import select
import signal
import struct
import termios
import time
import tty
from collections.abc import Iterator, Sequence
from typing import Final, Protocol

from labctl import run

QUIET, LONGEST = 0.05, 0.5  # s without output before we draw: the program may be within a sequence
CHUNK = 65536
HELD: Final = 1 << 20  # bytes of one sequence, such as a picture, that are held back until it is whole
SAVE, RESTORE = b"\x1b7", b"\x1b8"
# All rows scroll again, nothing is below the cursor, and no mode is left on by a program that was killed.
MODES = "\x1b[0m\x1b(B\x0f\x1b[?25h\x1b[?7h\x1b[4l\x1b[?1l\x1b>\x1b[?2004l"
MICE = "".join(f"\x1b[?{mode}l" for mode in (1000, 1002, 1003, 1006))
AS_BEFORE = f"\x1b7\x1b[r\x1b8\x1b[J{MODES}{MICE}"
# For when labctl itself was killed, perhaps within the other screen: ?1047 leaves the cursor alone.
END = """printf '\\033[?1047l%s' "$2" >"$0"; stty -F "$0" "$1" """

# A sequence, or a character in UTF-8, that the next bytes will end.
UNFINISHED: Final = re.compile(
    rb"(?:\x1b(?:\[[0-?]*[ -/]*|[\]PX^_][^\x07\x1b]*\x1b?|[ -/]*)?"
    rb"|[\xc0-\xf7]|[\xe0-\xf7][\x80-\xbf]|[\xf0-\xf7][\x80-\xbf]{2})\Z"
)
# What reaches our rows: margins, a reset, the other screen, erasing, and a row's number.
REACHING: Final = re.compile(
    rb"\x1b(?:\[(?P<top>\d*)(?:;(?P<bottom>\d*))?r|(?P<reset>c|\[!p|\[\?(?:47|1047|1049)(?P<aside>[hl]))"
    rb"|(?P<erase>\[[02]?J)|\[(?P<row>\d+)(?P<rest>(?:;\d*)?[Hfd]))"
)


class Pane(Protocol):
    """What is shown in the lower rows."""

    def height(self, rows: int) -> int:
        """How many rows it takes of a terminal with so many."""
        ...

    def lines(self, columns: int, rows: int) -> Sequence[str]:
        """At most so many lines, none wider than that."""
        ...

    def touched(self) -> None:
        """A command has begun or ended in the program."""
        ...


class OutputFilter:
    """Keeps what a program prints in the upper rows.

    damaged: it may have erased ours.  aside: it is in the other screen, which editors and pagers use.
    """

    def __init__(self) -> None:
        self.rows = 0
        self.aside = False
        self.damaged = False
        self._held = b""

    @property
    def margins(self) -> bytes:
        """Only our program's rows scroll; setting them moves the cursor, so it is kept."""
        return SAVE + b"\x1b[1;%dr" % self.rows + RESTORE

    def passed(self, output: bytes) -> bytes:
        """The program's output as the terminal gets it, up to its last whole sequence."""
        output = self._held + output
        found = UNFINISHED.search(output)
        whole = found.start() if found and len(output) - found.start() < HELD else len(output)
        self._held = output[whole:]
        return REACHING.sub(self._kept, output[:whole])

    def _kept(self, found: re.Match[bytes]) -> bytes:
        if found["row"]:
            return b"\x1b[%d%b" % (min(int(found["row"]), self.rows), found["rest"])
        if found["erase"] or found["reset"]:
            self.damaged = True
            self.aside = found["aside"] == b"h" if found["aside"] else self.aside
            return found[0] + (self.margins if found["reset"] else b"")
        bottom = min(int(found["bottom"] or 0) or self.rows, self.rows)
        return b"\x1b[%d;%dr" % (int(found["top"] or 1), bottom)


def run_above(argv: Sequence[str], pane: Pane, wake: tuple[int, int]) -> int:
    """Run a program on this terminal, above these rows; its exit code.

    wake: a pipe; a byte in it has the rows drawn again.  However this ends, the terminal is as before.
    Raises termios.error where there is no terminal.
    """
    screen = 1
    name = os.ttyname(screen)
    saved = run.run(["stty", "-F", name, "-g"], timeout=10).stdout.strip()
    before = termios.tcgetattr(screen)
    program, inside = pty.openpty()
    with run.cleanup_on_exit(["sh", "-c", END, name, saved, AS_BEFORE]), _resized(wake[1]):
        tty.setraw(0, termios.TCSADRAIN)
        shared = _SplitTerminal(screen, program, pane)
        shared.resize()
        process = run.within(argv, inside)
        os.close(inside)
        try:
            shared.relay(wake[0], os.pidfd_open(process.pid))
        finally:
            os.close(program)  # a hang-up, to a program that is still there
            ended = run.hung_up(process)
        shared.leave()
        termios.tcsetattr(screen, termios.TCSADRAIN, before)
    return ended


class _SplitTerminal:
    """The terminal, between the program and our rows."""

    def __init__(self, screen: int, program: int, pane: Pane) -> None:
        self._screen = screen
        self._program = program
        self._pane = pane
        self._upper = OutputFilter()
        self._size = (0, 0)

    def resize(self) -> None:
        """Divide the terminal as it is now. What the cursor is at stays in sight, above our rows."""
        columns, rows = os.get_terminal_size(self._screen)
        if (columns, rows) == self._size:
            return
        self._size = columns, rows
        height = self._pane.height(rows)
        self._upper.rows = rows - height
        room = b"\n" * height + (b"\x1b[%dA" % height if height else b"")
        _write(self._screen, SAVE + b"\x1b[r" + RESTORE + b"\x1b[J" + room + self._upper.margins)
        size = struct.pack("HHHH", self._upper.rows, columns, 0, 0)
        fcntl.ioctl(self._program, termios.TIOCSWINSZ, size)
        self._draw()

    def relay(self, wake: int, ended: int) -> None:
        """Carry bytes both ways until the program has ended, or the terminal is gone. ended: its pidfd."""
        typed = b""
        entered = False
        last = 0.0  # the program's latest output
        wanted = time.monotonic()  # since when our rows are old; 0: they are not
        os.set_blocking(self._program, False)
        while True:
            pause = QUIET if wanted else None
            ready, writable, _ = select.select(
                [0, self._program, wake, ended], [self._program] if typed else [], [], pause
            )
            now = time.monotonic()
            if self._program in ready:
                if not (output := _read(self._program)):
                    return
                _write(self._screen, self._upper.passed(output))
                if entered:  # a command has begun or ended; keys alone do nothing
                    self._pane.touched()
                last = now
            elif ended in ready:  # another process may still have the terminal open
                return
            if wake in ready:
                os.read(wake, CHUNK)
                self.resize()
                wanted = wanted or now
            if 0 in ready:
                if not (keys := _read(0)):
                    return
                typed += keys
                entered = b"\r" in keys
            if writable:
                with contextlib.suppress(BlockingIOError):
                    typed = typed[os.write(self._program, typed) :]
            if self._upper.damaged:
                wanted = wanted or now
            if wanted and (now - last >= QUIET or now - wanted > LONGEST):
                self._draw()
                wanted = 0.0

    def leave(self) -> None:
        """The terminal as it was. The program may have been cut off, as when its node is fenced."""
        _write(self._screen, (("\x1b[?1049l" if self._upper.aside else "") + AS_BEFORE).encode())

    def _draw(self) -> None:
        columns, rows = self._size
        first = self._upper.rows + 1
        lines = list(self._pane.lines(columns - 1, rows - self._upper.rows)) if first <= rows else []
        lines += [""] * (rows - first + 1 - len(lines))
        told = "".join(f"\x1b[{first + number};1H\x1b[0m\x1b[2K{line}" for number, line in enumerate(lines))
        _write(self._screen, SAVE + b"\x1b(B\x0f" + told.encode() + RESTORE)
        self._upper.damaged = False


@contextlib.contextmanager
def _resized(wake: int) -> Iterator[None]:
    """A change of the terminal's size is a byte in this pipe."""
    previous = signal.signal(signal.SIGWINCH, lambda *_: os.write(wake, b"s"))
    try:
        yield
    finally:
        signal.signal(signal.SIGWINCH, previous)


def _read(source: int) -> bytes:
    """What is there; b"" at its end. The end of a terminal's program is an error of its own, EIO."""
    try:
        return os.read(source, CHUNK)
    except OSError as error:
        if error.errno != errno.EIO:
            raise
        return b""


def _write(target: int, text: bytes) -> None:
    while text:
        text = text[os.write(target, text) :]
