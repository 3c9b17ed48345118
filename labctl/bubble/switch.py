"""The protocol by which `labctl power` reaches the lab's PowerSupply over a Unix socket.

A request is a line "off node1", "on node1" or "cycle node1"; the answer is DONE, or says what failed.
"""

from __future__ import annotations

import logging
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Final

from labctl.base import daemon_socket
from labctl.base.errors import ActionFailed, LabError
from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.bubble import daemon

if TYPE_CHECKING:
    from labctl.bubble.power import PowerSupply

log = logging.getLogger("labctl.power")
ANSWER_SECONDS: Final = 120.0  # a power-off first waits until the node's disk I/O is aborted
DONE: Final = "done"


def serve(path: Path, supply: PowerSupply) -> None:
    """Serve power requests in the background until the process exits."""

    actions: dict[str, Callable[[str], None]] = {
        "on": supply.power_on,
        "off": supply.power_off,
        "cycle": supply.cycle,
    }

    def handle(line: str) -> str:
        """Execute the request "on NODE", "off NODE" or "cycle NODE". Return DONE, or the error message."""
        action, _, name = line.strip().partition(" ")
        log.info("power %s of %s", action, name)
        try:
            actions[action](name)
        except LabError as error:
            return str(error)
        return DONE

    daemon_socket.serve(path, handle)


def switch(paths: LabPaths, action: str, name: str) -> None:
    """Change a node's power state; "off" and "cycle" return after it has stopped. Raises ActionFailed."""
    no_answer = Text("The power control service of lab {lab} is not responding.", lab=paths.lab)
    daemon.replace_if_outdated(paths)

    def refusal(answer: str) -> str:
        """Return the daemon's error message, or "" for success."""
        if not answer:
            raise ValueError("the connection ended without an answer")
        return "" if answer == DONE else answer

    refused = daemon_socket.ask(
        paths, paths.power, f"{action} {name}", read=refusal, timeout=ANSWER_SECONDS, silent=no_answer
    )
    if refused:
        raise ActionFailed(
            Text("Cannot change the power state of {node}.", node=name), details=refused, code="power.failed"
        )
