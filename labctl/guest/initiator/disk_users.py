"""Finds the disks that keep a session from logging out."""

from __future__ import annotations

import errno
import os
from pathlib import Path

from labctl.guest.initiator import database, device_nodes, state


def blocking_logout(session: state.Document) -> list[Path]:
    """Return the session's disks that are in use, since a logout would discard their later writes.

    open-iscsi refuses such a logout with iscsid.safe_logout = Yes (session_logout_task() in usr/initiator.c).
    Here that is the default.
    """
    if database.settings().get("iscsid.safe_logout", "Yes") != "Yes":
        return []
    paths = (device_nodes.DEV / disk["name"] for disk in session["disks"])
    return [path for path in paths if is_held(path)]


def is_held(device: Path) -> bool:
    """Whether a mounted file system, LVM or swap holds a disk or one of its partitions (open(2), O_EXCL)."""
    try:
        os.close(os.open(device, os.O_RDONLY | os.O_EXCL | os.O_CLOEXEC))
    except OSError as error:
        return error.errno == errno.EBUSY
    return False
