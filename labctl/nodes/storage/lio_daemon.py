"""The daemon's part of the lio driver: it detaches disks before a power-off, and attaches them after a start.

It does nothing in a lab with another driver, or before `up` has written the AccessPlan.
"""

from __future__ import annotations

import logging
import re
import socket
import threading
from pathlib import Path

from labctl.base.deadline import Deadline
from labctl.base.errors import LabError
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.nodes.engine.base import Engine
from labctl.nodes.storage import lio_kernel
from labctl.nodes.storage.lio_access import AccessPlan, DiskAccess, through
from labctl.nodes.storage.lio_session import iface_name

log = logging.getLogger(__name__)

NETLINK_KOBJECT_UEVENT = 15  # linux/netlink.h
KERNEL_GROUP = 1  # the kernel's own messages; those of udev have group 2
ATTACH_SECONDS = 120.0  # a host that starts many nodes answers late
SETTLE_SECONDS = 0.3  # each partition has its own message, so wait for further ones


class LioKeeper:
    """Ends a node's iSCSI session when the node is powered off, and creates a new one when it starts.

    conf: the lab's directory with the plan.  network: a descriptor of the host's network namespace.
    """

    def __init__(self, conf: Path, engine: Engine, network: int) -> None:
        self._conf = conf
        self._engine = engine
        self._network = network
        self._is_suspended = False

    def cut(self, node: str) -> None:
        """Disconnect a node before its power-off. Raises ActionFailed if it might still write."""
        disk_access = self._link()
        if disk_access is not None and node in disk_access.plan.initiators:
            disk_access.cut(node)

    def attach(self, node: str) -> None:
        """Attach a node's disks after power-on; retry until it succeeds, the node is off, or time runs out.

        Does nothing while take_away() has made the target unreachable. A failure is logged, not raised: the
        node keeps running, and the next `up` tries again.
        """
        disk_access = self._link()  # None unless `up` has set up the lio driver
        if disk_access is None or node not in disk_access.plan.initiators or self._is_suspended:
            return
        last_error = ""

        def attempt() -> bool:
            """Try to attach the disks. Returns True on success, or if the node is off and needs none."""
            nonlocal last_error
            try:
                if self._engine.is_on(node):
                    disk_access.attach(self._engine, node)
            except LabError as error:
                last_error = str(error)
                return False
            return True

        try:
            wait_until(
                Text("the shared disks to become available to iSCSI initiator {initiator}", initiator=node),
                attempt,
                timeout=Deadline(ATTACH_SECONDS, self._engine),
                every=0.5,
                last_seen=lambda: last_error,
            )
        except LabError as error:
            log.warning("%s has no disks: %s", node, error)

    def take_away(self) -> None:
        """Make the target unreachable, and prevent new sessions. Raises OSError."""
        self._is_suspended = True
        if disk_access := self._link():
            disk_access.suspend()

    def give_back(self) -> None:
        """Undo take_away(), and attach the disks of the running nodes again."""
        self._is_suspended = False
        if disk_access := self._link():
            disk_access.resume(self._engine)
            for node in disk_access.plan.initiators:
                self.attach(node)

    def watch(self, stop: threading.Event) -> None:
        """Update the nodes' devices after block device events, until stop is set. Run it in a thread."""
        with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, NETLINK_KOBJECT_UEVENT) as uevents:
            uevents.bind((0, KERNEL_GROUP))
            while not stop.is_set():
                if changed := _changed_sessions(uevents):
                    self._refresh(changed)

    def _refresh(self, changed: set[str]) -> None:
        """Update the disk devices of the nodes whose iSCSI sessions have changed.

        changed: the sessions' names in sysfs, e.g. "session3".
        """
        disk_access = self._link()  # None unless `up` has set up the lio driver
        if disk_access is None:
            return
        node_by_iface = {iface_name(disk_access.plan.lab, node): node for node in disk_access.plan.initiators}
        for session in lio_kernel.sessions():
            node = node_by_iface.get(session.iface)
            if node is None or f"session{session.sid}" not in changed:
                continue
            try:
                if self._engine.is_on(node):
                    disk_access.refresh(self._engine, node)
            except LabError as error:
                log.info("devices of %s: %s", node, error)

    def _link(self) -> DiskAccess | None:
        plan = AccessPlan.load(self._conf)
        return through(plan, self._network) if plan is not None else None


def _changed_sessions(uevents: socket.socket) -> set[str]:
    """Wait up to a second for a burst of uevents, and return the sessions whose block devices changed."""
    uevents.settimeout(1.0)
    changed: set[str] = set()
    try:
        while True:
            changed.update(session_of(uevents.recv(65536)))
            uevents.settimeout(SETTLE_SECONDS)
    except TimeoutError:
        pass
    except OSError as error:  # ENOBUFS: events were lost, so any session may have changed
        log.info("uevents: %s", error)
        changed.update(f"session{session.sid}" for session in lio_kernel.sessions())
    return changed


def session_of(message: bytes) -> list[str]:
    """Return the iSCSI session to which a block device's uevent belongs, in a list; otherwise [].

    >>> session_of(b"add@/devices/platform/host2/session1/target2:0:0/2:0:0:1/block/sdb/sdb1\\0ACTION=add")
    ['session1']
    """
    device = message.partition(b"\0")[0].decode(errors="replace")
    return re.findall(r"/(session\d+)/.*/block/", device)
