"""Limits the memory of container nodes with the memory controller of cgroup v2.

The files are described in the kernel's admin-guide/cgroup-v2.rst. The lab's daemon sets the limits whenever
a container or the daemon itself starts, so a changed limit needs no new node.
"""

from __future__ import annotations

import contextlib
from pathlib import Path

from labctl.base import files


def delegate(root: Path, cgroup: Path) -> None:
    """Make the controller available in a cgroup below this root, if the host permits that."""
    with contextlib.suppress(OSError):
        for parent in reversed(cgroup.parents):
            (root / parent / "cgroup.subtree_control").write_text("+memory")


def is_available(cgroup: Path) -> bool:
    return "memory" in files.read(cgroup / "cgroup.controllers").split()


def apply(root: Path, cgroup: Path, limit_mib: int | None) -> None:
    """Set or remove the limit of a cgroup below this root. A limited node gets no swap either."""
    if limit_mib:
        delegate(root, cgroup)
    with contextlib.suppress(FileNotFoundError):  # `up` reports a missing controller
        (root / cgroup / "memory.max").write_text(f"{limit_mib}M" if limit_mib else "max")
        (root / cgroup / "memory.swap.max").write_text("0" if limit_mib else "max")
