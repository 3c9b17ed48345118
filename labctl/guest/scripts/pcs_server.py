"""Imports pcs once, and runs each call of pcs_client.py in a fork (docs/adr/0088-preloaded-pcs.md).

systemd passes the listening socket, which only root can reach (sd_listen_fds(3)). For each call, a supervisor
takes over the caller's cgroup and limits, forks the worker that runs the script, and reports how that ended.
"""

from __future__ import annotations

import atexit
import contextlib
import fcntl
import gc
import importlib
import marshal
import os
import resource
import runpy
import select
import signal
import socket
import struct
import sys
import traceback
from pathlib import Path
from typing import Any, NoReturn

ENTRY_POINT = "pcs.entry_points.cli"  # pcs, setup.cfg
LISTENING_DESCRIPTOR = 3
PCSD_COPY = "/run/labctl-pcs-copy.socket"  # see pcsd_starter.py
REQUEST_BYTES = 1 << 18  # more than a socket's send buffer
MAX_DESCRIPTORS = 253  # SCM_MAX_FD in unix(7)
# A caller that differs from the server in these links or fields of proc(5) starts pcs normally.
SAME_LINKS = ("exe", "root", "ns/mnt", "ns/net", "ns/uts", "ns/ipc", "ns/pid", "ns/user", "ns/cgroup")
SAME_STATUS = ("Uid", "Gid", "CapEff", "CapBnd", "NoNewPrivs", "Seccomp", "TracerPid")
LIMITS = {value for name, value in vars(resource).items() if name.startswith("RLIMIT_")}


def main(script: str, copy_address: str = PCSD_COPY) -> None:
    """Serve calls until pcs has changed. systemd starts a new server for the next call."""
    listener = socket.socket(fileno=LISTENING_DESCRIPTOR)
    listener.setblocking(True)
    if copy := _delegate(listener, copy_address):
        select.select([copy], [], [])
        return
    files = _preload(script)
    versions = _versions(files)
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # the kernel reaps the supervisors
    while True:
        client, _ = listener.accept()
        with client:
            if not files or _versions(files) != versions:
                return
            if os.fork() == 0:
                listener.close()
                _supervise(client, script)


def _delegate(listener: socket.socket, address: str) -> int | None:
    """Let a waiting copy of pcsd serve, which has pcs imported. Returns its pidfd; None if there is none."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection:
        try:
            connection.connect(address)
            socket.send_fds(connection, ["\0".join(sys.argv).encode()], [listener.fileno()])
            return os.pidfd_open(int(connection.recv(64)))
        except (OSError, ValueError):
            return None


def _preload(script: str) -> list[str]:
    """Import pcs, and return the files of the loaded code; none if pcs is broken."""
    gc.disable()  # collections would find nothing, and take a quarter of the time
    try:
        runpy.run_path(script)  # it only imports, because its name is not __main__
        importlib.import_module(ENTRY_POINT)
    except Exception:  # noqa: BLE001 (a normal start shows it to the user)
        traceback.print_exc()
        return []
    gc.freeze()  # a collection in a worker would otherwise copy every page
    gc.enable()
    files = [getattr(module, "__file__", None) for module in list(sys.modules.values())]
    return [script, *filter(None, files)]


def _versions(files: list[str]) -> list[int] | None:
    """The times of the files' last changes, which no program can set; None if one is missing."""
    try:
        return [os.stat(file).st_ctime_ns for file in files]  # noqa: PTH116 (a Path for each is slow)
    except OSError:
        return None


def _supervise(client: socket.socket, script: str) -> NoReturn:
    """Run one call. If this process exits before it has named a worker, the caller starts pcs normally."""
    try:
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        client.send(b"ready")
        message, received, _, _ = socket.recv_fds(client, REQUEST_BYTES, MAX_DESCRIPTORS)
        request = marshal.loads(message)  # noqa: S302 (from root)
        credentials = client.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, struct.calcsize("3i"))
        caller = struct.unpack("3i", credentials)[0]
        if os.path.realpath(request["argv"][0]) != script or not _is_like_server(caller):
            os._exit(0)
        _imitate(caller)
        worker = os.fork()
    except (OSError, EOFError):  # the caller has ended
        os._exit(0)
    if worker == 0:
        _work(client, request, received, script)
    for descriptor in received:
        os.close(descriptor)
    with contextlib.suppress(OSError):
        client.send(b"%d" % _await_exit(worker, client))
    os._exit(0)


