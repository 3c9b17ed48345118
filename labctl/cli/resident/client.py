"""The caller's side of the command server. It imports only cheap modules, which excludes pathlib.

1. The client sends a line of JSON that describes the command.
2. The server forks a worker, which answers with a line of JSON; or it closes the connection.
3. The client sends its descriptors, which starts the command. Until then it can run the command itself.
   They are not sent earlier, because a stopped server's queue would keep the caller's pipes open.
4. The worker answers with one byte, the exit code.
"""

from __future__ import annotations

import contextlib
import json
import os
import signal
import socket
import sys
import time

SERVER = "labctl.cli.resident.server"
DEFAULT_STATE = "/var/lib/labctl"
# In the lab's directory. No release copies log/ into a snapshot.
SOCKET, LOCK, LOG, PODMAN = "log/command.sock", "log/command.lock", "log/command-server.log", "podman.sock"
ANSWER_SECONDS = 0.5
# After this time a worker continues in the caller's cgroup, so that it neither delays `down` nor stays
# frozen with the lab. Moving a process is too slow for every command.
IN_LAB_SECONDS = 2.0
INTERRUPTED = 130
PACKAGE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
# The beginnings of the names of the variables that Python and the libraries read only once.
READ_ONCE = ("PYTHON", "PYDANTIC_", "TYPER_", "UNICODE_VERSION")


def run(lab: str, arguments: list[str]) -> int | None:
    """The command's exit code. None if it has not been started; a missing server is then started."""
    if not (root := _served_directory(lab)):
        return None
    with contextlib.ExitStack() as stack:
        try:
            connection = stack.enter_context(connect(root, SOCKET))
            pid, cgroup = _request(connection, arguments)
            # The kernel kills the worker when this process ends, and with it the pipe's other end.
            descriptors = [0, 1, 2, os.open(".", os.O_PATH), os.pipe()[0]]
            worker = ServerWorker(connection, pid, cgroup)
            stack.enter_context(worker)
            socket.send_fds(connection, [b"\n"], descriptors)
        except KeyboardInterrupt:
            return INTERRUPTED
        except (OSError, ValueError):
            with contextlib.suppress(OSError):
                _start_server(root)
            return None
        return worker.wait()


def start_server(lab: str) -> None:
    """Start the server of a running lab ahead of its first command, if this process could use it."""
    if root := _served_directory(lab):
        with contextlib.suppress(OSError):
            _start_server(root)


def _served_directory(lab: str) -> str:
    """The lab's directory; "" if a server cannot run commands for this process."""
    root = os.path.join(os.environ.get("LABCTL_STATE") or DEFAULT_STATE, "labs", lab)
    return root if os.path.isabs(root) and _is_ordinary() else ""


def _is_ordinary() -> bool:
    """Whether this interpreter has its standard streams, and behaves as the server's does."""
    streams = (sys.stdin, sys.stdout, sys.stderr)
    return (
        all(streams)
        and streams == (sys.__stdin__, sys.__stdout__, sys.__stderr__)
        and sys.getfilesystemencoding() == "utf-8"
        and not (sys.warnoptions or sys._xoptions or sys.flags.optimize or sys.flags.ignore_environment)
    )


def installation() -> list[str]:
    return [sys.prefix, sys.version, PACKAGE]


def settings() -> str:
    return json.dumps(
        sorted(variable for variable in os.environ.items() if variable[0].startswith(READ_ONCE))
    )


def connect(root: str, name: str) -> socket.socket:
    """Connect to a socket of the lab, whose path may be longer than an address can be. Raises OSError."""
    directory = os.open(root, os.O_PATH)
    connection = socket.socket(socket.AF_UNIX)
    try:
        connection.settimeout(ANSWER_SECONDS)
        connection.connect(f"/proc/self/fd/{directory}/{name}")
    except OSError:
        connection.close()
        raise
    finally:
        os.close(directory)
    return connection


