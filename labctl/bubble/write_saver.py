"""Saves a student's unsynced writes just before a node loses power. Runs in the lab's daemon.

A container's own disk needs no saving, because NodeDisk.cut_power() leaves its cache alone in the course.
"""

from __future__ import annotations

import logging
from collections.abc import Callable, Collection
from functools import partial

from labctl.base.deadline import host_seconds, scaled
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.threads import finishes_within, in_parallel
from labctl.nodes.engine import unsynced_writes
from labctl.nodes.engine.base import Engine, State
from labctl.nodes.engine.running_container import RunningContainer
from labctl.nodes.engine.unsynced_writes import CourseRule, Writes

log = logging.getLogger("labctl.power")

# How long a power loss waits for a node that is hung, or cut off from its disks. Even in a slow lab, this
# stays well below the 20 s for which a fence agent waits (power_timeout in fence_ipmilan(8)).
SECONDS, MAX_SECONDS = 3.0, 10.0

ContainerFinder = Callable[[str], RunningContainer | None]


class WriteSaver:
    """Does nothing unless an exercise or exam is open. A failure is recorded, so that `check` can name it."""

    def __init__(
        self,
        paths: LabPaths,
        engine: Engine,
        find_container: ContainerFinder,
        vms: Collection[str],
        timeout_factor: float,
    ) -> None:
        self._paths = paths
        self._engine = engine
        self._find_container = find_container
        self._vms = vms
        self._seconds = host_seconds(min(scaled(SECONDS, timeout_factor), MAX_SECONDS))

    def save(self, names: Collection[str]) -> None:
        """Flush the disks of these nodes, all within one deadline."""
        if unsynced_writes.course_rule(self._paths) is CourseRule.KEEP:
            in_parallel(lambda name: self._try_flush(name, partial(self._flush, name)), names)

    def save_resetting(self, name: str, container: RunningContainer) -> None:
        """Like save(), for a container whose init is exiting. podman may not answer until it has exited."""
        if unsynced_writes.course_rule(self._paths) is CourseRule.KEEP:
            self._try_flush(name, container.flush_shared_disks)

    def _flush(self, name: str) -> None:
        """Raises LabError. A frozen node cannot write, so the fault that freezes it has saved its writes."""
        if name not in self._vms:
            if container := self._find_container(name):
                container.flush_shared_disks()
        elif (machine := self._engine.observe_power([name]).get(name)) and machine.state is State.ON:
            self._engine.node(name).run(["sync"], timeout=SECONDS)
            unsynced_writes.record(self._paths, name, Writes.SAVED)  # its journal cannot tell this

    def _try_flush(self, name: str, flush: Callable[[], None]) -> None:
        try:
            if finishes_within(self._seconds, flush):
                return
            log.warning("%s loses its unsynced writes: not flushed within %.0f s", name, self._seconds)
        except (LabError, OSError) as error:
            log.warning("%s loses its unsynced writes: %s", name, error)
        unsynced_writes.record(self._paths, name, Writes.LOST)
