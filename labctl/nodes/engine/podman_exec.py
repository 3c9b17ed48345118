"""Runs a command on a terminal in a container, through the API's socket.

A `podman exec` client for each would take about 30 MiB, and an extra hop for every key. The connection is
hijacked as the libpod API describes under "Start an exec instance".
"""

from __future__ import annotations

import contextlib
import json
import socket
from collections.abc import Mapping, Sequence
from pathlib import Path

from labctl.base.errors import LabError
from labctl.nodes.engine.podman_api import CALL_TIMEOUT, Api
from labctl.nodes.engine.runtime_container import not_started

# The API takes an empty value for the default, which withholds Ctrl-P until the next key.
DETACH_KEYS = "ctrl-^,ctrl-_,ctrl-^,ctrl-_,ctrl-^"
MAX_HEADER_BYTES = 8192


class ContainerTerminal:
    """A running command in a container, whose terminal is attached to a socket."""

    def __init__(
        self,
        lab: str,
        path: Path,
        container: str,
        argv: Sequence[str],
        *,
        environment: Mapping[str, str],
        size: tuple[int, int],
    ) -> None:
        """Start a command in a container, and attach to it. Raises ActionFailed, TimedOut.

        path: the socket of podman's API.
        size: the columns and rows of the command's terminal.
        """
        self._api = Api(lab, path)
        document = {
            "AttachStdin": True,
            "AttachStdout": True,
            "AttachStderr": True,
            "Tty": True,
            "Cmd": list(argv),
            "Env": [f"{name}={value}" for name, value in environment.items()],
            "WorkingDir": "/root",
            "DetachKeys": DETACH_KEYS,
        }
        with contextlib.closing(self._api):
            self._id = self._api.call("POST", f"/containers/{container}/exec", document=document).json()["Id"]
        try:
            self._socket = _attach(path, self._id, size)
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


def _attach(path: Path, session: str, size: tuple[int, int]) -> socket.socket:
    """Start an exec session. Returns the non-blocking socket of its input and output. Raises OSError.

    The request is sent without an HTTP client, because its connection then carries that input and output.
    path: the socket of podman's API.
    size: the columns and rows of the session's terminal.
    """
    columns, rows = size
    body = json.dumps({"Detach": False, "Tty": True, "w": columns, "h": rows})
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
        connection.settimeout(CALL_TIMEOUT)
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
