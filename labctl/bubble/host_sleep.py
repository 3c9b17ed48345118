"""Pauses a lab with virtual machines while the host sleeps (docs/adr/0099-host-sleep.md).

KVM's clock includes the host's sleep, so all of a cluster's timeouts would expire on waking. The clock of a
paused machine stands still.
"""

from __future__ import annotations

import json
import logging
import threading
from collections.abc import Collection
from pathlib import Path

from labctl.base import files
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.threads import in_parallel
from labctl.bubble.faults import record
from labctl.bubble.faults.operating_system import Clock
from labctl.host import logind
from labctl.nodes.engine.base import Engine, State
from labctl.nodes.engine.wall_clock import set_wall_clock

log = logging.getLogger("labctl.labd")

# Between two questions to logind. They matter only if an announcement is lost, e.g. when logind restarts.
PAUSED_POLL_SECONDS, POLL_SECONDS = 2.0, 10.0


class SleepPause:
    """Pauses the machines that run, and later resumes only those.

    Containers are paused too, or they would fence the paused VMs before the host is asleep.
    """

    def __init__(self, paths: LabPaths, engine: Engine, vms: Collection[str], directory: Path) -> None:
        """directory: for the lists with which a restarted daemon finishes the work. It ends with the lab."""
        self._paths, self._engine, self._vms = paths, engine, vms
        self._paused = directory / "labctl-paused-for-sleep.json"
        self._behind = directory / "labctl-clocks-behind.json"

    @property
    def is_active(self) -> bool:
        return self._paused.exists()

    def pause(self) -> None:
        """Pause the machines that run. A failure is only logged, because the host sleeps in any case."""
        try:
            if running := self._in_state(State.ON):
                log.info("the host goes to sleep; pausing %s", ", ".join(running))
                files.write(
                    self._paused, json.dumps({"machines": sorted({*_listed(self._paused), *running})})
                )
                in_parallel(self._engine.freeze, running)
        except (LabError, OSError) as error:
            log.warning("cannot pause the machines: %s", error)

    def resume(self) -> None:
        """Resume the paused machines, if any. After a failure, the next call tries again."""
        if not self.is_active:
            return
        try:
            paused = _listed(self._paused)
            in_parallel(self._engine.thaw, [name for name in self._in_state(State.FROZEN) if name in paused])
            self._paused.replace(self._behind)
        except (LabError, OSError) as error:
            log.warning("cannot resume the machines: %s", error)
            return
        log.info("the host is awake; resumed %s", ", ".join(paused))
        self.correct_clocks()

    def correct_clocks(self) -> None:
        """Set the resumed VMs' time in the background, because the next sleep may begin meanwhile."""
        if self._behind.exists():
            threading.Thread(target=self._set_clocks, args=(_listed(self._behind),), daemon=True).start()

    def _set_clocks(self, machines: list[str]) -> None:
        shifts = {
            node: active.plan["step"]
            for active in record.active(self._paths, skip_unusable=True)
            if active.fault.kind == Clock.name
            for node in active.fault.nodes
        }
        in_parallel(
            lambda name: set_wall_clock(self._engine, name, log.warning, ahead=shifts.get(name, 0.0)),
            [name for name in machines if name in self._vms],
        )
        self._behind.unlink(missing_ok=True)

    def _in_state(self, state: State) -> list[str]:
        machines = {**self._engine.observe(), **self._engine.appliances()}
        return [name for name, machine in machines.items() if machine.state is state]


def _listed(file: Path) -> list[str]:
    return list(files.read_object(file).get("machines", ()))


def watch(lab: str, pause: SleepPause, bus: Path, stop: threading.Event) -> None:
    """Keep the machines paused for as long as logind reports a sleep, until `stop` is set.

    bus: the socket of the host's system bus. Without an answer from logind, the machines run.
    """
    pause.correct_clocks()
    last_failure = ""
    while not stop.is_set():
        try:
            with logind.connect(bus) as host:
                _follow(lab, pause, host, stop)
        except OSError as error:
            if str(error) != last_failure:
                log.warning("the machines cannot be paused for the host's sleep: logind: %s", error)
            last_failure = str(error)
            pause.resume()
            stop.wait(POLL_SECONDS)


def _follow(lab: str, pause: SleepPause, host: logind.Logind, stop: threading.Event) -> None:
    while not stop.is_set():
        if host.is_going_to_sleep():
            pause.pause()
            host.allow_sleep()
        else:
            host.delay_sleep("labctl", f"Pausing the virtual machines of lab {lab}")
            pause.resume()
        host.await_announcement(PAUSED_POLL_SECONDS if pause.is_active else POLL_SECONDS)
