"""Labs that must not outlive the process that created them."""

from __future__ import annotations

import secrets
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from labctl import run
from labctl.api.down import down
from labctl.api.handle import LabHandle
from labctl.paths import state_root

LOCK_SECONDS: Final = 60


def random_name(prefix: str) -> str:
    """A lab name that keeps concurrent runs apart, and is never that of a user's lab."""
    return f"{prefix}-{secrets.token_hex(4)}"


@contextmanager
def removed_on_exit(lab: LabHandle) -> Iterator[None]:
    """Remove the lab after the block. A separate process does so if this one is killed."""
    with lab.context.active():
        state = f"LABCTL_STATE={state_root()}"
    arguments = ["down", "--lab", lab.name, "--wait", str(LOCK_SECONDS)]
    with run.cleanup_on_exit(["env", state, *run.python_module("labctl", *arguments)]):
        try:
            yield
        finally:
            down(lab, lock_timeout=LOCK_SECONDS)
