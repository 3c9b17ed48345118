"""unshare(1) as far as labctl uses it, for hosts whose AppArmor takes all capabilities from what it starts.

The profile is bound to /usr/bin/unshare; the system call behind it is open to root.  Runs alone, with
nothing but the standard library, so that it starts immediately.

Run as: python -I -S unshare.py [--mount] [--net] [--pid] [--propagation slave]
        [--fork] [--kill-child] [--mount-proc] -- COMMAND …
"""

from __future__ import annotations

import ctypes
import os
import signal
import sys

# linux/sched.h, linux/mount.h, linux/prctl.h
NAMESPACES = {"--mount": 0x00020000, "--pid": 0x20000000, "--net": 0x40000000}
MS_NOSUID, MS_NODEV, MS_NOEXEC, MS_REC, MS_SLAVE = 2, 4, 8, 0x4000, 0x80000
PR_SET_PDEATHSIG = 1

_libc = ctypes.CDLL(None, use_errno=True)


def main(words: list[str]) -> int:
    """Returns the command's exit code, or becomes the command where it is not to fork."""
    options, command = words[: words.index("--")], words[words.index("--") + 1 :]
    flags = 0
    for option in options:
        flags |= NAMESPACES.get(option, 0)
    if "--mount-proc" in options:
        flags |= NAMESPACES["--mount"]
    _check(_libc.unshare(flags), "unshare")
    if flags & NAMESPACES["--mount"]:
        _mount(b"none", b"/", None, MS_REC | MS_SLAVE)
    child = os.fork() if "--fork" in options else 0
    if child:
        # Ctrl-C is for the command; we end when it ends.
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        if code < 0:  # by a signal; what a shell says of it
            return 128 - code
        return code
    if "--kill-child" in options:
        _check(_libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0), "prctl")
    if "--mount-proc" in options:
        _mount(b"proc", b"/proc", b"proc", MS_NOSUID | MS_NODEV | MS_NOEXEC)
    try:
        os.execvp(command[0], command)  # noqa: S606 (no shell is wanted)
    except OSError as error:
        sys.stderr.write(f"unshare: {command[0]}: {error.strerror}\n")
        return 127


def _mount(source: bytes, target: bytes, kind: bytes | None, flags: int) -> None:
    _check(_libc.mount(source, target, kind, ctypes.c_ulong(flags), None), f"mount {os.fsdecode(target)}")


def _check(answer: int, what: str) -> None:
    if answer != 0:
        sys.exit(f"unshare: {what}: {os.strerror(ctypes.get_errno())}")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
