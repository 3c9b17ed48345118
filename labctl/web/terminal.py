"""One terminal: a shell that outlives its tabs, its scrollback, and flow control towards them."""

from __future__ import annotations

import asyncio
import contextlib
import os
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from labctl.api.shell import CommandChannel
from labctl.base.deadline import Deadline
from labctl.base.errors import LabError
from labctl.web.calls import call, until_set
from labctl.web.protocol import MAX_INPUT_BYTES, SCROLLBACK_BYTES, WINDOW_BYTES, TerminalState

CHUNK_BYTES = 32 * 1024
UNWATCHED_PAUSE_SECONDS = 0.25  # after each window of output that no tab shows
RETRY_SECONDS, MAX_RETRY_SECONDS = 0.5, 8.0
PROMPT = b"\x1b[?2004h"  # readline enables bracketed paste at every prompt
# Ends what a cut-off program may have left on: the alternate screen, mouse reports, other modes (DECSTR).
RESET_MODES = b"\x1b[?1047l\x1b[?1000;1002;1003;1006;2004l\x1b[!p\r\n"
NOTICE = b"\x1b[7m %s \x1b[0m\r\n"  # in reverse video


@dataclass(eq=False)
class Viewer:
    """A tab. position: the offset of the next byte for it; None before the replay."""

    position: int | None = None
    unacknowledged: int = 0
    wake: asyncio.Event = field(default_factory=asyncio.Event)


