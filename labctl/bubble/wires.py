"""Carries Ethernet frames between the lab's bridges and VMs whose QEMU runs outside the bubble.

Such a QEMU has a Unix stream socket for each network card, in a directory of the lab. Each frame is preceded
by its length as four big-endian bytes (qemu(1), -netdev stream). A socket is named PORT@BRIDGE, and a TAP
device named PORT connects it to that bridge. QEMU is the listener, so either side can restart.

Run as: python -m labctl.bubble.wires FOLDER
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import logging
import os
import re
import selectors
import socket
import stat
import struct
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from labctl.base.errors import LabError
from labctl.base.run import run

log = logging.getLogger("labctl.wires")

NAME = re.compile(r"(?P<port>[A-Za-z0-9_.-]{1,15})@(?P<bridge>[A-Za-z0-9_.-]{1,15})")
LOOK = 0.2  # seconds between scans for newly started VMs
LOOK_FAR = 2.0  # seconds between attempts on a socket that is forwarded to a remote host
TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000  # linux/if_tun.h
FRAME_MAX = 65536 + 14
AT_ONCE = 256  # frames per wire before the next gets its turn; at the usual size, more than CHUNK
CHUNK = 256 * 1024  # bytes


def frames(held: bytearray) -> Iterator[bytes]:
    """Yield the complete frames at the start of the data from QEMU, and remove them from the buffer.

    Raises ValueError for a length above FRAME_MAX.
    """
    at = 0
    try:
        while len(held) - at >= 4:
            size = int.from_bytes(held[at : at + 4], "big")
            if size > FRAME_MAX:
                raise ValueError(f"a frame of {size} bytes")
            if len(held) - at - 4 < size:
                return
            frame = bytes(held[at + 4 : at + 4 + size])
            at += 4 + size
            yield frame
    finally:
        del held[:at]


def framed(frame: bytes) -> bytes:
    """The frame with the length prefix that QEMU expects."""
    return struct.pack(">I", len(frame)) + frame


class Wire:
    """The connection between a VM's network interface and its bridge."""

    def __init__(self, path: Path, link: socket.socket, tap: int) -> None:
        self.path = path
        self.link = link
        self.tap = tap
        self.heard = False
        self._from_machine = bytearray()
        self._to_machine = bytearray()

    @property
    def waits(self) -> bool:
        """Whether QEMU's socket is full; the TAP device then queues or drops incoming frames."""
        return bool(self._to_machine)

    def from_machine(self) -> bool:
        """Forward frames from QEMU to the bridge. False if QEMU has disconnected."""
        try:
            got = self.link.recv(CHUNK)
        except BlockingIOError:
            return True
        except OSError:
            return False
        self._from_machine += got
        if got and not self.heard:
            self.heard = True
            log.info("%s joined", self.path.name)
        try:
            for frame in frames(self._from_machine):
                with contextlib.suppress(OSError):  # a frame that the bridge refuses is lost, as on a cable
                    os.write(self.tap, frame)
        except ValueError as error:
            log.error("%s: %s", self.path.name, error)
            return False
        return bool(got)

    def from_bridge(self) -> bool:
        """Forward frames from the bridge to QEMU. False if QEMU has disconnected."""
        with contextlib.suppress(OSError):  # no frames are left, or the interface is down
            for _ in range(AT_ONCE):
                self._to_machine += framed(os.read(self.tap, FRAME_MAX))
        return self.flush()

    def flush(self) -> bool:
        """Send buffered frames to QEMU. False if QEMU has disconnected."""
        try:
            while self._to_machine:
                sent = self.link.send(self._to_machine)
                del self._to_machine[:sent]
        except BlockingIOError:
            return True
        except OSError:
            return False
        return True

    def close(self) -> None:
        self.link.close()
        os.close(self.tap)  # this removes the TAP device


