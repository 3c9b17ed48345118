"""Sets the time of a virtual machine whose clock has stood still."""

from __future__ import annotations

import time

from labctl.base.deadline import Deadline
from labctl.base.errors import LabError, TimedOut
from labctl.base.text import ProgressCallback, Text
from labctl.base.wait import wait_until
from labctl.nodes.engine.base import Engine

CLOCK_SECONDS = 20.0


def set_wall_clock(engine: Engine, name: str, say: ProgressCallback, *, ahead: float = 0.0) -> None:
    """Set a resumed VM's clock to the host's time plus `ahead` seconds, and report it if that fails.

    This retries, because a VM is slow just after it has resumed, and libvirt waits only five seconds for the
    guest agent's first answer, whatever the command's timeout is (QEMU_AGENT_WAIT_TIME in
    src/qemu/qemu_agent.c).
    """
    reason = ""

    def is_set() -> bool:
        """Try once to set the VM's clock. On failure, keep the error's message in `reason`."""
        nonlocal reason
        try:
            engine.node(name).run(["date", "--set", f"@{time.time() + ahead:.3f}"], timeout=CLOCK_SECONDS)
        except LabError as error:
            reason = error.message
            return False
        return True

    try:
        wait_until(
            Text("{program} to exit", program="date"),
            is_set,
            timeout=Deadline(CLOCK_SECONDS, engine),
            every=1,
        )
    except TimedOut:
        say(Text("{node}: could not set the clock: {refused}", node=name, refused=reason))
