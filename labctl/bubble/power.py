"""The nodes' power, as their BMCs, `labctl power` and faults switch it: here a node is fenced.

Runs in the lab's daemon (labctl.bubble.labd).
"""

from __future__ import annotations

import logging
import threading
import time
from collections.abc import Callable, Sequence

from labctl.bubble.settings import Settings
from labctl.cluster.state import is_recovering, running_peers, still_member
from labctl.engine.base import Engine, Node
from labctl.errors import LabError
from labctl.storage.cut import cut
from labctl.storage.lio_daemon import LioKeeper

log = logging.getLogger("labctl.power")


class PowerSupply:
    """Power control through the engine, with the boot delay of a real server.

    Firmware takes longer than corosync's token timeout. A container would be up again before the other nodes
    notice its absence, learn of its own fencing, and leave the cluster permanently. So a node starts only
    after the others have dropped it from the membership and recovered its resources, because joining earlier
    interrupts the recovery. Its power state is reported as on during the delay.
    """

    LONGEST = 60.0  # s; then it starts whatever the others say
    RECOVERY = 15.0  # s of these for starting what it ran; a server's firmware takes longer

    def __init__(
        self,
        settings: Settings,
        engine: Engine,
        keeper: LioKeeper | None = None,
        cut: Callable[[Sequence[str]], None] = cut,
    ) -> None:
        """keeper: attaches and detaches the disks of nodes that do not log in by themselves.
        cut: aborts the pending disk I/O from these addresses; raises if that cannot be confirmed.
        """
        self._keeper = keeper
        self._cut = cut
        self._addresses = settings.addresses
        self._machines = frozenset(settings.machines)
        self._engine = engine
        self._starting: dict[str, threading.Event] = {}
        # Switched on, yet there is no machine behind the switch: its container was removed. A BMC
        # that refused would keep the others from ever considering that node fenced.
        self._without_machine: set[str] = set()
        # Without power, yet with something under way to a disk: a node is off when it can do no harm.
        self._not_cut: set[str] = set()
        self._held: set[str] = set()
        self._lock = threading.Lock()

    def is_on(self, name: str) -> bool:
        if name in self._without_machine and name in self._engine.observe():
            self._without_machine.discard(name)  # `labctl up` has made it again
        lit = name in self._starting or name in self._without_machine or name in self._not_cut
        return lit or self._engine.is_on(name)

    def power_off(self, name: str) -> None:
        with self._lock:
            cancelled = self._starting.pop(name, None)
            self._without_machine.discard(name)
            self._not_cut.add(name)
        if cancelled is not None:
            cancelled.set()
        if self._keeper is not None:
            self._keeper.cut(name)
        self._engine.power_off(name)
        self._cut(self._addresses.get(name, ()))
        self._not_cut.discard(name)

    def power_on(self, name: str) -> None:
        with self._lock:
            if name in self._starting or self._engine.is_on(name):
                return
            if name not in self._engine.observe():
                self._without_machine.add(name)
                return
            cancelled = self._starting[name] = threading.Event()
        threading.Thread(target=self._start, args=(name, cancelled), daemon=True).start()

    def hold(self, name: str) -> None:
        """Keep a node from booting: power-on changes only its reported power state."""
        self._held.add(name)

    def release(self, name: str) -> None:
        """Allow a held node to boot."""
        self._held.discard(name)

    def _start(self, name: str, cancelled: threading.Event) -> None:
        addresses = self._addresses.get(name, ())

        def held(why: Callable[[Sequence[Node]], bool], longest: float, pause: float) -> None:
            deadline = time.monotonic() + longest
            while time.monotonic() < deadline and why(running_peers(self._engine, name)):
                if cancelled.wait(pause):
                    return

        try:
            while name in self._held:  # a fault keeps it from booting
                if cancelled.wait(0.3):
                    return
            held(lambda others: still_member(others, addresses), self.LONGEST, 0.3)
            if name not in self._machines:  # they take longer than a recovery by themselves
                held(is_recovering, self.RECOVERY, 1.0)
            with self._lock:
                if cancelled.is_set():
                    return
                self._engine.power_on(name)
                self._not_cut.discard(name)
            if self._keeper is not None:
                self._keeper.attach(name)
        except LabError as error:
            log.info("starting %s: %s", name, error)
        finally:
            with self._lock:
                if self._starting.get(name) is cancelled:
                    del self._starting[name]
