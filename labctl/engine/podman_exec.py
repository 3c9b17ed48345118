"""A long-running command in a container, attached through the API's socket.

A `podman exec` client for each would take about 30 MiB, and an extra hop for every key. The connection is
hijacked as the libpod API describes under "Start an exec instance".
"""

from __future__ import annotations

import contextlib
import json
import socket
from collections.abc import Mapping, Sequence
from pathlib import Path

from labctl.engine.podman_api import CALL_TIMEOUT, Api
from labctl.errors import ActionFailed, LabError
from labctl.text import Text

# The API takes an empty value for the default, which withholds Ctrl-P until the next key.
DETACH_KEYS = "ctrl-^,ctrl-_,ctrl-^,ctrl-_,ctrl-^"
MAX_HEADER_BYTES = 8192


class ContainerExec:
    """size: the columns and rows of its terminal; without one, output is framed (see `Frames`)."""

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
        """Raises ActionFailed, TimedOut."""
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
        self._socket = socket.socket(socket.AF_UNIX)
        try:
            self._socket.settimeout(CALL_TIMEOUT)
            self._socket.connect(str(path))
            self._hijack(size)
        except OSError as error:
            self._socket.close()
            raise ActionFailed(
                Text("Cannot start a command on {node}: {reason}", node=container, reason=error),
                code="exec.not_started",
            ) from None
        self._socket.setblocking(False)

    def _hijack(self, size: tuple[int, int] | None) -> None:
        columns, rows = size or (0, 0)
        body = json.dumps({"Detach": False, "Tty": size is not None, "w": columns, "h": rows})
        lines = [
            f"POST /v4.0.0/libpod/exec/{self._id}/start HTTP/1.1",
            "Host: podman",
            "Connection: Upgrade",
            "Upgrade: tcp",
            "Content-Type: application/json",
            f"Content-Length: {len(body)}",
            "",
            body,
        ]
        self._socket.sendall("\r\n".join(lines).encode())
        header = b""
        while not header.endswith(b"\r\n\r\n") and len(header) < MAX_HEADER_BYTES:
            byte = self._socket.recv(1)  # what follows the header is the command's output
            if not byte:
                break
            header += byte
        if header.split()[1:2] not in ([b"101"], [b"200"]):
            raise ConnectionError(header.partition(b"\r")[0].decode(errors="replace") or "no response")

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


class Frames:
    """Extracts standard output from frames: a stream number, three zeros, a 32-bit length, the data."""

    def __init__(self) -> None:
        self._buffer = b""

    def __call__(self, data: bytes) -> bytes:
        self._buffer += data
        output = []
        while len(self._buffer) >= (end := 8 + int.from_bytes(self._buffer[4:8])):
            if self._buffer[0] == 1:
                output.append(self._buffer[8:end])
            self._buffer = self._buffer[end:]
        return b"".join(output)
