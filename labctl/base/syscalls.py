"""The system calls that some or all builds of Python lack.

CPython has os.pidfd_open and os.memfd_create only if the system that built it had them (its
Modules/posixmodule.c), and conda-forge and uv build on old systems. These functions call the C library, so
every build runs the same code. pyproject.toml bans the optional names of the standard library.
"""

from __future__ import annotations

import ctypes
import os

CLONE_FS = 0x00000200  # the root and working directories
CLONE_NEWNS = 0x00020000  # mounts
CLONE_NEWCGROUP = 0x02000000
CLONE_NEWNET = 0x40000000
PR_CAPBSET_DROP = 24
MFD_CLOEXEC = 1  # linux/memfd.h
FALLOC_FL_KEEP_SIZE, FALLOC_FL_PUNCH_HOLE = 1, 2  # linux/falloc.h
SYS_PIDFD_OPEN = 434  # asm-generic/unistd.h, and the same on x86
SYS_OPEN_TREE, SYS_MOVE_MOUNT = 428, 429
# linux/mount.h, linux/fcntl.h
MS_NOSUID, MS_NODEV, MS_BIND, MS_REC, MS_SLAVE, MNT_DETACH = 2, 4, 0x1000, 0x4000, 0x80000, 2
OPEN_TREE_CLONE, MOVE_MOUNT_F_EMPTY_PATH = 1, 4
AT_FDCWD, AT_EMPTY_PATH, AT_RECURSIVE = -100, 0x1000, 0x8000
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


def pidfd_open(pid: int) -> int:
    """Return a descriptor that becomes readable when the process exits (pidfd_open(2)). Raises OSError."""
    # glibc has a function for it only since 2.36.
    descriptor: int = _libc.syscall(ctypes.c_long(SYS_PIDFD_OPEN), ctypes.c_long(pid), ctypes.c_long(0))
    _check(descriptor, "pidfd_open")
    return descriptor


def memfd_create(name: str) -> int:
    """Return the descriptor of a new file in memory (memfd_create(2)). Raises OSError."""
    descriptor: int = _libc.memfd_create(os.fsencode(name), MFD_CLOEXEC)
    _check(descriptor, "memfd_create")
    return descriptor


def punch_hole(file: int, offset: int, length: int) -> None:
    """Free a part of an open file, which then reads as zeros (fallocate(2)). Raises OSError."""
    mode = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE
    _check(_libc.fallocate(file, mode, ctypes.c_int64(offset), ctypes.c_int64(length)), "fallocate")


def syncfs(file: int) -> None:
    """Write the cached data of an open file's file system (syncfs(2)). Raises OSError."""
    _check(_libc.syncfs(file), "syncfs")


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


def mount(target: str, *, file_system: str = "", flags: int = 0, options: str = "") -> None:
    """mount(2) without a device. Raises OSError."""
    arguments = (b"labctl", os.fsencode(target), file_system.encode(), ctypes.c_ulong(flags))
    _check(_libc.mount(*arguments, options.encode() or None), f"mount {target}")


def bind(source: str, target: str) -> None:
    """Mount a file or directory, with the mounts below it, at a second place. Raises OSError."""
    flags = ctypes.c_ulong(MS_BIND | MS_REC)
    _check(_libc.mount(os.fsencode(source), os.fsencode(target), None, flags, None), f"mount {target}")


def clone_mounts(file: int) -> int:
    """Return a descriptor of unattached copies of the mounts at and below an open file (open_tree(2))."""
    flags = OPEN_TREE_CLONE | AT_EMPTY_PATH | AT_RECURSIVE | os.O_CLOEXEC
    descriptor: int = _libc.syscall(ctypes.c_long(SYS_OPEN_TREE), file, b"", flags)
    _check(descriptor, "open_tree")
    return descriptor


def attach_mounts(tree: int, target: str) -> None:
    """Mount the result of clone_mounts(), in any namespace (move_mount(2)). Raises OSError."""
    arguments = (tree, b"", AT_FDCWD, os.fsencode(target), MOVE_MOUNT_F_EMPTY_PATH)
    _check(_libc.syscall(ctypes.c_long(SYS_MOVE_MOUNT), *arguments), f"mount {target}")


def detach_mount(target: str) -> None:
    """Unmount a whole tree lazily, with umount2(2). Raises OSError."""
    _check(_libc.umount2(os.fsencode(target), MNT_DETACH), f"umount {target}")


def replace_root() -> None:
    """Replace all mounts of this thread's namespace by an empty tmpfs. Raises OSError.

    pivot_root(2) moves the root directory of every thread; its manual describes the two equal arguments.
    """
    mount("/", flags=MS_REC | MS_SLAVE)  # or the unmounts would reach the host
    mount("/proc", file_system="tmpfs", options="mode=0755,size=256m")
    os.chdir("/proc")
    _check(_libc.pivot_root(b".", b"."), "pivot_root")
    detach_mount(".")
    os.chdir("/")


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
    if answer < 0:
        number = ctypes.get_errno()
        raise OSError(number, f"{what}: {os.strerror(number)}")
