"""A fork of the command server, which takes over the caller's settings and runs one command."""

from __future__ import annotations

import contextlib
import io
import json
import os
import pkgutil
import resource
import signal
import socket
import sys
import time
import traceback
from collections.abc import Iterable
from typing import Any, NoReturn

from labctl.cli.resident import DISABLE, client
from labctl.cli.resident.lifeline import die_with

ENTRY_POINT = "labctl.cli.main:main"
LIMITS = tuple(value for name, value in vars(resource).items() if name.startswith("RLIMIT_"))
NOT_FLUSHED = 120  # Python's own exit code for that (sys.exit)


def work(
    connection: socket.socket, caller: int, request: dict[str, Any], *, close: Iterable[int]
) -> NoReturn:
    """Never returns to the server's loop. close: the server's descriptors."""
    try:
        for descriptor in close:
            os.close(descriptor)
        try:
            _accept(connection, caller, request)
        except (OSError, ValueError):  # the client runs the command itself
            os._exit(0)
        code = _run()
        os.closerange(0, 3)  # the caller's pipes end with the client, not with this process's cleanup
        with contextlib.suppress(OSError):
            connection.sendall(bytes([code % 256]))
    except Exception:  # noqa: BLE001 (nothing above would print it)
        traceback.print_exc()
    finally:
        os._exit(0)


def _accept(connection: socket.socket, caller: int, request: dict[str, Any]) -> None:
    """Whatever can fail is done before the answer, while the client can still run the command itself."""
    from labctl.api.common import cgroup

    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.SIG_IGN if request["ignores_sigint"] else signal.default_int_handler)
    os.setpriority(os.PRIO_PROCESS, 0, os.getpriority(os.PRIO_PROCESS, caller))
    os.sched_setaffinity(0, os.sched_getaffinity(caller))
    for limit in LIMITS:
        resource.setrlimit(limit, resource.prlimit(caller, limit))
    os.umask(request["umask"])
    os.environ.clear()
    os.environ.update(request["environment"], **{DISABLE: "1"})
    time.tzset()
    sys.argv, sys.orig_argv = request["argv"], request["orig_argv"]
    connection.sendall(json.dumps([os.getpid(), cgroup.members_file(caller)]).encode() + b"\n")

    # A stopped client must not keep this process in the lab's cgroup for longer than `down` waits.
    connection.settimeout(3 * client.IN_LAB_SECONDS)
    *streams, directory, lifeline = socket.recv_fds(connection, 1, 5)[1]
    die_with(lifeline)
    os.set_inheritable(lifeline, False)
    os.fchdir(directory)
    os.close(directory)
    for number, descriptor in enumerate(streams):
        os.dup2(descriptor, number)
        os.close(descriptor)
    for number, name in enumerate(("stdin", "stdout", "stderr")):
        stream = _stream(number, *request["streams"][number], unbuffered=request["unbuffered"])
        setattr(sys, name, stream)
        setattr(sys, f"__{name}__", stream)


def _stream(number: int, encoding: str, errors: str, *, unbuffered: bool) -> io.TextIOWrapper:
    """A standard stream as Python opens it: create_stdio() in Python/pylifecycle.c."""
    raw = io.FileIO(number, "w" if number else "r", closefd=False)
    buffer: Any = io.BufferedReader(raw) if number == 0 else raw if unbuffered else io.BufferedWriter(raw)
    by_line = not unbuffered and (number == 2 or raw.isatty())
    return io.TextIOWrapper(buffer, encoding, errors, "\n", line_buffering=by_line, write_through=unbuffered)


def _run() -> int:
    code = 0
    try:
        pkgutil.resolve_name(ENTRY_POINT)()
    except SystemExit as end:
        code = int(end.code or 0)
    try:
        sys.stdout.flush()
        sys.stderr.flush()
    except OSError:
        return NOT_FLUSHED
    return code
