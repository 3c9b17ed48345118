"""A line to the lab's daemon on a unix socket, and the daemon's answer."""

from __future__ import annotations

import contextlib
import socket
from collections.abc import Callable
from pathlib import Path
from socketserver import StreamRequestHandler, ThreadingUnixStreamServer
from typing import TypeVar

from labctl.base.errors import ActionFailed
from labctl.base.paths import LabPaths, lab_flag

T = TypeVar("T")


def serve(path: Path, answer: Callable[[str], str]) -> None:
    """Answer each line for as long as the process lives."""

    class Request(StreamRequestHandler):
        def handle(self) -> None:
            said = answer(self.rfile.readline().decode()).encode()
            with contextlib.suppress(ConnectionError):  # who asked has been interrupted
                self.wfile.write(said)

    path.unlink(missing_ok=True)
    with ThreadingUnixStreamServer(str(path), Request) as server:
        server.serve_forever()


def ask(
    paths: LabPaths, path: Path, line: str, *, read: Callable[[str], T], timeout: float, silent: str
) -> T:
    """The answer to a line.

    read: makes something of the answer; a ValueError counts as none.  silent: the error without an answer.
    Raises ActionFailed.
    """
    try:
        with socket.socket(socket.AF_UNIX) as caller, caller.makefile("rb") as answer:
            caller.settimeout(timeout)
            caller.connect(str(path))
            caller.sendall(f"{line}\n".encode())
            return read(answer.read().decode())
    except (OSError, ValueError) as error:
        flag = lab_flag(paths.lab)
        raise ActionFailed(
            silent, details=str(error), fix=f"labctl down --keep{flag} && labctl up{flag}"
        ) from None
