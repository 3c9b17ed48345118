"""Copies files between the host and nodes (docs/adr/0093-container-commands.md).

The source runs send_files.py and the target receive_files.py, each as an ordinary command. This process
passes the archive from one to the other, so both end when it does.
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import posixpath
import select
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from labctl.base import output_file, run
from labctl.base.context import cancellation
from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, CommandFailed, TimedOut
from labctl.base.piped import CANCEL_POLL_SECONDS, write_all
from labctl.base.text import Text
from labctl.guest import scripts
from labctl.lab.channel import HostPipe, SocketPipe

STREAM = "-"  # a tar archive on the standard input or output
CHUNK_BYTES = 256 * 1024
NODE_EXIT_SECONDS = 3.0  # after a copy was cut off; a frozen or stalled node cleans up when it continues


class CopyEndpoint(NamedTuple):
    """An absolute path in a node, or on the host if `node` is None. On the host, it may also be STREAM."""

    node: str | None
    path: str

    def __str__(self) -> str:
        return f"{self.node}:{self.path}" if self.node else self.path

    @property
    def is_stream(self) -> bool:
        return self.node is None and self.path == STREAM


@dataclass
class CopyCommand:
    """The command at one end of a copy. code: its exit code once it is closed; None if that is not known."""

    endpoint: CopyEndpoint
    pipe: SocketPipe
    code: int | None = None


@dataclass(frozen=True)
class FileCopy:
    """One copy of a file or directory."""

    start_in_node: Callable[[str, Sequence[str]], SocketPipe]
    source: CopyEndpoint
    target: CopyEndpoint
    deadline: Deadline

    def run(self) -> None:
        """Copy, and wait until the copy is on the target's disk.

        Raises CommandFailed, TimedOut; BrokenPipeError if the reader of the standard output has gone.
        """
        if (self.source.is_stream and not sys.__stdin__) or (self.target.is_stream and not sys.__stdout__):
            # It was closed, and another file may have its number.
            raise self._failed(os.strerror(errno.EBADF))
        if self.source.is_stream:
            with self._receiver(name=None) as receiver:
                self._deliver(0, receiver.pipe)
            self._require_success(receiver)
            return
        path = self.source.path
        name = posixpath.basename(path.rstrip("/"))
        if name in ("", ".."):
            name = "."  # which stands for the content of a directory
        send = self._script(self.source, "send_files.py", source=path, name=name)
        if self.target.is_stream:
            try:
                self._write_output(send, 1)
            except BrokenPipeError:
                raise
            except OSError as error:
                raise self._failed(str(error)) from None
        elif self.target.node is None and _is_written_through(Path(self.target.path)):
            with output_file.writing(self.target.path) as file:
                self._write_output(["cat", "--", path], file.fileno())
        else:
            with self._started(self.source, send) as sender, self._receiver(name) as receiver:
                is_source_read = self._deliver(sender.pipe.fileno(), receiver.pipe)
            if receiver.code != 0:
                # The failure of either end makes the other one fail, too.
                self._require_success(sender if is_source_read and sender.code != 0 else receiver)

    @staticmethod
    def _script(endpoint: CopyEndpoint, script: str, /, **arguments: object) -> list[str]:
        return scripts.with_arguments(
            script, arguments, python="python3" if endpoint.node else sys.executable
        )

    def _receiver(self, name: str | None) -> contextlib.AbstractContextManager[CopyCommand]:
        path, is_node = self.target.path, self.target.node is not None
        receive = self._script(self.target, "receive_files.py", target=path, name=name, trusted=is_node)
        return self._started(self.target, receive)

    @contextlib.contextmanager
    def _started(self, endpoint: CopyEndpoint, argv: Sequence[str]) -> Iterator[CopyCommand]:
        command = CopyCommand(endpoint, self._connect(endpoint.node, argv))
        try:
            yield command
        finally:
            command.code = command.pipe.close(NODE_EXIT_SECONDS if endpoint.node else run.CLEANUP_SECONDS)

    def _connect(self, node: str | None, argv: Sequence[str]) -> SocketPipe:
        try:
            return self.start_in_node(node, argv) if node else HostPipe(argv)
        except ActionFailed as error:
            raise self._failed(error.message) from None

    def _write_output(self, argv: Sequence[str], output: int) -> None:
        with self._started(self.source, argv) as sender:
            while data := self._read(sender.pipe.fileno()):
                write_all(output, data)
        self._require_success(sender)

    def _deliver(self, source: int, receiver: SocketPipe) -> bool:
        """Pass the source's data on, and wait for the receiver's end. Returns False if that came first."""
        is_source_read = False
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            self._relay(source, receiver.fileno())
            is_source_read = True
            receiver.end_input()
        while self._read(receiver.fileno()):
            pass
        return is_source_read

    def _relay(self, source: int, sink: int) -> None:
        """Pass all data to a socket, through a pipe. Raises BrokenPipeError if the socket closes."""
        pipe_out, pipe_in = os.pipe()
        with open(pipe_out, "rb"), open(pipe_in, "wb"):  # noqa: PTH123 (this closes them)
            fcntl.fcntl(pipe_in, fcntl.F_SETPIPE_SZ, CHUNK_BYTES)
            while source in self._wait({source: select.POLLIN, sink: select.POLLHUP}):
                waiting = self._fill(pipe_in, source)
                if not waiting:
                    return
                while waiting:
                    try:
                        waiting -= os.splice(pipe_out, sink, waiting)
                    except BlockingIOError:
                        self._wait({sink: select.POLLOUT})
        raise BrokenPipeError

    def _fill(self, pipe: int, source: int) -> int:
        """Move the source's next data into the empty pipe, and return its size; 0 at the end."""
        if self.source.is_stream:  # splice(2) saves a copy, but cannot read every kind of file
            return os.write(pipe, self._read(source))
        try:
            return os.splice(source, pipe, CHUNK_BYTES)
        except ConnectionResetError:  # the command has ended
            return 0

    def _read(self, source: int) -> bytes:
        """Return the next data; nothing at the end."""
        self._wait({source: select.POLLIN})
        try:
            return os.read(source, CHUNK_BYTES)
        except OSError:  # the command has left input unread, or the standard input is unreadable
            return b""

    def _wait(self, events: dict[int, int]) -> set[int]:
        """Return the descriptors that are ready. Raises TimedOut, Interrupted."""
        poller = select.poll()
        for descriptor, event in events.items():
            poller.register(descriptor, event)
        while not self.deadline.expired:
            cancellation().check()
            if ready := poller.poll(CANCEL_POLL_SECONDS * 1000):
                return {descriptor for descriptor, _ in ready}
        raise TimedOut(Text("Copying {source} to {target} did not finish in time.", **self._names))

    def _require_success(self, command: CopyCommand) -> None:
        if command.code != 0:
            reason = command.pipe.errors.decode(errors="replace").strip()
            node = command.endpoint.node
            where = f"{node}: " if node else ""
            raise self._failed(where + reason if reason else Text("The copy was cut off."))

    def _failed(self, reason: str) -> CommandFailed:
        return CommandFailed(Text("Cannot copy {source} to {target}.", **self._names), details=reason)

    @property
    def _names(self) -> dict[str, str]:
        return {"source": str(self.source), "target": str(self.target)}


def _is_written_through(path: Path) -> bool:
    """Whether a target on the host is a device, a pipe or a link to a file, such as /dev/stdout."""
    return path.exists() and not path.is_dir() and (path.is_symlink() or not path.is_file())
