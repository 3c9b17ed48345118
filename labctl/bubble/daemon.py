"""Applies new port forwards and BMC settings to the daemon of a running lab."""

from __future__ import annotations

import os
import signal

from labctl.base import files
from labctl.base.deadline import Deadline
from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.bubble.listeners import listen
from labctl.bubble.settings import BubbleSettings
from labctl.host import processes

MODULE = "labctl.bubble.labd"
SECONDS = 30.0  # it imports for a second or more, on a busy host for longer


def renew(paths: LabPaths, settings: BubbleSettings) -> None:
    """Make the daemon reload these settings, and wait for it. Raises HostLacks if a port is in use."""
    path = paths.conf / "bubble.json"
    had = BubbleSettings.load(path).forwards
    for forward in settings.forwards:
        if forward not in had:
            listen(forward.first, forward.last).close()
    before = files.read_object(paths.ready).get("since")
    settings.save(path)
    for pid, argv in processes.owned():
        if MODULE in argv and str(path) in argv:
            os.kill(pid, signal.SIGHUP)
    wait_until(
        Text("the lab daemon to reload its settings"),
        lambda: files.read_object(paths.ready).get("since") != before,
        timeout=Deadline(SECONDS, settings.pace),
        every=0.05,
    )
