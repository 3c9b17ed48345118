"""A line to the lab's daemon on a unix socket, and the daemon's answer."""

from __future__ import annotations

import contextlib
import socket
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from socketserver import StreamRequestHandler, ThreadingUnixStreamServer
from typing import TypeVar

from labctl.base import crashes, internal_failures
from labctl.base.errors import ActionFailed
from labctl.base.paths import LabPaths, lab_flag

T = TypeVar("T")


def serve(path: Path, answer: Callable[[str], str]) -> None:
    """Listen on the socket, and answer each line in the background for as long as the process lives."""

    class Request(StreamRequestHandler):
        def handle(self) -> None:
            line = self.rfile.readline().decode()
            said = answer(line).encode() if line.endswith("\n") else b""
            with contextlib.suppress(ConnectionError):  # who asked has been interrupted
                self.wfile.write(said)

    class Server(ThreadingUnixStreamServer):
        def handle_error(self, *_: object, **__: object) -> None:
            """Treat an exception in a request like that of any other thread; socketserver only prints it."""
            threading.excepthook(threading.ExceptHookArgs([*sys.exc_info(), threading.current_thread()]))

    path.unlink(missing_ok=True)
    threading.Thread(target=Server(str(path), Request).serve_forever, daemon=True).start()


def ask(
    paths: LabPaths, path: Path, line: str, *, read: Callable[[str], T], timeout: float, silent: str
) -> T:
    """The answer to a line.

    read: makes something of the answer; a ValueError counts as none.  silent: the error without an answer.
    Raises ActionFailed.
    """
    began = time.time()
    try:
        with socket.socket(socket.AF_UNIX) as caller, caller.makefile("rb") as answer:
            caller.settimeout(timeout)
            caller.connect(str(path))
            caller.sendall(f"{line}\n".encode())
            return read(answer.read().decode())
    except (OSError, ValueError) as error:
        flag = lab_flag(paths.lab)
        fix = f"labctl down --keep{flag} && labctl up{flag}"
        failure = ActionFailed(silent, details=str(error), fix=fix, code=internal_failures.DAEMON_UNREACHABLE)
        crash = crashes.lasting(paths) or crashes.restarted(paths, since=began)
        raise crash or internal_failures.noted(failure) from None
