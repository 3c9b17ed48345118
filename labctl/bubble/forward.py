"""Forward TCP from the host's 127.0.0.1 into a lab's network namespace.

A socket belongs to the namespace that it was made in: the listener is made on the
host, then the thread enters the lab's network, where it makes the connections.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import select
import signal
import socket

from labctl.bubble import kernel
from labctl.bubble.listeners import listen
from labctl.bubble.start import Bubble
from labctl.errors import ActionFailed
from labctl.host.callers import CONNECTIONS, PeerUidFilter, callers
from labctl.paths import lab_flag
from labctl.text import Text

log = logging.getLogger("labctl.forward")
CONNECT_SECONDS = 10.0


async def start_forwarding(
    listener: socket.socket, address: str, port: int, peer_filter: PeerUidFilter
) -> asyncio.Server:
    """Forward the permitted users' connections to address:port in this thread's network namespace."""
    listener.setblocking(False)

    async def one(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if not peer_filter.lets_in(writer.get_extra_info("sockname"), writer.get_extra_info("peername")):
            log.warning("port %s accepts only root and the lab's owner", listener.getsockname()[1])
            writer.close()
            return
        try:
            far_reader, far_writer = await asyncio.wait_for(
                asyncio.open_connection(address, port), CONNECT_SECONDS
            )
        except (OSError, TimeoutError):
            writer.close()
            return
        await asyncio.gather(_pump(reader, far_writer), _pump(far_reader, writer))
        writer.close()
        far_writer.close()

    return await asyncio.start_server(one, sock=listener)


def serve(bubble: Bubble, host_port: int, address: str, port: int) -> None:
    """Forward until interrupted (SIGINT or SIGTERM).

    Raises HostLacks when the port is taken, ActionFailed when the lab ends.
    """
    listener = listen(host_port, host_port)
    peer_filter = PeerUidFilter(os.open(CONNECTIONS, os.O_RDONLY | os.O_CLOEXEC), frozenset(callers()))
    lab = os.pidfd_open(bubble.init)  # readable when it has ended
    kernel.setns(f"/proc/{bubble.init}/ns/net", kernel.CLONE_NEWNET)

    async def until_interrupted() -> None:
        # The loop's own handlers wake it. With Python's alone, a signal that comes just before
        # the loop goes to sleep is heard only at the next connection, which may never come.
        interrupted = asyncio.Event()
        loop = asyncio.get_running_loop()
        for number in (signal.SIGINT, signal.SIGTERM):
            loop.add_signal_handler(number, interrupted.set)
        loop.add_reader(lab, interrupted.set)
        server = await start_forwarding(listener, address, port, peer_filter)
        await interrupted.wait()
        server.close()

    with contextlib.suppress(KeyboardInterrupt):  # before the handlers are there
        asyncio.run(until_interrupted())
    if select.select([lab], [], [], 0)[0]:
        raise ActionFailed(
            Text("Lab {lab} is not running.", lab=bubble.lab),
            fix=f"labctl up{lab_flag(bubble.lab)}",
            code="lab.not_running",
        )


async def _pump(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """One direction of a connection, until it ends; the answer may still come the other way (shutdown(2))."""
    try:
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
        writer.write_eof()
    except OSError:
        writer.close()
