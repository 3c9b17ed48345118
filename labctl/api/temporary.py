"""Labs that must not outlive the process that created them."""

from __future__ import annotations

import secrets
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from typing import Any, Final

from labctl.api.common.handle import LabHandle
from labctl.api.down import down
from labctl.api.up import up
from labctl.base import run
from labctl.base.errors import LabError
from labctl.base.paths import state_root
from labctl.base.text import Text

LOCK_SECONDS: Final = 60


def random_name(prefix: str) -> str:
    """A lab name that keeps concurrent runs apart, and is never that of a user's lab."""
    return f"{prefix}-{secrets.token_hex(4)}"


@contextmanager
def removed_on_exit(lab: LabHandle) -> Iterator[None]:
    """Remove the lab after the block. A separate process does so if this one is killed."""
    with lab.context.active():
        state_variable = f"LABCTL_STATE={state_root()}"
    arguments = ["down", "--lab", lab.name, "--wait", str(LOCK_SECONDS)]
    with run.cleanup_on_exit(["env", state_variable, *run.python_module("labctl", *arguments)]):
        try:
            yield
        finally:
            down(lab, lock_timeout=LOCK_SECONDS)


class TemporaryLab:
    """A lab that is replaced whenever other options are asked for.

    guarded: a separate process removes the lab if this one is killed.
    """

    def __init__(self, lab: LabHandle, *, guarded: bool = True) -> None:
        self._lab = lab
        self._guarded = guarded
        self._options: Mapping[str, Any] | None = None  # those of the existing lab
        self._failures: list[tuple[Mapping[str, Any], LabError]] = []  # the options whose start has failed
        self._removal = ExitStack()  # closing it removes the lab

    def provide(self, options: Mapping[str, Any], **at_creation: Any) -> bool:
        """Make sure that the lab exists with these options of `up`. Returns whether it had to be created.

        A lab with other options is replaced. One that fails to start is kept for its logs until it is
        replaced or removed. Raises LabError.

        at_creation: further options, which apply only if the lab is created.
        """
        if options == self._options and self._lab.exists:
            return False
        # A start can take minutes to fail, so each set of options gets one attempt.
        for failed_options, earlier_error in self._failures:
            if failed_options == options:
                raise earlier_error
        self.remove()
        self._lab.context.say(Text("starting the temporary lab {lab}", lab=self._lab.name))
        # Either way, remove() takes the lab down. With a guard, that also happens if this process is killed.
        if self._guarded:
            self._removal.enter_context(removed_on_exit(self._lab))
        else:
            self._removal.callback(down, self._lab, lock_timeout=LOCK_SECONDS)
        try:
            up(self._lab, **options, **at_creation)
        except LabError as error:
            self._failures.append((options, error))
            raise
        self._options = options
        return True

    def remove(self) -> None:
        self._options = None
        self._removal.close()
