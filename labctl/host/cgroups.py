"""The host's cgroup hierarchy: pure version 2, or something podman must not see.

crun and systemd in a container want the unified hierarchy at /sys/fs/cgroup
(cgroups(7)).  Where a host mounts version 1 or the hybrid there, a command can
still have it: a version-2 tree mounted over the old one in a mount namespace of
its own leaves the host's view as it is.
"""

from __future__ import annotations

import contextlib
from pathlib import Path
from typing import NamedTuple

CGROUP_ROOT = "/sys/fs/cgroup"
MOUNTINFO = Path("/proc/self/mountinfo")

# An argv prefix for a command that is in a mount namespace of its own, with CAP_SYS_ADMIN: it sees version 2
# alone. What is mounted there goes first, or a host with pure version 2 says that it is mounted already.
# A mount in the host's cgroup namespace sets the options of the whole hierarchy (apply_cgroup_root_flags() in
# kernel/cgroup/cgroup.c), so the present ones are repeated: systemd relies on nsdelegate.
_REMOUNT = """\
options=$(sed -n 's/^[^ ]* [^ ]* cgroup2 r[ow]\\([^ ]*\\) .*/\\1/p' /proc/self/mounts | tail -n 1)
umount -R /sys/fs/cgroup 2>/dev/null || umount -l /sys/fs/cgroup
mount -t cgroup2 -o "rw$options" cgroup2 /sys/fs/cgroup && exec "$@"
"""
REMOUNTED = ("sh", "-c", _REMOUNT, "sh")


class MemoryLimit(NamedTuple):
    """In bytes. used: the part that the kernel cannot reclaim, so without cached files."""

    limit: int
    used: int


def memory_limit(
    root: Path = Path(CGROUP_ROOT), membership: Path = Path("/proc/self/cgroup")
) -> MemoryLimit | None:
    """The limit that a new lab would share with its caller, as in a container; /proc/meminfo ignores it.

    Under version 2, a lab moves to the top of the visible tree, which has a limit only in a container. Under
    version 1, it stays in the caller's group. The files are described in the kernel's
    admin-guide/cgroup-v2.rst and cgroup-v1/memory.rst.
    """
    with contextlib.suppress(OSError, ValueError, KeyError):  # no such file, or "max"
        limit = int((root / "memory.max").read_text())
        stat = _statistics(root)
        return MemoryLimit(limit, stat["anon"] + stat["shmem"])
    with contextlib.suppress(OSError, ValueError, KeyError):
        group = root / "memory"
        for line in membership.read_text().splitlines():
            _, controllers, path = line.split(":", 2)
            # In a container, the caller's group is mounted at the top.
            if controllers == "memory" and (group / path.lstrip("/")).is_dir():
                group /= path.lstrip("/")
        stat = _statistics(group)
        return MemoryLimit(stat["hierarchical_memory_limit"], stat["total_rss"] + stat["total_shmem"])
    return None


def _statistics(group: Path) -> dict[str, int]:
    lines = (group / "memory.stat").read_text().splitlines()
    return {name: int(value) for name, value in map(str.split, lines)}


def is_pure_v2(mountinfo: str) -> bool:
    """Whether the topmost mount at /sys/fs/cgroup is cgroup2, and nothing hangs below it."""
    top = ""
    below = False
    for point, kind in _mounts(mountinfo):
        if point == CGROUP_ROOT:
            top, below = kind, False
        elif point.startswith(CGROUP_ROOT + "/") and kind.startswith("cgroup"):
            below = True
    return top == "cgroup2" and not below


def cgroup2_mounts() -> list[Path]:
    """Where the host has a cgroup v2 tree mounted."""
    return [Path(point) for point, kind in _mounts(MOUNTINFO.read_text()) if kind == "cgroup2"]


def move(pid: int, cgroup: Path) -> None:
    """Move a process into a cgroup, given relative to the root. Does nothing if that is impossible."""
    for root in cgroup2_mounts():
        with contextlib.suppress(OSError):
            (root / cgroup / "cgroup.procs").write_text(str(pid))


def _mounts(mountinfo: str) -> list[tuple[str, str]]:
    """Mount point and file system type of each line of proc_pid_mountinfo(5), the topmost mount last."""
    lines = map(str.split, mountinfo.splitlines())
    return [(words[4], words[words.index("-") + 1]) for words in lines if "-" in words and len(words) >= 5]


def private_cgroup2_prefix() -> list[str]:
    """REMOUNTED, or nothing where a command sees a pure version-2 hierarchy anyway."""
    return [] if is_pure_v2(MOUNTINFO.read_text()) else list(REMOUNTED)
