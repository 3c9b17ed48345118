"""Exits at once, and leaves a daemon that lives as long as another process. See wsl.keep_running().

Run as: python -m labctl.host.wsl_keeper PID
"""

from __future__ import annotations

import os
import select
import signal
import sys

from labctl.base import syscalls


def main(pid: int) -> None:
    watched = syscalls.pidfd_open(pid)  # readable when the process has exited
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # the parent's exit hangs up the session's terminal
    if os.fork():
        return
    os.setsid()
    null = os.open(os.devnull, os.O_RDWR)
    for stream in range(3):
        os.dup2(null, stream)
    select.select([watched], [], [])


if __name__ == "__main__":
    main(int(sys.argv[1]))
