"""The one place that starts programs.

Every command is an argv list (never a shell line), and has a timeout, a fixed
locale and a closed stdin.  A non-zero exit is data for a check and an exception
for an action: `run(..., check=False)` or the default.
"""

from __future__ import annotations

import contextlib
import fcntl
import logging
import os
import pwd
import shlex
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any

from labctl.base.context import cancellation, current
from labctl.base.errors import CommandFailed, HostLacks, LabError, TimedOut
from labctl.base.text import ProgressCallback, Text

log = logging.getLogger(__name__)

Process = subprocess.Popen[str]
"""What spawn() returns."""

SIGNALLED = 128  # a shell reports signal N as this plus N
# A shell that runs its arguments when its input ends without a line.
ON_END_OF_INPUT = 'read -r _ && exit; for each; do eval "$each" & done; wait'
CLEANUP_SECONDS = 30.0
CLEAN_LOCALE = {"LC_ALL": "C.UTF-8", "LANGUAGE": "C"}
# The user's settings for podman would lead labctl's to another service or storage. An empty value does that,
# too (podman(1), ENVIRONMENT VARIABLES).
NOT_INHERITED = ("CONTAINER_HOST", "CONTAINER_CONNECTION", "STORAGE_DRIVER", "STORAGE_OPTS")


@dataclass(frozen=True)
class RunResult:
    """A finished command: its argv, exit code and decoded output.

    timed_out: its node ended it at the time limit. On the host, a timeout always raises TimedOut.
    """

    argv: tuple[str, ...]
    rc: int
    stdout: str
    stderr: str
    timed_out: bool = False

    @property
    def ok(self) -> bool:
        return self.rc == 0

    def describe(self) -> str:
        """argv, exit code and the tail of the output, for an error's details."""
        tail = "\n".join((self.stderr.strip() or self.stdout.strip()).splitlines()[-20:])
        return f"$ {shlex.join(self.argv)}\nexit code {self.rc}" + (f"\n{tail}" if tail else "")

    def required(self) -> RunResult:
        """This result. Raises CommandFailed when the exit code is not zero."""
        if not self.ok:
            raise CommandFailed(Text("{tool} failed.", tool=program(self.argv)), details=self.describe())
        return self


def program(argv: Sequence[str]) -> str:
    """The name for a message: not `env`, if that only sets variables for the program."""
    words = argv[1:] if argv[0] == "env" else argv[:1]
    return next((word for word in words if "=" not in word and not word.startswith("-")), argv[0])


def python_module(module: str, *arguments: str) -> list[str]:
    """The command that runs a module with this interpreter.

    -P keeps the current directory off sys.path: labctl runs as root, wherever the user happens to be.
    """
    return [sys.executable, "-P", "-m", module, *arguments]


def run(
    argv: Sequence[str | Path],
    *,
    timeout: float,
    check: bool = True,
    stdin: str | bytes | Path | None = None,
    env: Mapping[str, str] | None = None,
    cwd: Path | None = None,
    pass_fds: Sequence[int] = (),
) -> RunResult:
    """Run a command and wait for its result.

    timeout: seconds; the whole process group is killed when it runs out.  stdin: the input, or its file.
    Raises HostLacks when there is no such program, TimedOut at the deadline and
    CommandFailed for a non-zero exit unless check is False.
    """
    args = _strings(argv)
    log.debug("run: %s", shlex.join(args))
    cancel = cancellation()
    cancel.check()
    text = stdin if isinstance(stdin, str) else None
    with _input_file(stdin) as file:
        source = file or (subprocess.PIPE if text is not None else subprocess.DEVNULL)
        process = _start(args, stdin=source, env=env, cwd=cwd, pass_fds=pass_fds)
    try:
        with cancel.on_cancel(lambda: kill_group(process)):
            out, err = process.communicate(text, timeout=timeout)
        cancel.check()
    except subprocess.TimeoutExpired:
        kill_group(process)
        out, err = _remaining_output(process)
        raise TimedOut(
            Text("{tool} did not finish within {seconds:.0f} s.", tool=program(args), seconds=timeout),
            details=RunResult(args, -1, out, err).describe(),
        ) from None
    except BaseException:
        kill_group(process)
        raise
    result = RunResult(args, process.returncode, out, err)
    return result.required() if check else result


