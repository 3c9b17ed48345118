"""One node of a lab: commands, waits, files, journal and power."""

from __future__ import annotations

import io
import os
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING

from labctl.api.argument_types import checked, require_type
from labctl.api.common.handle import LabHandle, operation
from labctl.api.copies import copy_between
from labctl.api.terminal import transport_of
from labctl.base import run
from labctl.base.context import Context, cancellation
from labctl.base.deadline import Deadline, WallSeconds, scaled
from labctl.base.errors import ActionFailed, CommandFailed, TimedOut, UsageError
from labctl.base.run import RunResult
from labctl.base.text import Text
from labctl.base.wait import NotYet
from labctl.lab.copying import CopyEndpoint
from labctl.lab.transport import SSH_FAILED, marked
from labctl.nodes.engine import container_command
from labctl.nodes.engine.base import State

if TYPE_CHECKING:
    from labctl.api.power import PowerAction, PowerResult
    from labctl.labfile.model import NodeSpec

COMMAND_SECONDS = 120.0
COPY_SECONDS = 600.0
LAST_TRY_SECONDS = 10.0  # of a command that starts just before its wait's deadline
CONNECT_SECONDS = 2.0
IN_HOME = 'cd 2>/dev/null || cd /; exec "$@"'
CONNECT = """
import socket, sys
seconds, port, *hosts = sys.argv[1:]
for host in hosts:
    try:
        socket.create_connection((host, int(port)), float(seconds)).close()
        sys.exit(0)
    except OSError as error:
        print(f"{host}:{port}: {error}")
sys.exit(1)
"""