class Relay:
    """All wires of a lab."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._wires: dict[Path, Wire] = {}
        # Connected in the last scan, but not yet joined to a bridge.
        self._links: dict[Path, socket.socket] = {}
        self._later: dict[Path, float] = {}  # when to retry a socket that had no VM behind it
        self._selector = selectors.DefaultSelector()
        self._due = 0.0

    def serve(self) -> None:
        """Forward frames until the process exits."""
        while True:
            self.step()

    def step(self) -> None:
        """Connect newly started VMs if a scan is due, then forward frames until the next scan."""
        if time.monotonic() >= self._due:
            self._join_new()
            self._due = time.monotonic() + LOOK
        for key, events in self._selector.select(max(0.0, self._due - time.monotonic())):
            self._carry(key.data, key.fileobj, events)

    def close(self) -> None:
        """Disconnect all machines."""
        for wire in self._wires.values():
            wire.close()
        for link in self._links.values():
            link.close()
        self._selector.close()

    def _join_new(self) -> None:
        with contextlib.suppress(FileNotFoundError):
            for path in sorted(self._folder.iterdir()):
                if path in self._wires or time.monotonic() < self._later.get(path, 0.0):
                    continue
                if path not in self._links:
                    if link := reach(path):
                        self._links[path] = link
                    continue
                # If the socket is forwarded and has no VM behind it, ssh has closed it since the last scan.
                link = self._links.pop(path)
                if ended(link):
                    self._later[path] = time.monotonic() + LOOK_FAR
                    link.close()
                elif wire := join(path, link):
                    self._wires[path] = wire
                    self._selector.register(wire.link, selectors.EVENT_READ, wire)
                    self._selector.register(wire.tap, selectors.EVENT_READ, wire)

    def _carry(self, wire: Wire, ready: object, events: int) -> None:
        if self._wires.get(wire.path) is not wire:
            return  # an earlier event of this round has closed it
        waited = wire.waits
        if ready == wire.tap:
            alive = wire.waits or wire.from_bridge()
        else:
            alive = not events & selectors.EVENT_WRITE or wire.flush()
            alive = alive and (not events & selectors.EVENT_READ or wire.from_machine())
        if not alive:
            self._selector.unregister(wire.link)
            if not waited:
                self._selector.unregister(wire.tap)
            wire.close()
            del self._wires[wire.path]
            if wire.heard:
                log.info("%s ended", wire.path.name)
            else:  # ssh accepted the connection, but the remote VM is not running
                self._later[wire.path] = time.monotonic() + LOOK_FAR
        elif wire.waits != waited:
            self._turn(wire)

    def _turn(self, wire: Wire) -> None:
        """Stop reading from the bridge while QEMU's socket is full, or resume once the buffer is sent."""
        if wire.waits:
            self._selector.unregister(wire.tap)
            self._selector.modify(wire.link, selectors.EVENT_READ | selectors.EVENT_WRITE, wire)
        else:
            self._selector.register(wire.tap, selectors.EVENT_READ, wire)
            self._selector.modify(wire.link, selectors.EVENT_READ, wire)


def reach(path: Path) -> socket.socket | None:
    """Connect to a VM's network socket. Returns None if the path is not one, or if nothing listens."""
    link = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
    try:
        if not NAME.fullmatch(path.name) or not stat.S_ISSOCK(path.lstat().st_mode):
            raise FileNotFoundError(path)
        link.connect(str(path))
    except OSError:
        link.close()
        return None
    return link


def ended(link: socket.socket) -> bool:
    """Whether the other end has closed it."""
    try:
        return not link.recv(1, socket.MSG_PEEK)
    except BlockingIOError:
        return False
    except OSError:
        return True


def join(path: Path, link: socket.socket) -> Wire | None:
    """Connect a VM's network socket to its bridge. If that fails, close the socket and return None."""
    port, _, bridge = path.name.partition("@")
    tap = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK | os.O_CLOEXEC)
    try:
        fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", port.encode(), IFF_TAP | IFF_NO_PI))
        [link_of_bridge] = json.loads(run(["ip", "-json", "link", "show", bridge], timeout=10).stdout)
        run(
            ["ip", "link", "set", port, "mtu", str(link_of_bridge["mtu"]), "master", bridge, "up"], timeout=10
        )
    except (OSError, LabError) as error:
        log.error("%s: %s", path.name, error)
        os.close(tap)
        link.close()
        return None
    return Wire(path, link, tap)


def main() -> int:
    logging.basicConfig(level=logging.INFO, stream=sys.stderr, format="%(asctime)s %(message)s")
    Relay(Path(sys.argv[1])).serve()
    return 0


if __name__ == "__main__":
    sys.exit(main())
