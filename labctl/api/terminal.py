"""Programs that run on the caller's own standard streams. Each function returns the program's exit code."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from labctl.api.common.exam_rules import refuse_after_submission
from labctl.api.common.full_disk import disk_full_error, is_disk_full
from labctl.api.common.handle import LabHandle, operation
from labctl.base import run
from labctl.base.callers import caller_account
from labctl.base.errors import ActionFailed, UsageError
from labctl.base.text import Text
from labctl.lab import record
from labctl.lab.transport import (
    SSH_FAILED,
    Transport,
    in_container,
    marked,
    on_container_terminal,
)
from labctl.nodes.engine import container_command
from labctl.nodes.engine.container_command import NOT_STARTED
from labctl.nodes.storage.base import TARGET

if TYPE_CHECKING:
    from labctl.bubble.start import Bubble

AGENT_SECONDS = 3600.0  # the guest agent cannot run a command without a limit

OnLine = Callable[[str, str, bool], object]
"""Receives a node's name, one line of its output, and whether that is standard error."""


def transport_of(lab: LabHandle) -> Transport:
    """Return the transport to the lab's nodes.

    Raises UsageError or ActionFailed if the lab is not running, or a submitted exam waits to be graded.
    """
    refuse_after_submission(lab)
    return Transport(lab.paths, lab.require_running(), lab.description())


@operation
def execute(lab: LabHandle, node: str, argv: Sequence[str]) -> int:
    """Run a command in a node, or a login shell if argv is empty. It is killed when this process ends."""
    bubble = lab.require_running()
    refuse_after_submission(lab)
    # A standard stream that is closed is None.
    has_terminal = all(stream and stream.isatty() for stream in (sys.stdin, sys.stdout))
    # the second command kills the processes of the first
    command, kill_command = marked(argv or ["bash", "-l"])
    # A container can usually be found without loading the lab's description, which is faster.
    if container := record.container_named(lab.paths, node):
        return _in_container(lab, bubble, container, command, kill_command, terminal=has_terminal)
    transport = transport_of(lab)
    spec = transport.lab.node(node)
    if spec.runtime.transport == "podman":
        return _in_container(lab, bubble, spec.name, command, kill_command, terminal=has_terminal)
    if not transport.reaches(spec):  # a virtual machine that does not accept ssh
        if has_terminal and not argv:
            raise ActionFailed(
                Text("{node} does not accept ssh, and its guest agent cannot open a shell.", node=spec.name),
                details=Text(
                    "Single commands still work: {command}",
                    command=f"labctl exec {spec.name}{lab.flag} -- ip -br address",
                ),
                fix=f"labctl console {spec.name}{lab.flag}",
                code="exec.no_terminal",
            )
        return _through_guest_agent(lab, spec.name, command, kill_command)
    with run.cleanup_on_exit(transport.command(spec, kill_command, stdin=False)) as cleanup:
        return run.attach(transport.command(spec, command, terminal=has_terminal), cleanup=cleanup)


def _in_container(
    lab: LabHandle, bubble: Bubble, name: str, command: list[str], kill: list[str], *, terminal: bool
) -> int:
    """Run a command in a container node. kill: the command that ends it if this process ends first."""
    _require_free_space(lab)
    if terminal and _is_off(bubble, name):  # podman would print its own error
        _report_stopped(lab, [name])
        return NOT_STARTED
    with run.cleanup_on_exit(in_container(bubble, name, kill, stdin=False)) as cleanup:
        if terminal:
            code = run.attach(on_container_terminal(lab.paths, name, command), cleanup=cleanup)
        else:
            code = container_command.on_own_streams(bubble.root, name, command)
            cleanup.requested = code >= run.SIGNALLED  # e.g. the reader of its output has gone
    if code == NOT_STARTED:
        _report_stopped(lab, [name])
    return code


def _is_off(bubble: Bubble, name: str) -> bool:
    from labctl.bubble import power_record

    return name in power_record.nodes_off(bubble.root)


def _require_free_space(lab: LabHandle) -> None:
    """Raise HostLacks if the lab's disk is full, because the nodes' writes may then fail."""
    if is_disk_full(lab.paths.root):
        raise disk_full_error(lab.paths)


def _through_guest_agent(lab: LabHandle, name: str, command: list[str], kill: list[str]) -> int:
    """Run a command in a virtual machine without ssh, print its output at the end, and return its exit code.

    kill: the command that ends it after Ctrl-C.
    """
    lab.context.note(
        Text(
            "{node} does not accept ssh. Using its guest agent; output appears when the command ends.",
            node=name,
        )
    )
    stdin = None if sys.stdin is None or sys.stdin.isatty() else sys.stdin.read()
    with lab.engine() as engine:
        try:
            done = engine.node(name).run(command, timeout=AGENT_SECONDS, check=False, stdin=stdin)
        except KeyboardInterrupt:
            engine.node(name).run(kill, timeout=run.CLEANUP_SECONDS, check=False)
            raise
    sys.stdout.write(done.stdout)
    sys.stdout.flush()
    sys.stderr.write(done.stderr)
    return done.rc