@contextlib.contextmanager
def _input_file(stdin: str | bytes | Path | None) -> Iterator[IO[bytes] | None]:
    """Bytes pass through a file in memory, because the process's pipes are in text mode."""
    if isinstance(stdin, Path):
        with stdin.open("rb") as file:
            yield file
    elif isinstance(stdin, bytes):
        from labctl.base import syscalls  # ctypes is slow to import, and rarely needed

        with os.fdopen(syscalls.memfd_create("stdin"), "w+b") as file:
            file.write(stdin)
            file.seek(0)
            yield file
    else:
        yield None


def succeeds(argv: Sequence[str | Path], *, timeout: float) -> bool:
    """Run a command that may fail. False also if the program is missing or does not finish in time."""
    try:
        return run(argv, timeout=timeout, check=False).ok
    except LabError:
        return False


def stream(
    argv: Sequence[str | Path],
    *,
    timeout: float | None,
    on_line: ProgressCallback,
    on_error: ProgressCallback | None = None,
    env: Mapping[str, str] | None = None,
    cwd: Path | None = None,
    on_start: Callable[[Process], object] = lambda _: None,
) -> RunResult:
    """Like run(), but hands every line of output (both streams) to on_line as it comes.

    on_error: gets the lines of standard error instead.  timeout: None if the user stops the command.
    The result's stdout holds the last 400 lines.  Never raises for a non-zero exit.
    """
    args = _strings(argv)
    log.debug("stream: %s", shlex.join(args))
    process = _start(args, stdin=subprocess.DEVNULL, env=env, cwd=cwd, merge=on_error is None)
    errors = threading.Thread(target=_forward_lines, args=(process.stderr, on_error), daemon=True)
    if on_error:
        errors.start()
    tail: list[str] = []
    late = threading.Event()

    def end() -> None:  # reading lines has no timeout of its own
        late.set()
        kill_group(process)

    deadline = threading.Timer(timeout or threading.TIMEOUT_MAX, end)
    deadline.daemon = True
    deadline.start()
    try:
        on_start(process)
        assert process.stdout is not None
        with process.stdout, cancellation().on_cancel(lambda: kill_group(process)):
            for line in process.stdout:
                tail = [*tail[-399:], line.rstrip("\n")]
                on_line(tail[-1])
        if on_error:
            errors.join()
        process.wait(timeout=10)
    except BaseException:
        kill_group(process)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(timeout=5)
        raise
    finally:
        deadline.cancel()
    cancellation().check()
    if late.is_set():
        raise TimedOut(
            Text("{tool} did not finish within {seconds:.0f} s.", tool=program(args), seconds=timeout),
            details="\n".join(tail[-20:]),
        )
    return RunResult(args, process.returncode, "\n".join(tail), "")


@dataclass
class CleanupHandle:
    """Set `requested` to run the commands of cleanup_on_exit after a block that ends normally, too."""

    requested: bool = False


