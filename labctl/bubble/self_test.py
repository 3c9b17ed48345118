"""Makes the system calls of labd, which a kernel, a sandbox or a build of Python may lack.

Run as `python -m labctl.bubble.self_test descriptors|tracing`. A failure ends with a traceback.
"""

from __future__ import annotations

import os
import sys
from pathlib import Path

from labctl.base import run, syscalls

# A process that is killed as soon as it is traced, as a node's init is by reboot(2).
RESETS_ITSELF = 'until grep -q "^TracerPid:.[1-9]" /proc/$$/status; do sleep 0.01; done; kill -KILL $$'


def open_descriptors() -> None:
    """Open a descriptor for a process, and one for a file in memory. Raises OSError."""
    os.close(syscalls.pidfd_open(os.getpid()))
    os.close(syscalls.memfd_create("test"))


def trace_reset() -> None:
    """Hold a killed process before it exits, as labd does with a node's init. Raises OSError."""
    from labctl.bubble.resets import await_kill  # slow to import

    process = run.spawn(["sh", "-c", RESETS_ITSELF], log_file=Path(os.devnull))
    try:
        if not await_kill(process.pid):
            raise OSError("the killed process was not held before its exit")
    finally:
        run.kill_group(process)


if __name__ == "__main__":
    {"descriptors": open_descriptors, "tracing": trace_reset}[sys.argv[1]]()
