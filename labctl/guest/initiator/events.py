"""The kernel's events that a keeper acts on: changed partitions and detached loop devices."""

from __future__ import annotations

import re
import socket

_UEVENT = 15  # NETLINK_KOBJECT_UEVENT
_LOOP = re.compile(r"/block/loop(\d+)(?:/|$)")


class Uevents:
    """The kernel's events for block devices, including other nodes' loop devices."""

    def __init__(self) -> None:
        self._socket = socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM | socket.SOCK_CLOEXEC, _UEVENT)
        self._socket.bind((0, 1))
        self._socket.setblocking(False)

    def fileno(self) -> int:
        return self._socket.fileno()

    def loops(self) -> set[int]:
        """The numbers of loop devices with new events."""
        found: set[int] = set()
        while True:
            try:
                data = self._socket.recv(65536)
            except BlockingIOError:
                return found
            except OSError:
                continue  # ENOBUFS: some events were lost, others are waiting
            match = _LOOP.search(data.split(b"\0", 1)[0].decode(errors="replace"))
            if match:
                found.add(int(match[1]))
