"""Filters connections over 127.0.0.1 by the user at their other end."""

from __future__ import annotations

import os
import socket
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from labctl.base import files

# proc(5). An open one keeps showing the network namespace that it was opened in.
CONNECTIONS: Final = Path("/proc/thread-self/net/tcp")
CONNECTIONS6: Final = Path("/proc/thread-self/net/tcp6")


@dataclass(frozen=True)
class PeerUidFilter:
    """Lets connections over 127.0.0.1 in by the user at their other end.

    connections: an open CONNECTIONS of the host's network.  users: their ids.
    source: the only address that they may connect from, if any.
    """

    connections: int
    users: frozenset[int]
    source: str | None = None

    def lets_in(self, ours: tuple[str, int], theirs: tuple[str, int]) -> bool:
        """Whether the connection between these two ends is of one of the users."""
        if self.source not in (None, theirs[0]):
            return False
        wanted = [_written(theirs), _written(ours)]
        for fields in self._sockets():
            # Without an inode the other end is closed already, and the kernel calls its user 0.
            if fields[1:3] == wanted and fields[9] != "0":
                return int(fields[7]) in self.users
        return False

    def _sockets(self) -> Iterator[list[str]]:
        os.lseek(self.connections, 0, os.SEEK_SET)
        with os.fdopen(os.dup(self.connections)) as table:
            yield from map(str.split, table)


class WindowsPeerFilter(PeerUidFilter):
    """Also lets in connections whose other end is not in this kernel: see wsl.shares_loopback().

    They have no user to check, so this filter is only for a server that also requires a secret.
    """

    def lets_in(self, ours: tuple[str, int], theirs: tuple[str, int]) -> bool:
        if super().lets_in(ours, theirs):
            return True
        near, far = _written(ours), _written(theirs)
        ends = [fields[1:3] for fields in self._sockets()]
        # An IPv6 socket can connect to 127.0.0.1, too. Its addresses end with the IPv4 ones.
        lines = files.read(CONNECTIONS6).splitlines()
        ends += [[end[-len(near) :] for end in line.split()[1:3]] for line in lines]
        return [near, far] in ends and [far, near] not in ends  # a reset removes both ends


def _written(end: tuple[str, int]) -> str:
    """An address and port as that table has them."""
    address, port = end
    return f"{int.from_bytes(socket.inet_aton(address), sys.byteorder):08X}:{port:04X}"
