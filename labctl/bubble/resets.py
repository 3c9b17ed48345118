"""Disconnects a container node that resets itself, as if it had lost power (ADR 85).

SysRq, `reboot -f` and Pacemaker's panic call reboot(2), which kills the node's init. The kernel then kills
all other processes (pid_namespaces(7)) and closes their connections. A traced init stops between these two
steps (PTRACE_O_TRACEEXIT in ptrace(2)), so the node can be disconnected first.
"""

from __future__ import annotations

import contextlib
import logging
import os
import select
import signal
import threading
from collections.abc import Collection

from labctl.base import syscalls
from labctl.base.errors import LabError
from labctl.bubble.power import PowerSupply
from labctl.nodes.engine.podman import PodmanEngine
from labctl.nodes.engine.running_container import RunningContainer

log = logging.getLogger("labctl.power")

EXIT_SECONDS = 20.0


class ResetTracer:
    """Traces each node's init in its own thread. If the daemon exits, the kernel detaches from them."""

    def __init__(self, engine: PodmanEngine, supply: PowerSupply, nodes: Collection[str]) -> None:
        self._engine = engine
        self._supply = supply
        self._nodes = nodes
        self._traced: set[RunningContainer] = set()
        self._lock = threading.Lock()

    def follow(self, name: str) -> None:
        """Trace a container in the background until it exits, if it is a running node and not yet traced."""
        if name in self._nodes:
            threading.Thread(target=self._trace, args=(name,), daemon=True).start()

    def _trace(self, name: str) -> None:
        """Wait until a node exits, and cut its power if it resets itself. Runs in a thread.

        Otherwise the kernel would close the node's connections, which a real reset does not do.
        """
        try:
            container = self._engine.running_container(name)
        except LabError as error:
            log.warning("%s will close its connections if it resets itself: %s", name, error)
            return
        with self._lock:
            if container is None or container in self._traced:
                return
            self._traced.add(container)
        try:
            # reboot(2) in the node kills its init, which ptrace holds until the network is disconnected.
            if await_kill(container.pid):
                self._cut_power(name, container)
        except ProcessLookupError:  # it has exited meanwhile
            pass
        except OSError as error:
            log.warning("%s will close its connections if it resets itself: %s", name, error)
        finally:
            self._traced.discard(container)

    def _cut_power(self, name: str, container: RunningContainer) -> None:
        """Disconnect and kill a node whose dying init is held by ptrace, then wait for it to exit."""
        # The mounts are kept, because unmounting a shared disk would hang if its FUSE server exits last.
        with contextlib.ExitStack() as descriptors, container.mounts_kept():
            init_pidfd = syscalls.pidfd_open(container.pid)
            descriptors.callback(os.close, init_pidfd)
            self._supply.save_writes_at_reset(name, container)
            container.cut_power()  # the supply aborts its pending disk I/O once it has exited
            syscalls.ptrace(syscalls.PTRACE_DETACH, container.pid)  # lets the init finish its exit
            # A pidfd becomes readable when its process has exited.
            poller = select.poll()
            poller.register(init_pidfd, select.POLLIN)
            poller.poll(EXIT_SECONDS * 1000)


def await_kill(pid: int) -> bool:
    """Trace the init of a PID namespace until it exits. Raises OSError.

    Returns True if another process has killed it. It then stays stopped until this thread detaches or ends.
    In an orderly shutdown it exits or calls reboot(2) itself, and is not stopped.
    """
    syscalls.ptrace(syscalls.PTRACE_SEIZE, pid, syscalls.PTRACE_O_TRACEEXIT)
    while True:
        _, status = os.waitpid(pid, syscalls.WAIT_ALL)
        if not os.WIFSTOPPED(status):
            return False  # it has exited
        # A traced process stops at a ptrace event, or, if `event` is 0, before it receives a signal.
        event, signal_number = status >> 16, os.WSTOPSIG(status)
        if event == syscalls.PTRACE_EVENT_EXIT and _is_killed(pid):
            return True
        # Let it continue with its signal, except for SIGSTOP. The kernel shields an init from the SIGSTOP of
        # its own namespace only while it is not traced.
        is_delivered = not event and signal_number != signal.SIGSTOP
        with contextlib.suppress(ProcessLookupError):  # killed while stopped: the next wait reports it
            syscalls.ptrace(syscalls.PTRACE_CONT, pid, signal_number if is_delivered else 0)


def _is_killed(pid: int) -> bool:
    try:
        return os.WIFSIGNALED(syscalls.ptrace_event_message(pid))
    except ProcessLookupError:
        return False
