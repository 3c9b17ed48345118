"""Finds out which disks this node still uses, without opening them.

An exclusive open would ask the kernel, but a mount or mkfs at the same moment would then fail with EBUSY.
"""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

MOUNT_TABLE = Path("/proc/self/mountinfo")


def mounted_devices() -> set[int]:
    """The device numbers of all mounted file systems: the third field in proc_pid_mountinfo(5)."""
    numbers = (line.split(b" ")[2].split(b":") for line in MOUNT_TABLE.read_bytes().splitlines())
    return {os.makedev(int(major), int(minor)) for major, minor in numbers}


def open_files() -> set[str]:
    """The paths of all files that a process has open. stat(2) could block on them, and readlink(2) cannot."""
    paths = set()
    for pid in filter(str.isdigit, os.listdir("/proc")):  # noqa: PTH208 (pathlib takes three times as long)
        with contextlib.suppress(OSError), os.scandir(f"/proc/{pid}/fd") as descriptors:  # it may have exited
            for descriptor in descriptors:
                with contextlib.suppress(OSError):
                    paths.add(os.readlink(descriptor))  # noqa: PTH115
    return paths
