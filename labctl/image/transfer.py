"""Runs podman's image copies through python-on-whales, with progress and timeouts (docs/adr/0005)."""

from __future__ import annotations

import contextlib
import math
import os
import re
import select
import shlex
import termios
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import Future
from typing import TYPE_CHECKING, cast

from labctl.base import run, syscalls
from labctl.base.errors import CommandFailed, TimedOut, reported_full_disk
from labctl.base.text import Measured, ProgressCallback, Text, without_colours
from labctl.base.threads import ThreadPool
from labctl.image.transaction import Transaction

if TYPE_CHECKING:
    import psutil
    from python_on_whales.components.image.cli_wrapper import ImageCLI

DEADLINE_SECONDS = 4 * 3600
DEADLINE_REACHED = 124  # timeout(1)
POLL_SECONDS = 0.1
_READ_BYTES = 1 << 16
_KEPT_MESSAGES = 20
IDLE_BYTES = 16 * 1024  # Go's runtime reads a few bytes to wake its threads, even while it waits
_BAR = re.compile(r"Copying blob (\w+) (?:.*?([\d.]+) ?(\w+) / ([\d.]+) ?(\w+)|done|skipped)")
_UNITS = {"KiB": 1024, "MiB": 1024**2, "GiB": 1024**3}
_BEFORE_MANIFEST = "Trying to pull"
_AFTER_MANIFEST = ("Copying ", "Getting image source")
_ROUTINE = (_BEFORE_MANIFEST, *_AFTER_MANIFEST, "Writing manifest", "Storing signatures")


class Output:
    """Parses what podman writes to a terminal, the only place where it reports bytes."""

    def __init__(self) -> None:
        self.messages: list[str] = []
        self.searching_since = math.inf  # finite only while a pull waits for the manifest
        self._blobs: dict[str, tuple[float, float]] = {}
        self._partial_line = b""

    def feed(self, data: bytes) -> None:
        """Parse more of podman's output into progress, and into messages for an error's details."""
        *lines, self._partial_line = (self._partial_line + data).split(b"\n")
        for raw in lines:
            line = without_colours(raw.decode(errors="replace")).strip()
            # Time the wait for the manifest, so that transfer() can give up looking for the image.
            if line.startswith(_BEFORE_MANIFEST):
                self.searching_since = time.monotonic()
            elif line.startswith(_AFTER_MANIFEST):
                self.searching_since = math.inf
            if bar := _BAR.match(line):
                self._read_bar(bar)
            elif line and not line.startswith(_ROUTINE):
                self.messages = [*self.messages, line][-_KEPT_MESSAGES:]

    def _read_bar(self, bar: re.Match[str]) -> None:
        """Record the copied and total bytes of the blob that a progress bar describes."""
        blob, done, done_unit, total, total_unit = bar.groups()
        if done:
            done_bytes = float(done) * _UNITS.get(done_unit, 1)
            total_bytes = float(total) * _UNITS.get(total_unit, 1)
            self._blobs[blob] = (done_bytes, total_bytes)
        else:  # the bar says "done" or "skipped"
            _, total_bytes = self._blobs.get(blob, (0, 0))
            self._blobs[blob] = (total_bytes, total_bytes)

    def progress(self, step: str) -> Measured:
        done = int(sum(done_bytes for done_bytes, _ in self._blobs.values()))
        total = int(sum(total_bytes for _, total_bytes in self._blobs.values()))
        # After the last byte podman unpacks the layers, for which it reports no progress.
        return Measured(step, done, total if done < total else 0)


