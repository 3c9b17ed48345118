"""Events from the kernel that a keeper acts on: changed partitions, closed disks. And flushing disks."""

from __future__ import annotations

import ctypes
import os
import queue
import re
import socket
import struct
import threading
from collections.abc import Callable
from pathlib import Path

_UEVENT = 15  # NETLINK_KOBJECT_UEVENT
_CLOSED_BY_WRITER = 0x08  # IN_CLOSE_WRITE
_CLOSED = _CLOSED_BY_WRITER | 0x10  # and IN_CLOSE_NOWRITE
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


class Closings:
    """inotify(7) on device nodes: reports disks that a program has closed."""

    def __init__(self) -> None:
        self._libc = ctypes.CDLL(None, use_errno=True)
        self._fd = self._libc.inotify_init1(os.O_CLOEXEC | os.O_NONBLOCK)
        if self._fd < 0:
            why = os.strerror(ctypes.get_errno())
            raise OSError(
                ctypes.get_errno(), f"inotify: {why}; the host's fs.inotify.max_user_instances is used up"
            )
        self._names: dict[int, str] = {}

    def fileno(self) -> int:
        return int(self._fd)

    def watch(self, path: Path) -> None:
        number = self._libc.inotify_add_watch(self._fd, os.fsencode(path), _CLOSED)
        if number >= 0:
            self._names[number] = path.name

    def names(self) -> tuple[set[str], set[str]]:
        """The names of the disks closed since the last call, and of those that were open for writing."""
        closed: set[str] = set()
        written: set[str] = set()
        try:
            data = os.read(self._fd, 65536)
        except BlockingIOError:
            return closed, written
        at = 0
        while at < len(data):
            watch, mask, _, size = struct.unpack_from("iIII", data, at)
            if mask & _CLOSED and watch in self._names:
                closed.add(self._names[watch])
                if mask & _CLOSED_BY_WRITER:
                    written.add(self._names[watch])
            if mask & 0x8000:  # IN_IGNORED: the node was removed
                self._names.pop(watch, None)
            at += 16 + size
        return closed, written


class Flusher:
    """Runs flushes in its own thread, since they block while the target is unreachable."""

    def __init__(self) -> None:
        self._waiting: queue.Queue[Callable[[], None] | None] = queue.Queue()
        self._thread = threading.Thread(target=self._work, daemon=True)
        self._thread.start()

    def submit(self, flush: Callable[[], None]) -> None:
        self._waiting.put(flush)

    def finish(self, timeout: float) -> bool:
        """Wait at most timeout seconds for all flushes; whether they are done."""
        self._waiting.put(None)
        self._thread.join(timeout)
        return not self._thread.is_alive()

    def _work(self) -> None:
        while flush := self._waiting.get():
            flush()
