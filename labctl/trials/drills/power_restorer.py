"""Powers on nodes that fencing has left off while a drill waits for them."""

from __future__ import annotations

import contextlib

from labctl.base.deadline import Deadline
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.bubble import power_record, start
from labctl.bubble.switch import switch
from labctl.trials.drills.members import Members

# Longer than the 75 s for which the power supply may delay the start of a fenced node.
OFF_SECONDS = 80.0
POLL_SECONDS = 5.0


class PowerRestorer:
    """A callback for each poll of one wait. It appends the nodes that it powers on to switched_on.

    If a fence agent returns its metadata too late, Pacemaker assumes that it cannot reboot and only powers
    the node off (stonith_device_execute() in daemons/fenced/fenced_commands.c).

    at_once: no node is left that could ask for the power to return.
    """

    def __init__(
        self, members: Members, paths: LabPaths, switched_on: list[str], *, at_once: bool = False
    ) -> None:
        self._members, self._paths, self._switched_on = members, paths, switched_on
        self._at_once = at_once
        self._restarts: dict[str, Deadline] = {}
        self._next_poll = Deadline.fixed(0)

    def __call__(self) -> None:
        if not self._next_poll.expired:
            return
        self._next_poll = Deadline.fixed(POLL_SECONDS)
        restart = Deadline(0 if self._at_once else OFF_SECONDS, self._members.engine)
        with contextlib.suppress(LabError):  # the verdict then reports the node as missing
            self._restarts = {name: self._restarts.get(name, restart) for name in self._left_off()}
            for name, deadline in self._restarts.items():
                if deadline.expired:
                    switch(self._paths, "on", name)
                    if name not in self._switched_on:
                        self._switched_on.append(name)

    def _left_off(self) -> list[str]:
        """The nodes that are off, and would stay so. The records come first: a boot may end meanwhile."""
        bubble = start.find(self._paths)
        due = power_record.nodes_due_to_boot(bubble.root) if bubble else []
        return [name for name in self._members.off() if name not in due]
