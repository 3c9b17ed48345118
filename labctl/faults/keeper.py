"""Sets faults up and ends them: a part of the lab's daemon, so that no fault outlives its time.

A fault has its record before it has its effect, and loses it after the last of its effect is gone. So a
daemon that starts again finds all there is to undo.

A request is a line of JSON on a unix socket (labctl.faults.ask), and so is the answer: {"faults": […]} or
{"error": "…", "lacks": whether it is the host that cannot do it}.
"""

from __future__ import annotations

import contextlib
import json
import logging
import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

from labctl import daemon_socket
from labctl.errors import ActionFailed, HostLacks, LabError
from labctl.faults.kind import Inside
from labctl.faults.kinds import KINDS
from labctl.faults.record import Active, Fault, active, fault_of, forget, next_number, save
from labctl.paths import LabPaths

log = logging.getLogger("labctl.faults")

LOOK_SECONDS = 1.0


class Keeper:
    """The faults of one lab. One request at a time."""

    def __init__(self, paths: LabPaths, inside: Inside) -> None:
        self._paths = paths
        self._inside = inside
        self._lock = threading.Lock()
        self._boot = Path("/proc/1/stat").read_text().rpartition(")")[2].split()[19]  # starttime, proc(5)

    def serve(self) -> None:
        """Answer for as long as the process lives."""
        daemon_socket.serve(self._paths.fault_socket, self._answer)

    def _answer(self, line: str) -> str:
        try:
            found = self.asked(json.loads(line))
            answer: Mapping[str, Any] = {"faults": [asdict(one) for one in found]}
        except Exception as error:  # noqa: BLE001 (the caller is to hear it, whatever it is)
            log.info("%s", error)
            answer = {"error": str(error) or repr(error), "lacks": isinstance(error, HostLacks)}
        return json.dumps(answer)

    def watch(self, stop: threading.Event) -> None:
        """Take over what a former daemon left, and end every fault at its time, until stop is set."""
        with self._lock:
            for one in active(self._paths):
                self._take_over(one)
        while not stop.wait(self._pause()):
            with self._lock:
                for one in active(self._paths):
                    if self._is_over(one):
                        forget(self._paths, one)
                    elif one.left == 0 or one.stage == "ending":
                        self._try_end(one)
                    else:
                        self._keep_up(one, KINDS[one.fault.kind].maintain)

    def _keep_up(self, one: Active, action: Callable[[Active, Inside], None]) -> None:
        try:
            action(one, self._inside)
        except (LabError, OSError) as error:
            log.info("%s may have lost its effect: %s", one.id, error)

    def _take_over(self, one: Active) -> None:
        kind, here = KINDS.get(one.fault.kind), one.boot == self._boot
        if kind is None or not (here or kind.outlives_lab(one)):
            forget(self._paths, one)
        elif here and one.stage == "active":
            self._keep_up(one, kind.resume)
        else:
            self._try_end(one)

    def _pause(self) -> float:
        """Until the next fault ends, and never long."""
        ending = [one.left for one in active(self._paths) if one.stage == "active" and one.left is not None]
        return max(0.05, min([LOOK_SECONDS, *ending]))

    def _is_over(self, one: Active) -> bool:
        """Whether all its nodes were switched on since, and nothing is left of it."""
        if not one.machines or not KINDS[one.fault.kind].ends_with_boot(one):
            return False
        try:
            return not set(self._switched_on(one.fault).items()) & set(one.machines.items())
        except LabError:  # podman is being started again
            return False

    def _switched_on(self, fault: Fault) -> dict[str, str]:
        machines = self._inside.engine.observe()
        return {name: machines[name].started for name in fault.nodes if name in machines}

    def asked(self, request: Mapping[str, Any]) -> tuple[Active, ...]:
        """What a request is about. Raises LabError."""
        with self._lock:
            if request["do"] == "inject":
                return (self._begin(fault_of(request["fault"]), request["plan"]),)
            ended = [one for one in active(self._paths) if one.id in request["ids"]]
            troubles = [trouble for one in ended if (trouble := self._try_end(one))]
        if troubles:
            raise ActionFailed(troubles[0], details="\n".join(troubles[1:]))
        return tuple(ended)

    def _begin(self, fault: Fault, plan: Mapping[str, Any]) -> Active:
        """Set it up, or leave nothing of it. Raises LabError."""
        kind = KINDS[fault.kind]
        one = Active(
            f"{fault.kind}-{next_number(self._paths)}",
            fault,
            time.time(),
            None,
            plan,
            self._boot,
            self._switched_on(fault) if fault.nodes else {},
        )
        save(self._paths, one)
        log.info("%s begins", one.id)
        try:
            kind.inject(one, self._inside)
        except Exception:
            self._try_end(one)
            raise
        if not kind.lasts:
            forget(self._paths, one)
            return one
        ends = None if fault.seconds is None else time.monotonic() + fault.seconds
        one = replace(one, stage="active", ends=ends)
        save(self._paths, one)
        return one

    def _try_end(self, one: Active) -> str:
        """Undo a fault; why that is not possible yet, "" when it is done."""
        if one.stage != "ending":
            with contextlib.suppress(OSError):  # the host's disk is full: it has a record already
                save(self._paths, replace(one, stage="ending"))
        try:
            KINDS[one.fault.kind].heal(one, self._inside)
        except Exception as error:  # noqa: BLE001 (whatever it is, this thread has other faults to end)
            trouble = str(error) or repr(error)
            if trouble != one.trouble:  # it is tried every second, perhaps for days
                log.info("%s cannot be ended yet: %s", one.id, error)
                with contextlib.suppress(OSError):
                    save(self._paths, replace(one, stage="ending", trouble=trouble))
            return trouble
        forget(self._paths, one)
        log.info("%s has ended", one.id)
        return ""
