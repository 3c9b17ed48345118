"""Freeze a whole lab, and thaw it again whatever happens to the process that froze it.

All processes of a lab live below one cgroup, so the kernel stops and continues them together
(cgroup.freeze, Documentation/admin-guide/cgroup-v2.rst).  A second process, labctl.bubble.guard,
thaws it when labctl dies or takes too long.
"""

from __future__ import annotations

import contextlib
import os
import select
from pathlib import Path
from types import TracebackType

import labctl
from labctl.base import files
from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, HostLacks, TimedOut
from labctl.base.paths import LabPaths
from labctl.base.run import kill_group, python_module, spawn
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.host.cgroups import cgroup2_mounts

GUARD = "labctl.bubble.guard"
# After a longer freeze corosync considers nodes dead: docs/adr/0012-snapshots.md has figures.
LONGEST = 10.0
START_SECONDS = 20.0
STOP_SECONDS = 5.0
# A process in a system call freezes only when the call returns. One that waits for a frozen server, such as
# that of a shared disk, never returns from it. After this time, such a process counts as stopped.
GRACE_SECONDS = 0.2
STOPPED_STATES = frozenset("DTtZX")  # a thread in these states runs no user code (proc_pid_stat(5))
# The kernel functions in which a frozen thread waits (/proc/PID/wchan). The first is usually inlined.
FREEZER_FUNCTIONS = frozenset({"do_freezer_trap", "get_signal"})
PF_KTHREAD = 0x00200000  # in the field `flags` of proc_pid_stat(5); include/linux/sched.h


def cgroup(paths: LabPaths) -> Path | None:
    """The control group of a running lab as the host sees it; None if it is not running."""
    candidates = (root / paths.cgroup for root in cgroup2_mounts())
    return next((path for path in candidates if (path / "cgroup.freeze").exists()), None)


class Freezer:
    """A context manager that freezes a lab, once or several times, with the guard process as a safeguard."""

    def __init__(self, paths: LabPaths, *, longest: float = LONGEST) -> None:
        """Start the guard, a helper process that thaws the lab if labctl dies or takes too long.

        longest: the seconds after a freeze at which the guard thaws the lab by itself.
        """
        found = cgroup(paths)
        if found is None:
            raise HostLacks(
                Text("Cannot access the cgroup of lab {lab}.", lab=paths.lab),
                fix="labctl doctor",
                code="host.cgroup_unavailable",
            )
        self._cgroup = found
        paths.logs.mkdir(mode=0o700, exist_ok=True)
        # Two pipes to the guard. The local variables are its ends, which are closed here once it has them.
        commands, self._to_guard = os.pipe()
        self._from_guard, answers = os.pipe()
        try:
            self._guard = spawn(
                python_module(GUARD, str(found), str(longest), str(commands), str(answers)),
                log_file=paths.logs / "freeze.log",
                env={"PYTHONPATH": str(Path(labctl.__file__).resolve().parent.parent)},
                pass_fds=(commands, answers),
            )
        except BaseException:
            os.close(self._to_guard)
            os.close(self._from_guard)
            raise
        finally:
            os.close(commands)
            os.close(answers)

    def __enter__(self) -> Freezer:
        return self

    def freeze(self) -> None:
        """Freeze every process of the lab.

        Raises ActionFailed, with the lab running, when one does not stop.
        """
        # The guard is a helper process that thaws the lab if labctl does not.
        self._start_guard_timer(b"f")  # any byte will do
        _set_freeze(self._cgroup, "1")
        # After this time, a thread that is blocked in the kernel counts as stopped: it may never freeze.
        grace = Deadline.fixed(GRACE_SECONDS)
        try:
            wait_until(
                Text("the lab's processes to pause"),
                lambda: has_stopped(self._cgroup, patient=not grace.expired),
                timeout=Deadline.fixed(STOP_SECONDS),
                every=0.002,
                last_seen=lambda: ", ".join(moving(self._cgroup)[:5]),  # threads that are still running
            )
        except TimedOut as error:
            self.thaw()
            raise ActionFailed(
                Text("Timed out pausing the lab's processes."),
                details=error.details,
                fix=Text("try again"),
                code="lab.freeze_failed",
            ) from None
        except BaseException:
            self.thaw()
            raise

    def thaw(self) -> bool:
        """Thaw the lab. Returns False if the guard has already thawed it."""
        was_frozen = _is_freeze_set(self._cgroup)
        _set_freeze(self._cgroup, "0")
        return was_frozen

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        """Thaw the lab, and end the guard (the process that thaws it if labctl dies) by closing its pipes."""
        with contextlib.suppress(OSError):
            self.thaw()
        os.close(self._to_guard)
        os.close(self._from_guard)
        # The guard thaws the lab once more when it exits. Wait for that, or it could undo a later freeze.
        try:
            self._guard.wait(timeout=START_SECONDS)
        except Exception:
            kill_group(self._guard)
            raise

    def _start_guard_timer(self, command: bytes) -> None:
        """Start the timer after which the guard process thaws the lab by itself. Raises ActionFailed.

        command: any single byte. The guard echoes it as confirmation.
        """
        try:
            os.write(self._to_guard, command)
            ready, _, _ = select.select([self._from_guard], [], [], START_SECONDS)
            acknowledged = bool(ready) and os.read(self._from_guard, 1) == command
        except BrokenPipeError:
            acknowledged = False
        if not acknowledged:
            raise ActionFailed(
                Text("Cannot pause the lab: the helper process that resumes it after a crash did not start."),
                fix=Text("try again"),
                code="lab.freeze_failed",
            )


