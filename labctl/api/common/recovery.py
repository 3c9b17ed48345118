"""Puts back the work that a killed command was replacing. Every course command asks, so it imports little."""

from __future__ import annotations

import contextlib

from labctl.api.common.handle import LabHandle
from labctl.base.errors import Busy
from labctl.base.text import Text


def recover(lab: LabHandle, *, lock_timeout: float = 0) -> None:
    """Put back the student's work if a command was killed while it replaced that work.

    Nothing happens if that command is still running, or if the lab stays locked for lock_timeout seconds.
    """
    if not lab.paths.undo.exists():  # this file exists only while a replacement is unfinished
        return
    from labctl.lab import lock
    from labctl.lab.snapshots import undo

    if undo.is_running(lab.paths):
        return
    if lock.holder(lab.name) and not lock_timeout:  # the lab is locked, and the caller does not want to wait
        return
    command = Text("labctl (recovery)")
    with (
        contextlib.suppress(Busy),
        lock.held(lab.name, command, lock_timeout=lock_timeout, on_wait=lab.context.say),
    ):
        undo.recover(lab.paths, lab.context.note)
