"""Ties a process's life to a pipe or socket on which nothing is ever sent."""

from __future__ import annotations

import fcntl
import os
import select
import signal


def die_with(descriptor: int) -> None:
    """Have the kernel kill this process when the other end is closed: F_SETSIG in fcntl(2).

    Unlike a loop that watches the descriptor, this also ends a process that is stopped, frozen or busy.
    """
    fcntl.fcntl(descriptor, fcntl.F_SETOWN, os.getpid())
    fcntl.fcntl(descriptor, fcntl.F_SETSIG, signal.SIGKILL)
    fcntl.fcntl(descriptor, fcntl.F_SETFL, os.O_ASYNC)
    closed = select.poll()
    closed.register(descriptor, select.POLLIN)
    if closed.poll(0):
        signal.raise_signal(signal.SIGKILL)
