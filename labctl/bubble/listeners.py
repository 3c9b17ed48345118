"""Opens a lab's listeners on the host's 127.0.0.1, and adapts them if its ports change while it runs."""

from __future__ import annotations

import socket
from collections.abc import Sequence

from labctl.base import syscalls
from labctl.base.errors import HostLacks
from labctl.base.text import Text
from labctl.base.threads import ThreadPool
from labctl.bubble.settings import BubbleForward


def listen(first: int, last: int) -> socket.socket:
    """Return a socket that listens on 127.0.0.1, at the first free port of first..last. Raises HostLacks."""
    reason = ""
    for port in range(first, last + 1):
        listener = socket.socket(socket.AF_INET, socket.SOCK_STREAM)
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            listener.bind(("127.0.0.1", port))
            listener.listen(64)
        except OSError as error:
            listener.close()
            reason = error.strerror or str(error)
            continue
        return listener
    reason = reason.lower()
    if first == last:
        message = Text("Cannot listen on port {port} of 127.0.0.1 ({reason}).", port=first, reason=reason)
    else:
        message = Text(
            "No port from {first} to {last} is available on 127.0.0.1 ({reason}).",
            first=first,
            last=last,
            reason=reason,
        )
    raise HostLacks(
        message,
        fix=Text(
            "ss -ltnp 'sport = :{first}'   (shows which process uses it), or choose another port in the lab"
            " file",
            first=first,
        ),
        code="host.port_unavailable",
    )


def fitting(
    forwards: Sequence[BubbleForward], inherited: Sequence[socket.socket], host: int
) -> list[socket.socket]:
    """Return a listening socket for each port forward, after the lab's daemon has started or restarted.

    A socket that the daemon has inherited is reused if its port is in the forward's range.
    The other inherited sockets are shut down, also for the other processes that hold them.
    Raises OSError, HostLacks.
    host: a file descriptor of the host's network namespace.
    """
    # A socket that an earlier start of the daemon has shut down no longer accepts connections.
    unused = [
        candidate for candidate in inherited if candidate.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN)
    ]
    reused: dict[int, socket.socket] = {}
    # Match forwards with a fixed port first, so that one with a port range cannot take their socket.
    narrowest_first = sorted(enumerate(forwards), key=lambda pair: pair[1].last - pair[1].first)
    for position, forward in narrowest_first:
        for listener in unused:
            port = listener.getsockname()[1]
            if forward.first <= port <= forward.last:
                reused[position] = listener
                unused.remove(listener)
                break
    for listener in unused:
        listener.shutdown(socket.SHUT_RDWR)
        listener.detach()  # keep the descriptor open: the daemon's next start gets the same arguments
    listeners = []
    for position, forward in enumerate(forwards):
        if position in reused:
            listeners.append(reused[position])
        else:
            listeners.append(_listen_on_host(host, forward))
    return listeners


def _listen_on_host(host: int, wanted: BubbleForward) -> socket.socket:
    """Listen on a forward's port in the host's network namespace, whose file descriptor is `host`."""

    def enter_and_listen() -> socket.socket:
        syscalls.setns(f"/proc/self/fd/{host}", syscalls.CLONE_NEWNET)
        return listen(wanted.first, wanted.last)

    with ThreadPool(1) as pool:
        return pool.submit(enter_and_listen).result()
