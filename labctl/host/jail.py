"""Runs one command in a read-only image: without network, privileges, or any file or process of the host.

Uses the system calls directly, because mount(8) of util-linux 2.39 limits the list of layers to 256 bytes.
Runs alone, with nothing but the standard library, so that it starts quickly.

Run as root: python -I -S jail.py DIRECTORY LAYER:LAYER… COMMAND …
The layers are relative to the directory, the topmost first.

Any user can run a program of the host, with one of these words in place of the layers:
    --host    in the same namespaces, with the host's files read-only, and an empty tmpfs on DIRECTORY
    --plain   only with the limits, in the existing DIRECTORY; for hosts that refuse namespaces
"""

from __future__ import annotations

import ctypes
import os
import resource
import sys

SETUP_FAILED = 125  # as in podman-run(1)
HOST, PLAIN = "--host", "--plain"
NOBODY = 65534
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C.UTF-8", "HOME": "/tmp"}  # noqa: S108
SCRATCH = "mode=1777,size=1g"
LIMITS = {resource.RLIMIT_AS: 4 * 1024**3, resource.RLIMIT_NPROC: 4096, resource.RLIMIT_CORE: 0}
# From linux/sched.h (the mount, UTS, IPC, PID and network namespaces), linux/mount.h and linux/prctl.h.
NAMESPACES = 0x00020000 | 0x04000000 | 0x08000000 | 0x20000000 | 0x40000000
USER_NAMESPACE = 0x10000000
SYS_MOUNT_SETATTR, AT_RECURSIVE, ENOSYS = 442, 0x8000, 38
MS_RDONLY, MS_NOSUID, MS_NODEV, MS_NOEXEC = 1, 2, 4, 8
MS_BIND, MS_REC, MS_SLAVE, MNT_DETACH = 0x1000, 0x4000, 0x80000, 2
PR_SET_PDEATHSIG, PR_SET_NO_NEW_PRIVS = 1, 38
SIGKILL, SIGPIPE = 9, 13  # the module signal is slow to import

_libc = ctypes.CDLL(None, use_errno=True)


def main(directory: str, layers: str, *command: str) -> int:
    """The command's exit code. Everything that it started ends with it, or with the caller."""
    _check(_libc.prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0), "prctl")
    if layers == PLAIN:
        os.chdir(directory)
        if os.geteuid() == 0:
            os.chown(".", NOBODY, NOBODY)
        return _execute(command, directory)
    _unshare(as_user=layers == HOST and os.geteuid() != 0)
    if init := os.fork():
        return _wait(init)
    _check(_libc.prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0), "prctl")
    if layers == HOST:
        _protect_host(directory)
    else:
        _enter(directory, layers)
    # PID 1 stays root, so the command cannot keep it alive.
    if child := os.fork():
        return _wait(child)
    return _execute(command, directory if layers == HOST else ENVIRONMENT["HOME"])


def _execute(command: tuple[str, ...], home: str) -> int:
    _drop_privileges()
    _check(_libc.prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0), "prctl")  # a change of user clears it
    environment = ENVIRONMENT | {"HOME": home, "TMPDIR": home, "CIB_shadow_dir": home}
    _libc.signal(SIGPIPE, None)  # Python ignores it, and the command would inherit that
    # env(1) searches PATH, because os.execvpe() imports a module, and the host's files are gone.
    return os.execve("/usr/bin/env", ["env", "--", *command], environment)  # noqa: S606 (no shell is wanted)


def _unshare(*, as_user: bool) -> None:
    """A user keeps their ids in a user namespace, so the command starts without its capabilities."""
    maps = {
        "setgroups": "deny",
        "uid_map": f"{os.geteuid()} " * 2 + "1",
        "gid_map": f"{os.getegid()} " * 2 + "1",
    }
    _check(_libc.unshare(NAMESPACES | (USER_NAMESPACE if as_user else 0)), "unshare")
    for name, text in maps.items() if as_user else ():
        with open(f"/proc/self/{name}", "w") as file:  # noqa: PTH123 (pathlib is slow to import)
            file.write(text)


def _protect_host(scratch: str) -> None:
    _mount("none", "/", "", MS_REC | MS_SLAVE)
    attributes = (ctypes.c_uint64 * 4)(MS_RDONLY | MS_NOSUID)  # struct mount_attr of mount_setattr(2)
    size = ctypes.c_size_t(ctypes.sizeof(attributes))
    answer = _libc.syscall(ctypes.c_long(SYS_MOUNT_SETATTR), -1, b"/", AT_RECURSIVE, attributes, size)
    if answer and ctypes.get_errno() != ENOSYS:  # before Linux 5.12
        _check(answer, "mount_setattr")
    _mount("tmpfs", "/run", "tmpfs", MS_RDONLY)  # hides the sockets of the host's services
    _mount("tmpfs", scratch, "tmpfs", MS_NOSUID | MS_NODEV, SCRATCH)
    os.chdir(scratch)


def _enter(directory: str, layers: str) -> None:
    _mount("none", "/", "", MS_REC | MS_SLAVE)
    os.chdir(directory)
    _mount("overlay", directory, "overlay", MS_RDONLY | MS_NOSUID | MS_NODEV, f"lowerdir={layers}")
    os.chdir(directory)
    _mount("proc", "proc", "proc", MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC, "hidepid=2")
    _mount("tmpfs", "tmp", "tmpfs", MS_NOSUID | MS_NODEV, SCRATCH)
    _mount("tmp", "var/tmp", "", MS_BIND)
    _mount("tmpfs", "dev", "tmpfs", MS_NOSUID, "mode=755,size=64k")
    for name in ("null", "zero", "urandom"):
        os.close(os.open(f"dev/{name}", os.O_CREAT))
        _mount(f"/dev/{name}", f"dev/{name}", "", MS_BIND)
    # Unlike chroot(2), this releases the host's file systems. pivot_root(2) describes the equal arguments.
    _check(_libc.pivot_root(b".", b"."), "pivot_root")
    _check(_libc.umount2(b".", MNT_DETACH), "umount")
    os.chdir(ENVIRONMENT["HOME"])


def _drop_privileges() -> None:
    is_root = os.geteuid() == 0
    for kind, wanted in LIMITS.items():
        if kind == resource.RLIMIT_NPROC and not is_root:  # it would count the user's other threads
            continue
        hard = resource.getrlimit(kind)[1]
        limit = wanted if hard == resource.RLIM_INFINITY else min(wanted, hard)
        resource.setrlimit(kind, (limit, limit))
    _check(_libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "prctl")
    if is_root:
        os.setgroups([])
        os.setgid(NOBODY)
        os.setuid(NOBODY)


def _wait(pid: int) -> int:
    code = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    return code if code >= 0 else 128 - code


def _mount(source: str, target: str, kind: str, flags: int, data: str = "") -> None:
    names = [os.fsencode(argument) or None for argument in (source, target, kind)]
    _check(_libc.mount(*names, ctypes.c_ulong(flags), os.fsencode(data) or None), f"mount {target}")


def _check(answer: int, what: str) -> None:
    if answer != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), what)


if __name__ == "__main__":
    try:
        sys.exit(main(*sys.argv[1:]))
    except OSError as failure:
        sys.stderr.write(f"jail: {failure}\n")
        sys.exit(SETUP_FAILED)
