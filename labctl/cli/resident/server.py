"""The command server of one lab: a single thread that accepts a request and forks.

Run as: python -m labctl.cli.resident.server LAB_DIRECTORY LOCK_FD PODMAN_FD START_NS SETTINGS
"""

from __future__ import annotations

import contextlib
import json
import os
import signal
import socket
import sys
import time
from pathlib import Path
from typing import Any

from labctl.cli.resident import client, preload, worker
from labctl.cli.resident.lifeline import die_with

IDLE_SECONDS = 30 * 60.0
REQUEST_SECONDS = 30.0  # meanwhile, other clients run their commands themselves
LOWEST_PRIORITY = 19
# The fields of proc_pid_status(5) that decide what a process may do.
PRIVILEGES = ("Uid:", "Gid:", "Groups:", "Cap", "NoNewPrivs:", "Seccomp")


def main(root: str, lock: str, podman: str, start_ns: str, settings: str) -> None:
    # The lab's podman ends with the lab. It never closes an idle connection (--time 0; IdleTimeout in
    # pkg/api/server/server.go); if it did, the next command would start another server.
    die_with(int(podman))
    signal.pthread_sigmask(signal.SIG_SETMASK, ())
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    priority = os.getpriority(os.PRIO_PROCESS, 0)
    _lower_priority()
    from labctl.api.common import cgroup

    cgroup.join_lab(Path(root))
    with socket.socket(socket.AF_UNIX) as listener:
        _bind(listener, root)  # first, so that a full disk costs no imports
        preload.load()
        files = preload.LoadedFiles()
        if not files.changed_between(int(start_ns), time.time_ns()):
            signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # the kernel reaps the workers
            os.setpriority(os.PRIO_PROCESS, 0, priority)  # or a busy host would delay every answer
            listener.listen()
            _serve(listener, files, settings, lock=int(lock), podman=int(podman))


def _lower_priority() -> None:
    """Only if it can be raised again, which root in an unprivileged container cannot."""
    with contextlib.suppress(PermissionError):
        os.nice(-1)
        os.setpriority(os.PRIO_PROCESS, 0, LOWEST_PRIORITY)


def _bind(listener: socket.socket, root: str) -> None:
    Path(root, client.SOCKET).unlink(missing_ok=True)
    os.umask(0o077)
    with contextlib.chdir(root):  # the whole path may be too long for an address
        listener.bind(client.SOCKET)


def _serve(
    listener: socket.socket, files: preload.LoadedFiles, settings: str, lock: int, podman: int
) -> None:
    confinement = _confinement(os.getpid())
    end = time.monotonic() + IDLE_SECONDS
    while (remaining := end - time.monotonic()) > 0:
        listener.settimeout(remaining)
        try:
            connection, _ = listener.accept()
        except TimeoutError:
            return
        with connection, contextlib.suppress(OSError, ValueError):  # the client runs the command itself
            caller = client.peer(connection)
            if _confinement(caller) != confinement:
                continue
            request = _read(connection)
            if request.get("installation") != client.installation() or files.have_changed():
                os.close(lock)  # before the connection, so that this client starts the successor
                os._exit(0)
            if request["settings"] != settings:
                continue
            if os.fork() == 0:
                worker.work(connection, caller, request, close=(listener.detach(), lock, podman))
            end = time.monotonic() + IDLE_SECONDS


def _read(connection: socket.socket) -> dict[str, Any]:
    connection.settimeout(REQUEST_SECONDS)
    with connection.makefile("rb") as lines:
        return dict(json.loads(lines.readline()))


def _confinement(pid: int) -> list[object]:
    """What a worker cannot take over from its caller. The login id names the student. Raises OSError."""
    process = Path("/proc", str(pid))
    status = (process / "status").read_text(errors="replace").splitlines()
    root = (process / "root").stat()
    facts: list[object] = [
        root.st_dev,
        root.st_ino,
        *(line for line in status if line.startswith(PRIVILEGES)),
    ]
    facts += sorted(str(link.readlink()) for link in (process / "ns").iterdir())
    for name in ("loginuid", "attr/current"):
        with contextlib.suppress(OSError):  # a kernel without auditing, or without SELinux and AppArmor
            facts.append((process / name).read_bytes())
    return facts


if __name__ == "__main__":
    main(*sys.argv[1:])
