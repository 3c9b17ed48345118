"""The journals of the nodes, and the logs of the lab's own daemons."""

from __future__ import annotations

import contextlib
from typing import Literal

from labctl.api.common.handle import LabHandle, operation
from labctl.api.common.result import Message, Result
from labctl.base import files, run
from labctl.base.errors import LabError, UsageError
from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.host.limits import container_limits, ulimit_options
from labctl.lab.transport import Transport, podman_client
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import Engine
from labctl.nodes.storage.base import NONE, TARGET

JOURNAL_SECONDS = 60.0
LOG_BYTES = 64 * 1024 * 1024
# Runs its arguments until they exit or standard input closes.
UNTIL_END_OF_INPUT = 'exec 3<&0; { cat <&3; kill $$; } >/dev/null 2>&1 & exec "$@" 3<&-'


class Log(Result):
    """The last lines of one log. `error` says why a node did not answer."""

    name: str
    source: Literal["file", "journal", "console", "unavailable"]
    text: str
    error: Message | None = None


class Logs(Result):
    """The logs of one node, or of the lab's daemons and all nodes."""

    lab: str
    logs: list[Log]


def is_target(description: LabSpec, name: str) -> bool:
    """Whether this is the name of the lab's iSCSI target."""
    return name == TARGET and description.storage.driver != NONE


@operation
def logs(lab: LabHandle, node: str | None = None, *, unit: str | None = None, lines: int = 100) -> Logs:
    """The journal of a node or of the iSCSI target; without a name, all nodes and the lab's daemons."""
    description = lab.description()
    if lines < 1:
        raise UsageError(Text("The number of lines must be at least 1."), code="logs.invalid_lines")
    wants_target = node is not None and is_target(description, node)
    # In a lab without virtual machines, the target is a container that runs no systemd.
    has_journal = not wants_target or description.has_vms
    if unit and not has_journal:
        raise _not_for_target(lab, "--unit")
    sections = []
    if node:
        names = [TARGET if wants_target else description.node(node).name]
    else:
        names = [spec.name for spec in description.nodes]
        sections = [
            Log(name=file.name, source="file", text=_last_lines(files.tail(file, LOG_BYTES), lines))
            for file in sorted(lab.paths.logs.glob("*.log"))
        ]
    journalctl = _journalctl(unit, lines) if has_journal else None
    with lab.engine() as engine:
        sections += in_parallel(lambda name: _read(lab, engine, name, journalctl, lines), names)
    return Logs(lab=lab.name, logs=sections)


@operation
def follow(lab: LabHandle, node: str | None, *, unit: str | None = None, lines: int = 100) -> int:
    """Print a node's journal to standard output until interrupted, and return journalctl's exit code."""
    description = lab.description()
    if not node:
        raise UsageError(
            Text("--follow requires a node name."),
            fix=f"labctl logs {description.nodes[0].name} --follow{lab.flag}",
            code="logs.node_required",
        )
    if is_target(description, node):
        raise _not_for_target(lab, "--follow")
    transport = Transport(lab.paths, lab.require_running(), description)
    # journalctl must not outlive this process. The script UNTIL_END_OF_INPUT ends it when standard input
    # closes, and silent=True gives it an input that closes when this process ends.
    argv = ["sh", "-c", UNTIL_END_OF_INPUT, "sh", *_journalctl(unit, lines), "-f"]
    return run.attach(transport.command(description.node(node), argv), silent=True)


def _read(lab: LabHandle, engine: Engine, name: str, journalctl: list[str] | None, lines: int) -> Log:
    """Read a node's log from the first source that works: its journal, its journal's files, or its console.

    journalctl: the command to run, or None for a machine without a journal.
    """
    journal_error = None
    if journalctl:
        try:
            journal = engine.node(name).run(journalctl, timeout=JOURNAL_SECONDS).stdout
            return Log(name=name, source="journal", text=journal.rstrip())
        except LabError as error:
            journal_error = error.message
        with contextlib.suppress(LabError):
            if journal := _stored_journal(lab, engine, name, journalctl):
                return Log(name=name, source="journal", text=journal.rstrip(), error=journal_error)
    try:
        return Log(
            name=name, source="console", text=_last_lines(engine.console(name), lines), error=journal_error
        )
    except LabError as error:
        return Log(name=name, source="unavailable", text="", error=journal_error or error.message)


def _stored_journal(lab: LabHandle, engine: Engine, name: str, journalctl: list[str]) -> str:
    """Read the journal of a container that does not answer, from a temporary container with its volumes.

    A container is used because the host may have no journalctl, or one that is too old for the files.
    Returns "" if the journal cannot be read this way, or would not help. Raises LabError.
    """
    machine = engine.observe().get(name)
    if machine is None or lab.description().node(name).runtime.engine != "podman":
        return ""
    if machine.has_init_failed:  # the container could not boot, and only its console shows why
        return ""
    engine.writable_layer(name)  # called only because it mounts the node's disk, which may hold the journal
    options = ["--rm", "--network=none", "--pull=never", f"--volumes-from={name}:ro", "--entrypoint="]
    options += ["--env=SYSTEMD_COLORS=0"]  # as PID 1, journalctl assumes a console
    # A host may refuse podman's default limits. It may also refuse the eBPF program that enforces the device
    # rules of a cgroup, so the container gets no cgroup.
    options += [*ulimit_options(container_limits()), "--cgroups=disabled"]
    argv = podman_client(
        lab.paths, "run", *options, machine.image, *journalctl, "--directory=/var/log/journal"
    )
    return run.run(argv, timeout=JOURNAL_SECONDS).stdout


def _journalctl(unit: str | None, lines: int) -> list[str]:
    return ["journalctl", "--no-pager", "-n", str(lines), *(["--unit", unit] if unit else [])]


def _last_lines(text: str, lines: int) -> str:
    return "\n".join(text.rstrip().splitlines()[-lines:])


def _not_for_target(lab: LabHandle, option: str) -> UsageError:
    return UsageError(
        Text("{option} is not supported for the iSCSI target.", option=option),
        fix=f"labctl logs {TARGET}{lab.flag}",
        code="logs.not_for_target",
    )
