"""Logs in to a BMC on 127.0.0.1 and powers its imaginary node off, to test the installed libraries.

Run as `python -m labctl.bubble.bmc.self_test`, in a new network namespace. A failure ends with a traceback.
"""

from __future__ import annotations

import importlib
import os
import threading
import traceback
from functools import partial

from pyghmi.ipmi.command import Command

from labctl.base.run import run
from labctl.bubble.bmc.server import serve
from labctl.bubble.bmc.spec import BmcSpec

SPEC = BmcSpec("test", "127.0.0.1", 623, "test", "test")
LISTEN_SECONDS = 10.0


class _PowerSwitch:
    def __init__(self) -> None:
        self._on = {SPEC.node}

    def is_on(self, name: str) -> bool:
        return name in self._on

    def power_off(self, name: str) -> None:
        self._on.discard(name)

    def power_on(self, name: str) -> None:
        self._on.add(name)


def _exit_with(error: BaseException | None) -> None:
    traceback.print_exception(error)
    os._exit(1)


def main() -> None:
    """Start a BMC on 127.0.0.1 and power its fake node off over IPMI. Raises if the node stays on."""
    # This also tests that the lab's daemon and its libraries can be imported.
    importlib.import_module("labctl.bubble.labd")
    run(["ip", "link", "set", "lo", "up"], timeout=10)
    threading.excepthook = lambda hook: _exit_with(hook.exc_value)
    switch, listening = _PowerSwitch(), threading.Event()
    server = partial(
        serve, [SPEC], switch, stop=threading.Event(), on_event=lambda _: listening.set(), on_crash=_exit_with
    )
    threading.Thread(target=server, daemon=True).start()
    listening.wait(LISTEN_SECONDS)
    # Chassis control, power down: table 28-4 of the IPMI 2.0 specification.
    answer = Command(SPEC.address, SPEC.user, SPEC.password).raw_command(netfn=0, command=2, data=[0])
    if switch.is_on(SPEC.node):
        raise RuntimeError(f"the BMC did not cut the power: {answer}")


if __name__ == "__main__":
    main()