def peer(connection: socket.socket) -> int:
    """The PID of the other end. Raises PermissionError if it belongs to another user."""
    credentials = connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12)
    pid, uid, _ = memoryview(credentials).cast("I")  # struct ucred, unix(7)
    if uid != os.geteuid():
        raise PermissionError
    return pid


def _request(connection: socket.socket, arguments: list[str]) -> tuple[int, str]:
    """The worker's PID, and the file cgroup.procs of this process. Raises OSError, ValueError."""
    peer(connection)
    os.umask(umask := os.umask(0o077))
    request = {
        "installation": installation(),
        "settings": settings(),
        "argv": [sys.argv[0], *arguments],
        "orig_argv": sys.orig_argv,
        "environment": dict(os.environ),
        "umask": umask,
        "ignores_sigint": signal.getsignal(signal.SIGINT) is signal.SIG_IGN,
        "streams": [(stream.encoding, stream.errors) for stream in (sys.stdin, sys.stdout, sys.stderr)],
        "unbuffered": getattr(sys.stdout, "write_through", False),
    }
    connection.sendall(json.dumps(request).encode() + b"\n")
    with connection.makefile("rb") as answers:
        pid, cgroup = json.loads(answers.readline())
    return pid, cgroup


class ServerWorker:
    """The process that runs the command. Within a `with` block, it receives this process's signals."""

    def __init__(self, connection: socket.socket, pid: int, cgroup: str) -> None:
        self._connection, self._pid, self._cgroup = connection, pid, cgroup
        self._is_interrupted = False
        self._handlers = {
            number: handler
            for number in (signal.SIGINT, signal.SIGTERM, signal.SIGTSTP)
            if (handler := signal.getsignal(number)) is not signal.SIG_IGN
        }

    def __enter__(self) -> None:
        for number in self._handlers:
            signal.signal(number, self._suspend if number == signal.SIGTSTP else self._interrupt)

    def __exit__(self, *_: object) -> None:
        for number, handler in self._handlers.items():
            signal.signal(number, handler)

    def wait(self) -> int:
        """The exit code. The command has its own timeouts."""
        self._connection.settimeout(IN_LAB_SECONDS)
        with contextlib.suppress(ConnectionError):
            try:
                answer = self._connection.recv(1)
            except TimeoutError:
                self._leave_lab()
                self._connection.settimeout(None)
                answer = self._connection.recv(1)
            if answer:
                return answer[0]
        # An interrupted command ends without an answer. Any other was killed.
        return INTERRUPTED if self._is_interrupted else 128 + signal.SIGKILL

    def _leave_lab(self) -> None:
        with contextlib.suppress(OSError), open(self._cgroup, "w") as members:
            members.write(str(self._pid))

    def _send(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(self._pid, number)

    def _interrupt(self, number: int, _: object) -> None:
        self._is_interrupted = True
        self._send(number)

    def _suspend(self, *_: object) -> None:
        self._leave_lab()
        self._send(signal.SIGSTOP)
        signal.signal(signal.SIGTSTP, signal.SIG_DFL)
        signal.raise_signal(signal.SIGTSTP)  # returns at SIGCONT
        signal.signal(signal.SIGTSTP, self._suspend)
        self._send(signal.SIGCONT)


def _start_server(root: str) -> None:
    """Start the server of a running lab, unless it has one: that inherits the lock. Raises OSError."""
    import fcntl
    from pathlib import Path

    from labctl.base.errors import LabError
    from labctl.base.run import python_module, spawn

    with connect(root, PODMAN) as podman, open(os.path.join(root, LOCK), "a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        descriptors = (lock.fileno(), podman.fileno())
        argv = python_module(SERVER, root, *map(str, descriptors), str(time.time_ns()), settings())
        # This labctl may have been found in the current directory.
        path = os.pathsep.join(filter(None, (os.path.dirname(PACKAGE), os.environ.get("PYTHONPATH"))))
        with contextlib.suppress(LabError):
            server = spawn(argv, log_file=Path(root, LOG), env={"PYTHONPATH": path}, pass_fds=descriptors)
            server.returncode = 0  # it outlives this process; Popen is not to ask