def attach(
    argv: Sequence[str | Path],
    *,
    env: Mapping[str, str] | None = None,
    silent: bool = False,
    cleanup: CleanupHandle | None = None,
) -> int:
    """Run a command on the caller's terminal (ssh, a shell, a pager) without a timeout; its exit code.

    The terminal sends Ctrl-C to the command itself, so labctl keeps waiting.
    silent: give it an empty standard input that closes when this process ends.
    cleanup: requested after Ctrl-C or if a signal ended the command, which may be the client of another.
    """
    args, cleanup = _strings(argv), cleanup or CleanupHandle()

    def interrupted(*_: object) -> None:
        cleanup.requested = True

    with contextlib.ExitStack() as stack:
        if threading.current_thread() is threading.main_thread():  # no other thread may set a handler
            stack.callback(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, interrupted))
        process = _popen(args, env=_environment(env, clean=False), stdin=subprocess.PIPE if silent else None)
        if process.stdin:
            stack.callback(process.stdin.close)
        try:
            with cancellation().on_cancel(process.terminate):
                code = shell_code(process.wait())
        except BaseException:  # SIGTERM, which only this process received
            process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(timeout=5)
            raise
    cancellation().check()
    cleanup.requested |= code >= SIGNALLED
    return code


def shell_code(returncode: int) -> int:
    """A return code as a shell reports it: 128 + N for a command that signal N ended."""
    return returncode if returncode >= 0 else SIGNALLED - returncode


def within(argv: Sequence[str | Path], terminal: int, *, env: Mapping[str, str] | None = None) -> Process:
    """Start a command in a session of its own, whose terminal is this one."""
    args = ("setsid", "--ctty", *_strings(argv))  # setsid(1): it becomes the command
    return _popen(args, stdin=terminal, stdout=terminal, stderr=terminal, env=_environment(env, clean=False))


def hung_up(process: Process, seconds: float = CLEANUP_SECONDS) -> int:
    """The exit code of a command whose terminal or socket was closed. It is killed after `seconds`."""
    try:
        ended = process.wait(timeout=seconds)
    except subprocess.TimeoutExpired:
        kill_group(process)
        ended = process.wait()
    return shell_code(ended)


@contextlib.contextmanager
def cleanup_on_exit(*commands: Sequence[str]) -> Iterator[CleanupHandle]:
    """Run these commands in parallel when the block is left by an exception or by the end of this process.

    This also works after SIGKILL: a shell in its own session waits for the kernel to close a pipe.
    """
    reader, writer = os.pipe()
    waiting = ["sh", "-c", ON_END_OF_INPUT, "sh", *map(shlex.join, commands)]
    process = spawn(waiting, log_file=Path(os.devnull), stdin=reader)
    os.close(reader)
    cleanup = CleanupHandle()
    try:
        yield cleanup
        if not cleanup.requested:
            os.write(writer, b"\n")
    finally:
        os.close(writer)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(timeout=CLEANUP_SECONDS)


def spawn(
    argv: Sequence[str | Path],
    *,
    log_file: Path,
    env: Mapping[str, str] | None = None,
    pass_fds: Iterable[int] = (),
    stdin: int = subprocess.DEVNULL,
) -> Process:
    """Start a daemon in its own session: no terminal, output to log_file."""
    args = _strings(argv)
    log.debug("spawn: %s", shlex.join(args))
    with log_file.open("a") as out:
        return _popen(
            args,
            stdin=stdin,
            stdout=out,
            stderr=subprocess.STDOUT,
            start_new_session=True,
            env=_environment(env),
            pass_fds=tuple(pass_fds),
            cwd="/",
        )


def start_isolated(argv: Sequence[str], descriptors: Sequence[int]) -> int:
    """Start a command without this process's variables and ignored signals. The caller reaps the PID.

    descriptors: these become its 0, 1, 2 and so on. subprocess can neither number them nor reset signals.
    """
    with contextlib.ExitStack() as copies:
        actions = []
        for number, descriptor in enumerate(descriptors):
            # A copy above all the new numbers cannot be overwritten by an earlier action.
            copy = fcntl.fcntl(descriptor, fcntl.F_DUPFD_CLOEXEC, len(descriptors))
            copies.callback(os.close, copy)
            actions.append((os.POSIX_SPAWN_DUP2, copy, number))
        environment = {"PATH": os.environ.get("PATH", os.defpath)}
        return os.posix_spawnp(
            argv[0],
            list(argv),
            environment,
            file_actions=actions,
            setpgroup=0,
            setsigdef=signal.valid_signals(),
        )