class Node:
    """A container or virtual machine of a lab. Get one from `Lab.node()`."""

    def __init__(self, lab: LabHandle, spec: NodeSpec) -> None:
        self._lab = lab
        self._spec = spec

    def __repr__(self) -> str:
        return f"Node({self.name!r}, lab={self._lab.name!r})"

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Node) and (other.name, other._lab.paths) == (self.name, self._lab.paths)

    def __hash__(self) -> int:
        return hash((self.name, self._lab.name))

    @property
    def context(self) -> Context:
        return self._lab.context

    @property
    def name(self) -> str:
        """The short name, e.g. node1."""
        return self._spec.name

    @property
    def hostname(self) -> str:
        """The fully qualified name, which pcs and Pacemaker use."""
        return self._spec.hostname

    @property
    def addresses(self) -> dict[str, str]:
        """IPv4 addresses by network name, as the lab file assigns them."""
        return {interface.network: str(interface.address) for interface in self._spec.interfaces}

    @operation
    def run(
        self,
        *argv: str,
        stdin: str | bytes | None = None,
        user: str | None = None,
        env: Mapping[str, str] | None = None,
        timeout: float | None = None,
        check: bool = True,
    ) -> RunResult:
        """Run a command without a shell. The result has `rc`, `stdout`, `stderr` and `ok`.

        user: run it as this user instead of root, in their home directory.
        env: additional environment variables.
        timeout: seconds, by default 120 times the lab's timeout factor. The command is killed when it
        expires, and when the operation is cancelled.
        check: raise CommandFailed if the command fails.
        Raises TimedOut, and ActionFailed if the node is not running.
        """
        if not argv or not all(isinstance(argument, str | os.PathLike | int) for argument in argv):
            raise UsageError(
                Text("Pass the command and each of its arguments as a separate string."),
                code="exec.no_command",
            )
        require_type("stdin", stdin, "str | bytes | None")
        require_type("user", user, "str | None")
        _require_variables(env)
        require_type("timeout", timeout, "float | None")
        argv = tuple(map(str, argv))
        timeout = scaled(COMMAND_SECONDS, self._lab.resolved()) if timeout is None else timeout
        try:
            done = self._execute(_in_session(argv, user, env), stdin, timeout)
        except TimedOut as error:
            raise TimedOut(
                Text(
                    "{tool} on {node} did not finish within {seconds:g} s.",
                    tool=argv[0],
                    node=self.name,
                    seconds=timeout,
                ),
                # The details have the wrapped command line, the line "exit code -1", and then the command's
                # output. Only the output is of use to the caller.
                details=error.details.partition("\nexit code -1")[2].strip(),
            ) from None
        # The command may not have run, so report it if the node is not running.
        if done.rc in (container_command.NOT_STARTED, SSH_FAILED):
            self._require_on()
        result = RunResult(argv, done.rc, done.stdout, done.stderr)
        if check and not result.ok:
            failed = Text("{tool} failed on {node}.", tool=argv[0], node=self.name)
            raise CommandFailed(failed, details=result.describe())
        return result

    def _execute(self, argv: tuple[str, ...], stdin: str | bytes | None, timeout: float) -> RunResult:
        """Run a command in the node, and kill it there if this process ends. Raises TimedOut.

        A virtual machine that does not accept ssh is reached through the engine instead.
        """
        transport = transport_of(self._lab)
        # `command` records its process, so that `kill_command` can find and kill it.
        command, kill_command = marked(argv)
        if not transport.reaches(self._spec):
            self._require_on()  # the node may be unreachable simply because it is off
            with self._lab.engine() as engine:
                limit = WallSeconds(timeout)  # so that the engine does not scale it by its timeout factor
                done = engine.node(self.name).run(command, timeout=limit, check=False, stdin=stdin)
            if done.timed_out:
                raise TimedOut(done.stderr)
            return done
        with run.cleanup_on_exit(transport.command(self._spec, kill_command, stdin=False)):
            if self._spec.runtime.transport == "podman":
                return self._in_container(transport.bubble.root, command, stdin, timeout)
            ssh = transport.command(self._spec, command, stdin=stdin is not None)
            return run.run(ssh, timeout=timeout, check=False, stdin=stdin)

    def _in_container(
        self, root: Path, argv: list[str], stdin: str | bytes | None, timeout: float
    ) -> RunResult:
        """Run a command in a container, with the result and errors of labctl.base.run.run()."""
        out, err = bytearray(), bytearray()
        try:
            code = container_command.execute(
                root,
                self.name,
                argv,
                stdin=stdin.encode(errors="replace") if isinstance(stdin, str) else stdin,
                on_stdout=out.extend,
                on_stderr=err.extend,
                deadline=Deadline.fixed(timeout),
                cancel=cancellation(),
            )
        except ActionFailed as error:
            return RunResult(tuple(argv), container_command.NOT_STARTED, "", error.message)
        except TimeoutError:
            raise TimedOut("", details=RunResult((), -1, _text(out), _text(err)).describe()) from None
        return RunResult(tuple(argv), code, _text(out), _text(err))

    def _require_on(self) -> None:
        """Raise ActionFailed if the node is known not to be running."""
        from labctl.api.power import states

        state = states(self._lab, [self.name]).get(self.name)  # None if the engine does not answer
        if state is not None and state is not State.ON:
            raise ActionFailed(
                Text("{node} is not running.", node=self.name),
                fix=f"labctl up{self._lab.flag}",
                code="node.not_running",
            )

    def wait_for_command(
        self,
        *argv: str,
        output: str = "",
        user: str | None = None,
        env: Mapping[str, str] | None = None,
        timeout: float | None = None,
    ) -> RunResult:
        """Repeat a command until it exits with 0 and has printed `output`. Returns that result.

        Raises TimedOut, with the last exit code and output.
        """
        from labctl.api.wait_attempts import wait_for

        require_type("output", output, "str")
        require_type("timeout", timeout, "float | None")
        limit = scaled(COMMAND_SECONDS, self._lab.resolved()) if timeout is None else timeout
        deadline = Deadline.fixed(limit)

        def succeeded() -> RunResult:
            """Run the command once. Return its result if it has succeeded, or else raise NotYet."""
            # Even an attempt just before the deadline gets enough time to finish.
            seconds = max(deadline.remaining, scaled(LAST_TRY_SECONDS, self._lab.resolved()))
            result = self.run(*argv, user=user, env=env, timeout=seconds, check=False)
            if not result.ok or output not in result.stdout:
                raise NotYet(result.describe())
            return result

        what = Text("{tool} to succeed on {node}", tool=argv[0] if argv else "", node=self.name)
        return wait_for(self._lab, succeeded, what, timeout=limit)

    @checked
    def wait_for_port(self, port: int, host: str | None = None, *, timeout: float | None = None) -> None:
        """Wait until this node can connect to a TCP port of `host`; by default, to one of its own.

        Raises TimedOut, with the last error of the connection.
        """
        from labctl.api.wait_attempts import wait_for

        if not 0 < port < 2**16:
            raise UsageError(Text("{port} is not a port number.", port=port), code="wait.invalid_port")
        hosts = [host] if host else ["127.0.0.1", *self.addresses.values()]

        def connects() -> bool:
            """Return True if the node can connect to the port on one of the hosts, or else raise NotYet."""
            seconds = scaled(CONNECT_SECONDS, self._lab.resolved())
            result = self.run("python3", "-ISc", CONNECT, str(seconds), str(port), *hosts, check=False)
            if not result.ok:
                raise NotYet(result.stdout.strip() or result.describe())
            return True

        what = Text("port {port} of {node}", port=port, node=host or self.name)
        wait_for(self._lab, connects, what, timeout=timeout)

    @checked
    @operation
    def put(self, local: str | Path, remote: str) -> None:
        """Copy a file or directory from the host to the node's disk. Raises CommandFailed, TimedOut."""
        copy_between(self._lab, _on_host(local), CopyEndpoint(self.name, remote), COPY_SECONDS)

    @checked
    @operation
    def get(self, remote: str, local: str | Path) -> None:
        """Copy a file or directory from the node to the host's disk. Raises CommandFailed, TimedOut."""
        copy_between(self._lab, CopyEndpoint(self.name, remote), _on_host(local), COPY_SECONDS)

    @checked
    @operation
    def read_bytes(self, path: str) -> bytes:
        """The exact content of a file in the node. Raises ActionFailed."""
        self._lab.require_running()
        with self._lab.engine() as engine:
            return engine.node(self.name).get(path)

    @checked
    def journal(self, *, unit: str | None = None, lines: int = 100) -> str:
        """The last lines of the node's journal; of its console for a virtual machine that does not answer."""
        from labctl.api.logs import logs

        return logs(self._lab, self.name, unit=unit, lines=lines).logs[0].text

    def power(self, action: PowerAction) -> PowerResult:
        """Switch the node "off" or "on", or "cycle" its power, as its BMC would."""
        from labctl.api.power import power

        return power(self._lab, action, self.name)


