"""Switches the nodes' power for their BMCs, `labctl power` and faults. Fencing takes effect here.

Runs in the lab's daemon (labctl.bubble.labd).
"""

from __future__ import annotations

import contextlib
import logging
import threading
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from labctl.base.deadline import Deadline, host_seconds, monotonic
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.threads import in_parallel
from labctl.bubble.settings import BubbleSettings
from labctl.bubble.write_saver import ContainerFinder, WriteSaver
from labctl.nodes.cluster.boot_gate import BootGate
from labctl.nodes.engine.base import Engine
from labctl.nodes.engine.node_disk import INSIDE, NodeDisk, image_of
from labctl.nodes.engine.running_container import RunningContainer
from labctl.nodes.storage.cut import cut

if TYPE_CHECKING:
    from labctl.nodes.storage.lio_daemon import LioKeeper

log = logging.getLogger("labctl.power")

START_SECONDS = 60.0  # how long a start that the engine refuses is retried
RETRY_SECONDS = 1.0
HOLD_POLL_SECONDS = 0.3


class PowerSupply:
    """Power control through the engine, with the boot delay of a real server.

    A node starts only when its BootGate opens. Its power state is reported as on during the delay, so a fence
    agent can finish the reboot that the gate waits for. around_boot: encloses each start of a node.
    """

    def __init__(
        self,
        settings: BubbleSettings,
        engine: Engine,
        keeper: LioKeeper | None = None,
        cut: Callable[[Sequence[str]], None] = cut,
        find_container: ContainerFinder = lambda _: None,
    ) -> None:
        """Create the power supply for all nodes of a lab.

        keeper: attaches and detaches the disks of nodes that do not log in to the iSCSI target themselves.
        cut: aborts the pending disk I/O from these addresses; raises if that cannot be confirmed.
        find_container: returns a node's current boot; None if it is off or a VM.
        """
        self._host_iscsi_sessions = keeper
        self._abort_disk_io = cut
        self._addresses = settings.addresses
        self._lab_directory = Path(settings.root)
        self._vms = frozenset(settings.machines)
        self._timeout_factor = settings.pace
        self._engine = engine
        self._find_container = find_container
        paths = LabPaths(settings.lab, self._lab_directory)
        self._write_saver = WriteSaver(paths, engine, find_container, self._vms, settings.pace)
        # Nodes that are waiting to boot, each with the event that cancels its start.
        self._pending_starts: dict[str, threading.Event] = {}
        # Nodes that were powered on although their container or VM has been removed. They are reported as on:
        # if the BMC refused the request, the cluster would never consider such a node fenced.
        self._on_but_removed: set[str] = set()
        # Nodes that have lost power, but may still have writes in flight to a shared disk. They are reported
        # as on until the target confirms that none is left.
        self._io_pending: set[str] = set()
        self._boot_blocked: set[str] = set()  # nodes that a fault keeps from booting
        # Nodes that their BMC has powered off. A fence agent polls until it sees "off", so a start that
        # something else requests is not reported before it happens.
        self._off_by_bmc: set[str] = set()
        self._cut_by_bmc_at: dict[str, float] = {}  # monotonic(), until the node's next boot
        self._lock = threading.Lock()
        self.around_boot: Callable[[str], contextlib.AbstractContextManager[object]] = contextlib.nullcontext

    def is_on(self, name: str) -> bool:
        """Return the power state that the BMC reports, which may be "on" while the machine is not running."""
        if name in self._on_but_removed and name in self._engine.observe():
            self._on_but_removed.discard(name)  # `labctl up` has recreated it
        # A node counts as on while it waits to boot, or if it was powered on although its machine was
        # removed. The exception is a power-off by the BMC, whose fence agent must get to see "off".
        is_starting = name in self._pending_starts or name in self._on_but_removed
        if is_starting and name not in self._off_by_bmc:
            return True
        # It is off only once none of its writes can still reach a shared disk.
        return name in self._io_pending or self._engine.is_on(name)

    def power_off(self, *names: str, by_bmc: bool = False) -> None:
        """Stop these machines at the same moment, and return once their pending disk I/O is aborted.

        by_bmc: the node's BMC is the caller. is_on() then ignores pending starts until the node boots or the
        BMC powers it on, so that a fence agent sees "off".
        """
        for name in names:
            self._begin_power_off(name, by_bmc=by_bmc)
        self.save_writes(*names)
        with contextlib.ExitStack() as halted:
            # Disconnecting a container takes a while, in which the others must not notice its loss.
            containers = [self._find_container(name) for name in names] if len(names) > 1 else []
            for container in filter(None, containers):
                halted.enter_context(container.halted())
            in_parallel(lambda name: self._cut_power(name, by_bmc=by_bmc), names)

    def save_writes(self, *names: str) -> None:
        """Sync these machines within a deadline, if the course keeps their writes."""
        self._write_saver.save(names)

    def _begin_power_off(self, name: str, *, by_bmc: bool) -> None:
        """Cancel a pending start, and report the node as on until _cut_power() has finished."""
        with self._lock:
            if by_bmc:
                self._off_by_bmc.add(name)
            if cancel_start := self._pending_starts.pop(name, None):
                cancel_start.set()  # under the lock, for which _boot() may be waiting
            self._on_but_removed.discard(name)
            self._io_pending.add(name)

    def _cut_power(self, name: str, *, by_bmc: bool) -> None:
        if by_bmc:  # only a fenced node's last lines tell a cut network from a crash
            NodeDisk(image_of(self._lab_directory, name), INSIDE).flush_journal()
        # With the lio driver, the host holds the node's iSCSI session, which is disconnected first.
        if self._host_iscsi_sessions is not None:
            self._host_iscsi_sessions.cut(name)
        self._engine.power_off(name)
        if by_bmc:
            self._cut_by_bmc_at[name] = monotonic()
        self._abort_disk_io(self._addresses.get(name, ()))
        self._io_pending.discard(name)

    @contextlib.contextmanager
    def losing_power(self, name: str, container: RunningContainer | None = None) -> Iterator[None]:
        """Abort the pending disk I/O of a node that resets itself, after the `with` block has stopped it.

        As in power_off(), the node is reported as on until its pending disk I/O has been aborted.
        """
        with self._lock:
            is_powering_off = name in self._io_pending  # power_off() is in progress, and aborts the I/O
            self._io_pending.add(name)
        if container and not is_powering_off:
            self._write_saver.save_resetting(name, container)
        yield
        if not is_powering_off:
            self._abort_disk_io(self._addresses.get(name, ()))
            self._io_pending.discard(name)

    def power_on(self, name: str, *, by_bmc: bool = False) -> None:
        """Start a node in the background, unless it is already running or starting.

        by_bmc: the node's BMC is the caller. is_on() then reports the pending start as "on", even if the BMC
        had powered the node off.
        """
        with self._lock:
            if by_bmc:
                self._off_by_bmc.discard(name)
            if name in self._pending_starts or self._engine.is_on(name):
                return
            if name not in self._engine.observe():
                # Its container or VM has been removed. Report it as on, so that a fencing reboot succeeds.
                self._on_but_removed.add(name)
                return
            cancelled = self._pending_starts[name] = threading.Event()
        cycled_at = self._cut_by_bmc_at.get(name) if by_bmc else None
        threading.Thread(target=self._start, args=(name, cancelled, cycled_at), daemon=True).start()

    def hold(self, name: str) -> None:
        """Keep a node from booting: power-on changes only its reported power state."""
        self._boot_blocked.add(name)

    def release(self, name: str) -> None:
        """Allow a held node to boot."""
        self._boot_blocked.discard(name)

    def _start(self, name: str, cancelled: threading.Event, cycled_at: float | None) -> None:
        """Wait until the node may boot, then start it and attach its disks. Runs in its own thread."""
        try:
            while name in self._boot_blocked:  # a fault keeps it from booting
                if cancelled.wait(HOLD_POLL_SECONDS):
                    return
            addresses = self._addresses.get(name, ())
            # The gate delays the boot until the cluster has handled the loss of the node.
            gate = BootGate(
                self._engine,
                name,
                addresses,
                timeout_factor=self._timeout_factor,
                is_vm=name in self._vms,
                cycled_at=cycled_at,
            )
            while delay := gate.delay():
                if cancelled.wait(host_seconds(delay)):
                    return
            # This hook applies the active faults to the booting node.
            with self.around_boot(name):
                is_running = self._boot(name, cancelled)
            # With the lio driver, the host logs in to the iSCSI target for the node.
            if is_running and self._host_iscsi_sessions is not None:
                self._host_iscsi_sessions.attach(name)
        finally:
            with self._lock:
                if self._pending_starts.get(name) is cancelled:  # a later start may have replaced this one
                    del self._pending_starts[name]

    def _boot(self, name: str, cancelled: threading.Event) -> bool:
        """Start the node's container or VM, and return whether it runs.

        A failure is retried until the deadline, because the BMC has already reported the node as on.
        """
        deadline = Deadline(START_SECONDS, self._timeout_factor)
        while True:
            try:
                with self._lock:
                    if cancelled.is_set():
                        return False
                    if name not in self._engine.observe():  # removed during the delay
                        self._on_but_removed.add(name)
                        return False
                    self._engine.power_on(name)
                    # From now on, is_on() reports the machine's actual state.
                    self._io_pending.discard(name)
                    self._off_by_bmc.discard(name)
                    self._cut_by_bmc_at.pop(name, None)
                    return True
            except (LabError, OSError) as error:  # the engine also mounts the node's disk
                if deadline.expired:
                    log.error("%s did not start and stays off: %s", name, error)
                    return False
                log.warning("%s did not start; retrying: %s", name, error)
            cancelled.wait(RETRY_SECONDS)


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