def converse(argv: Sequence[str | Path], socket: int, *, env: Mapping[str, str] | None = None) -> Process:
    """Start a command whose standard input and output are this socket. finish() ends it."""
    args = _strings(argv)
    log.debug("converse: %s", shlex.join(args))
    return _start(args, stdin=socket, stdout=socket, env=env, cwd=Path("/"))


def finish(process: Process, seconds: float) -> str:
    """The stderr of a command from converse(), which is killed unless it ends in time."""
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(seconds)  # without reading, so that the pipe limits what the command can write
    if process.poll() is None:
        kill_group(process)
    return _remaining_output(process)[1]


def launch(
    argv: Sequence[str], *, account: pwd.struct_passwd | None, env: Mapping[str, str], seconds: float
) -> bool:
    """Start a desktop program that may outlive labctl. Returns False if it fails within `seconds`.

    account: the user to run it as.  env: its whole environment.
    """
    try:
        process = subprocess.Popen(
            argv,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
            env=env,
            cwd="/",
            user=account.pw_uid if account else None,
            group=account.pw_gid if account else None,
            extra_groups=os.getgrouplist(account.pw_name, account.pw_gid) if account else None,
        )
    except OSError:
        return False
    reaper = threading.Thread(target=process.wait, daemon=True)
    reaper.start()
    reaper.join(seconds)
    return not process.returncode


def kill_group(process: subprocess.Popen[str]) -> None:
    """SIGKILL a process that run() or spawn() started, with its whole session."""
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(process.pid, signal.SIGKILL)


def _remaining_output(process: subprocess.Popen[str]) -> tuple[str, str]:
    """The output of a killed command; empty if it hangs in I/O or a daemon keeps its pipes open."""
    try:
        return process.communicate(timeout=5)
    except subprocess.TimeoutExpired:
        for pipe in filter(None, (process.stdout, process.stderr)):
            pipe.close()
        process.poll()
        return "", ""


def _forward_lines(stream: IO[str], on_line: ProgressCallback) -> None:
    """Pass on each line of one stream, while another thread reads the other."""
    with stream, contextlib.suppress(OSError):  # the reader has gone
        for line in stream:
            on_line(line.rstrip("\n"))


def _strings(argv: Sequence[str | Path]) -> tuple[str, ...]:
    return tuple(str(word) for word in argv)


def _environment(env: Mapping[str, str] | None, *, clean: bool = True) -> dict[str, str]:
    state = {"LABCTL_STATE": str(path)} if (path := current().state_dir) else {}
    inherited = {name: value for name, value in os.environ.items() if name not in NOT_INHERITED}
    return {**inherited, **state, **(CLEAN_LOCALE if clean else {}), **(env or {})}


def _popen(args: tuple[str, ...], **options: Any) -> Process:
    """subprocess.Popen in text mode. Raises HostLacks if there is no such program."""
    try:
        return subprocess.Popen(args, text=True, **options)
    except FileNotFoundError:
        raise HostLacks(
            Text("The program {program} is not installed.", program=args[0]),
            fix="labctl doctor --fix",
            code="host.program_missing",
        ) from None


def _start(
    args: tuple[str, ...],
    *,
    stdin: int | IO[bytes],
    env: Mapping[str, str] | None,
    cwd: Path | None,
    stdout: int = subprocess.PIPE,
    pass_fds: Sequence[int] = (),
    merge: bool = False,
) -> subprocess.Popen[str]:
    return _popen(
        args,
        stdin=stdin,
        stdout=stdout,
        stderr=subprocess.STDOUT if merge else subprocess.PIPE,
        env=_environment(env),
        cwd=cwd,
        pass_fds=tuple(pass_fds),
        start_new_session=True,
        errors="replace",
    )
