"""The part of a lab's daemon that sets faults up, at work on a fake engine."""

from __future__ import annotations

import contextlib
import socket
import threading
from collections.abc import Iterator

from labctl.base.paths import LabPaths
from labctl.base.wait import wait_until
from labctl.bubble.faults.base import DaemonAccess
from labctl.bubble.faults.server import FaultServer
from tests.fakes.engine import FakeEngine


class Power:
    """The nodes' power, which keeps what was asked of it."""

    def __init__(self) -> None:
        self.asked: list[str] = []

    def __getattr__(self, verb: str) -> object:
        return lambda *nodes: self.asked.append(" ".join([verb, *nodes]))


@contextlib.contextmanager
def at_work(paths: LabPaths, engine: FakeEngine, power: Power) -> Iterator[FaultServer]:
    found, stop = FaultServer(paths, DaemonAccess(engine, power)), threading.Event()
    for work, given in ((found.serve, ()), (found.watch, (stop,))):
        threading.Thread(target=work, args=given, daemon=True).start()

    def listens() -> bool:  # its file is there a moment earlier
        with socket.socket(socket.AF_UNIX) as caller:
            return caller.connect_ex(str(paths.fault_socket)) == 0

    wait_until("the socket", listens, timeout=60)
    yield found
    stop.set()
