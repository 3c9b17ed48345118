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
STILL = frozenset("DTtZX")  # states of proc_pid_stat(5) in which a thread runs no code of its own
TRAPPED = frozenset({"do_freezer_trap", "get_signal"})  # the former is mostly inlined in the latter
PF_KTHREAD = 0x00200000  # in the field `flags` of proc_pid_stat(5); include/linux/sched.h


def cgroup(paths: LabPaths) -> Path | None:
    """The control group of a running lab as the host sees it; None if it is not running."""
    folders = (root / paths.cgroup for root in cgroup2_mounts())
    return next((folder for folder in folders if (folder / "cgroup.freeze").exists()), None)


class Freezer:
    """Freezes one lab, once or several times, while the guard watches. A context manager."""

    def __init__(self, paths: LabPaths, *, longest: float = LONGEST) -> None:
        """longest: seconds after which the guard thaws the lab by itself."""
        found = cgroup(paths)
        if found is None:
            raise HostLacks(
                Text("Cannot access the cgroup of lab {lab}.", lab=paths.lab),
                fix="labctl doctor",
                code="host.cgroup_unavailable",
            )
        self._cgroup = found
        paths.logs.mkdir(mode=0o700, exist_ok=True)
        commands, self._commands = os.pipe()
        self._answers, answers = os.pipe()
        try:
            self._guard = spawn(
                python_module(GUARD, str(found), str(longest), str(commands), str(answers)),
                log_file=paths.logs / "freeze.log",
                env={"PYTHONPATH": str(Path(labctl.__file__).resolve().parent.parent)},
                pass_fds=(commands, answers),
            )
        except BaseException:
            os.close(self._commands)
            os.close(self._answers)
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
        self._command(b"f")
        _write(self._cgroup, "1")
        grace = Deadline.fixed(GRACE_SECONDS)
        try:
            wait_until(
                Text("the lab's processes to pause"),
                lambda: is_still(self._cgroup, patient=not grace.expired),
                timeout=Deadline.fixed(STOP_SECONDS),
                every=0.002,
                last_seen=lambda: ", ".join(moving(self._cgroup)[:5]),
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
        throughout = _frozen(self._cgroup)
        _write(self._cgroup, "0")
        return throughout

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        with contextlib.suppress(OSError):
            self.thaw()
        os.close(self._commands)
        os.close(self._answers)
        # The guard thaws the lab once more when it exits. Wait for that, or it could undo a later freeze.
        try:
            self._guard.wait(timeout=START_SECONDS)
        except Exception:
            kill_group(self._guard)
            raise

    def _command(self, word: bytes) -> None:
        """Send a command to the guard and wait for its acknowledgement, which starts its timer."""
        try:
            os.write(self._commands, word)
            ready, _, _ = select.select([self._answers], [], [], START_SECONDS)
            heard = bool(ready) and os.read(self._answers, 1) == word
        except BrokenPipeError:
            heard = False
        if not heard:
            raise ActionFailed(
                Text("Cannot pause the lab: the helper process that resumes it after a crash did not start."),
                fix=Text("try again"),
                code="lab.freeze_failed",
            )


def thaw_if_left(paths: LabPaths) -> bool:
    """Thaw a lab that a killed labctl has left frozen. Returns whether it was frozen.

    The caller must hold the lab's lock, because another command may otherwise have frozen it on purpose.
    """
    found = cgroup(paths)
    if found is None or not _frozen(found):
        return False
    _write(found, "0")
    return True


def is_still(top: Path, *, patient: bool = False) -> bool:
    """Whether all processes of the cgroup have stopped. patient: accept only the kernel's frozen state."""
    if "frozen 1" in (top / "cgroup.events").read_text().splitlines():
        return True
    return not patient and not moving(top)


def moving(top: Path) -> list[str]:
    """List the cgroup's threads that are neither frozen nor blocked in the kernel, as "name (id)"."""
    found = []
    for folder, _, names in os.walk(top):
        if "cgroup.events" not in names:
            continue
        with contextlib.suppress(OSError):
            if "frozen 1" in Path(folder, "cgroup.events").read_text().splitlines():
                continue
            for pid in Path(folder, "cgroup.procs").read_text().split():
                found += _threads(pid)
    return found


def _threads(pid: str) -> list[str]:
    """The running threads of a process.

    Kernel threads never freeze, and run none of the lab's code. KVM adds one to QEMU's cgroup in kernels
    without Linux commit d96c77bd4eeb.
    """
    found = []
    with contextlib.suppress(OSError):
        for task in Path("/proc", pid, "task").iterdir():
            with contextlib.suppress(OSError):
                name, _, rest = (task / "stat").read_text().partition("(")[2].rpartition(")")
                fields = rest.split()
                state, flags = fields[0], int(fields[6])
                if state in STILL or flags & PF_KTHREAD:
                    continue
                if (task / "wchan").read_text() not in TRAPPED:
                    found.append(f"{name} ({task.name})")
    return found


def _frozen(top: Path) -> bool:
    return files.read(top / "cgroup.freeze") == "1"


def _write(top: Path, value: str) -> None:
    try:
        (top / "cgroup.freeze").write_text(value)
    except OSError as error:
        if value == "0":
            return  # the lab has ended, and its cgroup with it
        raise ActionFailed(
            Text("Cannot pause the lab's processes."),
            details=str(error),
            fix="labctl doctor",
            code="lab.freeze_failed",
        ) from None