def thaw_if_frozen(paths: LabPaths) -> bool:
    """Thaw a lab that a killed labctl has left frozen. Returns whether it was frozen.

    The caller must hold the lab's lock, because another command may otherwise have frozen it on purpose.
    """
    found = cgroup(paths)
    if found is None or not _is_freeze_set(found):
        return False
    _set_freeze(found, "0")
    return True


def has_stopped(top: Path, *, patient: bool = False) -> bool:
    """Whether all processes in the cgroup directory `top` and below it have stopped after a freeze.

    patient: wait for the kernel to report the cgroup as frozen. Otherwise, a thread that is blocked in the
    kernel also counts as stopped.
    """
    if "frozen 1" in (top / "cgroup.events").read_text().splitlines():
        return True
    return not patient and not moving(top)


def moving(cgroup_path: Path) -> list[str]:
    """List the threads in and below a cgroup that still run after it was told to freeze, as "name (id)".

    A thread that is blocked in the kernel does not count as running.
    """
    threads = []
    for directory, _, names in os.walk(cgroup_path):
        if "cgroup.events" not in names:
            continue
        with contextlib.suppress(OSError):  # the cgroup may have been removed meanwhile
            is_frozen = "frozen 1" in Path(directory, "cgroup.events").read_text().splitlines()
            if is_frozen:
                continue
            for pid in Path(directory, "cgroup.procs").read_text().split():
                threads += _running_threads(pid)
    return threads


def _running_threads(pid: str) -> list[str]:
    """Return the threads of a process that are neither frozen, stopped nor blocked, as "name (id)".

    Kernel threads never freeze, and run none of the lab's code. KVM adds one to QEMU's cgroup in kernels
    without Linux commit d96c77bd4eeb.
    """
    found = []
    with contextlib.suppress(OSError):
        for task in Path("/proc", pid, "task").iterdir():
            with contextlib.suppress(OSError):
                # The file reads "ID (NAME) STATE …", and the flags are the seventh field after the name.
                name, _, rest = (task / "stat").read_text().partition("(")[2].rpartition(")")
                fields = rest.split()
                state, flags = fields[0], int(fields[6])
                if state in STOPPED_STATES or flags & PF_KTHREAD:
                    continue
                # wchan names the kernel function in which the thread waits.
                if (task / "wchan").read_text() not in FREEZER_FUNCTIONS:
                    found.append(f"{name} ({task.name})")
    return found


def _is_freeze_set(top: Path) -> bool:
    return files.read(top / "cgroup.freeze") == "1"


def _set_freeze(top: Path, value: str) -> None:
    """Freeze ("1") or thaw ("0") the cgroup `top`. Raises ActionFailed if it cannot be frozen."""
    try:
        (top / "cgroup.freeze").write_text(value)
    except OSError as error:
        if value == "0":
            return  # the lab has stopped, so its cgroup is gone
        raise ActionFailed(
            Text("Cannot pause the lab's processes."),
            details=str(error),
            fix="labctl doctor",
            code="lab.freeze_failed",
        ) from None
