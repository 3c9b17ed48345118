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
SCAN_SECONDS = 0.2  # seconds between scans for newly started VMs
REMOTE_RETRY_SECONDS = 2.0  # seconds between attempts on a socket that is forwarded to a remote host
TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000  # linux/if_tun.h
FRAME_MAX = 65536 + 14  # the largest payload, and the Ethernet header
AT_ONCE = 256  # the frames that are read from a bridge at a time; with an MTU of 1500, more bytes than CHUNK
CHUNK = 256 * 1024  # the bytes that are read from QEMU at a time
PREFIX_BYTES = 4  # the length that precedes each frame


def frames(buffer: bytearray) -> Iterator[bytes]:
    """Yield the complete frames at the start of the data from QEMU, and remove them from the buffer.

    Each Ethernet frame is preceded by its length. Raises ValueError for a length above FRAME_MAX.
    """
    consumed = 0
    try:
        while len(buffer) - consumed >= PREFIX_BYTES:
            start = consumed + PREFIX_BYTES
            size = int.from_bytes(buffer[consumed:start], "big")
            if size > FRAME_MAX:
                raise ValueError(f"a frame of {size} bytes")
            end = start + size
            if end > len(buffer):  # the rest has not arrived yet
                return
            consumed = end
            yield bytes(buffer[start:end])
    finally:
        del buffer[:consumed]


def framed(frame: bytes) -> bytes:
    """The frame with the length prefix that QEMU expects."""
    return struct.pack(">I", len(frame)) + frame


