"""Nodes that fencing has left off, switched on again while a drill waits for them."""

from __future__ import annotations

import contextlib
import time

from labctl.bubble.switch import switch
from labctl.drills.members import Members
from labctl.errors import LabError
from labctl.paths import LabPaths

# At pace 1; the power supply starts a fenced node after 75 at the latest, and asks the others before.
OFF_SECONDS = 80.0
POLL_SECONDS = 5.0


class PowerRestorer:
    """For one wait, which calls it at every look.  switched_on: gets the names of those that it has helped.

    A fence agent that tells its abilities too late is believed to be unable to reboot, so that Pacemaker only
    switches off (stonith_device_execute() in daemons/fenced/fenced_commands.c).
    """

    def __init__(self, members: Members, paths: LabPaths, switched_on: list[str]) -> None:
        self._members, self._paths, self._switched_on = members, paths, switched_on
        self._off_since: dict[str, float] = {}
        self._looked = float("-inf")

    def __call__(self) -> None:
        now = time.monotonic()
        if now - self._looked < POLL_SECONDS:
            return
        self._looked = now
        with contextlib.suppress(LabError):  # then the node is missing in the end, and told as such
            self._off_since = {name: self._off_since.get(name, now) for name in self._members.off()}
            for name, since in self._off_since.items():
                if now - since >= OFF_SECONDS * self._members.engine.pace:
                    switch(self._paths, "on", name)
                    if name not in self._switched_on:
                        self._switched_on.append(name)
