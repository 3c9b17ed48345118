"""The TCP connections of another process."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import fcntl
import os
import socket
import sys
import termios
from pathlib import Path
from typing import NamedTuple

_ESTABLISHED, _LISTENING = "01", "0A"
_PIDFD_GETFD = 438  # the same number on every architecture
_LIBC = ctypes.CDLL(None, use_errno=True)


class Peer(NamedTuple):
    """The other end of a connection. fd: this end; unsent: bytes that the peer has not accepted yet."""

    fd: int
    address: str
    port: int
    established: bool
    unsent: int


def peers(pid: int) -> list[Peer]:
    """Every TCP connection of a process, including those that are being opened or closed (proc(5))."""
    descriptors = {}
    for entry in Path(f"/proc/{pid}/fd").glob("*"):
        with contextlib.suppress(OSError):
            descriptors[str(entry.readlink())] = int(entry.name)
    found = []
    for family in ("tcp", "tcp6"):
        with contextlib.suppress(OSError):
            for line in Path(f"/proc/{pid}/net/{family}").read_text().splitlines()[1:]:
                # sl local remote state tx:rx timer:when retransmits uid timeout inode
                _, _, remote, state, queues, _, _, _, _, inode = line.split()[:10]
                fd = descriptors.get(f"socket:[{inode}]")
                if fd is not None and state != _LISTENING:
                    address, port = remote.split(":")
                    unsent = int(queues.partition(":")[0], 16)
                    found.append(Peer(fd, address_of(address), int(port, 16), state == _ESTABLISHED, unsent))
    return found


def connected_peers(pid: int) -> list[Peer]:
    """The same, without connections that are still being opened, and cheap enough to poll.

    For /proc/net/tcp the kernel walks the host's whole connection table, which takes milliseconds.
    """
    found = []
    for entry in Path(f"/proc/{pid}/fd").glob("*"):
        try:
            if not str(entry.readlink()).startswith("socket:"):
                continue
            with duplicate(pid, int(entry.name)) as connection:
                if (
                    connection.family in (socket.AF_INET, socket.AF_INET6)
                    and connection.type == socket.SOCK_STREAM
                ):
                    found.append(_peer_of(connection, int(entry.name)))
        except OSError as error:
            if error.errno in (errno.ENOSYS, errno.EPERM):
                return peers(pid)
    return found


def duplicate(pid: int, fd: int) -> socket.socket:
    """A socket of another process, through pidfd_getfd(2). Raises OSError."""
    handle = os.pidfd_open(pid)
    try:
        number = _LIBC.syscall(_PIDFD_GETFD, handle, fd, 0)
    finally:
        os.close(handle)
    if number < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    try:
        return socket.socket(fileno=number)
    except OSError:  # the process has reused the number for a file
        os.close(number)
        raise


def _peer_of(connection: socket.socket, fd: int) -> Peer:
    """tcp(7): TCP_INFO begins with the state, and SIOCOUTQ is TIOCOUTQ. Raises OSError without a peer."""
    address, port = connection.getpeername()[:2]
    established = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0] == int(_ESTABLISHED, 16)
    unsent = int.from_bytes(fcntl.ioctl(connection, termios.TIOCOUTQ, bytes(4)), sys.byteorder)
    return Peer(fd, address.removeprefix("::ffff:"), port, established, unsent)


def address_of(digits: str) -> str:
    """An address of /proc/net/tcp or tcp6: 32-bit words in the machine's byte order, as hex digits."""
    words = [int(digits[at : at + 8], 16) for at in range(0, len(digits), 8)]
    raw = b"".join(word.to_bytes(4, byteorder=sys.byteorder) for word in words)
    if len(raw) == 16 and raw[:12] == b"\0" * 10 + b"\xff\xff":
        raw = raw[12:]
    return socket.inet_ntop(socket.AF_INET if len(raw) == 4 else socket.AF_INET6, raw)
