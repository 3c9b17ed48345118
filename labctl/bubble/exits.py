"""Follows podman's event log for containers that exit.

The log is read directly. podman's own /events call also parses a line that is only half written, and its
service then crashes (EventLogFile.Read in libpod/events/logfile.go, podman 5.4).
"""

from __future__ import annotations

import json
import os
import threading
from collections.abc import Iterator
from pathlib import Path

from labctl.host.containers_conf import LAB_TMP_DIR
from labctl.nodes.engine.base import Engine, State

EVENT_LOG = LAB_TMP_DIR / "events/events.log"  # newEventer() in libpod/events.go
POLL_SECONDS = 0.2


def exits(engine: Engine, stop: threading.Event, log: Path = EVENT_LOG) -> Iterator[tuple[str, int]]:
    """The name and exit code of each container that is off, then of each one that exits.

    Ends when podman rotates the log; call it again. Raises LabError, OSError.
    """
    with log.open("rb") as file:
        file.seek(0, os.SEEK_END)  # before the listing, so that no exit falls between the two
        for machine in [*engine.observe().values(), *engine.appliances().values()]:
            if machine.state is State.OFF:
                yield machine.name, machine.ended
        unfinished = b""
        while not stop.wait(POLL_SECONDS):
            *lines, unfinished = (unfinished + file.read()).split(b"\n")
            yield from filter(None, map(_exit_in, lines))
            current = log.stat()
            if not os.path.samestat(current, os.fstat(file.fileno())) or current.st_size < file.tell():
                return


def _exit_in(line: bytes) -> tuple[str, int] | None:
    """The keys are those of Event in libpod/events/config.go; podman 4 omits an exit code of 0."""
    try:
        event = json.loads(line)
    except ValueError:  # the rest of a line that was being written when the log was opened
        return None
    if isinstance(event, dict) and event.get("Status") == "died":
        return event["Name"], event.get("ContainerExitCode", 0)
    return None
