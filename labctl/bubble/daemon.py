"""Restarts the daemon of a running lab, after a crash or with new port forwards and BMC settings."""

from __future__ import annotations

import os
import signal
from pathlib import Path

from labctl.base import crashes, files, internal_failures
from labctl.base.deadline import Deadline
from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.bubble import code, start
from labctl.bubble.listeners import listen
from labctl.bubble.settings import BubbleSettings
from labctl.host import processes

MODULE = "labctl.bubble.labd"
SECONDS = 30.0  # the daemon's imports take a second or more, and longer on a busy host


def renew(paths: LabPaths, settings: BubbleSettings) -> None:
    """Save these settings, restart the lab's daemon with them, and wait for it.

    Raises HostLacks if a new port is in use.
    """
    path = paths.conf / "bubble.json"
    old_forwards = BubbleSettings.load(path).forwards
    for forward in settings.forwards:
        if forward not in old_forwards:
            listen(forward.first, forward.last).close()  # fail now if the new port is in use
    settings.save(path)
    restart(paths)


def has_lost_python(bubble: start.Bubble) -> bool:
    """Whether the daemon needs restart(), because its virtual environment is gone."""
    return code.is_installed(bubble.root) and not code.has_python(bubble.root)


def can_restart(paths: LabPaths, bubble: start.Bubble) -> bool:
    """Whether the daemon's code still exists. An older daemon runs from the clone, which may have moved."""
    if code.is_installed(bubble.root):
        return True
    settings = BubbleSettings.load(paths.conf / "bubble.json")
    return Path(settings.environment.get("PYTHONPATH", ""), "labctl").is_dir()


def restart(paths: LabPaths) -> None:
    """Make the daemon start again with this labctl, and wait for it. The nodes keep running.

    Raises ActionFailed.
    """
    # The daemon runs from a copy of labctl inside the lab's namespaces, so update that copy first.
    if (bubble := start.find(paths)) and code.is_installed(bubble.root):
        code.install(bubble.enter("--mount", "--pid"))
    path = paths.conf / "bubble.json"
    previous_start = files.read_object(paths.ready).get("since")  # the daemon writes it when it is ready
    crashes.clear(paths)
    for pid, argv in processes.owned():
        if MODULE in argv and str(path) in argv:
            # The daemon re-executes itself on SIGHUP.
            os.kill(pid, signal.SIGHUP)
    # If the daemon crashes and stays down, report that instead of a timeout.
    with internal_failures.raising(paths, tolerate_restarts=True):
        wait_until(
            Text("the lab daemon to reload its settings"),
            lambda: files.read_object(paths.ready).get("since") != previous_start,
            timeout=Deadline(SECONDS, BubbleSettings.load(path).pace),
            every=0.05,
        )