def _text(output: bytearray) -> str:
    """Decode output as subprocess does for ssh, with universal newlines."""
    return io.TextIOWrapper(io.BytesIO(output), encoding="utf-8", errors="replace").read()


def _require_variables(env: object) -> None:
    """Raise TypeError unless `env` is None, or a mapping whose keys are valid names of variables."""
    has_names = isinstance(env, Mapping) and all(isinstance(key, str) and "=" not in key for key in env)
    if env is not None and not has_names:
        raise TypeError(f"env must map the names of variables to their values, not {env!r:.80}")


def _in_session(argv: tuple[str, ...], user: str | None, env: Mapping[str, str] | None) -> tuple[str, ...]:
    """Wrap a command so that it runs as this user, in their home directory, and with these variables."""
    if not user and not env:
        return argv
    as_user = ("runuser", "--user", user, "--") if user else ()
    variables = (f"{name}={value}" for name, value in (env or {}).items())
    in_home = ("sh", "-c", IN_HOME, "sh")
    with_variables = ("env", "--", *variables)
    # A shell starts the program, because env(1) would take a name with an equals sign for a variable.
    through_shell = ("sh", "-c", 'exec "$@"', "sh")
    return (*as_user, *in_home, *with_variables, *through_shell, *argv)


def _on_host(path: str | Path) -> CopyEndpoint:
    return CopyEndpoint(None, str(Path(path).absolute()))  # so that "-" is a file
