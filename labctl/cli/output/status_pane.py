"""Runs a program in the upper part of the terminal, with a status pane below it.

The terminal's scrolling region (DECSTBM) is limited to the upper rows, as in apt's install-progress.cc. The
program's output stays in the terminal's scrollback, and its cursor positions need no translation.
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

from labctl.base import run, syscalls

QUIET, LONGEST = 0.05, 0.5  # seconds: draw after a pause in the output, or at the latest after this
CHUNK = 65536
HELD: Final = 1 << 20  # bytes of one sequence, such as a picture, that are held back until it is whole
SAVE, RESTORE = b"\x1b7", b"\x1b8"
# Reset the scrolling region, erase below the cursor, and switch off modes that a killed program left on.
MODES = "\x1b[0m\x1b(B\x0f\x1b[?25h\x1b[?7h\x1b[4l\x1b[?1l\x1b>\x1b[?2004l"
MICE = "".join(f"\x1b[?{mode}l" for mode in (1000, 1002, 1003, 1006))
AS_BEFORE = f"\x1b7\x1b[r\x1b8\x1b[J{MODES}{MICE}"
# Runs if labctl itself is killed. ?1047 leaves the alternate screen without moving the cursor.
END = """printf '\\033[?1047l%s' "$2" >"$0"; stty -F "$0" "$1" """

# An incomplete escape sequence or UTF-8 character.
UNFINISHED: Final = re.compile(
    rb"(?:\x1b(?:\[[0-?]*[ -/]*|[\]PX^_][^\x07\x1b]*\x1b?|[ -/]*)?"
    rb"|[\xc0-\xf7]|[\xe0-\xf7][\x80-\xbf]|[\xf0-\xf7][\x80-\xbf]{2})\Z"
)
# Sequences that can affect the pane: margins, resets, the alternate screen, erasing, absolute rows.
REACHING: Final = re.compile(
    rb"\x1b(?:\[(?P<top>\d*)(?:;(?P<bottom>\d*))?r|(?P<reset>c|\[!p|\[\?(?:47|1047|1049)(?P<aside>[hl]))"
    rb"|(?P<erase>\[[02]?J)|\[(?P<row>\d+)(?P<rest>(?:;\d*)?[Hfd]))"
)


class Pane(Protocol):
    """The content of the status pane."""

    def height(self, columns: int, rows: int) -> int:
        """The pane's height in a terminal of this size."""
        ...

    def lines(self, columns: int, rows: int) -> Sequence[str]:
        """The lines to show; they must fit the given size."""
        ...

    def touched(self) -> None:
        """Called when a command probably starts or ends in the program."""
        ...

    def pressed(self, keys: bytes) -> bool:
        """Offered what the user types, except in a full-screen program. True keeps it from the program."""
        ...


class OutputFilter:
    """Rewrites the program's escape sequences so that they stay in the upper rows.

    damaged: the pane may have been erased.  aside: the program uses the alternate screen.
    """

    def __init__(self) -> None:
        self.rows = 0
        self.aside = False
        self.damaged = False
        self._held = b""

    @property
    def margins(self) -> bytes:
        """Set the scrolling region. That moves the cursor, so its position is saved and restored."""
        return SAVE + b"\x1b[1;%dr" % self.rows + RESTORE

    def passed(self, output: bytes) -> bytes:
        """The filtered output. An incomplete sequence at its end is held back for the next call."""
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
    """Run a program above the pane and return its exit code. The terminal is always restored.

    wake: a pipe; writing a byte to it redraws the pane. Raises termios.error without a terminal.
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
            shared.relay(wake[0], syscalls.pidfd_open(process.pid))
        finally:
            os.close(program)  # a hang-up, to a program that is still there
            ended = run.hung_up(process)
        shared.leave()
        termios.tcsetattr(screen, termios.TCSADRAIN, before)
    return ended


class _SplitTerminal:
    """The terminal, divided between the program and the pane."""

    def __init__(self, screen: int, program: int, pane: Pane) -> None:
        self._screen = screen
        self._program = program
        self._pane = pane
        self._upper = OutputFilter()
        self._size = (0, 0)

    def resize(self) -> None:
        """Divide the terminal at its current size, keeping the cursor's line visible."""
        columns, rows = os.get_terminal_size(self._screen)
        if (columns, rows) == self._size:
            return
        self._size = columns, rows
        height = self._pane.height(columns - 1, rows)
        self._upper.rows = rows - height
        room = b"\n" * height + (b"\x1b[%dA" % height if height else b"")
        _write(self._screen, SAVE + b"\x1b[r" + RESTORE + b"\x1b[J" + room + self._upper.margins)
        size = struct.pack("HHHH", self._upper.rows, columns, 0, 0)
        fcntl.ioctl(self._program, termios.TIOCSWINSZ, size)
        self._draw()

    def relay(self, wake: int, ended: int) -> None:
        """Copy input and output until the program exits or the terminal closes. ended: its pidfd."""
        typed = b""
        entered = False
        last = 0.0  # the program's latest output
        wanted = time.monotonic()  # when the pane became outdated; 0 if it is current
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
                typed += self._for_program(keys)
                entered = b"\r" in keys
            if writable:
                with contextlib.suppress(BlockingIOError):
                    typed = typed[os.write(self._program, typed) :]
            if self._upper.damaged:
                wanted = wanted or now
            if wanted and (now - last >= QUIET or now - wanted > LONGEST):
                self._draw()
                wanted = 0.0

    def _for_program(self, keys: bytes) -> bytes:
        """The keys, unless the pane takes them."""
        visible = self._upper.rows < self._size[1]
        if visible and not self._upper.aside and self._pane.pressed(keys):
            self._draw()
            return b""
        return keys

    def leave(self) -> None:
        """Reset the terminal; the program may not have done so, e.g. if its node was fenced."""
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
    """Write a byte to this pipe whenever the terminal is resized."""
    previous = signal.signal(signal.SIGWINCH, lambda *_: os.write(wake, b"s"))
    try:
        yield
    finally:
        signal.signal(signal.SIGWINCH, previous)


def _read(source: int) -> bytes:
    """Read what is available; b"" at the end, which a pseudo-terminal reports as EIO."""
    try:
        return os.read(source, CHUNK)
    except OSError as error:
        if error.errno != errno.EIO:
            raise
        return b""


def _write(target: int, text: bytes) -> None:
    while text:
        text = text[os.write(target, text) :]
