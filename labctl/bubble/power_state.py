"""The power state of one node, and its transitions. Pure: no I/O.

Requests change the wanted state. labctl.bubble.node_switch does what the state calls for, and reports the
results and its observations of the machine. docs/adr/0008-power-on-waits.md has the rules.
"""

from __future__ import annotations

import signal
from dataclasses import dataclass, replace
from enum import Enum, StrEnum, auto

from labctl.nodes.engine.base import KILLED_BY_SIGNAL, ObservedMachine, State

# reboot(2) in a PID namespace ends its init with SIGHUP for a restart, and with SIGINT for a power-off
# (pid_namespaces(7)). A VM restarts without stopping.
EXIT_REBOOT = KILLED_BY_SIGNAL + signal.SIGHUP


class Wanted(StrEnum):
    ON = "on"
    OFF = "off"


class Actual(StrEnum):
    """What labd knows of the machine, or is doing to it."""

    RUNNING = "running"  # or frozen
    CUTTING = "cutting"  # its power is being cut
    DISCONNECTING = "disconnecting"  # it was killed otherwise, and its pending disk I/O is being aborted
    UNCONFIRMED = "unconfirmed"  # one of those two has failed, so its writes may still reach a shared disk
    STOPPED = "stopped"
    STARTING = "starting"
    MISSING = "missing"  # its container or VM has been removed


class Fencing(StrEnum):
    """What the node's BMC has done since the node last ran."""

    NONE = "none"
    OFF = "off"
    CYCLED = "cycled"  # off, and then on


class PowerStep(Enum):
    """Work that a state calls for, and for which no request is waiting."""

    DISCONNECT = auto()
    OBSERVE = auto()
    BOOT = auto()


BOOTABLE = frozenset({Actual.STOPPED, Actual.UNCONFIRMED})
# Whoever does the work of these states reports its end. An observation would show a half-done change.
CHANGING = frozenset({Actual.CUTTING, Actual.DISCONNECTING, Actual.STARTING})


