"""Ends a command that `labctl exec` has started in this machine and can no longer see.  argv: its mark.

The command's environment has the mark and its process id (labctl.lab.transport).  Its children end with it,
unless they have detached, as a daemon does, or ignore a hangup, as with nohup.
"""

from __future__ import annotations

import contextlib
import os
import signal
import sys
import time
from pathlib import Path

# Each signal and its seconds.  Shells ignore SIGTERM, and daemons only read their configuration at SIGHUP.
STEPS = ((signal.SIGHUP, 1.0), (signal.SIGTERM, 5.0), (signal.SIGKILL, 5.0))
PAUSE = 0.05


def parents() -> dict[int, int]:
    """Every process that runs, and its parent."""
    found = {}
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # it has ended
            state, parent = (folder / "stat").read_bytes().rpartition(b")")[2].split()[:2]
            if state not in (b"Z", b"X"):
                found[int(folder.name)] = int(parent)
    return found


def find(mark: str) -> int | None:
    """The command's process id, None when it has ended."""
    for pid in parents():
        with contextlib.suppress(OSError):
            environment = Path(f"/proc/{pid}/environ").read_bytes().split(b"\0")
            if f"LABCTL_EXEC={mark}.{pid}".encode() in environment:
                return pid
    return None


def family(pid: int) -> list[int]:
    """The process and all below it, nothing when it has ended."""
    known = parents()
    found = [pid] if pid in known else []
    for ancestor in found:
        found += [child for child, parent in known.items() if parent == ancestor]
    return found


def main(mark: str) -> None:
    pid = find(mark)
    if pid is None:
        return
    for number, seconds in STEPS:
        for member in family(pid):
            with contextlib.suppress(ProcessLookupError):
                os.kill(member, number)
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            if not family(pid):
                return
            time.sleep(PAUSE)


if __name__ == "__main__":
    main(sys.argv[1])
