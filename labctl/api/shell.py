"""Terminals for front ends that have none of their own."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping, Sequence
from dataclasses import replace

from labctl.api.common.handle import LabHandle, operation
from labctl.api.terminal import transport_of
from labctl.base import run
from labctl.base.context import Cancellation
from labctl.base.errors import ActionFailed, LabError
from labctl.base.text import Text
from labctl.lab.channel import CommandChannel, HostTerminal, open_channel
from labctl.lab.transport import SSH_FAILED, marked
from labctl.nodes.engine.base import State

__all__ = ["CommandChannel", "NodeShell", "open_module", "open_shell"]

# The node shut down (SIGHUP, SIGKILL, SIGTERM), or ssh lost it.
CUT_OFF = (None, -1, 129, 137, 143, SSH_FAILED)


class NodeShell:
    """A root login shell in a node; a CommandChannel. It is ended by close(), or when this process ends."""

    def __init__(self, lab: LabHandle, node: str, size: tuple[int, int]) -> None:
        """Start the shell. size: the terminal's columns and rows. Raises ActionFailed if the node is off."""
        self.context = replace(lab.context, cancel=Cancellation())  # close() must work after a cancellation
        transport = transport_of(lab)
        self._lab = LabHandle(lab.name, self.context)
        self._node = transport.lab.node(node)
        self._boot_at_start = self._current_boot()  # close() compares it, to detect a reboot
        if self._boot_at_start is None:  # the node is not running
            raise ActionFailed(
                Text("{node} is not running.", node=self._node.name),
                fix=f"labctl up{lab.flag}",
                code="node.not_running",
            )
        # The shell records its process, so that kill_command can find it.
        command, kill_command = marked(["bash", "-l"])
        self._channel = open_channel(transport, self._node, command, size)
        self._exit_stack = contextlib.ExitStack()
        self._kill_handle = run.CleanupHandle()  # has no effect unless it is replaced below
        # sshd ends the shell when its client is gone. podman does not, so the shell has to be killed.
        if self._node.runtime.transport == "podman":
            kill_on_exit = run.cleanup_on_exit(transport.command(self._node, kill_command, stdin=False))
            self._kill_handle = self._exit_stack.enter_context(kill_on_exit)

    def fileno(self) -> int:
        return self._channel.fileno()

    def resize(self, columns: int, rows: int) -> None:
        self._channel.resize(columns, rows)

    @operation
    def close(self) -> int | None:
        """End the shell.

        Returns its exit code if the user had ended it; None if it was cut off or was still running.
        """
        with self._exit_stack:
            code = self._channel.close()  # None if the shell is still running
            self._kill_handle.requested = code is None  # if so, leaving the block kills it
        if code in CUT_OFF:
            return None
        has_node_stopped_or_rebooted = self._current_boot() != self._boot_at_start
        return None if has_node_stopped_or_rebooted else code

    def _current_boot(self) -> str | None:
        """Return the node's start time, which identifies its boot, or None if it is not running."""
        with contextlib.suppress(LabError), self._lab.engine() as engine:
            machine = engine.observe().get(self._node.name)
            if machine and machine.state is State.ON:
                return machine.started
        return None


@operation
def open_shell(lab: LabHandle, node: str, size: tuple[int, int]) -> NodeShell:
    """Open a root shell in a node. size: the terminal's columns and rows.

    Raises UsageError for an unknown node, and ActionFailed if it is not running.
    """
    return NodeShell(lab, node, size)


@operation
def open_module(
    _lab: LabHandle, command: Sequence[str], size: tuple[int, int], environment: Mapping[str, str]
) -> CommandChannel:
    """Run a Python module on a terminal of the host.

    _lab: @operation activates its context, from which HostTerminal takes the state directory.
    command: the module's name and its arguments.
    size: the terminal's columns and rows.
    """
    return HostTerminal(run.python_module(*command), size, environment)
