"""Keeps a little space in a lab's directory, with which `up` can boot the nodes after the disk has filled up.

A node's disk turns read-only if its image cannot grow. Its files can then be deleted only after a reboot,
which itself needs space.
"""

from __future__ import annotations

import contextlib
import os
import shutil

from labctl.base.paths import LabPaths

RESERVE_BYTES = 64 * 1024**2
# The gap between the two limits keeps `up` from taking back the space that it has just released.
RELEASE_BELOW_BYTES, KEEP_ABOVE_BYTES = RESERVE_BYTES, 4 * RESERVE_BYTES


def exists(paths: LabPaths) -> bool:
    return paths.space_reserve.exists()


def keep(paths: LabPaths) -> None:
    """Reserve the space if there is plenty. Nothing is written, so this takes no time (fallocate(2))."""
    with contextlib.suppress(OSError):
        if not exists(paths) and shutil.disk_usage(paths.root).free > KEEP_ABOVE_BYTES:
            with paths.space_reserve.open("wb") as file:
                os.posix_fallocate(file.fileno(), 0, RESERVE_BYTES)


def release_if_needed(paths: LabPaths) -> None:
    if exists(paths) and shutil.disk_usage(paths.root).free < RELEASE_BELOW_BYTES:
        paths.space_reserve.unlink(missing_ok=True)