@operation
def execute_all(lab: LabHandle, argv: Sequence[str], on_line: OnLine) -> int:
    """Run a command on all nodes in parallel, and return the highest exit code.

    on_line: receives a node's name, one line of its output, and whether that is standard error.
    """
    transport = transport_of(lab)
    if not argv:
        raise UsageError(
            Text("{option} needs a command.", option="--all"),
            fix="labctl exec --all -- uptime",
            code="exec.no_command",
        )
    command, kill = marked(argv)  # marks the command's processes, so that the command `kill` can end them
    nodes = transport.lab.nodes
    if transport.lab.has_containers:
        _require_free_space(lab)
    kill_commands = [transport.command(node, kill, stdin=False) for node in nodes]
    with run.cleanup_on_exit(*kill_commands) as cleanup:
        code = _in_parallel(
            {node.name: transport.command(node, command, stdin=False) for node in nodes}, on_line
        )
        # If a signal has ended a client on the host, its command may still run in the node.
        cleanup.requested = code >= run.SIGNALLED
    if code >= NOT_STARTED:  # a command may not have run, e.g. because a node is off
        _report_stopped(lab, [node.name for node in nodes])
    return code


def _in_parallel(commands: Mapping[str, Sequence[str]], on_line: OnLine) -> int:
    """Run one command per node at the same time, and return the highest exit code."""
    from concurrent.futures import as_completed

    from labctl.base.threads import ThreadPool

    def forward(name: str, is_error: bool, line: str) -> None:
        on_line(name, line, is_error)

    def run_on(name: str) -> int:
        on_stdout = partial(forward, name, False)
        on_stderr = partial(forward, name, True)
        result = run.stream(commands[name], timeout=None, on_line=on_stdout, on_error=on_stderr)
        return run.shell_code(result.rc)

    with ThreadPool(len(commands)) as pool:
        try:
            futures = [pool.submit(run_on, name) for name in commands]
            return max(future.result() for future in as_completed(futures))
        finally:
            pool.cancel()  # after an error, such as a closed pipe, the others might run for ever


def _report_stopped(lab: LabHandle, names: Sequence[str]) -> None:
    from labctl.api.power import report_stopped_nodes

    report_stopped_nodes(lab, names)


@operation
def ssh(lab: LabHandle, node: str, arguments: Sequence[str]) -> int:
    """Log in to a node as root with the lab's key."""
    transport = transport_of(lab)
    code = run.attach(transport.login(transport.lab.node(node), arguments))
    if code == SSH_FAILED:
        lab.context.note(
            Text(
                "If ssh cannot connect, use `{command}`, which works without the node's network.",
                command=f"labctl exec {node}{lab.flag}",
            )
        )
    return code


def host_shell(lab: str) -> list[str]:
    """The command for a shell on the host, as the user who called labctl, with this lab selected."""
    account = caller_account()
    shell = (account.pw_shell if account else os.environ.get("SHELL")) or "/bin/sh"
    # A shell that runuser(1) starts with -u stays in the terminal's session, so job control works.
    as_user = ["runuser", "-u", account.pw_name, "--"] if account else []
    # The interpreter's directory is added to PATH, because the command labctl is installed there.
    path = os.pathsep.join([os.environ.get("PATH", os.defpath), str(Path(sys.executable).parent)])
    return [*as_user, "env", f"LABCTL_LAB={lab}", f"PATH={path}", shell, "-i"]


@operation
def podman(lab: LabHandle, arguments: Sequence[str]) -> int:
    """Run podman in the lab's namespaces."""
    from labctl.host import shared_paths
    from labctl.lab.bubble import podman_environment, publishing_environment
    from labctl.lab.podman_arguments import host_paths

    bubble = lab.require_running()
    shared_paths.share(bubble.root, host_paths(arguments))
    enter_command = bubble.enter("--mount", "--net", "--pid", "--cgroup")
    # Publishing a port needs podman's firewall, which the lab's own configuration turns off.
    publishes = any(word == "-P" or word.startswith(("-p", "--publish")) for word in arguments)
    environment_for = publishing_environment if publishes else podman_environment
    return run.attach([*enter_command, "podman", *arguments], env=environment_for(lab.paths))


@operation
def serial_console(lab: LabHandle, node: str) -> int:
    """Attach to the serial console of a virtual machine."""
    from labctl.api.logs import is_target

    lab.require_running()
    refuse_after_submission(lab)
    description = lab.description()
    is_iscsi_target = is_target(description, node)
    if is_iscsi_target:
        name = TARGET
        is_vm = description.has_vms  # the iSCSI target is a virtual machine if any node is one
    else:
        spec = description.node(node)
        name = spec.name
        is_vm = spec.runtime.engine == "libvirt"
    if not is_vm:
        raise UsageError(
            Text("{node} is a container and has no console.", node=name),
            fix=f"labctl {'logs' if is_iscsi_target else 'exec'} {name}{lab.flag}",
            code="console.not_a_vm",
        )
    return virsh(lab, ["console", "--force", name])


@operation
def virsh(lab: LabHandle, arguments: Sequence[str]) -> int:
    """Run virsh against the lab's libvirt. Node names are replaced by their domain names."""
    from labctl.nodes.engine.hypervisors import hypervisor_of

    lab.require_running()
    description = lab.description()
    if not description.has_vms:
        raise UsageError(
            Text("Lab {lab} has no virtual machines.", lab=lab.name),
            fix=f"labctl podman{lab.flag} -- ps -a",
            code="lab.no_vms",
        )
    names = {node.name for node in description.nodes} | {TARGET}
    hypervisor = hypervisor_of(lab.paths)
    arguments = [hypervisor.title(word) if word in names else word for word in arguments]
    return run.attach(["virsh", "--connect", hypervisor.address, *arguments])
