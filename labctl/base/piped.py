"""Exchanges data with a process through pipes, until that process exits.

Unlike labctl.base.run.run(), this does not wait for the end of the output, which never comes if the process
has left a child in the background.
"""

from __future__ import annotations

import contextlib
import fcntl
import io
import os
import select
from collections.abc import Callable
from typing import Self

from labctl.base.context import Cancellation
from labctl.base.deadline import Deadline

CHUNK_BYTES = 64 * 1024  # the default capacity of a pipe
CANCEL_POLL_SECONDS = 0.1

OnData = Callable[[bytes], object]


class Pipes:
    """The standard streams of one process. child_ends: the descriptors that it gets as 0, 1 and 2."""

    def __init__(self, stdin: bytes | int | None, on_stdout: OnData, on_stderr: OnData) -> None:
        """stdin: the whole input, or a descriptor to copy it from. None stands for /dev/null."""
        self._files = contextlib.ExitStack()
        self._source = stdin if isinstance(stdin, int) else None
        self._unsent = memoryview(stdin if isinstance(stdin, bytes) else b"")
        child_stdin, self._input = self._pipe()
        os.set_blocking(self._input.fileno(), False)
        if stdin is None:
            child_stdin.close()
            child_stdin = self._files.enter_context(io.FileIO(os.devnull))
        stdout, child_stdout = self._pipe()
        stderr, child_stderr = self._pipe()
        self._receivers = {stdout.fileno(): on_stdout, stderr.fileno(): on_stderr}
        self._child_files = child_stdin, child_stdout, child_stderr
        self.child_ends = [file.fileno() for file in self._child_files]

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._files.close()

    def _pipe(self) -> tuple[io.FileIO, io.FileIO]:
        reader, writer = os.pipe()
        return self._files.enter_context(io.FileIO(reader)), self._files.enter_context(io.FileIO(writer, "w"))

    def relay(self, exited: int, deadline: Deadline, cancel: Cancellation) -> None:
        """Copy input and output until the pidfd `exited` is readable. Raises TimeoutError, Interrupted."""
        for file in self._child_files:
            file.close()
        while True:
            if not self._unsent and self._source is None:
                self._input.close()
            ready = self._poll(exited, min(deadline.remaining, CANCEL_POLL_SECONDS))
            for output in ready & self._receivers.keys():
                self._receive(output)
            if exited in ready:  # one read empties a pipe, so all that the process wrote has been received
                return
            if self._source in ready:
                self._read_source(self._source)
            elif not self._input.closed and self._input.fileno() in ready:
                self._send()
            cancel.check()
            if deadline.expired:
                raise TimeoutError

    def _poll(self, exited: int, seconds: float) -> set[int]:
        """Wait for a descriptor to become ready, and return those that are."""
        poller = select.poll()
        # poll(2) tests them in this order, so output that preceded the exit is reported with it.
        for readable in (exited, *self._receivers):
            poller.register(readable, select.POLLIN)
        if self._unsent:
            poller.register(self._input, select.POLLOUT)
        elif self._source is not None:
            poller.register(self._source, select.POLLIN)
        return {descriptor for descriptor, _ in poller.poll(seconds * 1000)}

    def _receive(self, output: int) -> None:
        if data := os.read(output, fcntl.fcntl(output, fcntl.F_GETPIPE_SZ)):
            self._receivers[output](data)
        else:
            del self._receivers[output]

    def _read_source(self, source: int) -> None:
        try:
            self._unsent = memoryview(os.read(source, CHUNK_BYTES))
        except BlockingIOError:  # another process has taken the data
            return
        except OSError:  # unreadable, like the standard input that nohup(1) provides
            self._source = None
        if not self._unsent:
            self._source = None

    def _send(self) -> None:
        try:
            self._unsent = self._unsent[self._input.write(self._unsent) or 0 :]
        except BrokenPipeError:  # the process reads no more input
            self._unsent, self._source = memoryview(b""), None


def write_all(descriptor: int, data: bytes) -> None:
    """Write to an inherited descriptor, which may be non-blocking. Raises OSError."""
    unwritten = memoryview(data)
    while unwritten:
        try:
            unwritten = unwritten[os.write(descriptor, unwritten) :]
        except BlockingIOError:
            select.select([], [descriptor], [])
