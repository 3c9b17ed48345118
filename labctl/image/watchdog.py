"""Ends a build step that has stalled, such as one that waits for a mirror that never answers.

A lack of output alone does not show a stall: podman prints nothing while it downloads a layer or commits one.
"""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from labctl.base import run
from labctl.base.errors import LabError, TimedOut
from labctl.base.text import ProgressCallback, Text
from labctl.base.threads import ThreadPool

IDLE_SECONDS = 300.0
SAMPLES = 60  # within IDLE_SECONDS
# A program that only waits stays below these amounts of I/O and CPU time within IDLE_SECONDS. They are not
# zero, because Go's runtime and apt wake up on timers.
IDLE_BYTES, IDLE_CPU_SHARE = 64 * 1024, 0.01
_TAIL_LINES = 20


class BuildStalled(TimedOut):
    """A build step made no progress. The details hold its last lines."""

    code = "image.build_stalled"


@dataclass(frozen=True)
class ProcessUsage:
    """The totals of a process and its descendants, including those that have exited.

    transferred: bytes read and written (rchar and wchar of proc_pid_io(5)).
    in_io: a thread is waiting for a disk, as in a long fsync(2).
    """

    transferred: int = 0
    cpu_seconds: float = 0.0
    in_io: bool = False

    def shows_progress(self, earlier: ProcessUsage) -> bool:
        return (
            self.in_io
            or abs(self.transferred - earlier.transferred) > IDLE_BYTES
            or abs(self.cpu_seconds - earlier.cpu_seconds) > IDLE_CPU_SHARE * IDLE_SECONDS
        )


def usage(pid: int) -> ProcessUsage:
    """Return the I/O and CPU time that a process and its descendants have used so far."""
    import psutil

    transferred, cpu_seconds, in_io = 0, 0.0, False
    with contextlib.suppress(psutil.Error):
        top = psutil.Process(pid)
        for process in (top, *top.children(recursive=True)):
            with contextlib.suppress(psutil.Error):  # it has exited, and counts for its parent
                cpu_seconds += sum(process.cpu_times()[:4])  # user and system time, also of its children
                states = [psutil.Process(thread.id).status() for thread in process.threads()]
                in_io |= psutil.STATUS_DISK_SLEEP in states
            with contextlib.suppress(psutil.Error, AttributeError):  # a kernel without I/O accounting
                counters = process.io_counters()
                transferred += counters.read_chars + counters.write_chars
    return ProcessUsage(transferred, cpu_seconds, in_io)


class Watchdog:
    """Kills a process that neither prints nor shows any other progress for IDLE_SECONDS."""

    def __init__(self, pool: ThreadPool) -> None:
        self.fired = False
        self.finished = threading.Event()
        self.tail: list[str] = []
        self._line_count = 0
        self._pool = pool

    def watch(self, process: run.Process) -> None:
        self._pool.submit(self._watch, process)

    def line(self, text: str) -> None:
        self.tail = [*self.tail, text][-_TAIL_LINES:]
        self._line_count += 1

    def _watch(self, process: run.Process) -> None:
        """Sample the process until `finished` is set; kill its group after IDLE_SECONDS without progress."""
        # Samples are counted instead of seconds, so that the time in which labctl is stopped does not count.
        usage_at_progress, lines_at_progress, idle_samples = ProcessUsage(), 0, 0
        while not self.finished.wait(IDLE_SECONDS / SAMPLES):
            usage_now = usage(process.pid)
            idle_samples += 1
            has_printed = self._line_count != lines_at_progress
            if has_printed or usage_now.shows_progress(usage_at_progress):
                usage_at_progress, lines_at_progress, idle_samples = usage_now, self._line_count, 0
            elif idle_samples >= SAMPLES:
                self.fired = True
                run.kill_group(process)
                return


@contextlib.contextmanager
def watching() -> Iterator[Watchdog]:
    """Yield a Watchdog. If it kills its process, raise BuildStalled instead of the block's error."""
    with ThreadPool(1) as pool:
        watchdog = Watchdog(pool)
        try:
            yield watchdog
        except LabError:
            if not watchdog.fired:
                raise
        finally:
            watchdog.finished.set()
    if watchdog.fired:
        raise BuildStalled(
            Text(
                "The build was stopped after {minutes:g} minutes without any output or progress.",
                minutes=IDLE_SECONDS / 60,
            ),
            details="\n".join(watchdog.tail),
            fix=Text(
                "check the network, the proxy settings and the package mirror, then run the command again"
            ),
        )


def stream(
    argv: Sequence[str], *, timeout: float, on_line: ProgressCallback, env: Mapping[str, str]
) -> run.RunResult:
    """Run a command and pass each output line to on_line. Raises BuildStalled if it makes no progress.

    Its other errors are those of labctl.base.run.stream().
    """
    with watching() as watchdog:

        def line(text: str) -> None:
            watchdog.line(text)
            on_line(text)

        return run.stream(argv, timeout=timeout, on_line=line, env=env, on_start=watchdog.watch)


def capture(argv: Sequence[str], *, timeout: float, env: Mapping[str, str]) -> run.RunResult:
    """Run a command without showing its output, and raise BuildStalled if it makes no progress.

    The result's stderr has only the last lines.
    """
    with watching() as watchdog:
        result = run.stream(
            argv, timeout=timeout, on_line=lambda _: None, on_error=watchdog.line, env=env,
            on_start=watchdog.watch,
        )  # fmt: skip
    return replace(result, stderr="\n".join(watchdog.tail))
