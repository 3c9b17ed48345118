"""The system calls that Python 3.11 does not offer: unshare(2), setns(2), prctl(2), ptrace(2)."""

from __future__ import annotations

import ctypes
import os

CLONE_NEWNS = 0x00020000  # mounts
CLONE_NEWCGROUP = 0x02000000
CLONE_NEWNET = 0x40000000
PR_CAPBSET_DROP = 24
# linux/ptrace.h, linux/wait.h
PTRACE_CONT, PTRACE_DETACH, PTRACE_GETEVENTMSG, PTRACE_SEIZE = 7, 17, 0x4201, 0x4206
PTRACE_EVENT_EXIT = 6
PTRACE_O_TRACEEXIT = 1 << PTRACE_EVENT_EXIT
WAIT_ALL = 0x40000000  # __WALL
# linux/capability.h
CAPABILITIES = {
    "SYS_MODULE": 16,
    "SYS_RAWIO": 17,
    "SYS_TIME": 25,
    "MAC_OVERRIDE": 32,
    "MAC_ADMIN": 33,
    "SYSLOG": 34,
    "WAKE_ALARM": 35,
    "BLOCK_SUSPEND": 36,
}

_libc = ctypes.CDLL(None, use_errno=True)


def unshare(flags: int) -> None:
    """unshare(2). Raises OSError."""
    _check(_libc.unshare(flags), "unshare")


def setns(path: str, kind: int) -> None:
    """setns(2) of the calling thread into the namespace that path names. Raises OSError."""
    fd = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
    try:
        _check(_libc.setns(fd, kind), f"setns {path}")
    finally:
        os.close(fd)


def drop_capabilities() -> None:
    """Take CAPABILITIES out of the bounding set: no descendant can have them again. Raises OSError."""
    for name, number in CAPABILITIES.items():
        _check(_libc.prctl(PR_CAPBSET_DROP, number, 0, 0, 0), f"dropping CAP_{name}")


def ptrace(request: int, pid: int, data: int = 0) -> None:
    """ptrace(2). Only the thread that has attached to a process can make further requests. Raises OSError."""
    _check(_libc.ptrace(request, pid, None, ctypes.c_void_p(data)), "ptrace")


def ptrace_event_message(pid: int) -> int:
    """The value that belongs to a traced process's current event, e.g. its exit status. Raises OSError."""
    message = ctypes.c_ulong()
    ptrace(PTRACE_GETEVENTMSG, pid, ctypes.addressof(message))
    return message.value


def _check(answer: int, what: str) -> None:
    if answer != 0:
        number = ctypes.get_errno()
        raise OSError(number, f"{what}: {os.strerror(number)}")
