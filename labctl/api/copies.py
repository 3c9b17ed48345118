"""Copies between the host and nodes, for `labctl cp` and the methods of Node."""

from __future__ import annotations

import math
import signal
from collections.abc import Sequence
from pathlib import Path

from labctl.api.common.exam_rules import refuse_after_submission
from labctl.api.common.handle import LabHandle, operation
from labctl.api.terminal import OnLine, transport_of
from labctl.base import run
from labctl.base.deadline import Deadline
from labctl.base.errors import FAILED, OK, CommandFailed, LabError, UsageError
from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.lab import record
from labctl.lab.channel import ContainerPipe, HostPipe, SocketPipe
from labctl.lab.copying import CopyEndpoint, FileCopy
from labctl.nodes.engine.container_command import HOME


@operation
def copy(lab: LabHandle, source: str, target: str) -> int:
    """Copy between the host and a node, or between nodes. A path in a node is written NODE:PATH.

    Returns the exit code. Raises CommandFailed.
    """
    lab.require_running()
    ends = _endpoint(lab, source), _endpoint(lab, target)
    if not any(end.node for end in ends):
        raise UsageError(
            Text("The source or the target must be in a node (NODE:PATH)."),
            fix="labctl cp FILE node1:/root/",
            code="cp.no_node",
        )
    try:
        copy_between(lab, *ends)
    except BrokenPipeError:  # the reader has gone, as in `labctl cp … - | head`
        return run.SIGNALLED + signal.SIGPIPE
    return OK


@operation
def copy_to_all(lab: LabHandle, source: str, target: str, on_line: OnLine) -> int:
    """Copy to all nodes in parallel; target is written :PATH. Returns the exit code.

    on_line: receives the lines of each node's error.
    """
    description = transport_of(lab).lab
    if not target.startswith(":"):
        raise UsageError(
            Text("With --all, the target must have the form :PATH, not {target!r}.", target=target),
            fix="labctl cp --all FILE :/root/",
            code="cp.invalid_target",
        )
    origin = _endpoint(lab, source)
    if origin.is_stream:
        raise UsageError(
            Text("With --all, the source cannot be the standard input."),
            fix="labctl cp --all FILE :/root/",
            code="cp.invalid_source",
        )

    def copy_to(node: str) -> int:
        try:
            copy_between(lab, origin, CopyEndpoint(node, target[1:]))
        except LabError as error:
            for line in lab.context.translate(error.text).splitlines():
                on_line(node, line, True)
            return FAILED
        return OK

    return max(in_parallel(copy_to, [node.name for node in description.nodes]))


def copy_between(
    lab: LabHandle, source: CopyEndpoint, target: CopyEndpoint, seconds: float = math.inf
) -> None:
    """Raises CommandFailed, with the code node.not_running if that is the reason; TimedOut."""
    bubble = lab.require_running()
    refuse_after_submission(lab)

    def start_in_node(name: str, argv: Sequence[str]) -> SocketPipe:
        if record.container_named(lab.paths, name):
            return ContainerPipe(bubble.root, name, argv)
        transport = transport_of(lab)
        return HostPipe(transport.command(transport.lab.node(name), argv))

    try:
        FileCopy(start_in_node, _absolute(lab, source), _absolute(lab, target), Deadline.fixed(seconds)).run()
    except CommandFailed as error:
        if stopped := _stopped(lab, [end.node for end in (source, target) if end.node]):
            raise CommandFailed(
                error.message,
                details=Text("{node} is not running.", node=stopped[0]),
                fix=f"labctl up{lab.flag}",
                code="node.not_running",
            ) from None
        raise


def _stopped(lab: LabHandle, names: Sequence[str]) -> list[str]:
    from labctl.api.power import states
    from labctl.nodes.engine.base import State

    return [name for name, state in states(lab, names).items() if state is not State.ON]


def _endpoint(lab: LabHandle, text: str) -> CopyEndpoint:
    """Parse NODE:PATH or a path on the host. A colon after a slash is part of a host's path."""
    name, colon, path = text.partition(":")
    if colon and "/" not in name:
        # A container can usually be found without loading the lab's description, which is faster.
        return CopyEndpoint(
            record.container_named(lab.paths, name) or lab.description().node(name).name, path
        )
    if not text:  # e.g. an unset variable, which must not stand for the current directory
        raise UsageError(Text("The path on the host is empty."), code="cp.empty_path")
    return CopyEndpoint(None, text)


def _absolute(lab: LabHandle, end: CopyEndpoint) -> CopyEndpoint:
    """A node's relative path starts at /, as with podman; in a lab with VMs at /root, as with scp."""
    if end.is_stream or end.path.startswith("/"):
        return end
    if end.node is None:
        return end._replace(path=f"{Path.cwd()}/{end.path}")
    if end.path.partition("/")[0] == "~":
        return end._replace(path=HOME + end.path[1:])
    return end._replace(path=f"{HOME if lab.description().has_vms else ''}/{end.path}")
