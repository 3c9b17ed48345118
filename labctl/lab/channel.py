"""Two-way connections to long-running commands: in a container, in a VM, or on the host."""

from __future__ import annotations

import abc
import contextlib
import os
import socket
import termios
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

from labctl.base import run, syscalls
from labctl.base.errors import ActionFailed
from labctl.lab.transport import Transport
from labctl.nodes.engine.container_command import ContainerCommand

if TYPE_CHECKING:
    from labctl.labfile.model import NodeSpec

# Readline needs a UTF-8 locale to edit Korean input.
TERMINAL_ENVIRONMENT = {"TERM": "xterm-256color", "LANG": "C.UTF-8"}
EXIT_SECONDS = 1.0  # from the end of a command's input or output to its exit
MAX_ERROR_BYTES = 4000


class CommandChannel(Protocol):
    """A command's input and output on one non-blocking file descriptor.

    A read error means that the command has ended.
    """

    def fileno(self) -> int: ...

    def resize(self, columns: int, rows: int) -> None: ...

    def close(self) -> int | None:
        """Disconnect. Returns the command's exit code, or None if that is not known."""
        ...


class HostTerminal:
    """A host process on a pseudo-terminal."""

    def __init__(
        self, argv: Sequence[str], size: tuple[int, int], environment: Mapping[str, str] | None = None
    ) -> None:
        """Start the command with a new pseudo-terminal as its controlling terminal. size: columns, rows."""
        self._master, child_end = os.openpty()
        try:
            self.resize(*size)
            self._process = run.within(argv, child_end, env={**TERMINAL_ENVIRONMENT, **(environment or {})})
        except BaseException:
            os.close(self._master)
            raise
        finally:
            os.close(child_end)
        os.set_blocking(self._master, False)

    def fileno(self) -> int:
        return self._master

    def resize(self, columns: int, rows: int) -> None:
        termios.tcsetwinsize(self._master, (rows, columns))

    def close(self) -> int | None:
        os.close(self._master)
        return run.hung_up(self._process)


class SocketPipe(abc.ABC):
    """A command whose standard input and output are one socket.

    errors: the end of its standard error, once the channel is closed.
    """

    def __init__(self) -> None:
        self.errors = b""
        with contextlib.ExitStack() as files:
            self._socket, child_end = socket.socketpair()
            files.enter_context(self._socket)
            self._stderr = files.enter_context(os.fdopen(syscalls.memfd_create("stderr"), "rb"))
            with child_end:
                self._start(child_end.fileno(), self._stderr.fileno())
            self._files = files.pop_all()
        self._socket.setblocking(False)

    @abc.abstractmethod
    def _start(self, stream: int, stderr: int) -> None: ...

    @abc.abstractmethod
    def _finish(self, seconds: float | None) -> int | None:
        """Wait for the exit code, and release the command."""

    def fileno(self) -> int:
        return self._socket.fileno()

    def resize(self, columns: int, rows: int) -> None:  # noqa: B027 (no subclass has a terminal)
        """Do nothing, because a pipe has no terminal."""

    def end_input(self) -> None:
        self._socket.shutdown(socket.SHUT_WR)

    def close(self, seconds: float | None = None) -> int | None:
        """seconds: how long the command may take to exit, if it needs longer than usual."""
        self._socket.close()
        with self._files:
            code = self._finish(seconds)
            self._stderr.seek(0)
            self.errors = self._stderr.read()[-MAX_ERROR_BYTES:]
        return code


class HostPipe(SocketPipe):
    """A process on the host. Closing the channel kills it."""

    def __init__(self, argv: Sequence[str]) -> None:
        self._argv = argv
        super().__init__()

    def _start(self, stream: int, stderr: int) -> None:
        duplex = ["sh", "-c", 'exec "$@" >&0', "sh", *self._argv]
        self._process = run.spawn(duplex, log_file=Path(f"/proc/self/fd/{stderr}"), stdin=stream)

    def _finish(self, seconds: float | None) -> int | None:
        return run.hung_up(self._process, seconds or 0)


class ContainerPipe(SocketPipe):
    """A command in a container."""

    def __init__(self, root: Path, name: str, argv: Sequence[str]) -> None:
        """Start the command. root: the bubble's root directory. Raises ActionFailed."""
        self._root, self._name, self._argv = root, name, argv
        super().__init__()

    def _start(self, stream: int, stderr: int) -> None:
        self._command = ContainerCommand(self._root, self._name, self._argv, (stream, stream, stderr))

    def _finish(self, seconds: float | None) -> int | None:
        # ActionFailed: the node went down before the command began.
        with contextlib.closing(self._command), contextlib.suppress(ActionFailed):
            if self._command.has_exited(within_seconds=seconds or EXIT_SECONDS):
                return self._command.exit_code()
        return None


def open_channel(
    transport: Transport, node: NodeSpec, argv: Sequence[str], size: tuple[int, int] | None = None
) -> CommandChannel:
    """Start a command in a node, and connect to it. Raises LabError.

    size: the columns and rows of the command's terminal; None runs it without a terminal.
    """
    if node.runtime.transport == "podman":
        if size is None:
            return ContainerPipe(transport.bubble.root, node.name, argv)
        from labctl.nodes.engine.podman_exec import ContainerTerminal  # podman-py is slow to import

        lab, api = transport.paths.lab, transport.paths.socket
        return ContainerTerminal(lab, api, node.name, argv, environment=TERMINAL_ENVIRONMENT, size=size)
    if size is None:
        # The node is a VM, and session() returns the ssh command that runs argv in it.
        return HostPipe(transport.session(node, argv, terminal=False))
    locale = f"LANG={TERMINAL_ENVIRONMENT['LANG']}"
    return HostTerminal(transport.session(node, ["env", locale, *argv], terminal=True), size)