class Terminal:
    """Connects while a tab shows it and its target is available, and reconnects when it is cut off.

    on_state: called when `state` changes.  on_command: called when a command probably starts or ends.
    notice: the line before a shell that replaces a cut-off one, given whether the target was off in between.
    """

    def __init__(
        self,
        connect: Callable[[tuple[int, int]], CommandChannel],
        size: tuple[int, int],
        *,
        on_state: Callable[[], object],
        on_command: Callable[[], object],
        notice: Callable[[bool], str],
    ) -> None:
        self.state: TerminalState = "connecting"
        self.ended = False
        self.last_entered = 0.0  # when Enter was last pressed, in seconds since the epoch
        self._connect, self._size = connect, size
        self._on_state, self._on_command = on_state, on_command
        self._powered = self._ready = self._used = self._renewing = False
        self._notice = notice
        self._cut_off = self._was_off = False
        self._viewers: set[Viewer] = set()
        self._scrollback = bytearray()
        self._end = 0  # the offset after the last byte of output
        self._input = bytearray()
        self._fd: int | None = None
        self._reading = self._writing = False
        self._unwatched = 0
        self._wake = asyncio.Event()
        self._loop = asyncio.get_running_loop()
        self._task = asyncio.create_task(self._run())

    def set_target(self, *, powered: bool, ready: bool) -> None:
        """powered: an existing shell may still be alive.  ready: a new one can be started."""
        self._powered, self._ready = powered, ready
        self._was_off |= not powered
        if (not ready and self.state == "connecting") or (not powered and self.state == "exited"):
            self._set_state("waiting")
        self._wake.set()

    def renew_if_unused(self) -> None:
        """Replace the shell if no command has been entered in it."""
        if self.state == "connected" and not self._used:
            self._renewing = True
            self._set_state("connecting")
            self._disconnect()

    async def end(self) -> None:
        self.ended = True
        self._wake.set()
        self._wake_viewers()
        await asyncio.shield(self._task)

    # From the tabs

    @contextlib.contextmanager
    def viewer(self) -> Iterator[Viewer]:
        viewer = Viewer()
        self._viewers.add(viewer)
        self._wake.set()
        try:
            yield viewer
        finally:
            self._viewers.remove(viewer)
            self._regulate()

    def resize(self, size: tuple[int, int]) -> None:
        self._size = size
        self._wake.set()

    def type(self, data: bytes) -> bool:
        """Pass on input. Returns False if it was dropped because too much is unread."""
        if self.state == "exited" and b"\r" in data:
            self._set_state("connecting")
            self._wake.set()
        elif self.state in ("connecting", "connected"):
            if len(self._input) + len(data) > MAX_INPUT_BYTES:
                return False
            self._input += data
            self._used |= b"\r" in data
            self._write()
            if b"\r" in data:
                self.last_entered = time.time()
                self._on_command()
        return True

    def acknowledge(self, viewer: Viewer, count: int) -> None:
        viewer.unacknowledged = max(0, viewer.unacknowledged - count)
        viewer.wake.set()
        self._regulate()

    def take_output(self, viewer: Viewer) -> tuple[bytes, bool]:
        """The next output for a tab, and whether it is a replay that replaces the tab's screen."""
        if viewer.unacknowledged >= WINDOW_BYTES:
            return b"", False
        start = self._end - len(self._scrollback)
        if viewer.position is not None and viewer.position >= start:
            offset, replay = viewer.position - start, False
        else:  # a truncated scrollback may begin within a character or an escape sequence
            offset, replay = self._scrollback.find(b"\n", 0, 4096) + 1 if start else 0, True
        data = bytes(self._scrollback[offset:])
        viewer.position = self._end
        viewer.unacknowledged += len(data)
        return data, replay

    # The connection

    async def _run(self) -> None:
        pause = 0.0
        while not self.ended:
            if self.state == "exited" or not (self._viewers and self._ready):
                await until_set(self._wake)
                pause = 0.0
                continue
            early = Deadline.fixed(2 * MAX_RETRY_SECONDS)
            self._set_state("connecting")
            code = await self._session()
            if self._renewing:
                self._renewing = False
                continue
            self._set_state("waiting" if code is None else "exited")
            if code is None:
                pause = RETRY_SECONDS if early.expired else min(MAX_RETRY_SECONDS, 2 * pause or RETRY_SECONDS)
                await self._pause(pause)

    async def _pause(self, seconds: float) -> None:
        deadline = Deadline.fixed(seconds)
        while self._ready and not self.ended and not deadline.expired:
            await until_set(self._wake, deadline.remaining)

    async def _session(self) -> int | None:
        """Connect, and serve until the shell ends. Returns its exit code if the user ended it."""
        size = self._size
        try:
            channel = await call(self._connect, size)
        except LabError:  # the node has just lost power, the lab is being replaced, or an exam is graded
            return None
        try:
            if self._cut_off:
                self._append(NOTICE % self._notice(self._was_off).encode())
            self._was_off = False
            self._fd, self._used = channel.fileno(), b"\r" in self._input
            self._set_state("connected")
            self._regulate()
            self._write()
            while self._is_open():
                if size != self._size:
                    size = self._size
                    await call(channel.resize, *size)
                else:
                    await until_set(self._wake)
        finally:
            self._disconnect()
            code = await call(channel.close)
        self._append(RESET_MODES)
        self._cut_off = code is None and not self._renewing
        return code

    def _is_open(self) -> bool:
        return self._fd is not None and self._powered and not self.ended

    def _disconnect(self) -> None:
        if self._fd is not None:
            self._loop.remove_reader(self._fd)
            self._loop.remove_writer(self._fd)
        self._fd, self._reading, self._writing = None, False, False
        self._wake.set()

    def _read(self, fd: int) -> None:
        try:
            data = os.read(fd, CHUNK_BYTES)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        if not data:
            self._disconnect()
            return
        self._append(data)
        if PROMPT in data:
            self._on_command()
        if not self._viewers:
            self._unwatched += len(data)
            if self._unwatched >= WINDOW_BYTES:
                self._loop.call_later(UNWATCHED_PAUSE_SECONDS, self._resume_unwatched)
        self._regulate()

    def _resume_unwatched(self) -> None:
        self._unwatched = 0
        self._regulate()

    def _regulate(self) -> None:
        """Read only as fast as the fastest tab shows the output; the program then blocks in write(2)."""
        lags = [
            viewer.unacknowledged + self._end - (viewer.position or self._end) for viewer in self._viewers
        ]
        wanted = min(lags, default=self._unwatched) < WINDOW_BYTES
        if self._fd is not None and wanted != self._reading:
            self._reading = wanted
            if wanted:
                self._loop.add_reader(self._fd, self._read, self._fd)
            else:
                self._loop.remove_reader(self._fd)

    def _write(self) -> None:
        if self._fd is None:
            return
        try:
            if self._input:
                del self._input[: os.write(self._fd, self._input[:CHUNK_BYTES])]
        except BlockingIOError:
            pass
        except OSError:  # the reader notices the end
            self._input.clear()
        if bool(self._input) != self._writing:
            self._writing = bool(self._input)
            if self._writing:
                self._loop.add_writer(self._fd, self._write)
            else:
                self._loop.remove_writer(self._fd)

    def _append(self, data: bytes) -> None:
        self._scrollback += data
        del self._scrollback[:-SCROLLBACK_BYTES]
        self._end += len(data)
        self._wake_viewers()

    def _set_state(self, state: TerminalState) -> None:
        if state in ("waiting", "exited"):
            self._input.clear()  # it was meant for another shell
        if state != self.state:
            self.state = state
            self._wake_viewers()
            self._on_state()

    def _wake_viewers(self) -> None:
        for viewer in self._viewers:
            viewer.wake.set()
