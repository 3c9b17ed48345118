"""The IPMI 2.0 BMCs of one lab, all served by one loop.

pyghmi speaks the wire protocol (RMCP+ handshake, encryption, framing).  Its own event loop
is not used: it keeps sockets and sessions in module globals, starts a thread of its own, and
finds a session by the client's address and the server's *port*, so that two BMCs on port 623
of two addresses, asked from one client port, would get each other's packets.  Here one loop
owns all sockets and each BMC its own sessions, found by session id as the standard says.
"""

from __future__ import annotations

import contextlib
import errno
import queue
import selectors
import socket
import threading
from collections.abc import Callable, Sequence

from labctl.base.errors import HostLacks
from labctl.base.text import Text
from labctl.bubble.bmc.board import BmcBoard, PowerPort
from labctl.bubble.bmc.ipmi_session import Address
from labctl.bubble.bmc.spec import BmcSpec

TICK = 0.2  # s; the longest time until the loop notices `stop`
IP_FREEBIND = 15  # linux/in.h; Python's socket module does not name it


def serve(
    specs: Sequence[BmcSpec],
    power: PowerPort,
    *,
    stop: threading.Event,
    on_event: Callable[[str], None],
    on_crash: Callable[[Exception], None],
) -> None:
    """Serve these BMCs until stop is set, and then return within a fraction of a second.

    All sockets are bound before the first answer. Their addresses need not exist yet. Raises HostLacks if an
    address cannot be bound.
    on_event: receives a line for each event (listening, power changes, failures), always in the calling
    thread.
    on_crash: receives each unexpected exception, after which the BMCs continue.
    """
    loop = _Loop()
    try:
        for spec in specs:
            sock = _bind(spec)
            board = BmcBoard(spec, sock, power, loop.post, on_event)
            loop.watch(sock, board.receive, board.tick)
        for spec in specs:
            on_event(f"BMC of {spec.node} listens on {spec.address} port {spec.port}.")
        loop.run(stop, on_crash)
    finally:
        loop.close()


def _bind(spec: BmcSpec) -> socket.socket:
    """Return a UDP socket that is bound to the BMC's address. Raises HostLacks."""

    def refused(reason: str, fix: str) -> HostLacks:
        """Return the error for a BMC that cannot listen on its address."""
        return HostLacks(
            Text(
                "The BMC of {node} cannot listen on UDP port {port} of {address}: {reason}.",
                node=spec.node,
                port=spec.port,
                address=spec.address,
                reason=reason,
            ),
            fix=fix,
            code="bmc.cannot_listen",
        )

    try:
        if not 0 < spec.port < 65536:  # getaddrinfo would take it modulo 65536
            raise OverflowError("port number out of range")
        family, kind, proto, _, address = socket.getaddrinfo(
            spec.address, spec.port, type=socket.SOCK_DGRAM, flags=socket.AI_NUMERICHOST
        )[0]
    except (OSError, OverflowError) as error:
        fix = Text("set a numeric address and a port from 1 to 65535 for the BMC in the lab file")
        raise refused(str(error), fix) from None
    sock = socket.socket(family, kind, proto)
    try:
        # The bridge with this address may be created later.
        sock.setsockopt(socket.IPPROTO_IP, IP_FREEBIND, 1)
        sock.bind(address)
    except OSError as error:
        sock.close()
        fixes = {
            errno.EADDRINUSE: Text(
                "find the process with `ss -lunp sport = :{port}`, stop it, then run labctl up",
                port=spec.port,
            ),
            errno.EACCES: Text("run labctl as root"),
        }
        raise refused(error.strerror or str(error), fixes.get(error.errno or 0, "labctl doctor")) from None
    return sock


class _Loop:
    """An event loop that handles datagrams, and callbacks posted by other threads, one at a time."""

    def __init__(self) -> None:
        self._selector = selectors.DefaultSelector()
        self._posted: queue.SimpleQueue[Callable[[], None]] = queue.SimpleQueue()
        self._ticks: list[Callable[[], None]] = []
        self._wake, wakened = socket.socketpair()
        self._wake.setblocking(False)
        self.watch(wakened, lambda _data, _sender: None)

    def watch(
        self,
        sock: socket.socket,
        handle: Callable[[bytes, Address], None],
        tick: Callable[[], None] | None = None,
    ) -> None:
        """Pass every datagram of sock to handle(data, sender), and call tick in every iteration."""
        self._selector.register(sock, selectors.EVENT_READ, handle)
        if tick is not None:
            self._ticks.append(tick)

    def post(self, work: Callable[[], None]) -> None:
        """Schedule work for the loop's thread. This is the only method that other threads may call."""
        self._posted.put(work)
        with contextlib.suppress(OSError):  # a full socket wakes the loop anyway; a closed one has no loop
            self._wake.send(b"!")

    def run(self, stop: threading.Event, on_crash: Callable[[Exception], None]) -> None:
        while not stop.is_set():
            try:
                self._run_once()
            except Exception as error:  # noqa: BLE001 (the other BMCs must stay available)
                on_crash(error)

    def _run_once(self) -> None:
        """Wait up to TICK for datagrams and handle them, then run the posted callbacks and the ticks."""
        for key, _ in self._selector.select(TICK):
            try:
                # pyghmi makes its socket blocking whenever it sends
                data, sender = key.fileobj.recvfrom(4096, socket.MSG_DONTWAIT)  # type: ignore[union-attr]
            except BlockingIOError:
                continue
            handle = key.data
            handle(data, sender)
        while not self._posted.empty():
            work = self._posted.get()
            work()
        for tick in self._ticks:
            tick()

    def close(self) -> None:
        for key in list(self._selector.get_map().values()):
            self._selector.unregister(key.fileobj)
            key.fileobj.close()  # type: ignore[union-attr]
        self._wake.close()
        self._selector.close()
