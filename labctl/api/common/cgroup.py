"""Moves a front end's process into a lab's cgroup, and finds the cgroup that a process is in."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

from labctl.base.paths import LabPaths
from labctl.host import cgroups


def join_lab(directory: Path) -> None:
    """Move this process into the cgroup of the lab with this directory, if that is possible.

    The process then outlives the caller's login session, and `down` waits for it to exit.
    """
    cgroups.move(os.getpid(), LabPaths(directory.name, directory).cgroup / "init")


def members_file(pid: int) -> str:
    """Return the path of cgroup.procs in a process's cgroup, or "" if it is unknown."""
    with contextlib.suppress(OSError, IndexError):
        # The line for cgroup v2 has the form 0::/NAME (cgroups(7)). Without it, IndexError is raised.
        _, _, after_prefix = Path(f"/proc/{pid}/cgroup").read_text().partition("0::/")
        name = after_prefix.splitlines()[0]
        return str(cgroups.cgroup2_mounts()[0] / name / "cgroup.procs")
    return ""
