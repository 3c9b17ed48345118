"""Kills processes of the resource under test in this machine, and prints their names.

argv: a selection, and a number of seconds for short-lived processes to exit. Those are not the service, e.g.
the ARP announcements of IPaddr2.

    main    the service's main process alone; waits only until a process is that old
    all     all processes of the service
    calls   the direct calls of the agent that are still running (run_agent.py)

A daemon may leave its parent, its session and its cgroup (`su -`), and overwrite its environment (nginx). So
wrap_agent.sh and run_agent.py give the agent two marks that fork and exec preserve, and that have no
noticeable effect. Either is sufficient, because a daemon may overwrite one with a setting of its own:

    coredump_filter  has the bit for shared DAX pages without that for private ones (core(5))
    timerslack_ns    is one nanosecond more than the default (PR_SET_TIMERSLACK in prctl(2))
"""

from __future__ import annotations

import contextlib
import os
import signal
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

EXECUTORS = frozenset({"pacemaker-execd", "lrmd"})  # an action that is under way is below it
DAX_BITS, FILTER_MARK = 0x180, 0x100
SLACK_MARK = 50001


class Process(NamedTuple):
    pid: int
    parent: int
    name: str
    age: float
    marked: bool


def is_of_service(directory: Path) -> bool:
    has_filter = setting(directory / "coredump_filter", 16) & DAX_BITS == FILTER_MARK
    return has_filter or setting(directory / "timerslack_ns", 10) == SLACK_MARK


def setting(path: Path, base: int) -> int:
    try:
        return int(path.read_text(), base)
    except (FileNotFoundError, PermissionError, ValueError):  # e.g. no core dumps, or a kernel thread
        return 0


def is_of_call(directory: Path) -> bool:
    return any(
        entry.startswith(b"AGENT_PLAN=") for entry in (directory / "environ").read_bytes().split(b"\0")
    )


def processes(is_marked: Callable[[Path], bool]) -> Iterator[Process]:
    """All but zombies, from proc(5)."""
    now = time.clock_gettime(time.CLOCK_BOOTTIME)
    for directory in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # it has ended
            before, _, after = (directory / "stat").read_text(errors="replace").rpartition(")")
            fields = after.split()
            if fields[0] != "Z":
                age = now - int(fields[19]) / os.sysconf("SC_CLK_TCK")
                name = before.partition("(")[2]
                yield Process(int(directory.name), int(fields[1]), name, age, is_marked(directory))


def lineage(process: Process, known: dict[int, Process]) -> list[Process]:
    """A process and its known ancestors, the oldest last."""
    line = [process]
    while line[-1].parent in known and len(line) <= len(known):
        line.append(known[line[-1].parent])
    return line


def find(is_marked: Callable[[Path], bool]) -> list[Process]:
    """The marked processes and their descendants, except for Pacemaker's current actions."""
    known = {process.pid: process for process in processes(is_marked)}
    found = []
    for process in known.values():
        line = lineage(process, known)
        if any(member.marked for member in line) and not any(member.name in EXECUTORS for member in line):
            found.append(process)
    return found


def main_process(service: list[Process]) -> Process:
    """The top of the largest process tree; of equal trees, the oldest."""
    known = {process.pid: process for process in service}
    tops = [lineage(process, known)[-1] for process in service]
    return max(tops, key=lambda top: (tops.count(top), top.age, -top.pid))


def main(selection: str, seconds: float) -> None:
    deadline = time.monotonic() + seconds
    is_marked = is_of_call if selection == "calls" else is_of_service
    while (found := find(is_marked)) and time.monotonic() < deadline:
        if selection == "main" and any(process.age >= seconds for process in found):
            break
        time.sleep(0.2)
    if selection == "main" and found:
        found = [main_process(found)]
    for process in found:
        with contextlib.suppress(ProcessLookupError):
            os.kill(process.pid, signal.SIGKILL)
            print(process.name)  # noqa: T201


if __name__ == "__main__":
    main(sys.argv[1], float(sys.argv[2]))
