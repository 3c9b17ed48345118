"""Powers on nodes that fencing has left off while a drill waits for them."""

from __future__ import annotations

import contextlib
import time

from labctl.bubble.switch import switch
from labctl.drills.members import Members
from labctl.errors import LabError
from labctl.paths import LabPaths

# Longer than the 75 s for which the power supply may delay the start of a fenced node.
OFF_SECONDS = 80.0
POLL_SECONDS = 5.0


class PowerRestorer:
    """A callback for each poll of one wait. It appends the nodes that it powers on to switched_on.

    If a fence agent returns its metadata too late, Pacemaker assumes that it cannot reboot and only powers
    the node off (stonith_device_execute() in daemons/fenced/fenced_commands.c).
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
        with contextlib.suppress(LabError):  # the verdict then reports the node as missing
            self._off_since = {name: self._off_since.get(name, now) for name in self._members.off()}
            for name, since in self._off_since.items():
                if now - since >= OFF_SECONDS * self._members.engine.pace:
                    switch(self._paths, "on", name)
                    if name not in self._switched_on:
                        self._switched_on.append(name)
