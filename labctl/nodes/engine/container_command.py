"""Runs a command without a terminal in a container (docs/adr/0093-container-commands.md).

Like `podman exec`, this has the container's OCI runtime start the command, with the settings of the
container's own process. It leaves out podman's client, service and monitor, which take most of the time.
"""

from __future__ import annotations

import contextlib
import io
import json
import os
import select
import signal
import sys
import threading
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path

from labctl.base import run, syscalls
from labctl.base.context import Cancellation, cancellation, current
from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed
from labctl.base.piped import OnData, Pipes, write_all
from labctl.nodes.engine.runtime_container import RuntimeContainer, not_started
from labctl.nodes.engine.sync_filter import start_filtered

NOT_STARTED = 125  # the exit code of podman-exec(1) for its own errors
HOME = "/root"
STARTED = "labctl: started"
# This shell runs on the host. With nsdelegate, the runtime can move a process into a container only from a
# cgroup inside its cgroup namespace (cgroups(7)). The second write is aa_change_onexec(2).
ENTER_BUBBLE = """\
echo 0 >"$1/sys/fs/cgroup/init/cgroup.procs" || exit
[ -z "$2" ] || printf 'exec :%s:unconfined' "$2" >/proc/self/attr/apparmor/exec || exit
ns=$1/proc/1/ns; shift 2
exec nsenter --mount="$ns/mnt" --pid="$ns/pid" --cgroup="$ns/cgroup" -- "$@"
"""
# This one runs in the container. The command's streams bypass the runtime, whose errors thus stay apart,
# and the first line shows that an exit code is the command's.
TAKE_STREAMS = f'echo {STARTED}; exec "$@" <&3 >&4 2>&5 3<&- 4>&- 5>&-'


class ContainerCommand:
    """A command that has been started in a container. Closing this does not end the command."""

    def __init__(
        self,
        root: Path,
        name: str,
        argv: Sequence[str],
        streams: Sequence[int],
        *,
        directory: str = HOME,
        environment: Mapping[str, str] | None = None,
    ) -> None:
        """Start the command as root. Raises ActionFailed if the container is not running.

        root: the bubble's root directory, as this process sees it.
        streams: the descriptors of the command's standard input, output and error.
        """
        if any("\0" in argument for argument in argv):  # the runtime would cut the argument there
            raise ValueError("embedded null byte")
        self._name = name
        self._is_reaped = False
        container = RuntimeContainer.find(root, name)
        process = container.process(
            ["/bin/sh", "-c", TAKE_STREAMS, "sh", *argv], directory, environment or {}
        )
        enter = ["sh", "-c", ENTER_BUBBLE, "sh", str(root), container.policy_namespace]
        runtime = [container.runtime, "exec", "--process", "/proc/self/fd/0", "--preserve-fds", "3"]
        with contextlib.ExitStack() as files, _memory_file(_as_json(process)) as description:
            self._runtime_output = files.enter_context(_memory_file(b""))
            output = self._runtime_output.fileno()
            descriptors = [description.fileno(), output, output, *streams]
            start = partial(run.start_isolated, [*enter, *runtime, container.id], descriptors)
            self._pid = start_filtered(root, start)
            self.exited = syscalls.pidfd_open(self._pid)  # readable once the command has exited
            files.callback(os.close, self.exited)
            self._files = files.pop_all()

    def has_exited(self, *, within_seconds: float) -> bool:
        poller = select.poll()
        poller.register(self.exited, select.POLLIN)
        return bool(poller.poll(within_seconds * 1000))

    def exit_code(self) -> int:
        """Wait for the exit code, as a shell reports it. Raises ActionFailed if the command never ran."""
        self._is_reaped = True
        code = run.shell_code(os.waitstatus_to_exitcode(os.waitpid(self._pid, 0)[1]))
        self._runtime_output.seek(0)
        said = self._runtime_output.readall().decode(errors="replace").strip()
        if STARTED not in said:
            raise not_started(self._name, said or f"exit code {code}")
        return code

    def close(self) -> None:
        """Stop waiting. The runtime exits with the command, and is reaped then.

        If it were killed together with nsenter, the bubble could not end until the host's init reaped it.
        """
        self._files.close()
        if not self._is_reaped:
            threading.Thread(target=os.waitpid, args=(self._pid, 0), daemon=True).start()


def execute(
    root: Path,
    name: str,
    argv: Sequence[str],
    *,
    stdin: bytes | int | None,
    on_stdout: OnData,
    on_stderr: OnData,
    deadline: Deadline,
    cancel: Cancellation,
    directory: str = HOME,
    environment: Mapping[str, str] | None = None,
) -> int:
    """Run a command to its end, and return its exit code. Raises ActionFailed, TimeoutError, Interrupted.

    The caller has to end the command after the last two. For the arguments, see ContainerCommand and Pipes.
    """
    cancel.check()
    with Pipes(stdin, on_stdout, on_stderr) as pipes:
        command = ContainerCommand(
            root, name, argv, pipes.child_ends, directory=directory, environment=environment
        )
        with contextlib.closing(command):
            pipes.relay(command.exited, deadline, cancel)
            return command.exit_code()


def on_own_streams(root: Path, name: str, argv: Sequence[str], *, stdin: bool = True) -> int:
    """Run a command on this process's standard streams, without a timeout, and return its exit code.

    The data is copied, because a background process in the node would keep the streams themselves open.
    """

    def copy_to(stream: object, descriptor: int) -> OnData:
        # Python has None for a stream that was closed, and its descriptor may belong to another file now.
        return partial(write_all, descriptor) if stream else lambda _: None

    on_stdout, on_stderr = copy_to(sys.__stdout__, 1), copy_to(sys.__stderr__, 2)
    try:
        return execute(
            root,
            name,
            argv,
            stdin=0 if stdin and sys.__stdin__ else None,
            on_stdout=on_stdout,
            on_stderr=on_stderr,
            deadline=Deadline.fixed(float("inf")),
            cancel=cancellation(),
        )
    except ActionFailed as error:
        on_stderr(f"{current().translate(error.message)}\n".encode())
        return NOT_STARTED
    except BrokenPipeError:  # the reader has gone, as in `labctl exec … | head`
        return run.SIGNALLED + signal.SIGPIPE


def _as_json(process: Mapping[str, object]) -> bytes:
    """Encode the description of a process. JSON has only UTF-8, so other bytes of arguments are replaced."""
    return os.fsencode(json.dumps(process, ensure_ascii=False)).decode(errors="replace").encode()


def _memory_file(content: bytes) -> io.FileIO:
    file = io.FileIO(syscalls.memfd_create("labctl-command"), "r+")
    write_all(file.fileno(), content)
    file.seek(0)
    return file


def main(root: str, name: str, stdin: str, *argv: str) -> int:
    """The same as a program, for callers that need a command line (labctl.lab.transport)."""
    try:
        return on_own_streams(Path(root), name, argv, stdin=stdin == "--stdin")
    except KeyboardInterrupt:
        return run.SIGNALLED + signal.SIGINT


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
