"""Starts the unmodified pcsd, and shares its imports with pcs_server.py (docs/adr/0088-preloaded-pcs.md).

pcsd imports nearly all modules that pcs does. Before pcsd runs, this forks a copy of the process, which waits
until systemd starts the server, and then takes its place.
"""

from __future__ import annotations

import atexit
import contextlib
import gc
import importlib
import os
import runpy
import socket
import struct
import sys
from pathlib import Path

ENTRY_POINT = "pcs.entry_points.daemon"  # pcs, setup.cfg
CALLS, COPY = "/run/labctl-pcs.socket", "/run/labctl-pcs-copy.socket"
SERVER_CGROUP = "/sys/fs/cgroup/system.slice/labctl-pcs.service"
LISTENING_DESCRIPTOR = 3  # sd_listen_fds(3)
WAIT_SECONDS = 300  # the server starts as soon as pcsd is ready
ARGUMENTS_FIELD = 45  # arg_start in proc_pid_stat(5), counted from the field after the name


def main(script: str, calls: str = CALLS, server_cgroup: str = SERVER_CGROUP, address: str = COPY) -> None:
    """Run pcsd's script. A copy is made only if the server is enabled and does not run yet."""
    sys.argv, sys.path[0] = [script], str(Path(script).parent)
    is_server_due = Path(calls).exists() and sys.getfilesystemencoding() == "utf-8"
    if is_server_due and _import_pcsd() and not Path(server_cgroup).exists():
        with contextlib.suppress(OSError):  # the server then imports pcs itself
            _fork_copy(address)
    runpy.run_path(script, run_name="__main__")


def _import_pcsd() -> bool:
    try:
        importlib.import_module(ENTRY_POINT)
    except Exception:  # noqa: BLE001 (the script reports it)
        return False
    return True


def _fork_copy(address: str) -> None:
    """Leave a copy of this process waiting at the address. It is forked twice, so it is no child of pcsd."""
    Path(address).unlink(missing_ok=True)
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as waiting:
        waiting.bind(address)
        Path(address).chmod(0o600)
        waiting.listen()
        if child := os.fork():
            os.waitpid(child, 0)
            return
        try:
            if os.fork() == 0:
                os.setsid()
                _replace_server(waiting, address)
        finally:
            os._exit(0)


def _replace_server(waiting: socket.socket, address: str) -> None:
    """Wait for the server, and run its script with its listening socket, in its cgroup."""
    waiting.settimeout(WAIT_SECONDS)
    connection, _ = waiting.accept()
    waiting.close()
    Path(address).unlink()
    with connection:
        message, (listener,), _, _ = socket.recv_fds(connection, 4096, 1)
        credentials = connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, struct.calcsize("3i"))
        _join_cgroup(struct.unpack("3i", credentials)[0])
        connection.send(b"%d" % os.getpid())
    if listener != LISTENING_DESCRIPTOR:
        os.dup2(listener, LISTENING_DESCRIPTOR)
        os.close(listener)
    sys.argv = message.decode().split("\0")
    _rename("python3", Path(sys.argv[0]).name)
    # labctl_gc_settings.py has registered this for pcsd. pcs would leave its temporary files behind.
    atexit.unregister(gc.freeze)
    runpy.run_path(sys.argv[0], run_name="__main__")


def _join_cgroup(process: int) -> None:
    cgroup = Path(f"/proc/{process}/cgroup").read_text()
    if cgroup != Path("/proc/self/cgroup").read_text():
        path = cgroup.rpartition("0::")[2].strip()
        Path(f"/sys/fs/cgroup{path}/cgroup.procs").write_text("0")


def _rename(program: str, argument: str) -> None:
    """Change the name and command line that `ps` shows, so that nobody takes this process for pcsd."""
    fields = Path("/proc/self/stat").read_text().rpartition(")")[2].split()
    start, end = map(int, fields[ARGUMENTS_FIELD : ARGUMENTS_FIELD + 2])
    with contextlib.suppress(OSError):
        Path("/proc/self/comm").write_text(program)
        with Path("/proc/self/mem").open("r+b", buffering=0) as memory:
            memory.seek(start)
            memory.write(f"{program}\0{argument}".encode()[: end - start - 1].ljust(end - start, b"\0"))


if __name__ == "__main__":
    main(*sys.argv[1:])