class Wire:
    """The connection between a VM's network interface and its bridge.

    link: the socket to QEMU.
    tap: the file descriptor of the TAP device on the bridge.
    heard: QEMU has sent data, which proves that the VM is running.
    """

    def __init__(self, path: Path, link: socket.socket, tap: int) -> None:
        self.path = path
        self.link = link
        self.tap = tap
        self.heard = False
        self._from_vm = bytearray()
        self._to_vm = bytearray()

    @property
    def waits(self) -> bool:
        """Whether QEMU's socket is full; the TAP device then queues or drops incoming frames."""
        return bool(self._to_vm)

    def from_machine(self) -> bool:
        """Forward the VM's Ethernet frames from QEMU's socket to the bridge's TAP device.

        Returns False if the connection must be closed: QEMU has disconnected, or has sent an invalid frame.
        """
        try:
            data = self.link.recv(CHUNK)
        except BlockingIOError:
            return True
        except OSError:
            return False
        self._from_vm += data
        if data and not self.heard:  # the first data proves that the VM is running
            self.heard = True
            log.info("%s joined", self.path.name)
        try:
            for frame in frames(self._from_vm):
                with contextlib.suppress(OSError):  # a frame that the bridge refuses is lost, as on a cable
                    os.write(self.tap, frame)
        except ValueError as error:
            log.error("%s: %s", self.path.name, error)
            return False
        return bool(data)  # an empty read is the end of the connection

    def from_bridge(self) -> bool:
        """Forward frames from the bridge to QEMU. False if QEMU has disconnected."""
        with contextlib.suppress(OSError):  # no frames are left, or the interface is down
            for _ in range(AT_ONCE):
                self._to_vm += framed(os.read(self.tap, FRAME_MAX))
        return self.flush()

    def flush(self) -> bool:
        """Send buffered frames to QEMU. False if QEMU has disconnected."""
        try:
            while self._to_vm:
                sent = self.link.send(self._to_vm)
                del self._to_vm[:sent]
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
        """Create a relay for the VMs' network sockets in `folder`. A Wire joins one to its bridge."""
        self._directory = folder
        self._wires: dict[Path, Wire] = {}
        # Connected in the last scan, but not yet joined to a bridge.
        self._pending_links: dict[Path, socket.socket] = {}
        self._retry_at: dict[Path, float] = {}  # when to retry a socket that had no VM behind it
        self._selector = selectors.DefaultSelector()
        self._next_scan = 0.0

    def serve(self) -> None:
        """Forward frames until the process exits."""
        while True:
            self.step()

    def step(self) -> None:
        """Connect newly started VMs if a scan is due, then forward frames until the next scan."""
        if time.monotonic() >= self._next_scan:
            self._join_new()
            self._next_scan = time.monotonic() + SCAN_SECONDS
        for key, events in self._selector.select(max(0.0, self._next_scan - time.monotonic())):
            self._handle_event(key.data, key.fileobj, events)

    def close(self) -> None:
        """Disconnect all VMs."""
        for wire in self._wires.values():
            wire.close()
        for link in self._pending_links.values():
            link.close()
        self._selector.close()

    def _join_new(self) -> None:
        """Scan for the network sockets of newly started VMs, and connect them to the lab's bridges.

        This takes two scans: the first connects to a socket, and the second joins it to its bridge.
        """
        with contextlib.suppress(FileNotFoundError):
            for path in sorted(self._directory.iterdir()):
                is_joined = path in self._wires
                is_retry_due = time.monotonic() >= self._retry_at.get(path, 0.0)
                if is_joined or not is_retry_due:
                    continue
                if path not in self._pending_links:
                    if link := reach(path):  # None if nothing listens there
                        self._pending_links[path] = link
                    continue
                # The delay detects a remote VM that is not running: ssh accepts the connection to its
                # forwarded socket, and then closes it.
                link = self._pending_links.pop(path)
                if ended(link):
                    self._retry_at[path] = time.monotonic() + REMOTE_RETRY_SECONDS
                    link.close()
                elif wire := join(path, link):
                    self._wires[path] = wire
                    self._selector.register(wire.link, selectors.EVENT_READ, wire)
                    self._selector.register(wire.tap, selectors.EVENT_READ, wire)

    def _handle_event(self, wire: Wire, ready: object, events: int) -> None:
        """Forward frames between a VM and its bridge, and remove their wire if QEMU has disconnected.

        ready: wire.tap (the bridge's TAP device) or wire.link (QEMU's socket). events: its selector events.
        """
        if self._wires.get(wire.path) is not wire:
            return  # an earlier event of this round has closed it
        # A wire "waits" while it has buffered frames that QEMU's socket has not accepted yet.
        was_blocked = wire.waits
        if ready == wire.tap:
            alive = was_blocked or wire.from_bridge()  # a blocked wire takes no further frames
        else:
            alive = True
            if events & selectors.EVENT_WRITE:
                alive = wire.flush()
            if alive and events & selectors.EVENT_READ:
                alive = wire.from_machine()
        if not alive:
            self._selector.unregister(wire.link)
            if not was_blocked:  # a blocked wire's TAP device is not registered
                self._selector.unregister(wire.tap)
            wire.close()
            del self._wires[wire.path]
            if wire.heard:
                log.info("%s ended", wire.path.name)
            else:  # ssh accepted the connection, but the remote VM is not running
                self._retry_at[wire.path] = time.monotonic() + REMOTE_RETRY_SECONDS
        elif wire.waits != was_blocked:
            # QEMU's socket has just become full, or has accepted the buffered frames.
            self._update_backpressure(wire)

    def _update_backpressure(self, wire: Wire) -> None:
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
        is_vm_socket = NAME.fullmatch(path.name) and stat.S_ISSOCK(path.lstat().st_mode)
        if not is_vm_socket:
            raise FileNotFoundError(path)  # handled below, like a failed connection
        link.connect(str(path))
    except OSError:
        link.close()
        return None
    return link


def ended(link: socket.socket) -> bool:
    """Whether the peer has closed the socket. This consumes no data."""
    try:
        return not link.recv(1, socket.MSG_PEEK)
    except BlockingIOError:
        return False
    except OSError:
        return True


def join(path: Path, link: socket.socket) -> Wire | None:
    """Connect a VM's network socket, which is named PORT@BRIDGE, to that bridge with a new TAP device PORT.

    If that fails, close the socket and return None.
    """
    port, _, bridge = path.name.partition("@")
    tap = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK | os.O_CLOEXEC)
    try:
        # Create the TAP device. The argument is a struct ifreq with its name and flags (netdevice(7)).
        fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", port.encode(), IFF_TAP | IFF_NO_PI))
        [bridge_details] = json.loads(run(["ip", "-json", "link", "show", bridge], timeout=10).stdout)
        run(
            ["ip", "link", "set", port, "mtu", str(bridge_details["mtu"]), "master", bridge, "up"], timeout=10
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
