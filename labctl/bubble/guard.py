"""Thaws a frozen lab if the process that froze it has died or takes too long.

labctl.bubble.freeze starts it outside the lab, before freezing that. It has few imports, so that it starts
quickly.

Run as: python -m labctl.bubble.guard CGROUP SECONDS COMMANDS_FD ANSWERS_FD
"""

from __future__ import annotations

import contextlib
import os
import select
import sys
import time


def guard(cgroup: str, longest: float, commands: int, answers: int) -> None:
    """Thaw the cgroup when the pipe `commands` is closed, or `longest` seconds after the last freeze.

    Each byte from `commands` announces a freeze. It restarts the timer, and is echoed to `answers`.
    """
    deadline: float | None = None
    while True:
        timeout = None if deadline is None else max(0.0, deadline - time.monotonic())
        ready, _, _ = select.select([commands], [], [], timeout)
        byte = os.read(commands, 1) if ready else b""
        # The timer has expired, or the freezing process has closed the pipe or died.
        if not byte:
            break
        deadline = time.monotonic() + longest
        with contextlib.suppress(BrokenPipeError):
            os.write(answers, byte)
    # No such file: the lab has ended, and its cgroup with it.
    with contextlib.suppress(OSError):
        file = os.open(f"{cgroup}/cgroup.freeze", os.O_WRONLY)
        os.write(file, b"0")
        os.close(file)


if __name__ == "__main__":
    guard(sys.argv[1], float(sys.argv[2]), int(sys.argv[3]), int(sys.argv[4]))
