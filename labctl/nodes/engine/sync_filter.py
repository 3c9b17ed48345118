"""Starts a program whose calls of sync(2) the lab answers (labctl.bubble.sync_server)."""

from __future__ import annotations

import logging
import os
import socket
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from labctl.base import seccomp
from labctl.base.threads import ThreadPool

log = logging.getLogger(__name__)

T = TypeVar("T")
SOCKET = Path("run/labctl-sync.sock")  # below the bubble's root directory
SEND_SECONDS = 5.0  # the socket's queue is full only while the lab is frozen or overloaded


def start_filtered(root: Path, start: Callable[[], T]) -> T:
    """Call start(), which starts a program, and return its result. The program's children inherit the filter.

    If the lab or the host cannot answer sync(2), the program starts without it.
    root: the bubble's root directory, as this process sees it.
    """
    # The filter stays with a thread for good, so it gets a thread of its own.
    with ThreadPool(1) as filtered_thread:
        try:
            filtered_thread.submit(_hand_over_sync, root).result()
        except OSError as error:
            log.debug("sync(2) is not intercepted: %s", error)
        else:
            return filtered_thread.submit(start).result()
    return start()


def _hand_over_sync(root: Path) -> None:
    """Intercept this thread's calls, and send their listener to the lab. Raises OSError."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as server:
        server.settimeout(SEND_SECONDS)
        server.connect(str(root / SOCKET))
        listener = seccomp.intercept_sync()
        try:
            socket.send_fds(server, [b"\0"], [listener])
        finally:
            os.close(listener)
