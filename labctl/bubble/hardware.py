"""The actions on a node's machine and disks from which labd builds its power control. It keeps no state."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from labctl.base.errors import TimedOut
from labctl.bubble import stale_mounts
from labctl.bubble.settings import BubbleSettings
from labctl.nodes.cluster.boot_gate import BootGate
from labctl.nodes.engine.base import Engine, ObservedMachine
from labctl.nodes.engine.node_disk import INSIDE, NodeDisk, image_of

if TYPE_CHECKING:
    from labctl.nodes.storage.lio_daemon import LioKeeper

DETACH_SECONDS = 3.0  # a disk that is still in use after this time is reported as busy


class PowerHardware:
    """The machines of one lab. The methods raise LabError and OSError.

    around_boot: encloses each start of a node, to apply the active faults to it.
    """

    def __init__(
        self,
        settings: BubbleSettings,
        engine: Engine,
        iscsi_sessions: LioKeeper | None,
        cut: Callable[[Sequence[str]], None],
    ) -> None:
        """iscsi_sessions: those that the host keeps for the nodes with the lio driver.

        cut: aborts the pending disk I/O from these addresses; raises if that cannot be confirmed.
        """
        self._settings, self._engine = settings, engine
        self._iscsi_sessions, self._cut = iscsi_sessions, cut
        self.around_boot: Callable[[str], contextlib.AbstractContextManager[object]] = contextlib.nullcontext

    def has_power(self, name: str) -> bool:
        return self._engine.is_on(name)

    def observe(self, name: str) -> ObservedMachine | None:
        return self._engine.observe_node(name)

    def kill(self, name: str, *, is_fenced: bool) -> None:
        if is_fenced:  # only a fenced node's last lines tell a cut network from a crash
            self._disk(name).flush_journal()
        if self._iscsi_sessions is not None:
            self._iscsi_sessions.cut(name)
        self._engine.power_off(name)

    def abort_disk_io(self, name: str) -> None:
        self._cut(self._settings.addresses.get(name, ()))

    def boot_gate(self, name: str, cycled_at: float | None) -> BootGate:
        return BootGate(
            self._engine,
            name,
            self._settings.addresses.get(name, ()),
            timeout_factor=self._settings.pace,
            is_vm=name in self._settings.machines,
            cycled_at=cycled_at,
            peers=self._settings.addresses,
        )

    def mount_disk(self, name: str) -> bool:
        """Mount the disk of a container that is off, if it has one. Returns False if that disk is busy.

        start() would do that too, but a power-off of the node has to wait for start().
        """
        disk = self._disk(name)
        try:
            if disk.image.exists():
                disk.provide(timeout=DETACH_SECONDS)
        except TimedOut:
            # If podman is the user, the next attempt succeeds.
            stale_mounts.release(Path(self._settings.socket))
            stale_mounts.release_layer(self._settings.podman, name)
            return False
        return True

    def start(self, name: str) -> None:
        self._engine.power_on(name)

    def attach_disks(self, name: str) -> None:
        if self._iscsi_sessions is not None:
            self._iscsi_sessions.attach(name)

    def _disk(self, name: str) -> NodeDisk:
        return NodeDisk(image_of(Path(self._settings.root), name), INSIDE)