@dataclass(frozen=True)
class NodePower:
    """The wanted and the actual power state of a node.

    boot: ObservedMachine.started at the last observation. Another value reveals a boot that labd has not
    begun, such as one by `up`. None if a request has superseded whatever the next observation finds ended.
    is_held: a fault keeps the node from booting.
    cut_at: deadline.monotonic() when labd last cut its power.
    is_own_boot: labd has begun the current boot, so nobody else would report that it failed.
    failed_init: the exit code with which the init of such a boot has failed, or 0.
    """

    wanted: Wanted = Wanted.OFF
    actual: Actual = Actual.STOPPED
    boot: str | None = None
    fencing: Fencing = Fencing.NONE
    is_held: bool = False
    cut_at: float | None = None
    is_own_boot: bool = False
    failed_init: int = 0

    @property
    def is_reported_on(self) -> bool:
        """The BMC's answer. It is "off" only once none of the node's writes can reach a shared disk.

        A node that waits to boot, or lacks a machine, counts as on, so that a fence agent's reboot ends.
        But an agent polls until it has seen "off", so another caller's power-on must not hide that.
        """
        if self.actual not in (Actual.STOPPED, Actual.MISSING):
            return True
        return self.wanted is Wanted.ON and self.fencing is not Fencing.OFF

    @property
    def next_step(self) -> PowerStep | None:
        if self.actual in CHANGING:
            return PowerStep.DISCONNECT if self.actual is Actual.DISCONNECTING else None
        if self.boot is None:
            return PowerStep.OBSERVE
        return PowerStep.BOOT if self.awaits_boot else None

    @property
    def cycled_at(self) -> float | None:
        """When the BMC cut the power, if it has restored it since. No agent then waits to see "off"."""
        return self.cut_at if self.fencing is Fencing.CYCLED else None

    @property
    def awaits_boot(self) -> bool:
        return self.wanted is Wanted.ON and self.actual in BOOTABLE

    # -- requests -------------------------------------------------------------------------

    def switched_off(self, *, by_bmc: bool = False) -> NodePower:
        state = replace(self.crashed(), wanted=Wanted.OFF)
        return replace(state, fencing=Fencing.OFF) if by_bmc else state

    def crashed(self) -> NodePower:
        """The node loses its power for a moment. It boots afterwards only if it should be on."""
        fencing = Fencing.NONE if self.fencing is Fencing.CYCLED else self.fencing
        return replace(self, actual=Actual.CUTTING, fencing=fencing, is_own_boot=False, failed_init=0)

    def switched_on(self, *, by_bmc: bool = False) -> NodePower:
        state = replace(self, wanted=Wanted.ON)
        if by_bmc and self.fencing is Fencing.OFF:
            state = replace(state, fencing=Fencing.CYCLED)
        if state.awaits_boot and not self.awaits_boot:
            state = replace(state, boot=None)
        return state

    def held(self, *, is_held: bool) -> NodePower:
        return replace(self, is_held=is_held)

    # -- labd's work ----------------------------------------------------------------------

    def after_cut(self, *, is_confirmed: bool, at: float) -> NodePower:
        """is_confirmed: the machine has stopped, and the targets have aborted its pending disk I/O."""
        actual = Actual.STOPPED if is_confirmed else Actual.UNCONFIRMED
        return replace(self, actual=actual, boot=None, cut_at=at)

    def after_disconnect(self, *, is_confirmed: bool) -> NodePower:
        if self.actual is not Actual.DISCONNECTING:  # a power cut has taken over
            return self
        return replace(self, actual=Actual.STOPPED if is_confirmed else Actual.UNCONFIRMED)

    def starting(self) -> NodePower:
        return replace(self, actual=Actual.STARTING)

    def after_start(self) -> NodePower:
        if self.actual is not Actual.STARTING:  # its power is about to be cut
            return self
        return replace(self._running(boot=None), is_own_boot=True)

    def after_failed_start(self, before: Actual) -> NodePower:
        return replace(self, actual=before) if self.actual is Actual.STARTING else self

    def after_restart(self) -> NodePower:
        """labd has restarted. A start that it had begun is repeated unless an observation shows its boot."""
        return self.after_failed_start(Actual.UNCONFIRMED)  # the safer of the states that it may have had

    # -- observations ---------------------------------------------------------------------

    def observed(self, machine: ObservedMachine | None) -> NodePower:
        """Take in the machine's current state; None if it does not exist. A repetition changes nothing."""
        if self.actual in CHANGING:
            return self
        if machine is None:
            wanted = Wanted.OFF if self.actual is Actual.RUNNING else self.wanted
            return replace(self, wanted=wanted, actual=Actual.MISSING, boot="")
        is_same_boot = self.boot in (None, machine.started)
        is_own_boot = self.is_own_boot and is_same_boot
        if machine.state is not State.OFF:  # labd boots no node that should be off, so a user has asked
            return replace(self._running(machine.started), is_own_boot=is_own_boot)
        if self.actual in BOOTABLE and is_same_boot:
            return replace(self, boot=machine.started)
        # It has stopped without a request, or `up` has recreated it and is going to start it.
        failed_init = machine.ended if machine.has_init_failed and is_own_boot else 0
        return NodePower(
            wanted=Wanted.ON if machine.ended == EXIT_REBOOT or failed_init else Wanted.OFF,
            actual=Actual.DISCONNECTING if machine.ended >= KILLED_BY_SIGNAL else Actual.STOPPED,
            boot=machine.started,
            is_held=self.is_held,
            failed_init=failed_init,
        )

    def found_running(self) -> NodePower:
        """The machine has power, although labd has not started it. An observation has to follow."""
        return self._running(boot=None)

    def _running(self, boot: str | None) -> NodePower:
        return NodePower(Wanted.ON, Actual.RUNNING, boot, is_held=self.is_held)