def transfer(
    current: Transaction,
    call: Callable[[ImageCLI], object],
    step: str,
    say: ProgressCallback,
    *,
    env: Mapping[str, str] | None = None,
    idle_seconds: float = math.inf,
    find_seconds: float = math.inf,
) -> None:
    """Run a podman pull, push or save in a thread, and report its progress to `say` under the name `step`.

    current: the transaction that holds the store's lock. call: makes the copy with python-on-whales' image
    commands.
    Raises TimedOut if podman reads no data for idle_seconds, or has not found the image after find_seconds;
    OSError for a full disk, and CommandFailed with podman's messages as details.
    """
    from python_on_whales import DockerClient, DockerException

    store, output = current.store, Output()
    marker = f"TMPDIR={current.scratch}"  # this argument also identifies the transfer's processes
    variables = {**run.CLEAN_LOCALE, **store.environment, **(env or {})}
    with contextlib.ExitStack() as stack:
        # podman's stderr is a pseudo-terminal, because only then does it show progress bars.
        reader, terminal = os.openpty()
        for descriptor in (reader, terminal):
            stack.callback(os.close, descriptor)
        termios.tcsetwinsize(terminal, (200, 200))
        # The command that stands in for `podman`: it has a deadline, and writes its stderr to the terminal.
        podman_command = stack.enter_context(_with_environment(variables)) + store.isolated(
            "env", marker,
            # The shell stays as PID 1: recent versions of timeout(1) fail in that role.
            "sh", "-c", '"$@" </dev/null 2>"$0"; exit $?', os.ttyname(terminal),
            "timeout", "--kill-after=10", str(DEADLINE_SECONDS), *store.podman_argv(),
        )  # fmt: skip
        client = DockerClient(client_call=podman_command, client_type="podman")
        copying = stack.enter_context(ThreadPool(1)).submit(call, client.image)
        stack.callback(_stop, copying, marker)  # kills podman if the block is left before it has finished
        # Report the progress, and enforce the timeouts, until podman has exited and its output has been read.
        last_bytes_read, last_active = 0, time.monotonic()
        while (has_output := _is_readable(reader, POLL_SECONDS)) or not copying.done():
            if has_output:
                output.feed(os.read(reader, _READ_BYTES))
            say(output.progress(step))
            # searching_since is infinite unless a pull is waiting for the image's manifest.
            if time.monotonic() - output.searching_since > find_seconds:
                raise _no_data(find_seconds)
            if time.monotonic() - last_active < 1:  # an active transfer is measured only once a second
                continue
            bytes_read = _bytes_read(marker)
            has_read_data = abs(bytes_read - last_bytes_read) > IDLE_BYTES  # an idle podman reads a little
            if has_read_data:
                last_bytes_read, last_active = bytes_read, time.monotonic()
            elif time.monotonic() - last_active > idle_seconds:
                raise _no_data(idle_seconds)
        if _is_readable(reader, 0):  # written between the last poll and the exit
            output.feed(os.read(reader, _READ_BYTES))
    try:
        copying.result()
    except DockerException as error:
        raise _failure(current, error.return_code, "\n".join(output.messages) or error.stderr or "") from None


def drain(lines: object) -> None:
    """Consume the output of a call with stream_logs=True.

    That is the only form of call in which python-on-whales neither prints nor passes --quiet.
    """
    list(cast("Iterable[object]", lines))


@contextlib.contextmanager
def _with_environment(variables: Mapping[str, str]) -> Iterator[list[str]]:
    """Yield an argv prefix that sets these variables, for which python-on-whales has no parameter.

    A proxy's URL may contain a password, and every user can read a process's arguments. A shell therefore
    reads the variables from an in-memory file, which only users who may trace this process can open
    (proc_pid_fd(5)).
    """
    with os.fdopen(syscalls.memfd_create("environment"), "wb", buffering=0) as file:
        assignments = shlex.join(f"{name}={value}" for name, value in variables.items())
        file.write(os.fsencode(f"unset {' '.join(run.NOT_INHERITED)}\nexport {assignments}\n"))
        yield ["sh", "-c", '. "$0" && exec "$@"', f"/proc/{os.getpid()}/fd/{file.fileno()}"]


def _is_readable(descriptor: int, timeout: float) -> bool:
    readable, _, _ = select.select([descriptor], [], [], timeout)
    return bool(readable)


def _no_data(seconds: float) -> TimedOut:
    message = Text("No data was transferred for {seconds:g} s.", seconds=seconds)
    return TimedOut(message, code="image.transfer_timed_out")


def _failure(current: Transaction, code: int, messages: str) -> Exception:
    """Return the error for a transfer that exited with this code and these messages."""
    if code == DEADLINE_REACHED:
        values = {"tool": "podman", "seconds": DEADLINE_SECONDS}
        return TimedOut(
            Text("{tool} did not finish within {seconds:.0f} s.", **values), code="image.transfer_timed_out"
        )
    if full := reported_full_disk(messages, current.store.root):
        return full
    return CommandFailed(
        Text("{tool} failed.", tool="podman"),
        details=messages or f"exit code {code}",
        code="image.transfer_failed",
    )


def _processes(marker: str) -> list[psutil.Process]:
    """Return the child process that has `marker` among its arguments, and its descendants.

    python-on-whales does not expose the processes that it starts.
    """
    import psutil

    for child in psutil.Process().children():
        with contextlib.suppress(psutil.Error):
            if marker in child.cmdline():
                return [child, *child.children(recursive=True)]
    return []


def _bytes_read(marker: str) -> int:
    """Return the bytes that the transfer's processes have read (rchar of proc_pid_io(5)).

    This includes files and pipes as well as sockets, so that unpacking counts as activity.
    """
    import psutil

    total = 0
    for process in _processes(marker):
        with contextlib.suppress(psutil.Error):
            total += process.io_counters().read_chars
    return total


def _stop(copying: Future[object], marker: str) -> None:
    """Kill podman repeatedly until the call has returned, because the call may start another command."""
    import psutil

    while not copying.done():
        for process in _processes(marker):
            with contextlib.suppress(psutil.Error):
                process.kill()
        time.sleep(POLL_SECONDS)
