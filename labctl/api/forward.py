"""Forwarding a port of the host's 127.0.0.1 to an address in the lab."""

from __future__ import annotations

import os
import socket
from concurrent.futures import Future
from ipaddress import IPv4Address
from typing import Self

from labctl.api.common.handle import LabHandle, operation
from labctl.base.context import cancellation
from labctl.base.errors import UsageError
from labctl.base.text import Text
from labctl.base.threads import ThreadPool
from labctl.bubble.forward import serve
from labctl.bubble.listeners import listen


class Forward:
    """Forwards 127.0.0.1:`host_port` to `address`:`port` until it is closed or the lab stops."""

    def __init__(self, lab: LabHandle, listener: socket.socket, address: str, port: int) -> None:
        """Start a thread that forwards each connection to `listener` to this address and port in the lab."""
        self.context = lab.context
        self.host_port: int = listener.getsockname()[1]
        self.address = address
        self.port = port
        bubble = lab.require_running()
        # close() writes to this descriptor, which makes serve() return.
        self._stop: int | None = os.eventfd(0)
        self._thread = ThreadPool(1)  # serve() moves its thread into the lab's network namespace
        self._serving: Future[None] = self._thread.submit(serve, bubble, listener, address, port, self._stop)

    @operation
    def wait(self) -> None:
        """Block until it is closed. Raises ActionFailed if the lab stops."""
        while not self._serving.done():
            cancellation().sleep(0.2)
        self._serving.result()

    def close(self) -> None:
        """Stop forwarding, and wait for the thread to end. A second call does nothing."""
        stop, self._stop = self._stop, None
        if stop is not None:
            os.eventfd_write(stop, 1)  # tells the forwarding thread to return
            self._thread.shutdown()
            os.close(stop)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


@operation
def forward(lab: LabHandle, address: str, port: int, host_port: int | None = None) -> Forward:
    """Forward a port of 127.0.0.1, by default a free one, to a node or an IPv4 address.

    Use the result with `with`. Raises HostLacks.
    """
    lab.require_running()
    if not all(0 < number < 65536 for number in (port, host_port) if number is not None):
        raise UsageError(Text("The port must be a number from 1 to 65535."), code="forward.invalid_port")
    try:
        address = str(IPv4Address(address))
    except ValueError:
        # It is the name of a node, which stands for the node's address on the first cluster link.
        description = lab.description()
        address = str(description.node(address).address(description.cluster.links[0]))
    listen_port = host_port or 0  # with 0, the kernel chooses a free port
    return Forward(lab, listen(first=listen_port, last=listen_port), address, port)