def _status(process: int | str) -> dict[str, str]:
    lines = Path(f"/proc/{process}/status").read_text(errors="replace").splitlines()
    return dict(line.split(":", 1) for line in lines)


def _is_like_server(caller: int) -> bool:
    for link in SAME_LINKS:
        if os.readlink(f"/proc/{caller}/{link}") != os.readlink(f"/proc/self/{link}"):  # noqa: PTH115
            return False
    of_caller, of_server = _status(caller), _status("self")
    return all(of_caller.get(field) == of_server.get(field) for field in SAME_STATUS)


def _imitate(caller: int) -> None:
    """Take over the attributes that a child of the caller would inherit (fork(2))."""
    status = _status(caller)
    os.chdir(f"/proc/{caller}/cwd")
    os.umask(int(status["Umask"], 8))
    os.setgroups([int(group) for group in status["Groups"].split()])
    os.setpriority(os.PRIO_PROCESS, 0, os.getpriority(os.PRIO_PROCESS, caller))
    for limit in LIMITS:
        resource.setrlimit(limit, resource.prlimit(caller, limit))
    cgroup = Path(f"/proc/{caller}/cgroup").read_text()
    if cgroup != Path("/proc/self/cgroup").read_text():
        path = cgroup.rpartition("0::")[2].strip()
        Path(f"/sys/fs/cgroup{path}/cgroup.procs").write_text("0")


def _await_exit(worker: int, client: socket.socket) -> int:
    """The worker's exit code, or its signal as a negative number. It is killed if the caller ends first."""
    worker_end = os.pidfd_open(worker)
    if worker_end not in select.select([worker_end, client.fileno()], [], [])[0]:
        os.kill(worker, signal.SIGKILL)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(worker, signal.SIGKILL)
    return os.waitstatus_to_exitcode(os.waitpid(worker, 0)[1])


def _work(client: socket.socket, request: dict[str, Any], received: list[int], script: str) -> NoReturn:
    os.setpgid(0, 0)
    try:
        client.send(b"%d" % os.getpid())
    except OSError:  # the caller has ended
        os._exit(0)
    client.close()
    _place_descriptors(received, request["descriptors"])
    _open_streams(request["streams"])
    for number in request["ignored_signals"]:
        signal.signal(number, signal.SIG_IGN)
    os.environb.clear()
    os.environb.update(request["environment"])
    sys.argv = request["argv"]
    _exit(_run(script))


def _place_descriptors(received: list[int], numbers: list[int]) -> None:
    """Give the caller's descriptors their numbers. They move out of each other's way first."""
    moved = [fcntl.fcntl(descriptor, fcntl.F_DUPFD, max(numbers) + 1) for descriptor in received]
    for descriptor in received:
        os.close(descriptor)
    for index, descriptor in enumerate(moved):
        os.dup2(descriptor, numbers[index])
        os.close(descriptor)


def _open_streams(encodings: list[tuple[str, str]]) -> None:
    """Python chooses the streams' buffering at its start: by lines for stderr and for terminals."""
    for number, (name, mode, buffering) in enumerate(
        (("stdin", "r", -1), ("stdout", "w", -1), ("stderr", "w", 1))
    ):
        encoding, errors = encodings[number]
        stream = open(number, mode, buffering, encoding, errors, newline="\n", closefd=False)  # noqa: SIM115
        setattr(sys, name, stream)
        setattr(sys, f"__{name}__", stream)


def _run(script: str) -> int:
    """Run the script, and return what Python would exit with; a signal as a negative number."""
    try:
        runpy.run_path(script, run_name="__main__")
    except SystemExit as end:
        if end.code is None or isinstance(end.code, int):
            return (end.code or 0) & 0xFF
        sys.stderr.write(f"{end.code}\n")
        return 1
    except BaseException as error:  # noqa: BLE001 (reported as Python does)
        traceback.print_exc()
        return -signal.SIGINT if isinstance(error, KeyboardInterrupt) else 1
    return 0


def _exit(code: int) -> NoReturn:
    """End as Python does, but without freeing the modules, which would copy all of their pages."""
    atexit._run_exitfuncs()  # as multiprocessing does before its os._exit()
    gc.collect()  # pcs leaves the removal of temporary files to their finalizers
    try:
        sys.stdout.flush()
        sys.stderr.flush()
    except OSError:
        code = 120  # as Py_RunMain()
    if code < 0:
        signal.signal(-code, signal.SIG_DFL)
        signal.raise_signal(-code)
    os._exit(code)


if __name__ == "__main__":
    main(*sys.argv[1:])
