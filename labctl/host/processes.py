"""The host's processes, read from /proc (proc(5)).

Every command looks for its lab's processes, so this avoids the time that importing psutil takes.
"""

from __future__ import annotations

import contextlib
import io
import os
import socket
from collections.abc import Iterator, Sequence
from pathlib import Path

from labctl.base import files

PROC = Path("/proc")


def named(program: str, proc: Path = PROC) -> Iterator[Path]:
    """The /proc directories of all processes of a program, including those in child PID namespaces."""
    return (directory for directory in proc.glob("[0-9]*") if files.read(directory / "comm") == program)


def owned() -> Iterator[tuple[int, Sequence[str]]]:
    """PID and argv of this user's processes. Another user's process could imitate the argv of a lab's."""
    with os.scandir(PROC) as entries:
        for entry in entries:
            if entry.name.isdigit():
                with contextlib.suppress(OSError):
                    if entry.stat().st_uid == os.geteuid():
                        # A Path and a buffer for each process would take longer than reading.
                        with io.FileIO(f"{entry.path}/cmdline") as file:
                            raw = file.readall()
                        yield int(entry.name), raw.decode(errors="replace").rstrip("\0").split("\0")


def server_pid(path: Path) -> int:
    """The process that listens on a Unix socket (unix(7), SO_PEERCRED). Raises OSError."""
    with socket.socket(socket.AF_UNIX) as client:
        client.settimeout(10)
        client.connect(str(path))
        return client.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED)  # the first field of struct ucred


def first_owned_child(pid: int) -> int:
    """The PID of a process's first child, if that belongs to this user; otherwise 0."""
    with contextlib.suppress(OSError, IndexError):
        child = (PROC / f"{pid}/task/{pid}/children").read_text().split()[0]
        if (PROC / child).stat().st_uid == os.geteuid():
            return int(child)
    return 0


def parent_of_init(pid: int) -> int:
    """The parent of a process that is PID 1 of a direct child PID namespace; 0 for any other process."""
    fields = _status(pid)
    levels = fields.get("NSpid", "").split()
    return int(fields["PPid"]) if len(levels) == 2 and levels[1] == "1" else 0


def is_nested(pid: int) -> bool:
    """Whether a process is in a child PID namespace, such as a container's."""
    return len(_status(pid).get("NSpid", "").split()) > 1


def _status(pid: int) -> dict[str, str]:
    """The fields of proc_pid_status(5); none if the process has exited."""
    status = files.read(PROC / f"{pid}/status")
    return dict(line.split(":", 1) for line in status.splitlines() if ":" in line)


def has_exited(pid: int) -> bool:
    """Whether a process is gone, or is a zombie that its parent has not yet reaped."""
    try:
        return _stat(pid)[0] in ("Z", "X")
    except (FileNotFoundError, ProcessLookupError):
        return True


def cpu_seconds(pid: int) -> float:
    """The user and system CPU time of all threads of a running process."""
    utime, stime = _stat(pid)[11:13]
    return (int(utime) + int(stime)) / os.sysconf("SC_CLK_TCK")


def mount_points() -> set[str]:
    """The mount points in the mount namespaces of all processes: field 5 of proc_pid_mountinfo(5)."""
    found: set[str] = set()
    for directory in PROC.glob("[0-9]*"):
        with contextlib.suppress(OSError):  # the process has exited
            lines = (directory / "mountinfo").read_bytes().splitlines()
            found.update(os.fsdecode(line.split()[4]) for line in lines)
    return found


def _stat(pid: int) -> list[str]:
    """The fields of proc_pid_stat(5) after the program's name, which may contain spaces and parentheses."""
    return (PROC / f"{pid}/stat").read_text().rpartition(")")[2].split()
