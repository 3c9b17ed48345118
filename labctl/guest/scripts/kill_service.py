"""Kills what a cluster resource runs in this machine, as a crash would.  Prints the names.

argv: a pattern for the NAME=VALUE that marks a process's environment, a number of seconds, and "age" or
"wait". Processes that end by themselves are not the service, e.g. the ARP announcements of IPaddr2. "wait"
gives all of them these seconds to exit, and "age" only until they are that old.

Agents get their resource's id in the environment, and what they start inherits it.
https://github.com/ClusterLabs/OCF-spec/blob/master/ra/1.1/resource-agent-api.md
"""

from __future__ import annotations

import contextlib
import os
import re
import signal
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

EXECUTORS = frozenset({"pacemaker-execd", "lrmd"})  # an action that is under way is below it


class Process(NamedTuple):
    pid: int
    parent: int
    name: str
    age: float
    marked: bool


def processes(pattern: str) -> Iterator[Process]:
    """All but zombies, from proc(5)."""
    mark = re.compile(pattern.encode())
    now = time.clock_gettime(time.CLOCK_BOOTTIME)
    for directory in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # it has ended
            before, _, after = (directory / "stat").read_text(errors="replace").rpartition(")")
            fields = after.split()
            if fields[0] != "Z":
                marked = any(map(mark.fullmatch, (directory / "environ").read_bytes().split(b"\0")))
                age = now - int(fields[19]) / os.sysconf("SC_CLK_TCK")
                yield Process(int(directory.name), int(fields[1]), before.partition("(")[2], age, marked)


def service(pattern: str) -> list[Process]:
    """The marked processes and their descendants, which may have overwritten their environment."""
    known = {process.pid: process for process in processes(pattern)}
    found = []
    for process in known.values():
        line = [process]
        while line[-1].parent in known and len(line) <= len(known):
            line.append(known[line[-1].parent])
        if any(process.marked for process in line) and not any(process.name in EXECUTORS for process in line):
            found.append(process)
    return found


def main(pattern: str, seconds: float, rule: str) -> None:
    deadline = time.monotonic() + seconds
    while (found := service(pattern)) and time.monotonic() < deadline:
        if rule == "age" and any(process.age >= seconds for process in found):
            break
        time.sleep(0.2)
    for process in found:
        with contextlib.suppress(ProcessLookupError):
            os.kill(process.pid, signal.SIGKILL)
            print(process.name)  # noqa: T201


if __name__ == "__main__":
    main(sys.argv[1], float(sys.argv[2]), sys.argv[3])
