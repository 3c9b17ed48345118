"""Injects and heals faults. It runs in the lab's daemon, so timed faults end even if labctl is killed.

A record is written before its fault is injected and removed after it is healed, so a restarted daemon finds
everything that it has to undo.

Requests (client.py) and replies are JSON lines on a Unix socket. A reply is {"faults": […]} or
{"error": "…", "lacks": true if the host does not support the fault}.
"""

from __future__ import annotations

import contextlib
import json
import logging
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import asdict, replace
from functools import partial
from pathlib import Path
from typing import Any

from labctl.base import daemon_socket
from labctl.base.errors import ActionFailed, HostLacks, LabError
from labctl.base.paths import LabPaths
from labctl.bubble import workers
from labctl.bubble.faults.base import DaemonAccess
from labctl.bubble.faults.record import ActiveFault, Fault, active, fault_of, next_number, remove_record, save
from labctl.bubble.faults.registry import KINDS
from labctl.nodes import fault_history
from labctl.pacemaker.log_events import LogEvent

log = logging.getLogger("labctl.faults")

POLL_SECONDS = 1.0
MIN_POLL_SECONDS = 0.05


class FaultServer:
    """Manages the faults of one lab, one request at a time.

    Healing must not wait for podman, so podman is asked for the nodes' start times without the lock.
    """

    def __init__(self, paths: LabPaths, access: DaemonAccess) -> None:
        self._paths = paths
        self._access = access
        self._lock = threading.Lock()
        # The start time of the bubble's PID 1 (proc_pid_stat(5)) identifies this run of the lab.
        self._boot = Path("/proc/1/stat").read_text().rpartition(")")[2].split()[19]

    def serve(self) -> None:
        """Serve requests in the background until the process exits."""
        daemon_socket.serve(self._paths.fault_socket, self._answer)

    def _answer(self, line: str) -> str:
        """Execute a JSON request, and return the reply. "lacks" means that the host lacks support."""
        try:
            found = self.handle(json.loads(line))
            answer: Mapping[str, Any] = {"faults": [asdict(record) for record in found]}
        except (LabError, OSError) as error:
            log.info("%s", error)
            answer = {"error": str(error), "lacks": isinstance(error, HostLacks)}
        return json.dumps(answer)

    def watch(self, stop: threading.Event) -> None:
        """Recover the records of a previous daemon, then heal faults as they expire, until stop is set."""
        with self._lock:
            for record in self._records():
                with workers.errors_reported():
                    self._recover(record)
        # Each task has a thread, because the first may wait for podman, and the last for a node.
        workers.start(partial(self._poll, self._forget_cleared), stop)
        workers.start(partial(self._poll, self._unblock_expired), stop)
        workers.keep_running(partial(self._poll, self._heal_or_maintain), stop)

    def _poll(self, task: Callable[[], None], stop: threading.Event) -> None:
        while not stop.wait(self._poll_interval()):
            task()

    def _heal_or_maintain(self) -> None:
        with self._lock:
            for record in self._records():
                if record.left == 0 or record.stage == "ending":
                    # Its time is up, or an earlier attempt to heal it has failed.
                    self._try_heal(record)
                else:
                    # Reapply it if necessary, e.g. to the new bridge ports of a restarted node.
                    self._call_fault_hook(record, KINDS[record.fault.kind].maintain)

    def _forget_cleared(self) -> None:
        for record in filter(self._is_cleared, self._records()):
            with self._lock:
                remove_record(self._paths, record)

    def _unblock_expired(self) -> None:
        if self._lock.locked():  # otherwise _heal_or_maintain() does it
            self._unblock_nodes(lambda record: record.left == 0)

    def _unblock_nodes(self, is_due: Callable[[ActiveFault], bool]) -> None:
        """Undo those of the due faults that block commands. Their records stay until they are healed.

        This takes no lock, because its holder may be waiting for such a command.
        """
        for record in self._in_effect():
            kind = KINDS[record.fault.kind]
            if kind.blocks_commands and is_due(record):
                self._call_fault_hook(record, kind.heal)

    @contextlib.contextmanager
    def booting(self, node: str) -> Iterator[None]:
        """Apply the active faults to a node before and after the `with` block, which powers the node on.

        This makes a fault, such as a cut link, affect the node from the start of its boot.
        """
        with self._lock:
            for record in self._in_effect():
                self._call_fault_hook(record, partial(KINDS[record.fault.kind].before_boot, node=node))
        yield
        with self._lock:
            for record in self._in_effect():
                # Reapply the fault to the started node.
                self._call_fault_hook(record, KINDS[record.fault.kind].maintain)

    def _records(self) -> tuple[ActiveFault, ...]:
        """Return the active faults. One of a newer labctl is left alone: the daemon must keep running."""
        return active(self._paths, skip_unusable=True)

    def _in_effect(self) -> list[ActiveFault]:
        records = self._records()
        return [record for record in records if record.stage == "active" and record.boot == self._boot]

    def _call_fault_hook(
        self, record: ActiveFault, action: Callable[[ActiveFault, DaemonAccess], None]
    ) -> None:
        with workers.errors_reported():  # one fault must not stop the others, or a boot
            try:
                action(record, self._access)
            except (LabError, OSError) as error:
                log.info("could not maintain %s: %s", record.id, error)

    def _recover(self, record: ActiveFault) -> None:
        """Resume, heal or discard a fault that a previous daemon has recorded."""
        kind = KINDS.get(record.fault.kind)
        # `boot` identifies a run of the lab. Most faults end when the lab stops, and leave nothing to heal.
        is_from_this_run = record.boot == self._boot
        if kind is None or not (is_from_this_run or kind.survives_lab_restart(record)):
            remove_record(self._paths, record)
        elif is_from_this_run and record.stage == "active":
            self._call_fault_hook(record, kind.resume)
        else:
            # It was partly injected or partly healed, or its effect has outlived the lab's last run.
            self._try_heal(record)

    def _poll_interval(self) -> float:
        """Return the seconds until the next fault expires, at most POLL_SECONDS."""
        seconds_left = [
            record.left for record in self._records() if record.stage == "active" and record.left is not None
        ]
        return max(MIN_POLL_SECONDS, min([POLL_SECONDS, *seconds_left]))

    def _is_cleared(self, record: ActiveFault) -> bool:
        """Whether a reboot of all affected nodes has ended the fault."""
        if not record.machines or not KINDS[record.fault.kind].cleared_by_reboot:
            return False
        try:
            start_times = self._start_times(record.fault)
        except LabError:  # podman is restarting
            return False
        # record.machines has each node's start time at the injection; a different one means a reboot.
        return all(start_times.get(name) != started for name, started in record.machines.items())

    def _start_times(self, fault: Fault) -> dict[str, str]:
        machines = filter(None, map(self._access.engine.observe_node, fault.nodes))
        return {machine.name: machine.started for machine in machines}

    def handle(self, request: Mapping[str, Any]) -> tuple[ActiveFault, ...]:
        """Execute a request and return the faults that it affected. Raises LabError.

        The request is {"do": "inject", "fault": …, "plan": …} or {"do": "heal", "ids": […]}.
        """
        if request["do"] == "inject":
            fault = fault_of(request["fault"])
            start_times = self._start_times(fault) if KINDS[fault.kind].cleared_by_reboot else {}
            with self._lock:
                return (self._inject(fault, request["plan"], start_times),)
        self._unblock_nodes(lambda record: record.id in request["ids"])
        with self._lock:
            to_heal = [record for record in self._records() if record.id in request["ids"]]
            outcomes = [self._try_heal(record) for record in to_heal]  # an error message, or "" if healed
            errors = [message for message in outcomes if message]
        if errors:
            raise ActionFailed(errors[0], details="\n".join(errors[1:]), code="fault.heal_pending")
        return tuple(to_heal)

    def _inject(self, fault: Fault, plan: Mapping[str, Any], start_times: Mapping[str, str]) -> ActiveFault:
        """Inject the fault, and roll it back on failure. Raises LabError.

        plan: the data that the client has prepared for the kind's inject() and heal().
        """
        kind = KINDS[fault.kind]
        record = ActiveFault(
            id=f"{fault.kind}-{next_number(self._paths)}",
            fault=fault,
            since=time.time(),
            ends=None,
            plan=plan,
            boot=self._boot,
            machines=start_times,
        )
        # Record it first, so that a restarted daemon can undo a partial injection.
        save(self._paths, record)
        log.info("injecting %s", record.id)
        try:
            kind.inject(record, self._access)
        except Exception:
            self._try_heal(record)
            raise
        fault_history.append(self._paths, LogEvent(record.since, "fault", record.id, task=fault.words))
        # A single event, such as a crash, leaves nothing to heal.
        if not kind.lasts:
            remove_record(self._paths, record)
            return record
        ends = None if fault.seconds is None else time.monotonic() + fault.seconds
        record = replace(record, stage="active", ends=ends)
        save(self._paths, record)
        return record

    def _try_heal(self, record: ActiveFault) -> str:
        """Try to heal a fault. Return the error message, or "" on success.

        The record stays in the stage "ending" until that succeeds, which makes watch() retry.
        """
        if record.stage != "ending":
            with contextlib.suppress(OSError):  # disk full; the old record is sufficient
                save(self._paths, replace(record, stage="ending"))
        try:
            KINDS[record.fault.kind].heal(record, self._access)
        except Exception as error:  # noqa: BLE001 (this thread must go on healing other faults)
            trouble = str(error) or repr(error)
            if trouble != record.trouble:  # log once: it is retried every second
                log.info("%s cannot be healed yet: %s", record.id, error)
                with contextlib.suppress(OSError):
                    save(self._paths, replace(record, stage="ending", trouble=trouble))
            return trouble
        remove_record(self._paths, record)
        fault_history.append(self._paths, LogEvent(time.time(), "healed", record.id, task=record.fault.words))
        log.info("healed %s", record.id)
        return ""
