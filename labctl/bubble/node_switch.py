"""Keeps one node's power state, and does what that state calls for. Runs in the lab's daemon.

Nodes share no lock and no thread, so nothing that one of them waits for delays another.
"""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable
from functools import partial
from pathlib import Path

from labctl.base.deadline import host_seconds, monotonic
from labctl.base.errors import LabError
from labctl.base.threads import finishes_within
from labctl.bubble import power_record, workers
from labctl.bubble.hardware import PowerHardware
from labctl.bubble.power_record import PowerRecord
from labctl.bubble.power_state import CHANGING, Actual, Fencing, NodePower, PowerStep
from labctl.nodes.boot_delay import BootDelay, DelayCause
from labctl.nodes.cluster.boot_gate import poll_seconds

log = logging.getLogger("labctl.power")

# The pause after a failed start doubles between these limits. The longer one also follows a failed init.
RETRY_SECONDS, LONGEST_RETRY_SECONDS = 1.0, 10.0
OBSERVE_SECONDS = 1.0  # how long a request waits for an observation


class NodeSwitch:
    """The power switch of one node.

    A power cut runs in its caller's thread. All other work runs in a thread that exists while there is some.
    """

    def __init__(self, name: str, hardware: PowerHardware, bubble_root: Path) -> None:
        """Load the state that the previous daemon has left, if any. resume() continues its work."""
        self._name, self._hardware, self._bubble_root = name, hardware, bubble_root
        self._record = power_record.read(bubble_root, name)
        self.state = self._record.power.after_restart() if self._record else NodePower()
        self._has_worker = False
        self._changed = threading.Condition()  # guards the above, and is never held during a wait
        self._switching = threading.Lock()  # held while the machine is started or killed

    def resume(self) -> None:
        """Finish what the previous daemon has begun, and catch up with what has happened since."""
        if self._record is None:
            return
        try:
            if self.state.actual is Actual.CUTTING:
                self.cut_power()
            self.observe()
        except (LabError, OSError) as error:
            log.warning("%s: %s", self._name, error)
        finally:
            self._ensure_worker()

    def apply(self, transition: Callable[[NodePower], NodePower]) -> None:
        """Change the state, store it, and begin the work that it calls for."""
        with self._changed:
            before, after = self.state, transition(self.state)
            if after == before:  # the object stays, by which other threads know that nothing has changed
                return
            self.state = after
            # A start that keeps failing keeps its reason, and is not logged again.
            is_still_waiting = after.next_step is PowerStep.BOOT or after.actual is Actual.STARTING
            delay = self._record.delay if self._record and is_still_waiting else None
            if delay is None and (after.wanted, after.actual) != (before.wanted, before.actual):
                log.info("%s should be %s, and is %s", self._name, after.wanted, after.actual)
            self._store(delay)
            self._changed.notify_all()
            self._ensure_worker()

    def observe(self) -> None:
        """Take in the machine's current state. Raises LabError."""
        while True:  # until the state has not changed during the query, whose answer may be older
            before = self.state
            machine = self._hardware.observe(self._name)
            with self._changed:
                if self.state is before:
                    self.apply(partial(NodePower.observed, machine=machine))
                    return

    def observe_if_outdated(self) -> None:
        """Like observe(), but it asks podman only if the machine's power contradicts the state."""
        if self._is_outdated(self.state):
            self.observe()

    def catch_up(self) -> None:
        """Like observe_if_outdated(), for a request, which must not wait for a podman that hangs.

        Without an answer, a machine that has power counts as running. One that has stopped by itself also
        does, because only its exit code tells what has to follow.
        """
        before = self.state
        if not self._is_outdated(before) or finishes_within(OBSERVE_SECONDS, self.observe):
            return
        if self._hardware.has_power(self._name):
            self.apply(lambda state: state.found_running() if state is before else state)

    def _is_outdated(self, state: NodePower) -> bool:
        if state.actual in CHANGING:
            return False
        is_running = state.actual is Actual.RUNNING
        return state.actual is Actual.MISSING or self._hardware.has_power(self._name) != is_running

    def cut_power(self) -> None:
        """Cut the power if a request has asked for it, and no other thread has done so. Raises LabError."""
        with self._switching:
            if self.state.actual not in (Actual.CUTTING, Actual.UNCONFIRMED):
                return
            is_confirmed, stopped_at = False, monotonic()
            try:
                self._hardware.kill(self._name, is_fenced=self.state.fencing is Fencing.OFF)
                stopped_at = monotonic()
                self._hardware.abort_disk_io(self._name)
                is_confirmed = True
            finally:
                self.apply(lambda state: state.after_cut(is_confirmed=is_confirmed, at=stopped_at))

    # -- in the background ----------------------------------------------------------------

    def _ensure_worker(self) -> None:
        with self._changed:
            if self.state.next_step and not self._has_worker:
                threading.Thread(target=self._work, daemon=True).start()
                self._has_worker = True

    def _work(self) -> None:
        """Take the steps that the state calls for. A step that fails is repeated until the state changes."""
        retry_seconds = RETRY_SECONDS
        while True:
            with self._changed:
                state = self.state
                if state.next_step is None:
                    self._has_worker = False
                    return
            try:
                self._take_step(state)
                retry_seconds = RETRY_SECONDS
            except Exception as error:  # noqa: BLE001 (later boots need this thread)
                if not isinstance(error, LabError | OSError):
                    workers.report(error)
                self._pause(state, BootDelay.of_error(error) if state.awaits_boot else None, retry_seconds)
                retry_seconds = min(2 * retry_seconds, LONGEST_RETRY_SECONDS)

    def _take_step(self, state: NodePower) -> None:
        if state.next_step is PowerStep.OBSERVE:
            self.observe()
        elif state.next_step is PowerStep.DISCONNECT:
            self._disconnect()
        elif self._await_boot_allowed(state):
            self._start(state)

    def _disconnect(self) -> None:
        is_confirmed = False
        try:
            self._hardware.abort_disk_io(self._name)
            is_confirmed = True
        except LabError as error:
            log.warning("%s may still have writes pending: %s", self._name, error)
        finally:
            self.apply(lambda state: state.after_disconnect(is_confirmed=is_confirmed))

    def _await_boot_allowed(self, state: NodePower) -> bool:
        """Wait until nothing keeps the node from booting. Returns False as soon as its state changes."""
        if state.is_held:
            return self._pause(state, BootDelay(DelayCause.FAULT), seconds=None)
        if state.failed_init:
            delay = BootDelay(DelayCause.FAILED_INIT, str(state.failed_init))
            if not self._pause(state, delay, LONGEST_RETRY_SECONDS):
                return False
        gate = self._hardware.boot_gate(self._name, state.cycled_at)
        while gate_delay := gate.delay():
            if not self._pause(state, gate_delay, poll_seconds(gate_delay)):
                return False
        while self._is_still(state):
            if self._hardware.mount_disk(self._name):
                return True
            self._pause(state, BootDelay(DelayCause.BUSY_DISK), RETRY_SECONDS)
        return False

    def _is_still(self, state: NodePower) -> bool:
        """Whether nothing has changed. `up` may have started or removed the machine without an event."""
        self.observe()
        return self.state == state

    def _start(self, waiting: NodePower) -> None:
        """Start the machine, unless its state is no longer `waiting`. Raises LabError, OSError."""
        with self._hardware.around_boot(self._name), self._switching:
            with self._changed:
                if self.state != waiting:
                    return
                self.apply(NodePower.starting)
            try:
                self._hardware.start(self._name)
            except Exception:
                self.apply(lambda state: state.after_failed_start(waiting.actual))
                raise
            self.apply(NodePower.after_start)
        self._hardware.attach_disks(self._name)

    def _pause(self, state: NodePower, delay: BootDelay | None, seconds: float | None) -> bool:
        """Publish why the node waits, and wait. Returns False as soon as its state is no longer `state`."""
        with self._changed:
            if delay and self.state == state and self._record != PowerRecord(state, delay):
                level = logging.WARNING if delay.cause is DelayCause.ERROR else logging.INFO
                log.log(level, "%s has not booted yet: %s", self._name, delay.reason)
                self._store(delay)
            timeout = None if seconds is None else host_seconds(seconds)
            return not self._changed.wait_for(lambda: self.state != state, timeout)

    def _store(self, delay: BootDelay | None) -> None:
        self._record = PowerRecord(self.state, delay)
        try:
            power_record.write(self._bubble_root, self._name, self._record)
        except (LabError, OSError) as error:  # power control must go on
            log.warning("cannot store the power state of %s: %s", self._name, error)
