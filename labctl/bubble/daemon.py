"""Restarts the daemon of a running lab: after a crash, with new settings, or with this version of labctl.

A daemon understands only the requests of its own version, so a client first calls replace_if_outdated().
"""

from __future__ import annotations

import hashlib
import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager

from labctl.base import crashes, files, internal_failures
from labctl.base.context import current
from labctl.base.deadline import Deadline, scaled
from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.bubble import code, start
from labctl.bubble.listeners import listen
from labctl.bubble.settings import BubbleSettings, restart_required
from labctl.host import processes, shared_paths

MODULE = "labctl.bubble.labd"
SECONDS = 30.0  # the daemon's imports take a second or more, and longer on a busy host


def code_version() -> str:
    """Return a hash of the daemon's source, which also differs between two commits of one release."""
    digest = hashlib.sha256()
    for part in code.PARTS:
        for path in sorted((code.PACKAGE / part).rglob("*.py"), key=str):
            digest.update(path.read_bytes())
    return digest.hexdigest()[:12]


def replace_if_outdated(paths: LabPaths) -> None:
    """Restart a running lab's daemon if it has other code than this labctl, or has lost its Python.

    Raises ActionFailed.
    """
    bubble = start.find(paths)
    if bubble and _is_outdated(paths, bubble):
        with _restart_lock(paths, bubble):
            if _is_outdated(paths, bubble):  # another command may have replaced it meanwhile
                current().say(Text("restarting the lab's daemon with this version of labctl"))
                _restart(paths, bubble)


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


def restart(paths: LabPaths) -> None:
    """Make a running lab's daemon start again with this labctl. The nodes keep running.

    Raises ActionFailed.
    """
    if bubble := start.find(paths):
        with _restart_lock(paths, bubble):
            _restart(paths, bubble)


def _is_outdated(paths: LabPaths, bubble: start.Bubble) -> bool:
    # The lab's PID 1 writes this file when the lab has started. The daemon then adds "since" and "code".
    ready = files.read_object(paths.ready)
    if ready and not code.has_python(bubble.root):
        return True
    return "since" in ready and ready.get("code") != code_version()


@contextmanager
def _restart_lock(paths: LabPaths, bubble: start.Bubble) -> Iterator[None]:
    """Lock the lab's copy of labctl. Raises ActionFailed if this labctl cannot run the lab's daemon."""
    if not code.is_installed(bubble.root):
        raise restart_required(paths.lab)
    # With settings that it cannot read, the new daemon would crash until the lab ends.
    settings = BubbleSettings.load(paths.conf / "bubble.json")
    with files.locked(
        bubble.root / code.DIRECTORY.relative_to("/"),
        Text("another command to restart the lab's daemon"),
        timeout=code.COPY_SECONDS + scaled(SECONDS, settings.pace),
    ):
        yield


def _restart(paths: LabPaths, bubble: start.Bubble) -> None:
    """Update the lab's copy of labctl, make the daemon execute that, and wait until it is ready."""
    shared_paths.share(bubble.root, code.host_paths())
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
