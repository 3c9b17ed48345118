"""Switches the nodes' power for their BMCs, `labctl power` and faults. Fencing takes effect here.

Runs in the lab's daemon (labctl.bubble.labd).
"""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path

from labctl.base.threads import SharedResults, in_parallel
from labctl.bubble.hardware import PowerHardware
from labctl.bubble.node_switch import NodeSwitch
from labctl.bubble.power_state import Actual, NodePower
from labctl.bubble.write_saver import ContainerFinder, WriteSaver
from labctl.nodes.engine.node_disk import INSIDE
from labctl.nodes.engine.running_container import RunningContainer


class PowerSupply:
    """The power switches of all nodes. The methods raise LabError.

    A node that is powered on boots in the background, once its cluster is ready for it.
    """

    def __init__(
        self,
        hardware: PowerHardware,
        write_saver: WriteSaver,
        find_container: ContainerFinder = lambda _: None,
        bubble_root: Path = INSIDE,
    ) -> None:
        """find_container: returns a node's current boot; None if it is off or a VM."""
        self._hardware, self._write_saver = hardware, write_saver
        self._find_container, self._bubble_root = find_container, bubble_root
        self._switches = SharedResults[NodeSwitch]()

    def resume(self, names: Iterable[str]) -> None:
        """Continue in the background where the previous daemon has ended."""
        for name in names:
            threading.Thread(target=self._switch(name).resume, daemon=True).start()

    def is_on(self, name: str) -> bool:
        """Return the power state that the BMC reports, which may be "on" while the machine is not running."""
        switch = self._switch(name)
        is_waiting = switch.state.awaits_boot and switch.state.is_reported_on  # even if the engine fails
        if not is_waiting:
            switch.catch_up()
        return switch.state.is_reported_on

    def power_off(self, *names: str, by_bmc: bool = False) -> None:
        """Stop these machines at the same moment, and return once their pending disk I/O is aborted."""
        self._cut_power(names, lambda state: state.switched_off(by_bmc=by_bmc))

    def cycle(self, name: str) -> None:
        """Like power_off() and then power_on(), as one request."""
        self._cut_power([name], lambda state: state.switched_off().switched_on())

    def crash(self, *names: str) -> None:
        """Like power_off(), but the nodes that should be on boot again."""
        for name in names:
            self._switch(name).catch_up()  # a VM starts and stops without an event
        self._cut_power(names, NodePower.crashed)

    def power_on(self, name: str, *, by_bmc: bool = False) -> None:
        """Have a node boot, unless it is running."""
        switch = self._switch(name)
        if switch.state.actual in (Actual.RUNNING, Actual.MISSING):
            switch.catch_up()  # it may have shut down, or `up` may have recreated it
        if switch.state.actual is Actual.RUNNING and not self._hardware.has_power(name):
            self.power_off(name)  # or the later observation of its shutdown would cancel this request
        switch.apply(lambda state: state.switched_on(by_bmc=by_bmc))

    def hold(self, name: str) -> None:
        """Keep a node from booting: power-on changes only its reported power state."""
        self._switch(name).apply(lambda state: state.held(is_held=True))

    def release(self, name: str) -> None:
        """Allow a held node to boot."""
        self._switch(name).apply(lambda state: state.held(is_held=False))

    def notice_start(self, name: str) -> None:
        """Take in that a container may have started. The same event may be reported any number of times."""
        self._switch(name).observe_if_outdated()

    def notice_exit(self, name: str) -> None:
        """Like notice_start(), for an exit. A node that has reset itself boots again."""
        self._switch(name).observe()

    def save_writes(self, *names: str) -> None:
        """Sync these machines within a deadline, if the course keeps their writes."""
        self._write_saver.save(names)

    def save_writes_at_reset(self, name: str, container: RunningContainer) -> None:
        """Like save_writes(), for a container whose init has been killed."""
        if self._switch(name).state.actual is not Actual.CUTTING:  # otherwise they are saved already
            self._write_saver.save_resetting(name, container)

    def _cut_power(self, names: Sequence[str], request: Callable[[NodePower], NodePower]) -> None:
        self.save_writes(*names)
        # Disconnecting a container takes a while, in which the others must not notice its loss.
        containers = [self._find_container(name) for name in names] if len(names) > 1 else []
        for name in names:
            self._switch(name).apply(request)
        with contextlib.ExitStack() as halted:
            for container in filter(None, containers):
                halted.enter_context(container.halted())
            in_parallel(lambda name: self._switch(name).cut_power(), names)

    def _switch(self, name: str) -> NodeSwitch:
        return self._switches.get(name, lambda: NodeSwitch(name, self._hardware, self._bubble_root))


class BmcPower:
    """Adapts the PowerSupply for the BMCs (labctl.bubble.bmc.board.PowerPort)."""

    def __init__(self, supply: PowerSupply) -> None:
        self._supply = supply

    def is_on(self, name: str) -> bool:
        return self._supply.is_on(name)

    def power_off(self, name: str) -> None:
        self._supply.power_off(name, by_bmc=True)

    def power_on(self, name: str) -> None:
        self._supply.power_on(name, by_bmc=True)
