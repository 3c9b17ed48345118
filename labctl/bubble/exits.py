"""Follows podman's event log for containers that start and exit.

The log is read directly. podman's own /events call also parses a line that is only half written, and its
service then crashes (EventLogFile.Read in libpod/events/logfile.go, podman 5.4).
"""

from __future__ import annotations

import json
import os
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from labctl.host.containers_conf import LAB_TMP_DIR
from labctl.nodes.engine.base import Engine, State

EVENT_LOG = LAB_TMP_DIR / "events/events.log"  # newEventer() in libpod/events.go
POLL_SECONDS = 0.2


def exits(
    engine: Engine, stop: threading.Event, on_start: Callable[[str], None], log: Path = EVENT_LOG
) -> Iterator[tuple[str, int]]:
    """Yield the name and exit code of each container that is off, and then of each one that exits.

    The iteration ends when podman rotates the log. The next call then repeats exits that were reported.
    Raises LabError, OSError.
    on_start: receives the name of each container that is on, and then of each one that starts.
    """
    with log.open("rb") as file:
        file.seek(0, os.SEEK_END)  # before the listing, so that no exit falls between the two
        for machine in [*engine.observe().values(), *engine.appliances().values()]:
            if machine.state is State.OFF:
                yield machine.name, machine.ended  # `ended` is its exit code
            else:
                on_start(machine.name)
        unfinished = b""
        while not stop.wait(POLL_SECONDS):
            *lines, unfinished = (unfinished + file.read()).split(b"\n")
            for event in map(_event_in, lines):
                if event.get("Status") == "start":
                    on_start(event["Name"])
                elif event.get("Status") == "died":
                    yield event["Name"], event.get("ContainerExitCode", 0)  # podman 4 omits a code of 0
            current = log.stat()
            is_replaced = not os.path.samestat(current, os.fstat(file.fileno()))
            is_truncated = current.st_size < file.tell()
            if is_replaced or is_truncated:
                return


def _event_in(line: bytes) -> dict[str, Any]:
    """Parse a line of the event log. The keys are those of Event in libpod/events/config.go."""
    try:
        event = json.loads(line)
    except ValueError:  # the rest of a line that was being written when the log was opened
        return {}
    return event if isinstance(event, dict) else {}
