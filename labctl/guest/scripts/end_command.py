"""Ends a command that `labctl exec` has started in this machine and can no longer see.

argv: the directory of the records, and the command's mark. A record is the command's /proc/PID/stat from its
start (labctl.lab.transport). Its children end with it, unless they have detached, as a daemon does, or ignore
a hangup, as with nohup, while the command does not.
"""

from __future__ import annotations

import contextlib
import os
import signal
import sys
import time
from pathlib import Path
from typing import NamedTuple

# Each signal and its seconds.  Shells ignore SIGTERM, and daemons only read their configuration at SIGHUP.
STEPS = ((signal.SIGHUP, 1.0), (signal.SIGTERM, 5.0), (signal.SIGKILL, 5.0))
PAUSE = 0.05


class ProcessStat(NamedTuple):
    """Fields of proc_pid_stat(5)."""

    pid: int
    parent: int
    start_time: int
    is_alive: bool
    ignores_hangup: bool

    @classmethod
    def read(cls, path: Path) -> ProcessStat:
        before, _, after = path.read_bytes().rpartition(b")")
        fields = after.split()
        is_zombie = fields[0] in (b"Z", b"X") and int(fields[17]) <= 1  # other threads may outlive the first
        ignores_hangup = bool(int(fields[30]) & 1 << signal.SIGHUP - 1)
        return cls(int(before.split()[0]), int(fields[1]), int(fields[19]), not is_zombie, ignores_hangup)

    @property
    def identity(self) -> tuple[int, int]:
        """The id alone may have been given to another process."""
        return self.pid, self.start_time


def read_all(directory: Path, pattern: str) -> list[ProcessStat]:
    found = []
    for path in directory.glob(pattern):
        with contextlib.suppress(OSError, IndexError):  # it has ended, or /run had no space for its record
            found.append(ProcessStat.read(path))
    return found


def family(command: list[ProcessStat], children: list[ProcessStat]) -> list[ProcessStat]:
    """The processes that remain to be ended. children: those found earlier, which may be orphans by now."""
    alive = [process for process in read_all(Path("/proc"), "[0-9]*/stat") if process.is_alive]
    of_command, of_children = ({process.identity for process in group} for group in (command, children))
    found = [
        process
        for process in alive
        if process.identity in of_command or (process.identity in of_children and not process.ignores_hangup)
    ]
    for ancestor in found:
        found += [process for process in alive if process.parent == ancestor.pid and process not in found]
    return found


def main(records: Path, mark: str) -> None:
    command = read_all(records, f"{mark}.*")
    members = family(command, [])
    for number, seconds in STEPS:
        for member in members:
            with contextlib.suppress(ProcessLookupError):
                os.kill(member.pid, number)
        end = time.monotonic() + seconds
        while (members := family(command, members)) and time.monotonic() < end:
            time.sleep(PAUSE)


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2])
