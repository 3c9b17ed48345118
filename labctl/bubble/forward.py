"""Forwards TCP connections from the host's 127.0.0.1 into a lab's network namespace.

A socket belongs to the namespace in which it was created. The listener is created on the host. The thread
then enters the lab's namespace, and opens the outgoing connections there.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import select
import socket

from labctl.base import syscalls
from labctl.base.callers import callers
from labctl.base.errors import ActionFailed
from labctl.base.paths import lab_flag
from labctl.base.text import Text
from labctl.base.threads import ThreadPool
from labctl.bubble.start import Bubble
from labctl.host.peers import CONNECTIONS, PeerUidFilter

log = logging.getLogger("labctl.forward")
CONNECT_SECONDS = 10.0


async def start_forwarding(
    listener: socket.socket, address: str, port: int, peer_filter: PeerUidFilter
) -> asyncio.Server:
    """Forward the permitted users' connections to address:port in this thread's network namespace."""
    listener.setblocking(False)

    async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Connect a client to address:port and copy both directions, if the client's user is permitted."""
        if not peer_filter.lets_in(writer.get_extra_info("sockname"), writer.get_extra_info("peername")):
            log.warning("port %s accepts only root and the lab's owner", listener.getsockname()[1])
            writer.close()
            return
        try:
            node_reader, node_writer = await asyncio.wait_for(
                asyncio.open_connection(address, port), CONNECT_SECONDS
            )
        except (OSError, TimeoutError):
            writer.close()
            return
        with contextlib.suppress(asyncio.CancelledError):  # the forward is being closed
            await asyncio.gather(pump(reader, node_writer), pump(node_reader, writer))
        writer.close()
        node_writer.close()

    return await asyncio.start_server(relay, sock=listener)


def serve(bubble: Bubble, listener: socket.socket, address: str, port: int, stop: int) -> None:
    """Forward the listener's connections to address:port in the lab until the descriptor `stop` is readable.

    The listener is closed at the end. bubble: the lab's running namespaces. The calling thread stays in the
    lab's network namespace. Raises ActionFailed if the lab stops.
    """
    with contextlib.ExitStack() as stack:
        stack.enter_context(listener)
        # The host's TCP table shows which user has connected. It is opened before leaving the host's network.
        connections = os.open(CONNECTIONS, os.O_RDONLY | os.O_CLOEXEC)
        stack.callback(os.close, connections)
        init_pidfd = syscalls.pidfd_open(bubble.init)  # becomes readable when the lab stops
        stack.callback(os.close, init_pidfd)
        permitted = PeerUidFilter(connections, frozenset(callers()))  # root, and the user who ran labctl
        _enter_network(bubble)

        async def until_stopped() -> None:
            stopped = asyncio.Event()
            for descriptor in (stop, init_pidfd):
                asyncio.get_running_loop().add_reader(descriptor, stopped.set)
            server = await start_forwarding(listener, address, port, permitted)
            await stopped.wait()
            server.close()

        asyncio.run(until_stopped())
        lab_has_stopped = bool(select.select([init_pidfd], [], [], 0)[0])
        if lab_has_stopped:
            raise _not_running(bubble)


def lab_socket(bubble: Bubble) -> socket.socket:
    """Create a TCP socket in the lab's network, without moving the caller there. Raises ActionFailed."""

    def create() -> socket.socket:
        try:
            _enter_network(bubble)
        except (FileNotFoundError, ProcessLookupError):
            raise _not_running(bubble) from None
        return socket.socket()

    # A socket stays in the namespace that it was created in, so only a temporary thread enters the lab's.
    with ThreadPool(1) as pool:
        return pool.submit(create).result()


def _enter_network(bubble: Bubble) -> None:
    syscalls.setns(f"/proc/{bubble.init}/ns/net", syscalls.CLONE_NEWNET)


def _not_running(bubble: Bubble) -> ActionFailed:
    return ActionFailed(
        Text("Lab {lab} is not running.", lab=bubble.lab),
        fix=f"labctl up{lab_flag(bubble.lab)}",
        code="lab.not_running",
    )


async def pump(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Copy one direction of a connection until it ends. The other direction stays open (shutdown(2))."""
    try:
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
        if writer.can_write_eof():  # TLS cannot
            writer.write_eof()
    except OSError:
        writer.close()
