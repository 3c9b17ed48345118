"""Answers sync(2) in the lab's containers, so that it saves only the caller's node (ADR 97).

It runs in a thread of the lab's PID 1, because an intercepted call fails once its listener is closed. A
thread that waits for a disk could keep PID 1 from exiting, so other processes do the writing.
"""

from __future__ import annotations

import contextlib
import logging
import os
import re
import resource
import select
import socket
import threading
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

from labctl.base import files, run, seccomp
from labctl.base.errors import LabError
from labctl.base.seccomp import SyncCall
from labctl.bubble import code, container_sync
from labctl.nodes.engine.runtime_container import RUN_DIRECTORY
from labctl.nodes.engine.sync_filter import SOCKET

log = logging.getLogger("labctl.bubble")

EXIT_SECONDS = 1.0  # for a process that has closed its output

Calls = list[tuple[int, SyncCall]]  # each with its listener


@dataclass(frozen=True)
class RunningSync:
    """A process that writes one container's data, and the calls that wait for it. init: the container's."""

    init: int
    process: run.Process
    output: socket.socket
    calls: Calls


class SyncServer:
    """Runs one sync at a time for each container. If that fails, the kernel executes the call as usual."""

    def __init__(self, root: Path) -> None:
        """root: the bubble's root directory."""
        self._path = root / SOCKET
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._socket.bind(str(self._path))
        self._poller = select.poll()
        self._poller.register(self._socket, select.POLLIN)
        self._listeners: set[int] = set()
        # A listener that arrives without a free descriptor would be closed.
        self._max_listeners = resource.getrlimit(resource.RLIMIT_NOFILE)[0] // 2
        self._waiting: defaultdict[int, Calls] = defaultdict(list)  # by the container's init
        self._running: dict[int, RunningSync] = {}  # by the descriptor of its output

    def start(self) -> None:
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        while True:
            for descriptor, events in self._poller.poll():
                try:
                    self._handle(descriptor, events)
                except Exception:  # all later calls would hang without this thread
                    log.exception("cannot answer a call of sync")
            self._start_syncs()

    def _handle(self, descriptor: int, events: int) -> None:
        if descriptor == self._socket.fileno():
            self._add_listener()
        elif descriptor in self._running:
            self._finish(self._running.pop(descriptor))
        elif events & select.POLLHUP:  # the last process with this filter has exited
            self._remove_listener(descriptor)
        elif call := seccomp.receive(descriptor):
            if init := _init_of(call.pid):
                self._waiting[init].append((descriptor, call))
            else:
                self._answer([(descriptor, call)], is_done=False)

    def _add_listener(self) -> None:
        _, listeners, _, _ = socket.recv_fds(self._socket, 1, maxfds=1)
        for listener in listeners:
            self._listeners.add(listener)
            self._poller.register(listener, select.POLLIN)
        if len(self._listeners) == self._max_listeners:
            log.warning("too many commands are running; sync in further ones saves all nodes")
            self._path.rename(self._path.with_suffix(".full"))

    def _remove_listener(self, listener: int) -> None:
        self._poller.unregister(listener)
        self._listeners.remove(listener)
        os.close(listener)
        if len(self._listeners) == self._max_listeners - 1:
            self._path.with_suffix(".full").rename(self._path)

    def _start_syncs(self) -> None:
        """Start the next sync of each container that has none. One that is running may miss newer writes."""
        for init in self._waiting.keys() - {running.init for running in self._running.values()}:
            calls = self._waiting.pop(init)
            try:
                self._start_sync(init, calls)
            except (LabError, OSError) as error:
                log.warning("a node's sync saves all nodes: %s", error)
                self._answer(calls, is_done=False)

    def _start_sync(self, init: int, calls: Calls) -> None:
        ours, theirs = socket.socketpair()
        with contextlib.ExitStack() as on_error, theirs:
            on_error.enter_context(ours)
            process = run.converse(code.command(container_sync.__name__, str(init)), theirs.fileno())
            on_error.pop_all()
        self._running[ours.fileno()] = RunningSync(init, process, ours, calls)
        self._poller.register(ours, select.POLLIN)

    def _finish(self, running: RunningSync) -> None:
        """Answer the calls of a sync. Its output tells the result, because PID 1 takes every exit code."""
        self._poller.unregister(running.output)
        with running.output:
            is_done = running.output.recv(len(container_sync.DONE)) == container_sync.DONE
        self._answer(running.calls, is_done=is_done)
        errors = run.finish(running.process, EXIT_SECONDS)
        if not is_done:
            log.warning("a node's sync saves all nodes: %s", errors.strip())

    def _answer(self, calls: Calls, *, is_done: bool) -> None:
        for listener, call in calls:
            # If the listener was closed and its number reused, the call's random id matches nothing there.
            if listener in self._listeners:
                seccomp.answer(listener, call, is_done=is_done)


def _init_of(pid: int) -> int | None:
    """Return the init of the container in which a process runs; None if it is in none.

    podman has its process id in the file "pidfile" (createOCIContainer() in libpod/oci_conmon_common.go).
    """
    with contextlib.suppress(OSError, ValueError):
        if container := re.search(r"/libpod-([0-9a-f]{64})", files.read(Path(f"/proc/{pid}/cgroup"))):
            return int(Path("/", RUN_DIRECTORY.format(id=container[1]), "pidfile").read_bytes())
    return None
