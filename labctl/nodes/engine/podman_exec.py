"""Runs interactive commands, and commands with input, in a container through the API's socket.

A `podman exec` client for each would take about 30 MiB, and an extra hop for every key. The connection is
hijacked as the libpod API describes under "Start an exec instance".
"""

from __future__ import annotations

import contextlib
import json
import selectors
import socket
from collections.abc import Mapping, Sequence
from pathlib import Path

from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, LabError
from labctl.base.text import Text
from labctl.nodes.engine.podman_api import CALL_TIMEOUT, Api

# The API takes an empty value for the default, which withholds Ctrl-P until the next key.
DETACH_KEYS = "ctrl-^,ctrl-_,ctrl-^,ctrl-_,ctrl-^"
MAX_HEADER_BYTES = 8192
CHUNK_BYTES = 256 * 1024
_FRAME_HEADER_BYTES = 8
_STDOUT_STREAM = 1


class ContainerExec:
    """A running command in a container, whose input and output are attached to a socket.

    size: the columns and rows of its terminal. Without a terminal, the output is framed (see `Frames`).
    """

    def __init__(
        self,
        lab: str,
        path: Path,
        container: str,
        argv: Sequence[str],
        *,
        environment: Mapping[str, str],
        size: tuple[int, int] | None,
    ) -> None:
        """Start a command in a container, and attach to it. Raises ActionFailed, TimedOut.

        path: the socket of podman's API.
        size: the columns and rows of the command's terminal; None for no terminal.
        """
        self._api = Api(lab, path)
        document = {
            "AttachStdin": True,
            "AttachStdout": True,
            "AttachStderr": True,
            "Tty": size is not None,
            "Cmd": list(argv),
            "Env": [f"{name}={value}" for name, value in environment.items()],
            "WorkingDir": "/root",
            "DetachKeys": DETACH_KEYS,
        }
        with contextlib.closing(self._api):
            self._id = self._api.call("POST", f"/containers/{container}/exec", document=document).json()["Id"]
        try:
            self._socket = attach(path, self._id, size, CALL_TIMEOUT)
        except OSError as error:
            raise not_started(container, error) from None

    def fileno(self) -> int:
        return self._socket.fileno()

    def resize(self, columns: int, rows: int) -> None:
        with contextlib.closing(self._api), contextlib.suppress(LabError):  # the command has ended
            self._api.call("POST", f"/exec/{self._id}/resize", params={"w": columns, "h": rows})

    def close(self) -> int | None:
        """Disconnect. Returns the command's exit code, or None if that is not known."""
        self._socket.close()
        with contextlib.closing(self._api), contextlib.suppress(LabError):
            state = self._api.call("GET", f"/exec/{self._id}/json", timeout=5).json()
            return None if state["Running"] else int(state["ExitCode"])
        return None


def attach(path: Path, session: str, size: tuple[int, int] | None, timeout: float) -> socket.socket:
    """Start an exec session. Returns the non-blocking socket of its input and output. Raises OSError.

    The request is sent without an HTTP client, because its connection then carries that input and output.
    path: the socket of podman's API.
    size: the columns and rows of the session's terminal; None for no terminal.
    """
    columns, rows = size or (0, 0)
    body = json.dumps({"Detach": False, "Tty": size is not None, "w": columns, "h": rows})
    lines = [
        f"POST /v4.0.0/libpod/exec/{session}/start HTTP/1.1",
        "Host: podman",
        "Connection: Upgrade",
        "Upgrade: tcp",
        "Content-Type: application/json",
        f"Content-Length: {len(body)}",
        "",
        body,
    ]
    with contextlib.ExitStack() as on_error:
        connection = on_error.enter_context(socket.socket(socket.AF_UNIX))
        connection.settimeout(timeout)
        connection.connect(str(path))
        connection.sendall("\r\n".join(lines).encode())
        header = _read_header(connection)
        status = header.split()[1:2]  # the code in "HTTP/1.1 101 …"; an empty list if there is none
        if status not in ([b"101"], [b"200"]):  # Switching Protocols, OK
            raise ConnectionError(header.partition(b"\r")[0].decode(errors="replace") or "no response")
        connection.setblocking(False)
        on_error.pop_all()  # keep the connection open
    return connection


def _read_header(connection: socket.socket) -> bytes:
    """Read the header of an HTTP response byte by byte, because the command's output follows it."""
    header = b""
    while not header.endswith(b"\r\n\r\n") and len(header) < MAX_HEADER_BYTES:
        byte = connection.recv(1)
        if not byte:
            break
        header += byte
    return header


def draining_input(argv: Sequence[str]) -> list[str]:
    """Wrap a command so that its unread input is discarded afterwards. The input must be finite.

    podman abandons the output of a command that exits with unread input (attachExecHTTP in libpod).
    """
    return ["sh", "-c", '"$@"; code=$?; cat >/dev/null; exit $code', "sh", *argv]


def not_started(container: str, error: OSError) -> ActionFailed:
    """The error for a session that attach() could not start."""
    return ActionFailed(
        Text("Cannot start a command on {node}: {reason}", node=container, reason=error),
        code="exec.not_started",
    )


def communicate(connection: socket.socket, stdin: bytes, timeout: float) -> bytes:
    """Send the input, and return all output until podman closes the connection. Raises TimeoutError.

    Sending and receiving are interleaved, because a command whose output is not read stops reading its input.
    """
    deadline = Deadline.fixed(timeout)
    unsent = memoryview(stdin)
    received: list[bytes] = []
    with selectors.DefaultSelector() as selector:
        selector.register(connection, selectors.EVENT_READ | selectors.EVENT_WRITE)
        while remaining := deadline.remaining:
            events = sum(mask for _, mask in selector.select(remaining))
            if events & selectors.EVENT_READ:
                try:
                    chunk = connection.recv(CHUNK_BYTES)
                except ConnectionResetError:  # closed with unread input: the node lost power
                    chunk = b""
                if not chunk:
                    return b"".join(received)
                received.append(chunk)
            if events & selectors.EVENT_WRITE:
                try:
                    sent_bytes = connection.send(unsent[:CHUNK_BYTES])
                except ConnectionError:  # podman accepts no more input, so the rest is discarded
                    sent_bytes = len(unsent)
                unsent = unsent[sent_bytes:]
                if not unsent:  # send the end of the input, and only read from now on
                    connection.shutdown(socket.SHUT_WR)
                    selector.modify(connection, selectors.EVENT_READ)
    raise TimeoutError


class Frames:
    """Decodes output frames: a stream number, three zeros, a 32-bit length, the data."""

    def __init__(self) -> None:
        self._buffer = bytearray()

    def split(self, data: bytes) -> tuple[bytes, bytes]:
        """Add data to the buffer, and return the stdout and stderr of the frames that are now complete.

        A frame has a stream number, three zeros and a 32-bit length, followed by its data.
        """
        self._buffer += data
        out, err = bytearray(), bytearray()
        while len(self._buffer) >= _FRAME_HEADER_BYTES:
            end = _FRAME_HEADER_BYTES + int.from_bytes(self._buffer[4:_FRAME_HEADER_BYTES])
            if len(self._buffer) < end:
                break
            stream = out if self._buffer[0] == _STDOUT_STREAM else err
            stream.extend(self._buffer[_FRAME_HEADER_BYTES:end])
            del self._buffer[:end]  # constant time for a bytearray
        return bytes(out), bytes(err)
